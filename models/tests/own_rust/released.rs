//! The Rust that a release wrote or checked still compiles, and has the same verdicts.

use quorate_test_support::{released, root};

use crate::Home;

/// A home with a crate of `tests/released/crates`, which gets quorate from this repository.
fn home_with_crate(subfolder: &str) -> Home {
    let home = Home::new();
    released::copy(&format!("crates/{subfolder}"), &home.path("mine"));

    let manifest = home.read("mine/Cargo.toml.in").replace("QUORATE", root().to_str().unwrap());
    home.write("mine/Cargo.toml", &manifest);
    home
}

/// The crate of `new` repeats no request, and the release that wrote its spec had no crash that loses one.
const ONE_LOST_REQUEST: &str = "3 as expected, 1 FAILED";

#[test]
fn the_crate_of_new_fails_only_by_a_lost_request() {
    for subfolder in ["0.9/my-design", "0.10/my-design"] {
        let printed = home_with_crate(subfolder).run("cd mine && quorate check", 1, ONE_LOST_REQUEST);
        assert!(printed.contains("server crashes at step 1, `Read` to server is lost"), "{printed}");
    }
}

#[test]
fn a_short_fork_from_0_10_meets_its_spec_and_replays_its_run() {
    let home = home_with_crate("0.10/fork");

    // Its database has one session for each client, so a COMMIT cannot be late.
    home.run("cd mine && quorate check", 3, "`role database: stores::Sql;`");
    home.run("cd mine && quorate check --allow kinder-store", 0, "as expected");
    let replayed = home.run("cd mine && quorate replay trace.json code.q1", 0, "");
    assert_eq!(replayed.matches("confirmed").count(), 2, "{replayed}");
}

#[test]
fn the_runs_and_the_checkpoint_of_stores_in_a_role_open() {
    let home = Home::new();
    released::copy("0.10/stores", &home.path(""));

    let replayed = home.run("quorate replay *.json *.q1 --load locks.rs", 0, "");
    assert_eq!(replayed.matches("confirmed").count(), 8, "{replayed}");

    // A search from the start would end after one step.
    let resume = "quorate check spec.toml --name etcd-answer --resume saved";
    home.run(&format!("{resume} --max-depth 1"), 3, "the first 162 states");
    home.run(resume, 0, "1 as expected");
}

#[test]
fn a_short_fork_meets_its_spec_and_equals_its_original() {
    let home = home_with_crate("0.9/fork");

    home.run("cd mine && quorate check --allow kinder-store", 0, "as expected");
    home.run("cd mine && quorate check version-column --against library --work 1", 0, "unchanged");
}

#[test]
fn the_runs_and_the_checkpoint_of_a_design_open() {
    let home = Home::new();
    released::copy("0.9/design", &home.path(""));

    for run in ["never-four.json", "never-four.q1", "empty.json", "empty.q1"] {
        home.run(&format!("quorate replay {run} --load jugs.rs"), 0, "confirmed");
    }

    // The checkpoint ends at depth 2. A search from the start would have two states at depth 1.
    home.run("quorate check jugs.rs --search full --resume saved --max-depth 1", 3, "3 distinct states");
    home.run("quorate check jugs.rs --search full --resume saved", 1, "never-four is violated after 6 steps");
}

mod nightly {
    use super::*;

    /// Its manifest optimises only `quorate-core`, which no longer has the searches.
    #[test]
    #[ignore = "cargo compiles the engine"]
    fn cargo_builds_a_crate_of_0_10_whose_run_prints_the_lines_of_the_changelog() {
        let home = home_with_crate("0.10/my-design");
        let printed = home.run(&format!("cd mine && '{}' run --release -- check", env!("CARGO")), 1, ONE_LOST_REQUEST);

        let lines = Vec::from_iter(printed.lines().map(str::trim).filter(|line| line.contains("opt-level = 2")));
        assert_eq!(lines.len(), quorate_core::SEARCH_OPT_LEVELS.len(), "{printed}");
        let changelog = std::fs::read_to_string(root().join("CHANGELOG.md")).unwrap();
        assert_eq!(lines.iter().find(|line| !changelog.contains(**line)), None);
    }
}
