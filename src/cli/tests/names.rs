//! Variant spellings of names, and names that could corrupt the output.

use super::*;

#[test]
fn variant_spellings_are_accepted() {
    let project = Project::new("");
    project.write("specs/counters.toml", "protocol = \"Counters\"\n[[check]]\nname = \"a\"\nsize = \"Small\"\ndeviations = [\"Overshoot\"]\nexpect = { within_limit = \"Violated\" }\nlimits = { memory = \"1.5 GB\", time = \"1m30s\" }\n");
    let ran = project.run(&["check"]);
    assert_eq!(ran.exit, Exit::Expected, "{}{}", ran.out, ran.err);
    for args in [
        &["check", "COUNTERS", "-p", "Nodes=1", "--memory", "8GB", "--max-time", "5 min"][..],
        &["show", "Counters"],
        &["check", "--size", "ALL"],
    ] {
        let ran = project.run(args);
        assert_eq!(ran.exit, Exit::Expected, "{args:?}: {}", ran.err);
    }
    project.write("Counters/a.toml", format!("protocol = \"counters\"\n{GREEN}{RED}"));
    assert!(project.run(&["check", "Counters"]).out.contains("2 checks"), "a folder with that name is meant");
}

/// A name that moves the cursor, forges a command of GitHub Actions, and is wide.
const NAME: &str = r#"::error::forged\n::error::again\u009b31m 三个节点"#;

#[test]
fn names_neither_break_the_table_nor_forge_annotations() {
    let check = |name: &str| {
        format!(
            "[[check]]\nname = \"{name}\"\ndeviations = [\"overshoot\"]\nsource = \"a\\n::error::by source\"\nlock = {{ states = 1, depth = 1 }}\n"
        )
    };
    let project = Project::new(&format!("{}{}", check(NAME), check("plain")));
    let ran = project.run_with(&[("GITHUB_ACTIONS", "true"), ("GITHUB_STEP_SUMMARY", "summary.md")], &["check"]);
    let commands: Vec<&str> = ran.out.lines().filter(|line| line.trim_start().starts_with("::")).collect();
    let [first, repeated] = commands[..] else { panic!("{commands:?}") };
    assert!(first.starts_with("::error file=specs/counters.toml,line="), "{first}");
    assert!(repeated.starts_with("::error title=quorate::1 more check"), "{repeated}");
    assert!(!ran.out.contains('\u{9b}') && !project.read("summary.md").contains('\u{9b}'));
    // Both rows end in the same column.
    let rows = ran.out.lines().filter(|line| line.starts_with("  ") && line.ends_with("  FAILED"));
    let widths: Vec<usize> = rows.map(crate::report::width).collect();
    assert!(widths.len() == 2 && widths[0] == widths[1], "{widths:?}\n{}", ran.out);
}
