//! The project of a target, from outside of it.

use super::*;

/// Its settings select only the red check, which is not small.
fn add_strict(project: &Project, folder: &str) {
    project.write(&format!("{folder}/quorate.toml"), "[profile.default]\nsize = 'standard'\noutput = 'json=r.json'\n");
    project.write(&format!("{folder}/specs/a.toml"), format!("protocol = 'counters'\n{GREEN}{RED}size = 'standard'\n"));
    project.write(&format!("{folder}/original/checks.toml"), "[[check]]\ninvalid = true\n");
    project.write(&format!("{folder}/Cargo.toml"), "[package]\n");
}

#[test]
fn a_target_has_the_results_that_it_has_inside_its_project() {
    let project = Project::new(GREEN);
    project.write("quorate.toml", "[profile.default]\nmax_states = 1\n");
    add_strict(&project, "verify/demo");
    let absolute = project.path("verify/demo").display().to_string();
    for (folder, path) in [(".", "verify/demo"), ("specs", "../verify/demo"), ("verify/demo", "."), (".", &absolute)] {
        for part in ["", "/", "/specs", "/specs/a.toml", "/quorate.toml", "/specs/..", "/.."] {
            let ran = project.run_in(folder, &[], &["check", &format!("{path}{part}")]);
            assert!(ran.exit == Exit::Differs && ran.out.contains("1 check:"), "{path}{part}: {ran:?}");
            std::fs::remove_file(project.path("verify/demo/r.json")).unwrap();
        }
    }
}

#[test]
fn each_project_in_a_run_selects_its_own_checks() {
    let project = Project::new(&format!("{GREEN}{RED}size = 'standard'\n"));
    add_strict(&project, "demo");
    project.write("ruff.toml", "line-length = 120\n");
    for args in [&["check", "."][..], &["check", "specs", "demo"]] {
        let ran = project.run(args);
        assert!(ran.out.contains("2 checks: 1 as expected, 1 FAILED"), "{ran:?}");
    }
}

#[test]
fn the_working_directory_has_the_settings_that_a_target_lacks() {
    let project = Project::new(GREEN);
    project.write("quorate.toml", "[profile.default]\nmax_states = 1\n[profile.ci]\n");
    project.write("inner/specs/a.toml", project.read("specs/counters.toml"));
    assert_eq!(project.run(&["check", "inner/specs"]).exit, Exit::Undecided);
    project.write("inner/quorate.toml", "");
    assert_eq!(project.run(&["check", "inner/specs"]).exit, Exit::Expected);
    assert_eq!(project.run(&["check", "inner/specs", "--profile=ci"]).exit, Exit::Undecided);
}
