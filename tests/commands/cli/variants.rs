//! `quorate variants`.

use quorate::exit::Exit;
use serde_json::Value as Json;

use super::Project;

fn without_specs(test: &str) -> Project {
    let project = Project::new(test);
    project.write("quorate.toml", "specs = []\n");
    project
}

#[test]
fn each_deviation_says_what_it_flips() {
    let project = without_specs("variants");
    let ran = project.run(&["variants", "turnstile"]);
    assert_eq!((ran.exit, &ran.err[..]), (Exit::Expected, ""));
    insta::assert_snapshot!(ran.out);
    let ran = project.run(&["variants", "turnstile", "--output", "json"]);
    let document: Json = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(document["variants"][0]["flips"][0]["property"], "one-at-a-time");
}

#[test]
fn a_deviation_is_run_as_in_its_own_check() {
    let own = "[[check]]\nname = \"three want in\"\nparams = { clients = 3 }\ndeviations = [\"let-all-in\"]\nexpect = { one-at-a-time = \"violated\" }\n";
    let project = Project::with_spec("variants-own", own);
    assert!(project.run(&["variants", "turnstile"]).out.contains("checked: three want in"));
    assert!(!project.run(&["variants", "turnstile", "-p", "clients=2"]).out.contains("three want in"));
}

#[test]
fn uncaught_deviation_fails() {
    let project = without_specs("variants-red");
    let ran = project.run(&["variants", "turnstile", "-p", "clients=1", "-p", "leave=false"]);
    assert_eq!(ran.exit, Exit::Differs);
    assert!(ran.out.contains("let-all-in  NEVER ACTED"), "{}", ran.out);
    let ran = project.run(&["variants", "turnstile", "--max-states", "3"]);
    assert_eq!(ran.exit, Exit::Undecided);
    assert_eq!(project.run(&["variants", "turnstile", "--deviation", "panic"]).exit, Exit::Usage);
}

#[test]
fn limits_leave_deviations_undecided() {
    let project = Project::with_spec("variants-limits", "[[check]]\nname = \"two\"\n");
    for limit in [["--memory", "1K"], ["--max-depth", "1"]] {
        let ran = project.run(&[&["variants", "turnstile"][..], &limit].concat());
        assert_eq!(ran.exit, Exit::Undecided, "{}{}", ran.out, ran.err);
        assert!(ran.out.contains("note: to decide more, raise the limits"), "{}", ran.out);
        let ran = project.run(&[&["variants", "turnstile", "--undecided", "allowed"][..], &limit].concat());
        assert_eq!(ran.exit, Exit::Expected, "{}", ran.out);
    }
}

#[test]
fn caught_needs_a_complete_search_of_the_correct_protocol() {
    let project = without_specs("variants-depth");
    let args = ["variants", "turnstile", "--max-depth", "4"];
    assert_eq!(project.run(&args).exit, Exit::Undecided);
    let out = project.run(&args).out;
    assert!(
        out.contains("let-all-in  violated, but the protocol without the deviation was searched only to depth 4"),
        "{out}"
    );
    let json: Json = serde_json::from_str(&project.run(&[&args[..], &["--output", "json"]].concat()).out).unwrap();
    assert_eq!(json["variants"][0]["correct_only_to_depth"], 4);
}
