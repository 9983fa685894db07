//! A pass of the library is short, and what its last line says about an assumption is true.

#[path = "../../defaults.rs"]
mod rows;

use std::collections::BTreeMap;

use quorate::cluster::Entry;
use quorate::model::Hints;
use quorate_core::model::FAULTS;
use quorate_models::CATALOGUE;
use serde_json::Value;

use self::rows::{ASSUMED_AWAY, SPARED};
use crate::binary::{Empty, assert_check};
use crate::library::{in_parallel, manifest, sample};

/// Lines with text. The heading and a question may each take two.
const LINES_MAX: usize = 12;

/// The words of a command that a report prints. Only single quotes group them there.
fn words(command: &str) -> Vec<&str> {
    let parts = command.split('\'').enumerate();
    parts.flat_map(|(ix, part)| if ix % 2 == 1 { vec![part] } else { part.split_whitespace().collect() }).collect()
}

/// The exit code and the report of `quorate check` with these options.
fn check(folder: &Empty, options: &str) -> (Option<i32>, String) {
    let (code, out, _) = folder.run(&words(&format!("check {options} --threads 1")));
    (code, out)
}

fn json(folder: &Empty, options: &str) -> Value {
    let (_, out) = check(folder, &format!("{options} --output json"));
    serde_json::from_str::<Value>(&out).expect(options)["checks"][0].take()
}

fn violated(report: &Value) -> Vec<&str> {
    let rows = report["properties"].as_array().unwrap().iter();
    rows.filter(|row| row["verdict"] == "violated").map(|row| row["name"].as_str().unwrap()).collect()
}

/// The hints of a protocol in each check of its spec, and in the instances with an assumption that no such check has.
fn all_hints(folder: &Empty, entry: &dyn Entry) -> Vec<Hints> {
    let mut instances = Vec::from_iter(manifest(entry).checks.into_iter().map(|check| check.instance));
    if entry.card().name == "zab" {
        let mut report = json(folder, "zab -p readers=1 -p start=fork --max-depth 1");
        instances.push(serde_json::from_value(report["instance"].take()).unwrap());
    }
    instances.iter().map(|instance| entry.internals().advice.hints(instance)).collect()
}

/// The options of the command that a report prints for its main assumption.
fn without_premise(report: &str) -> &str {
    report.lines().find_map(|line| Some(line.split_once("without that: quorate check ")?.1)).expect(report)
}

#[test]
fn the_last_line_names_the_assumption_and_the_property_that_its_command_violates() {
    let folder = Empty::new("passes-last-line");
    for (options, premise, property) in [
        ("3pc --partitions 1", "no live node is ever suspected", "agreement"),
        ("3pc --pauses 1", "no live node is ever suspected", "agreement"),
        ("redis-lock --pauses 1", "no key expires while its owner uses it", "mutual-exclusion"),
        ("redis-lock --crashes 1", "no store crashes", "mutual-exclusion"),
        ("2pc --crashes 1", "every crashed node restarts", "termination"),
        ("2pc --partitions 1", "every partition heals", "termination"),
        ("gossip --crashes 2", "every crashed node restarts", "reliable"),
        ("outbox --pauses 1", "every pause ends", "no-lost-event"),
    ] {
        let (code, out) = check(&folder, options);
        let clause = format!(", assuming {premise}; without that, {property} can fail");
        assert!(code == Some(0) && out.lines().last().unwrap().contains(&clause), "{out}");

        let without = json(&folder, &format!("{} --property {property}", without_premise(&out)));
        assert_eq!(violated(&without), [property], "{out}");
    }
}

#[test]
fn an_assumption_that_no_property_needs_is_not_blamed() {
    let folder = Empty::new("passes-not-needed");
    let (_, out) = check(&folder, "gossip --crashes 1 --property converges -p sites=2");
    assert!(out.ends_with("holds in every run, whether or not every crashed node restarts\n"), "{out}");
    assert_eq!(check(&folder, without_premise(&out)).0, Some(0), "{out}");
}

#[test]
fn a_spared_role_whose_crash_does_no_harm_is_not_blamed() {
    let last = "holds in every run, also with crashes of client (1 more assumption)\n";
    assert_check("optimistic --crashes 1 --property no-lost-update", 0, &[last]);
    assert_check("optimistic --crashes 1,client,store --property no-lost-update", 0, &[]);
}

#[test]
fn a_known_failure_is_not_claimed_for_other_parameters() {
    assert_check("3pc --partitions 1 -p participants=3", 0, &["; without that, agreement fails in another instance"]);

    // One client needs no lock, even if its key expires.
    let folder = Empty::new("passes-other-parameters");
    let (code, out) = check(&folder, "redis-lock --pauses 1 -p clients=1");
    assert!(code == Some(0) && !out.contains("mutual-exclusion can fail"), "{out}");
    assert_check("redis-lock --pauses 1 -p clients=1 -p expiry=event", 0, &[]);
}

#[test]
fn a_violation_of_another_property_does_not_hide_the_assumption_about_the_asked_fault() {
    assert_check("3pc --loss 1", 1, &["hold: agreement", "assumes: no live node is ever suspected"]);
}

#[test]
fn a_growth_names_what_its_proofs_assume() {
    let last = "instances, assuming no live node is ever suspected";
    assert_check("3pc --grow=1 --property agreement", 0, &[last]);

    let parts = [
        "progress assumes: every partition heals",
        "progress assumes: every crashed node restarts",
        ", assuming every",
    ];
    assert_check("2pc -p participants=1 --grow=1 --property termination", 0, &parts);
}

#[test]
fn a_growth_adds_no_crash_that_is_not_modelled() {
    let folder = Empty::new("passes-growth");
    let (_, out) = check(&folder, "optimistic --grow=1 --property adds-up --max-states 6000");
    assert!(out.contains("crashes of store") && !out.contains("of client") && !out.contains("a crash"), "{out}");

    // This crash is modelled.
    assert_check("redis-lock --grow=1 --property mutual-exclusion", 1, &["violated with a crash of store"]);
}

#[test]
fn a_default_that_cures_the_asked_fault_is_named_by_the_option_that_removes_it() {
    assert_check("2pc --loss 1", 0, &["hold in every run; termination fails with `-p queries=0`"]);
    assert_check("2pc --loss 1 -p queries=0 --property termination", 1, &["termination is violated"]);
}

#[test]
fn the_optimistic_lock_points_to_the_lost_update() {
    let last = "no-lost-update fails in the check \"SET without a condition\"";
    assert_check("optimistic-lock", 0, &["Does GET followed by SET lose updates? Yes.", last]);
}

#[test]
fn the_command_of_each_declared_assumption_violates_the_property_of_its_row() {
    let folder = Empty::new("passes-assumed");
    let mut commands = BTreeMap::new();
    for entry in CATALOGUE {
        let protocol = entry.card().name;
        for hints in all_hints(&folder, *entry) {
            for it in hints.idealisations() {
                let has_row = ASSUMED_AWAY.iter().any(|row| (row.protocol, row.premise) == (protocol, it.premise));
                assert!(has_row, "{protocol} has no row for {it:?}");
                commands.insert((protocol, it.premise), format!("{protocol} {}", it.options));
            }
            for it in hints.progress_premises() {
                commands.insert((protocol, it.premise), it.command.replace("quorate check ", ""));
            }
        }
    }

    in_parallel(ASSUMED_AWAY.to_vec(), |row| {
        let options = commands.get(&(row.protocol, row.premise)).expect(row.premise);
        let report = json(&folder, &format!("{options} --property {}", row.property));
        assert_eq!(violated(&report), [row.property], "{options}");
        assert!(row.hides.iter().all(|key| FAULTS.iter().any(|fault| fault.key == *key)), "{row:?}");
    });
}

#[test]
fn no_failure_is_claimed_for_an_assumption_whose_command_holds() {
    assert_check("job-queue --assume timely", 0, &["hold in every run, assuming no worker crashes\n"]);
}

#[test]
fn a_spared_role_crashes_only_if_it_is_named() {
    let folder = Empty::new("passes-spared");
    for row in SPARED {
        let (protocol, role) = (row.protocol, row.role);
        let (_, named) = check(&folder, &format!("{protocol} --crashes 1,{role} --max-depth 1"));
        assert!(named.contains("crash") && !named.contains(&format!("no {role} crashes")), "{named}");

        let (_, out) = check(&folder, &format!("{protocol} --crashes 1 --max-depth 1"));
        let has_no_other_role = ["aba", "cap-register", "checksum"].contains(&protocol);
        let note = if has_no_other_role { "does not model".to_owned() } else { format!("assumes: no {role} crashes") };
        assert!(out.contains(&note), "{out}");
    }

    assert_check("master-slave --crashes 1 --property no-lost-write", 0, &["at most 1 crash of server, client"]);
    assert_check("master-slave --crashes 1,monitor --property no-lost-write", 1, &["CRASH monitor"]);
    assert_check("redis-lock --crashes 1 -p durability=everysec", 1, &["CRASH store"]);
    assert_check("optimistic --crashes 1 --deviation reuse-connection", 1, &["CRASH client"]);
    assert_check("cap --crashes 1,replica --property linearizable", 1, &["CRASH replica0"]);
}

#[test]
fn a_spec_spares_no_role_and_neither_does_the_command_of_its_check() {
    let folder = Empty::new("passes-spec");
    let spec =
        "protocol = 'redis-lock'\n[[check]]\nname = 'all'\nfaults.crashes = 1\nexpect.mutual-exclusion = 'violated'";
    std::fs::write(folder.0.join("a.toml"), spec).unwrap();
    assert_eq!(check(&folder, "a.toml").0, Some(0));

    let (_, out) = check(&folder, "redis-lock --crashes 1");
    let named = json(&folder, without_premise(&out));
    assert_eq!(named["instance"], json(&folder, "a.toml")["instance"]);
}

#[test]
fn a_pass_has_about_ten_lines_two_commands_and_a_last_line_that_fits() {
    let folder = Empty::new("passes-short");
    let faults = ["", "--crashes 1", "--partitions 1", "--pauses 1", "--loss 1"];
    let all = CATALOGUE.iter().flat_map(|entry| faults.map(|fault| format!("{} {fault}", entry.card().name)));

    let reports = in_parallel(sample(all.collect::<Vec<_>>(), 1), |options| {
        check(&folder, &format!("{options} --max-states 20000"))
    });
    let mut passes = Vec::from_iter(reports.into_iter().filter(|(code, _)| *code == Some(0)).map(|(_, out)| out));
    passes.retain(|out| !out.contains("warning: "));
    passes.push(check(&folder, "redis-lock --pauses 1").1);
    assert!(passes.len() > 5, "{passes:#?}");

    for out in passes {
        assert!(out.lines().filter(|line| !line.is_empty()).count() <= LINES_MAX, "{out}");
        assert!(out.matches("quorate check ").count() <= 2, "{out}");

        let last = out.lines().last().unwrap();
        assert!(last.chars().count() <= 120 && !last.contains("under the assumption"), "{out}");
    }
}

#[test]
fn verbose_has_every_property_and_the_command_of_every_assumption() {
    let parts = ["deadlock-free", "it needs -p renew=1", "--pauses 1,forever", "redis-lock --loss 1", "see also"];
    assert_check("redis-lock --pauses 1 --verbose", 0, &parts);
}
