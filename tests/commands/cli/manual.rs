//! Generated files: starter specs, completions, man pages and schemas.

use quorate::__private::testing::SCHEMAS;
use quorate::exit::Exit;

use super::Project;

#[test]
fn starter_spec_is_valid_as_written_and_uncommented() {
    let project = Project::new("init");
    let ran = project.run(&["init", "turnstile"]);
    assert_eq!((ran.exit, &ran.out[..]), (Exit::Expected, ""));
    let text = project.read("specs/turnstile.toml");
    insta::assert_snapshot!(text);
    assert_eq!(project.run(&["init", "turnstile", "-"]).out, text);
    let ran = project.run(&["check"]);
    assert_eq!(ran.exit, Exit::Expected, "{}", ran.out);
    let is_toml = |line: &str| line.starts_with("# [[") || line.starts_with("# name") || line.starts_with("# dev");
    let uncommented: Vec<&str> = text.lines().map(|line| if is_toml(line) { &line[2..] } else { line }).collect();
    project.write("specs/turnstile.toml", &uncommented.join("\n"));
    assert!(project.run(&["check"]).out.contains("5 checks"));
    assert_eq!(project.run(&["init", "turnstile"]).exit, Exit::Usage, "nothing is written over");
    assert!(project.run(&["init", "turnstil"]).err.contains("`turnstile`"));
}

#[test]
fn completions_cover_every_subcommand() {
    let project = Project::new("completions");
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let ran = project.run(&["completions", shell]);
        assert_eq!(ran.exit, Exit::Expected);
        for word in ["check", "variants", "schema", "artifacts"] {
            assert!(ran.out.contains(word), "{shell}: {word}");
        }
    }
    assert_eq!(project.run(&["completions", "bsh"]).exit, Exit::Usage);
}

#[test]
fn help_groups_every_command_by_task() {
    let help = Project::new("help").run(&["--help"]).out;
    let at = |text: &str| help.find(text).unwrap_or_else(|| panic!("no `{text}` in:\n{help}"));
    assert!(
        ["Check:\n  check ", "\n  new ", "Read a failure:\n  explore ", "\n  man ", "Options:"].map(at).is_sorted()
    );
    assert!(!help.contains("Other:"), "a command has no group:\n{help}");
}

#[test]
fn each_subcommand_has_its_page() {
    let project = Project::new("man");
    assert!(project.run(&["man"]).out.contains(".TH quorate 1"));
    assert_eq!(project.run(&["man", "pages"]).exit, Exit::Expected);
    let files = project.files("pages");
    assert!(["quorate.1", "quorate-check.1", "quorate-variants.1"].iter().all(|page| files.contains(&(*page).into())));
    assert!(project.read("pages/quorate-check.1").contains("\\-\\-update\\-lock"));
}

#[test]
fn schemas_are_published() {
    let project = Project::new("schema");
    let list = project.run(&["schema"]).out;
    for schema in SCHEMAS {
        assert!(list.contains(schema.name));
        assert_eq!(project.run(&["schema", schema.name]).out, schema.text);
    }
    assert!(project.run(&["schema", "manifst"]).err.contains("`manifest`"));
}

#[test]
fn a_manifest_is_a_test() {
    let project = Project::with_spec("assert", "[[check]]\nname = \"a\"\nexpect = { all-enter = \"unreachable\" }\n");
    let folder = project.folder.to_str().unwrap().to_owned();
    quorate::__private::macros::assert_spec(&folder, "specs/turnstile.toml", super::CATALOGUE, &[]);
    project
        .write("specs/red.toml", "protocol = \"turnstile\"\n[[check]]\nname = \"a\"\ndeviations = [\"let-all-in\"]\n");
    let red = || quorate::__private::macros::assert_spec(&folder, "specs/red.toml", super::CATALOGUE, &[]);
    let message = *std::panic::catch_unwind(red).unwrap_err().downcast::<String>().unwrap();
    assert!(message.starts_with("specs/red.toml is not as expected (exit code 1)"));
    assert!(message.contains("one-at-a-time is violated: [client0, client1] are inside"), "{message}");
}

#[test]
fn starter_spec_has_the_instances_that_reveal_deviations() {
    let project = Project::new("init-recipes");
    let recipe = "params = { rounds = 2 }\ndeviations = ['double']\nexpect = { few-asked = 'violated' }";
    project.write("specs/known.toml", &format!("protocol = 'errand'\n[[check]]\nname = 'a'\n{recipe}"));
    let text = project.run_of(crate::errand::CATALOGUE, &["init", "errand", "-"]).out;
    let check = text.split("\n\n").find(|check| check.contains("[\"double\"]")).unwrap();
    assert!(check.contains("# params.rounds = 2\n"), "{text}");
    project.write("new.toml", &format!("protocol = 'errand'\n{}", check.replace("# ", "")));
    assert_eq!(project.run_of(crate::errand::CATALOGUE, &["check", "new.toml"]).exit, Exit::Expected);
}
