//! Rules for every spec in `specs/incidents`.

use quorate::__private::testing;
use quorate::__private::testing::{Expected, ParsedSpec, RunOptions, Size, Source};
use quorate::exit::Exit;
use quorate_core::cluster::find_entry;
use quorate_core::engine::{Ended, Paths, Silent, Verdict};
use quorate_models::CATALOGUE;
use quorate_test_support::root;

use crate::binary::Empty;

/// Larger checks are left to `quorate check`, which compares them with the expectations that are tested here.
const STATES_MAX: u64 = 30_000;

fn incidents() -> Vec<ParsedSpec> {
    let files = root().join("specs/incidents").read_dir().unwrap().map(|file| file.unwrap().path());
    let read = files.map(|file| {
        let source = Source::file(file.display().to_string(), std::fs::read_to_string(&file).unwrap());
        let manifest = testing::parse(source, CATALOGUE).unwrap_or_else(|error| panic!("{error}"));
        let incident = manifest.incident.as_ref().unwrap_or_else(|| panic!("{} has no `[incident]`", file.display()));
        assert!(incident.differs.is_some(), "{} does not say where the model differs: add `differs`", file.display());
        manifest
    });
    read.collect()
}

#[test]
fn every_bug_is_violated_and_its_fix_holds_exhaustively_in_the_same_environment() {
    for ParsedSpec { file, checks, .. } in incidents() {
        let [bug, fix] = ["bug", "fix"].map(|name| checks.iter().find(|check| check.name == name).unwrap());
        assert_eq!(bug.instance.protocol, fix.instance.protocol, "{file}");
        assert_eq!((&bug.instance.environment, bug.fairness), (&fix.instance.environment, fix.fairness), "{file}");
        assert!(checks.iter().all(|check| check.lock.is_some()), "{file}: a count is not locked");
        assert!(!fix.undecided_allowed && fix.size != Size::Stress, "{file}: the fix is not checked exhaustively");

        let entry = find_entry(CATALOGUE, &bug.instance.protocol).unwrap();
        let system = entry.build_reduced(&fix.instance, fix.reductions).unwrap();
        let cards = system.properties();
        let broken: Vec<usize> =
            (0..cards.len()).filter(|ix| matches!(bug.expected(&cards[*ix]), Expected::Violated { .. })).collect();
        assert!(!broken.is_empty(), "{file}: the bug violates nothing");
        for &ix in &broken {
            let card = &cards[ix];
            let expected = if system.internals().merging.preserves(ix) {
                fix.expected(card)
            } else {
                fix.expected_of_unpreserved(card)
            };
            assert_eq!(expected, Expected::Holds, "{file}: {} with the fix", card.name);
        }
        for (check, verdict) in [(bug, Verdict::Violated), (fix, Verdict::Holds)] {
            if check.lock.unwrap().states <= STATES_MAX {
                let manner = RunOptions { threads: 1, paths: Paths::Violations, stop_when: None, audit: false };
                let checked = testing::run_check(check, entry, manner, &Silent);
                let outcome = checked.outcome().unwrap();
                assert_eq!(checked.exit(), Exit::Expected, "{file}: {:?}", outcome.failures);
                assert!(broken.iter().all(|ix| outcome.verdict(*ix) == verdict), "{file}: {}", check.name);
                assert!(verdict == Verdict::Violated || outcome.decisions.first().ended == Ended::Complete, "{file}");
            }
        }
    }
}

#[test]
fn incidents_are_built_in_even_inside_another_project() {
    let empty = Empty::new("incidents");
    let list: serde_json::Value = serde_json::from_str(&empty.run(&["incidents", "--output", "json"]).1).unwrap();
    assert_eq!(list["incidents"].as_array().unwrap().len(), incidents().len());
    std::fs::create_dir(empty.0.join("specs")).unwrap();
    let (code, out, err) = empty.run(&["check", "incidents/etcd-22082", "--name", "bug"]);
    assert!(code == Some(0) && out.contains("etcd/issues/22082") && out.contains("is violated"), "{out}{err}");
    assert_eq!(empty.run(&["check", "incidents/etcd-22082", "--update-lock"]).0, Some(2));
}

/// The `[incident]` table of a shipped incident.
fn table(name: &str) -> testing::Incident {
    let text = std::fs::read_to_string(root().join(format!("specs/incidents/{name}.toml"))).unwrap();
    testing::parse(Source::file(name.to_owned(), text), CATALOGUE).unwrap().incident.unwrap()
}

#[test]
fn fix_that_the_project_has_made_is_not_called_proposed() {
    for (name, words) in
        [("dynamolock-280", "`HeartbeatRetries`"), ("kamu-1398", "oldest open"), ("kazoo-649", "writers before it")]
    {
        let fix = table(name).fix;
        assert!(!fix.starts_with("Proposed") && fix.contains(words), "{name}: {fix}");
    }
}

#[test]
fn member_that_restarts_in_camunda_58304_is_the_one_that_remains() {
    let (code, out, err) = Empty::new("camunda").run(&["check", "incidents/camunda-58304", "--name", "bug"]);
    assert_eq!(code, Some(0), "{out}{err}");
    assert!(out.contains("server0: change the members to {server0}") && out.contains("restart   server0"), "{out}");
}
