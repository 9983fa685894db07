//! The reduced search never contradicts a verdict that a shipped check expects, and its runs replay.
//!
//! It searches for all properties together, and for each expected finding alone, which tests the facts that the
//! property names. Every deviation has a check that expects its violation. The nightly effort takes all checks
//! in turn, instead of a sample of the smallest.

use quorate::__private::testing::{CheckRequest, Expected};
use quorate_core::auto::Searches;
use quorate_core::cluster::find_entry;
use quorate_core::engine::{Limits, Method, Paths, Settings, Silent, StopWhen, Verdict};
use quorate_core::system::{FairnessOverride, PropertySet};
use quorate_core::trace::{Replay, Trace, replay};
use quorate_models::CATALOGUE;
use quorate_test_support::effort::{by_effort, floor, in_turn, is_nightly};
use quorate_test_support::search::explore_by;

use super::shipped_checks;
use crate::library::{in_parallel, sample};

/// The verdict of each of these properties that is decided, and what is wrong with it.
fn compare(check: &CheckRequest, names: &[String], states_max: u64) -> Vec<(Verdict, Option<String>)> {
    let entry = find_entry(CATALOGUE, &check.instance.protocol).unwrap();
    let system = entry.build_for(names, &check.instance, check.reductions).unwrap();
    let limits = Limits { states: Some(states_max), ..Limits::default() };
    let stop_when = StopWhen::AllFound(PropertySet::of(names.len(), |_| true));
    let paths = if names.len() == 1 { Paths::All } else { Paths::None };
    let settings = Settings { threads: 1, limits, stop_when, paths, fairness: check.fairness, ..Settings::default() };
    let searches = Searches::new(entry, &check.instance).by(Method::Reduced);
    let Ok(searched) = explore_by(searches, &*system, &settings, &Silent) else {
        return Vec::new();
    };
    let compare = |(ix, card): (usize, &quorate_core::system::PropertyCard)| {
        let (verdict, path) =
            (searched.verdict(ix, card.kind), searched.findings()[ix].as_ref().and_then(|it| it.path.as_ref()));
        let mistake = match (verdict, check.expected(card)) {
            (Verdict::Undecided(_), _) => return None,
            (Verdict::Holds | Verdict::Unreachable, Expected::Violated { .. } | Expected::Reachable)
            | (Verdict::Violated | Verdict::Reachable, Expected::Holds | Expected::Unreachable) => {
                Some(verdict.word().to_owned())
            }
            _ => path.and_then(|path| {
                let trace = Trace::of(searched.deciding(ix).system.as_deref().unwrap(), path, &check.instance, ix);
                let replayed =
                    replay(&*entry.build_for(names, &check.instance, Default::default()).unwrap(), &trace, ix);
                (!matches!(replayed, Replay::Confirmed { .. })).then(|| replayed.to_string())
            }),
        };
        Some((
            verdict,
            mistake.map(|mistake| format!("{} ({}): {}: {mistake}", entry.card().name, check.name, card.name)),
        ))
    };
    system.properties().iter().enumerate().filter_map(compare).collect()
}

#[test]
fn the_reduced_search_contradicts_no_shipped_check() {
    let states_max = by_effort(2_000, 2_000, 10_000);
    let is_small = |check: &CheckRequest| is_nightly() || check.lock.is_some_and(|lock| lock.states <= 1_000);
    // Few checks have a fairness of their own, so a sample would miss them.
    let (mut checks, others): (Vec<CheckRequest>, Vec<CheckRequest>) =
        shipped_checks().into_iter().partition(|check| check.fairness != FairnessOverride::default());
    checks.extend(in_turn(sample(others.into_iter().filter(is_small), 4)));

    let compared = in_parallel(checks, |check| {
        let cards = find_entry(CATALOGUE, &check.instance.protocol).unwrap().properties();
        let all: Vec<String> = cards.iter().map(|card| card.name.clone()).collect();
        let is_found = |card: &&quorate_core::system::PropertyCard| match check.expected(card) {
            Expected::Violated { .. } => true,
            // A witness is the same in most checks of its protocol.
            Expected::Reachable => check.instance.deviations.is_empty() && check.cell.is_none(),
            _ => false,
        };
        let alone = cards.iter().filter(is_found).map(|card| vec![card.name.clone()]);
        alone.chain([all]).flat_map(|names| compare(&check, &names, states_max)).collect::<Vec<_>>()
    });
    let (verdicts, mistakes): (Vec<Verdict>, Vec<Option<String>>) = compared.into_iter().flatten().unzip();
    let count = |wanted: Verdict| verdicts.iter().filter(|verdict| **verdict == wanted).count();
    let counts = [Verdict::Holds, Verdict::Violated, Verdict::Reachable, Verdict::Unreachable]
        .map(|verdict| (verdict, count(verdict)));
    println!("{counts:?}");
    assert_eq!(mistakes.into_iter().flatten().collect::<Vec<_>>(), [""; 0]);
    assert!(counts.iter().all(|(_, count)| *count > floor(100) as usize), "{counts:?}");
}
