//! Probabilistic concurrency testing finds bugs that need several events in one order earlier than uniform walks.
//!
//! It is measured in walks until the bug is found, which does not depend on the machine, as the median of several
//! seeds. The table in `docs/performance.md` is what this test prints.

use quorate::__private::testing;
use quorate::__private::testing::{CheckRequest, ReportOptions};
use quorate_core::simulate::{WalkSettings, WalkStrategy};
use quorate_models::CATALOGUE;

use super::Deaf;
use crate::library::{manifest, sample};

const SEEDS: u64 = 5;
/// A strategy that misses the bug is charged this many walks.
const WALKS_MAX: u64 = 10_000;

/// Bugs that need several things in one order: protocol, check, property, the depth that PCT is given, and whether it
/// is claimed that it is faster.
const BUGS: &[(&str, &str, &str, u32, bool)] = &[
    ("raft", "a leader reads locally", "reads-current", 3, true),
    ("viewstamped-replication", "the longest log of any view", "committed-kept", 8, true),
    ("zab", "the epoch is saved before its history", "delivered-kept", 3, true),
    ("paxos", "a vote is not saved", "agreement", 3, true),
    ("three-phase-commit", "a missing acknowledgement causes an abort", "agreement", 3, false),
];

fn check_of(protocol: &str, name: &str) -> CheckRequest {
    let entry = CATALOGUE.iter().find(|entry| entry.card().name == protocol).unwrap();
    manifest(*entry).checks.into_iter().find(|check| check.name == name).unwrap_or_else(|| panic!("{protocol}: {name}"))
}

/// The first walk that violated the property, from 1; or all that were taken.
fn walks(check: &CheckRequest, property: &str, strategy: &WalkStrategy, seed: u64) -> u64 {
    let entry = CATALOGUE.iter().find(|entry| entry.card().name == check.instance.protocol).unwrap();
    let settings = WalkSettings {
        seed,
        strategy: strategy.clone(),
        walks_max: WALKS_MAX,
        steps_max: 200,
        // Another property may be violated first.
        stop_at_violation: false,
        walk_on: true,
        ..WalkSettings::default()
    };
    let telling = ReportOptions { minimise: false, all: false };
    let simulated = testing::walk_check(check.clone(), *entry, &settings, &[], telling, &Deaf).unwrap();
    let told = simulated.walked.unwrap().told;
    told.iter().find(|told| told.trace.property == property).map_or(WALKS_MAX, |told| told.walk + 1)
}

fn median(check: &CheckRequest, property: &str, strategy: &WalkStrategy) -> u64 {
    let mut all: Vec<u64> = (0..SEEDS).map(|seed| walks(check, property, strategy, seed)).collect();
    all.sort_unstable();
    all[all.len() / 2]
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn deep_bugs_are_met_earlier() {
        for (protocol, name, property, depth, claimed) in sample(BUGS, 3) {
            let check = check_of(protocol, name);
            let uniform = median(&check, property, &WalkStrategy::Uniform);
            let pct = median(&check, property, &WalkStrategy::Pct { depth: *depth });
            println!("{protocol}: {name}: uniform {uniform}, pct of depth {depth} {pct}");
            assert!(!claimed || uniform > pct, "{protocol}: {name}: uniform {uniform}, PCT {pct}");
        }
    }
}
