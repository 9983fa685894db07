//! Former names of checks.

use quorate::exit::Exit;
use serde_json::json;

use super::Project;

const RENAMED: &str = r#"
[[check]]
name = "current"
aliases = ["first", "second"]
tags = ["nightly"]
params = { clients = 1 }

[[check]]
name = "losses"
aliases = ["drops"]
params = { clients = 1 }
sweep = { "faults.loss" = [0, 1] }
"#;

#[test]
fn an_alias_selects_its_check_and_reports_show_the_current_name() {
    let project = Project::with_spec("aliases-select", RENAMED);
    for (pattern, name, tags) in [
        ("first", "current", json!(["nightly"])),
        ("sec*", "current", json!(["nightly"])),
        ("drops: loss=1", "losses: loss=1", json!([])),
    ] {
        let ran = project.run(&["check", "--name", pattern, "--output", "json=r.json"]);
        assert_eq!(ran.exit, Exit::Expected, "{}", ran.err);
        let report = project.json("r.json");
        let [check] = &report["checks"].as_array().unwrap()[..] else { panic!("{report}") };
        assert_eq!((&check["name"], &check["tags"]), (&json!(name), &tags));
    }
    let audit = project.run(&["audit", "--name", "second"]);
    assert!(audit.out.contains("in 1 check"), "{}{}", audit.out, audit.err);
}

#[test]
fn a_renamed_check_resumes_from_its_checkpoint() {
    let project = Project::with_spec("aliases-resume", "[[check]]\nname = 'first'\nparams = { clients = 1 }\n");
    assert_eq!(project.run(&["check", "--checkpoint", "saved", "--max-depth", "1"]).exit, Exit::Undecided);
    project.write("specs/turnstile.toml", &format!("protocol = 'turnstile'\n{RENAMED}"));
    let ran = project.run(&["check", "--name", "current", "--resume", "saved"]);
    assert!(ran.exit == Exit::Expected && !ran.err.contains("no checkpoint"), "{}", ran.err);
}

#[test]
fn invalid_aliases_are_rejected() {
    for (aliases, message) in [
        ("['losses']", "duplicate name `losses`"),
        ("['drops']", "duplicate name `drops`"),
        ("['']", "the name is empty"),
        ("'old'", "expected a list"),
    ] {
        let checks = format!("{RENAMED}[[check]]\nname = 'new'\naliases = {aliases}\n");
        let ran = Project::with_spec("aliases-invalid", &checks).run(&["check"]);
        assert!(ran.exit == Exit::Usage && ran.err.contains(message), "{}", ran.err);
    }
}
