//! Random walks: the default strategy, and the limits that `check` has too.

use quorate::exit::Exit;

use super::Project;

const SPEC: &str = r#"
[[check]]
name = "two"
expect = { all-enter = "unreachable" }
"#;

#[test]
fn walks_look_for_violations_unless_they_estimate() {
    let project = Project::new("simulate-strategy");
    let strategy = |more: &[&str]| {
        let ran = project.run(&[&["simulate", "turnstile", "--walks", "20"], more].concat());
        let start = ran.out.find("(strategy ").unwrap_or_else(|| panic!("{}{}", ran.out, ran.err));
        ran.out[start + "(strategy ".len()..].split(',').next().unwrap().to_owned()
    };
    assert_eq!(strategy(&[]), "mixed");
    assert_eq!(strategy(&["--strategy", "uniform"]), "uniform");
    assert_eq!(strategy(&["--estimate", "steps"]), "weighted");
    assert_eq!(strategy(&["--weights", "crash=2"]), "weighted");
}

/// A limit means the same, and ends with the same code, as in a search.
#[test]
fn limits_are_those_of_a_check() {
    let project = Project::with_spec("simulate-limits", SPEC);
    for limit in [["--memory", "1K"], ["--max-states", "3"]] {
        for command in ["check", "simulate"] {
            let ran = project.run(&[&[command][..], &limit].concat());
            assert_eq!(ran.exit, Exit::Undecided, "{command} {limit:?}: {}{}", ran.out, ran.err);
            let ran = project.run(&[&[command, "--undecided", "allowed"][..], &limit].concat());
            assert_eq!(ran.exit, Exit::Expected, "{command} {limit:?}: {}{}", ran.out, ran.err);
        }
    }
    assert_eq!(project.run(&["simulate", "--walks", "50"]).exit, Exit::Expected);
}

#[test]
fn a_limit_on_time_is_no_failure_unless_nothing_was_done() {
    let project = Project::with_spec("simulate-time", &format!("{SPEC}{}", SPEC.replace("two", "again")));
    // A busy machine needs a longer limit for its first walk.
    let ran = ["20ms", "1s", "10s"]
        .into_iter()
        .map(|time| project.run(&["simulate", "--max-time", time, "--walks", "100000000"]))
        .find(|ran| !ran.out.contains("  0 walks "))
        .expect("each check takes a walk");
    assert_eq!(ran.exit, Exit::Expected, "{}", ran.out);
    assert_eq!(ran.out.matches("the limit on time was reached").count(), 2, "{}", ran.out);
    let ran = project.run(&["simulate", "--total-time", "20ms", "--walks", "100000000"]);
    assert_eq!(ran.exit, Exit::Undecided, "{}", ran.out);
    assert!(ran.out.contains("  0 walks ") && ran.out.contains("not evaluated"), "{}", ran.out);
}

#[test]
fn limits_come_from_the_environment_and_the_manifest_too() {
    let limited = SPEC.replace("\nname", "\nlimits = { states = 3 }\nname");
    let project = Project::with_spec("simulate-layers", &limited);
    assert_eq!(project.run(&["simulate"]).exit, Exit::Undecided);
    assert_eq!(project.run(&["simulate", "--max-states", "1000", "--walks", "50"]).exit, Exit::Expected);
    let ran = project.run_with(&[("QUORATE_MEMORY", "1K")], &["simulate", "--max-states", "1000"]);
    assert!(ran.out.contains("the limit on memory was reached"), "{}", ran.out);
}

#[test]
fn a_violation_counts_more_than_a_limit() {
    let project = Project::new("simulate-violation");
    let ran = project.run(&["simulate", "turnstile", "--deviation", "let-all-in", "--memory", "1K", "--all"]);
    assert_eq!(ran.exit, Exit::Differs, "{}", ran.out);
    assert!(ran.out.contains("the limit on memory was reached"), "{}", ran.out);
}

#[test]
fn an_undecided_run_names_a_remedy() {
    let project = Project::with_spec("simulate-remedy", SPEC);
    let has = |args: &[&str], text| project.run(&[&["simulate", "--walks", "50"], args].concat()).out.contains(text);
    assert!(has(&["turnstile"], "a witness that is not reached") && !has(&[], "a witness that is not reached"));
    assert!(has(&["--memory", "1K"], "raise --memory") && !has(&[], "raise --memory"));
}

#[test]
fn pct_promises_nothing_without_a_walk() {
    // The first check takes all the time.
    let project = Project::with_spec("simulate-bound", &format!("{SPEC}{}", SPEC.replace("two", "late")));
    let ran = project.run(&["simulate", "--strategy", "pct", "--total-time", "20ms", "--walks", "100000000"]);
    let (_, without_walks) = ran.out.split_once("  0 walks ").unwrap();
    assert!(!without_walks.contains("probability"), "{}", ran.out);
    assert!(project.run(&["simulate", "--strategy", "pct", "--walks", "5"]).out.contains("probability"));
}
