//! What the name of a protocol means, in each layout of a project.

use super::{Home, OF_LIBRARY, printed};

const AMBIGUOUS: &str = "may mean your own protocol or the library's";
const OF_THE_LIBRARY: &str = "code: quorate's library";

/// A fork in Python that commits after one Yes.
fn broken_fork(home: &Home, folder: &str) {
    home.run(&format!("quorate fork --python two-phase-commit {folder}"), 0, "");
    home.edit(&format!("{folder}/two_phase_commit.py"), "if all(await wait_for", "if any(await wait_for");
}

/// A crate that has `two-phase-commit`, and needs cargo. Its program only says that it runs, and exits with 1.
fn stand_in(home: &Home, folder: &str) {
    home.write(&format!("{folder}/Cargo.toml"), "[package]\nname = 'mine'\n[dependencies]\nquorate = '*'\n");
    home.write(&format!("{folder}/src/main.rs"), "quorate::protocol! { protocol TwoPhaseCommit; } quorate::main!(A);");
    home.built_by_script(
        "mine",
        r#"echo "the crate runs: $*" '{"protocols": [{"name": "two-phase-commit"}]}'; exit 1"#,
    );
}

#[test]
fn each_spelling_in_a_fork_in_python_means_the_fork() {
    let home = Home::new();
    broken_fork(&home, "py");
    for line in ["cd py && quorate check two-phase-commit", "cd py/specs && quorate check 2pc"] {
        home.run(&format!("{line} --property agreement"), 1, "agreement is violated");
    }
    home.run("cd py && quorate show TwoPhaseCommit", 0, "two_phase_commit.py");
    home.run("quorate show 2pc --load py/two_phase_commit.py", 0, "two_phase_commit.py");
    home.run("cd py && quorate trace compare two_phase_commit.py 2pc", 2, AMBIGUOUS);
    home.run("cd py && quorate check 3pc --property agreement", 0, OF_THE_LIBRARY);
}

#[test]
fn the_library_is_checked_on_request_and_its_commands_stay_with_it() {
    let home = Home::new();
    broken_fork(&home, "py");
    home.run("cd py && quorate check library:2pc --property agreement", 0, OF_THE_LIBRARY);

    let report = home.run("cd py && quorate check library:2pc --crashes 1,forever", 1, "violated");
    let open = printed(&report, "open:");
    assert!(open.contains("--load library:two-phase-commit"), "{open}");
    stand_in(&home, "py");
    home.run(&format!("cd py && {}", open.replace("explore", "replay")), 0, "confirmed");
}

#[test]
fn a_spec_beside_a_fork_must_say_that_it_means_the_library() {
    let home = Home::new();
    broken_fork(&home, "py");
    home.write("py/specs/library.toml", OF_LIBRARY);
    let refusal = home.run("cd py && quorate check --name 'of the library'", 2, AMBIGUOUS);
    home.run(&format!("cd py && {}", printed(&refusal, "for the library:")), 0, OF_THE_LIBRARY);
    home.run("cd py && quorate check 2pc --name 'of the library' --load library:2pc", 0, OF_THE_LIBRARY);

    home.edit("py/specs/library.toml", "'two-phase-commit'", "'library:two-phase-commit'");
    home.run("cd py && quorate check --name 'of the library'", 0, OF_THE_LIBRARY);
}

#[test]
fn a_model_that_nothing_lists_is_neither_run_nor_taken_for_the_library() {
    let model = "from quorate import *\nopen('has-run', 'w')";
    for (file, text) in [
        ("models/deep/TwoPhaseCommit.py", model),
        ("2pc.py", model),
        ("mine.rs", "quorate::protocol! { protocol Mine; name \"two-phase-commit\"; }"),
        ("two_phase_commit.rs", "quorate::protocol! { protocol Mine; "),
    ] {
        let home = Home::new();
        home.write("specs/library.toml", OF_LIBRARY);
        home.write(file, text);
        home.run("quorate check", 2, &format!("for {file}:"));
        home.run("quorate check two-phase-commit", 2, &format!("for {file}: quorate check {file}"));
        home.run("test -z \"$(find . -name has-run)\"", 0, "");
    }

    let home = Home::new();
    home.write("two_phase_commit.py", model);
    home.run("quorate check 2pc", 2, AMBIGUOUS);
}

#[test]
fn a_listed_model_with_a_synonym_leaves_the_specs_of_the_library_alone() {
    let home = Home::new();
    home.write("specs/library.toml", OF_LIBRARY);
    home.write("specs/mine.toml", "protocol = '../2pc.py'\n[[check]]\nname = 'mine'\n");
    home.write("2pc.py", "from quorate import *");

    home.run("quorate check specs/library.toml", 0, OF_THE_LIBRARY);
    home.run("quorate check two-phase-commit", 2, AMBIGUOUS);
}

#[test]
fn a_model_is_found_through_its_modules_and_in_a_linked_folder() {
    let home = Home::new();
    home.write("project/specs/library.toml", OF_LIBRARY);
    home.write("elsewhere/two_phase_commit.py", "from base import *");
    home.write("elsewhere/base.py", "import os, quorate as q");
    home.run("cd project && quorate check", 0, OF_THE_LIBRARY);
    home.run("cd project && ln -s ../elsewhere models && quorate check", 2, AMBIGUOUS);
}

#[test]
fn a_project_without_a_model_of_the_name_means_the_library() {
    let home = Home::new();
    home.write("specs/library.toml", OF_LIBRARY);
    home.write("service/two_phase_commit.py", "import socket");
    home.write("service/two_phase_commit.rs", "fn main() { let name = \"two-phase-commit\"; }");
    home.write("scripts/2pc.py", "# So that quorate can import them.\nimport json");
    home.write("service/wire.rs", "impl Protocol for Commit { const NAME: &str = \"two-phase-commit\"; }");
    home.write("vendor/other/.cargo-checksum.json", "");
    home.write("vendor/other/two_phase_commit.py", "import quorate");
    home.write("venv/pyvenv.cfg", "");
    home.write("venv/lib/two_phase_commit.py", "import quorate");
    home.write("models/paxos.py", "import quorate");
    home.run("quorate check", 0, OF_THE_LIBRARY);
}

#[test]
fn a_member_of_the_workspace_gets_its_names() {
    let home = Home::new();
    home.write("ws/Cargo.toml", "[workspace]\nmembers = ['crates/*']\n");
    home.write("ws/specs/a.toml", OF_LIBRARY);
    home.write("ws/crates/service/Cargo.toml", "[package]\nname = 'service'\n");
    home.write("ws/crates/service/specs/a.toml", OF_LIBRARY);
    stand_in(&home, "ws/crates/mine");

    home.run("cd ws && quorate check", 1, "the crate runs: check");
    home.run("quorate check ws/crates/service", 1, "the crate runs: check");
    home.run("cd ws/crates/service && quorate check 2pc", 1, "the crate runs: check two-phase-commit");
    assert!(!home.run("cd ws && quorate show paxos", 0, "").contains("cargo"));

    stand_in(&home, "ws/crates/second");
    let refusal = home.run("cd ws && quorate check", 2, AMBIGUOUS);
    home.run(&format!("cd ws && {}", printed(&refusal, "for crates/second:")), 1, "the crate runs: check");
}

#[test]
fn a_link_to_a_spec_of_a_crate_means_the_crate() {
    let home = Home::new();
    stand_in(&home, "mine");
    home.write("mine/specs/a.toml", OF_LIBRARY);
    home.run("mkdir -p linked/specs && ln -s ../../mine/specs/a.toml linked/specs", 0, "");
    home.run("cd linked && quorate check", 1, "the crate runs: check");
}

#[test]
fn a_crate_in_the_project_is_not_built_unless_it_is_named() {
    let home = Home::new();
    stand_in(&home, "verify");
    home.write("specs/a.toml", OF_LIBRARY);
    let refusal = home.run("quorate check", 2, AMBIGUOUS);
    assert!(!refusal.contains("cargo"), "{refusal}");
    home.run(printed(&refusal, "for verify:"), 1, "the crate runs: check");
}

#[test]
fn a_run_of_the_library_does_not_build_the_crate_that_it_lies_in() {
    let home = Home::new();
    stand_in(&home, "mine");
    home.run("quorate check paxos-decide-on-promise --output json=mine/run.json", 1, "");
    assert!(!home.run("quorate replay mine/run.json", 0, "confirmed").contains("cargo"));
}
