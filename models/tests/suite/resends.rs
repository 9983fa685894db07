//! Two laws about spent resends, on each protocol that bounds them and on each of its deviations.

use quorate_core::cluster::find_entry;
use quorate_models::CATALOGUE;
use serde_json::Value as Json;

use crate::library::{in_parallel, sample};

/// A small instance of each protocol, in which nodes resend.
const INSTANCES: &[&str] = &[
    "etcd-raft -p servers=2 -p heartbeats=1",
    "quorum-commit -p participants=1",
    "redis-setnx-no-owner -p clients=1 -p resends=1 -p tries=1",
    "two-phase-commit -p participants=1",
    "zab -p servers=2 -p candidates=1 -p candidate_attempts=2",
    "zookeeper-lock -p clients=1 -p resends=1 -p sessions_end=false",
    "zookeeper-queue -p clients=1 -p resends=1 -p sessions_end=false",
];

/// Each instance as it is, and a sample of them with one deviation.
fn checks() -> Vec<String> {
    let with_deviations = INSTANCES.iter().flat_map(|instance| {
        let entry = find_entry(CATALOGUE, instance.split(' ').next().unwrap()).unwrap();
        entry.deviations().iter().map(move |card| format!("{instance} --deviation {}", card.name))
    });
    let known = "quorum-commit --deviation keep-outcome --property outcome-spreads".to_owned();
    INSTANCES.iter().map(ToString::to_string).chain([known]).chain(sample(with_deviations, 3)).collect()
}

/// The verdicts by property. There are none if the deviation does not apply to the instance.
fn verdicts(check: &str, options: &str) -> Vec<String> {
    let command = format!("check {check} {options} --keep-going --threads 1 --max-states 2000000 --output json");
    let mut out = Vec::new();
    quorate::cli::run(CATALOGUE, command.split_whitespace(), &mut out, &mut Vec::new());
    let report: Json = serde_json::from_slice(&out).unwrap_or_default();
    let properties = report["checks"][0]["properties"].as_array().into_iter().flatten();
    let verdicts = Vec::from_iter(properties.map(|property| property["verdict"].as_str().unwrap().to_owned()));
    assert!(!verdicts.is_empty() || check.contains("--deviation"), "{command}");
    verdicts
}

#[test]
fn each_protocol_with_a_bound_on_resends_has_an_instance() {
    for entry in CATALOGUE.iter().filter(|entry| entry.assumptions().iter().any(|it| it.name == "enough-resends")) {
        let name = entry.card().name;
        assert!(INSTANCES.iter().any(|instance| instance.starts_with(&format!("{name} "))), "{name}");
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn one_more_fault_keeps_a_violation() {
        in_parallel(checks(), |check| {
            let ladder = ["", "--loss 1", r#"--loss 1 --partitions {total=1,in_flight="lost"}"#];
            let results = ladder.map(|faults| verdicts(&check, faults));
            for pair in results.windows(2) {
                let is_kept = |(fewer, more): (&String, &String)| fewer != "violated" || more == "violated";
                assert!(pair[0].iter().zip(&pair[1]).all(is_kept), "{check}: {results:?}");
            }
        });
    }

    #[test]
    #[ignore = "long"]
    fn enough_resends_changes_no_verdict_where_nothing_is_lost() {
        in_parallel(checks(), |check| {
            for faults in ["", "--crashes 1"] {
                let assumed = verdicts(&check, &format!("{faults} --assume enough-resends"));
                assert_eq!(assumed, verdicts(&check, faults), "{check} {faults}");
            }
        });
    }
}
