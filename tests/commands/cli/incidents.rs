//! Specs with an `[incident]` table.

use quorate::exit::Exit;

use super::Project;

const FILE: &str = "specs/incidents/gate-17.toml";
const INCIDENT: &str = r#"protocol = "turnstile"

[incident]
url = "https://bugs.example/17"
bug = "Two clients get in."
fix = "The server counts its clients."

[[check]]
name = "bug"
deviations = ["let-all-in"]
expect = { one-at-a-time = "violated" }

[[check]]
name = "fix"
size = "standard"
expect = { all-enter = "unreachable" }
"#;

fn project(test: &str, text: &str) -> Project {
    let project = Project::new(test);
    project.write(FILE, text);
    project
}

#[test]
fn incident_shows_its_link_its_bug_and_its_fix() {
    let project = project("incident", INCIDENT);
    let ran = project.run(&["check", "incidents/gate-17", "--output", "junit=out.xml"]);
    assert_eq!((ran.exit, &ran.err[..]), (Exit::Expected, ""));
    insta::assert_snapshot!(project.run(&["incidents"]).out + "\n" + &ran.out);
    assert!(project.read("out.xml").contains("name=\"gate-17: bug\""));
    assert_eq!(project.run(&["check", "incidents/gate-17", "--update-lock"]).exit, Exit::Expected);
    assert_eq!(project.read(FILE).matches("lock = ").count(), 2);
    assert!(!project.run(&["variants", "turnstile"]).out.contains("checked: bug"));
}

#[test]
fn incident_says_where_the_model_differs_from_the_report() {
    let differs = |project: &Project| {
        let list: serde_json::Value =
            serde_json::from_str(&project.run(&["incidents", "--output", "json"]).out).unwrap();
        list["incidents"][0].get("differs").cloned()
    };
    assert_eq!(differs(&project("incident-same", INCIDENT)), None);
    let text = INCIDENT.replace("\nfix =", "\ndiffers = \"\"\"The report has\n  ten clients.\"\"\"\nfix =");
    let project = project("incident-differs", &text);
    assert_eq!(differs(&project), Some("The report has ten clients.".into()));
    for only in ["bug", "fix"] {
        let ran = project.run(&["check", "incidents/gate-17", "--name", only]);
        assert!(ran.out.contains("\n\nmodel: The report has ten clients.\n"), "{}{}", ran.out, ran.err);
    }
}

#[test]
fn wrong_or_unfinished_fix_does_not_hold() {
    for (line, exit) in [("deviations = [\"let-all-in\"]", Exit::Differs), ("limits = { depth = 2 }", Exit::Undecided)]
    {
        let ran = project("incident-fix", &format!("{INCIDENT}{line}")).run(&["check", "incidents/gate-17"]);
        assert!(ran.exit == exit && !ran.out.contains("one-at-a-time holds"), "{}", ran.out);
    }
}

#[test]
fn mistakes_are_explained() {
    for target in ["incidents/gate-71", "gate-17", "incident/gate-17"] {
        let ran = project("incident-typo", INCIDENT).run(&["check", target]);
        assert!(ran.exit == Exit::Usage && ran.err.contains("did you mean `incidents/gate-17`?"), "{}", ran.err);
    }
    for (old, new, message) in [
        ("url =", "uri =", "did you mean `url`"),
        ("https://", "", "not a link"),
        ("Two clients get in.", " ", "`bug` is empty"),
        ("\nfix =", "\ndiffers = \"\"\nfix =", "`differs` is empty"),
        ("\"fix\"", "\"repair\"", "no check named `fix`"),
    ] {
        let ran = project("incident-typo", &INCIDENT.replace(old, new)).run(&["incidents"]);
        assert!(ran.exit == Exit::Usage && ran.err.contains(message), "{}", ran.err);
    }
}
