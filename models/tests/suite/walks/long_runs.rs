//! A long run finds the same violations whatever the number of threads: the same properties, in the same walks, by the
//! same steps.

use std::collections::BTreeSet;

use quorate::__private::testing;
use quorate::__private::testing::ReportOptions;
use quorate_core::simulate::{WalkSettings, WalkStrategy, Weights};
use quorate_models::CATALOGUE;

use super::Deaf;
use crate::library::{manifest, sample};

/// Property, number of the walk, and the code of its steps.
type Violation = (String, u64, String);

fn violations(protocol: &str, name: &str, strategy: &WalkStrategy, seed: u64, threads: usize) -> BTreeSet<Violation> {
    let entry = CATALOGUE.iter().find(|entry| entry.card().name == protocol).unwrap();
    let check = manifest(*entry).checks.into_iter().find(|check| check.name == name).unwrap();
    let settings = WalkSettings {
        seed,
        threads,
        strategy: strategy.clone(),
        walks_max: 5_000,
        stop_at_violation: false,
        ..WalkSettings::default()
    };
    let telling = ReportOptions { minimise: false, all: true };
    let walked = testing::walk_check(check, *entry, &settings, &[], telling, &Deaf).unwrap().walked.unwrap();
    assert_eq!(walked.simulation.walks, 5_000);
    walked.told.into_iter().map(|told| (told.trace.property, told.walk, told.code)).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "for an optimised build")]
fn violations_are_the_same_for_every_number_of_threads() {
    let strategies = [
        WalkStrategy::Uniform,
        WalkStrategy::Pct { depth: 3 },
        WalkStrategy::Weighted(Weights::default()),
        WalkStrategy::Coverage,
    ];
    for (protocol, name) in [("abd", "no write-back"), ("paxos", "a vote is not saved")] {
        let mut found = 0;
        for strategy in &strategies {
            for seed in sample([0, 1], 2) {
                let alone = violations(protocol, name, strategy, seed, 1);
                found += alone.len();
                for threads in sample([3, 2, 8], 1) {
                    let together = violations(protocol, name, strategy, seed, threads);
                    assert!(alone == together, "{protocol}, {strategy:?}, seed {seed}, {threads} threads");
                }
            }
        }
        assert!(found > 10, "{protocol}: there are violations to compare: {found}");
    }
}
