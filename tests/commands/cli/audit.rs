//! `quorate audit`.

use std::collections::BTreeMap;

use quorate::exit::Exit;
use serde_json::Value as Json;

use super::Project;
use crate::diary;

#[test]
fn a_property_that_nothing_breaks_is_red() {
    let two = "[[check]]\nname = \"two\"\n";
    let one = "[[check]]\nname = \"one\"\nparams = { clients = 1 }\n";
    let ran = Project::with_spec("audit-one", one).run(&["audit"]);
    assert_eq!(ran.exit, Exit::Differs, "{}", ran.out);
    assert!(ran.out.contains("one-at-a-time  nothing breaks it, in 1 check"), "{}", ran.out);
    let ran = Project::with_spec("audit-two", &format!("{two}\n{one}")).run(&["audit", "turnstile", "--verbose"]);
    assert_eq!(ran.exit, Exit::Expected, "{}", ran.out);
    assert!(ran.out.contains("broken in 1 of 2 checks  `let-all-in` in"), "{}", ran.out);
    assert!(ran.out.contains("not in `one`"), "{}", ran.out);
}

#[test]
fn what_cannot_be_audited_is_said() {
    let deviant =
        "[[check]]\nname = \"wrong\"\ndeviations = [\"let-all-in\"]\nexpect = { one-at-a-time = \"violated\" }\n";
    let project = Project::with_spec("audit-nothing", deviant);
    assert_eq!(project.run(&["audit"]).exit, Exit::NothingSelected);
    assert_eq!(project.run(&["audit", "nowhere.toml"]).exit, Exit::Usage);
}

const ONE: &str = "[[check]]\nname = \"one\"\nparams = { clients = 1 }\n";
const TWO: &str = "[[check]]\nname = \"two\"\n";
const VIOLATED: &str = "expect = { one-at-a-time = \"violated\" }\n";

#[test]
fn the_instance_that_reveals_a_deviation_is_audited_too() {
    let spec = format!("{ONE}{TWO}deviations = [\"let-all-in\"]\n{VIOLATED}");
    let ran = Project::with_spec("audit-revealing", &spec).run(&["audit"]);
    assert_eq!(ran.exit, Exit::Expected, "{}", ran.out);
    assert!(ran.out.contains("broken in 1 of 2 checks  `let-all-in`"), "{}", ran.out);
}

#[test]
fn a_fault_counts_only_if_it_really_breaks_the_property() {
    let audit = |fault: &str| {
        let spec = format!("{ONE}{TWO}faults = {{ {fault} = 1 }}\n{VIOLATED}");
        Project::with_spec(&format!("audit-{fault}"), &spec).run(&["audit"])
    };
    let ran = audit("crashes");
    assert_eq!(ran.exit, Exit::Expected, "{}", ran.out);
    assert!(ran.out.contains("broken only by the setting of `two`"), "{}", ran.out);
    assert_eq!(audit("loss").exit, Exit::Differs);
}

#[test]
fn a_check_beyond_the_limit_is_undecided() {
    let ran = Project::with_spec("audit-limit", TWO).run(&["audit", "--max-states", "1"]);
    assert_eq!(ran.exit, Exit::Undecided, "{}", ran.out);
}

#[test]
fn a_violation_beyond_the_bounds_is_red_until_a_check_expects_it() {
    // With one state, only the random walks can find it.
    for states in ["1", "10000"] {
        let ran = Project::with_spec("beyond-red", TWO).run(&["audit", "--beyond", "--max-states", states]);
        assert_eq!(ran.exit, Exit::Differs, "{}", ran.out);
        assert!(ran.out.contains("turnstile --crashes 1,server --property one-at-a-time"), "{}", ran.out);
        assert!(ran.out.contains("18 neighbours of `two`") && !ran.out.contains("lost_saves"), "{}", ran.out);
    }
    let documented = ["crashes", "duplicates"]
        .map(|fault| format!("[[check]]\nname = \"{fault}\"\nfaults = {{ {fault} = 1 }}\n{VIOLATED}"));
    let project = Project::with_spec("beyond-green", &format!("{TWO}{}", documented.concat()));
    let ran = project.run(&["audit", "--beyond", "--verbose"]);
    assert_eq!(ran.exit, Exit::Expected, "{}", ran.out);
    assert!(ran.out.contains("as in `crashes`"), "{}", ran.out);
}

/// A crash of the server alone breaks the property, so that says nothing about its disk.
#[test]
fn faults_of_disks_are_tried_only_with_the_crashes_that_a_property_survives() {
    let ran = Project::with_spec("beyond-disks", TWO).run(&["audit", "--beyond", "--output", "json"]);
    let report: Json = serde_json::from_str(&ran.out).unwrap();

    let neighbours = report[0]["neighbours"].as_array().unwrap().iter();
    let searched = neighbours.filter(|it| it["properties"].as_array().unwrap().contains(&"one-at-a-time".into()));
    let changes = searched.map(|it| it["change"].as_str().unwrap());
    let of_disks =
        Vec::from_iter(changes.filter(|change| change.starts_with("lost_saves") || change.starts_with("torn_saves")));
    assert_eq!(of_disks, ["lost_saves=1 of client", "torn_saves=1 of client"], "{}", ran.out);
}

/// The faults are those that a spec may name. A power failure needs a protocol with parts of its storage.
#[test]
fn every_fault_of_a_spec_is_tried_beyond_the_bounds() {
    let project = Project::new("beyond-faults");
    let faults = "faults = { crashes = 1, torn_saves = 1 }";
    project
        .write("a.toml", &format!("protocol = 'diary'\n[[check]]\nname = 'calm'\n[[check]]\nname = 'torn'\n{faults}"));
    let tried = |name: &str| {
        let ran =
            project.run_of(diary::CATALOGUE, &["audit", "--beyond", "a.toml", "--name", name, "--output", "json"]);
        assert_eq!(ran.exit, Exit::Differs, "{}{}", ran.out, ran.err);
        let neighbours = serde_json::from_str::<Json>(&ran.out).unwrap()[0]["neighbours"].as_array().unwrap().clone();
        let of = |one: &Json| (one["change"].as_str().unwrap().to_owned(), one["violations"][0]["property"].clone());
        neighbours.iter().map(of).collect::<BTreeMap<_, _>>()
    };
    project.write("typo.toml", "protocol = 'turnstile'\n[[check]]\nname = 'a'\nfaults = { x = 1 }");
    let (calm, error) = (tried("calm"), project.run(&["check", "typo.toml"]).err);
    let faults: Vec<&str> = error.split_once("known: ").unwrap().1.split('`').skip(1).step_by(2).collect();
    assert!(faults.len() >= 10, "{error}");
    faults
        .iter()
        .for_each(|fault| assert!(calm.keys().any(|change| change.starts_with(&format!("{fault}=1"))), "{fault}"));
    assert_eq!(calm["power_failures=1"], "kept");
    assert_eq!(tried("torn")["power_failures=1"], "kept", "it is tried beside a torn save");
}
