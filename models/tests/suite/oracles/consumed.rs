//! The shipped checks have their expected verdicts with `no_op = "consume"` too, which implements the definition of
//! deadlocks and liveness directly.
//!
//! A check whose search then has too many states is left out. At night, the larger checks take turns.

use quorate::__private::testing::{CheckRequest, Expected};
use quorate::model::NoOpDelivery;
use quorate_core::cluster::find_entry;
use quorate_core::engine::{Limits, Paths, Settings, Silent, StopWhen, Verdict};
use quorate_core::system::ShowsIn;
use quorate_models::CATALOGUE;
use quorate_test_support::effort::{by_effort, floor, in_turn};
use quorate_test_support::search::explore;

use super::shipped_checks;
use crate::library::{in_parallel, sample};

/// The properties whose verdicts are not the expected ones. `None` if none is decided.
fn differences(mut check: CheckRequest, states_max: u64) -> Option<Vec<String>> {
    let entry = find_entry(CATALOGUE, &check.instance.protocol).unwrap();
    let mut cards = entry.properties();
    cards.retain(|card| {
        matches!(card.kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph)
            && (check.reductions.is_none() || check.expect.contains_key(&card.name) || !card.kind.assumes_fairness())
            && matches!(check.expected(card), Expected::Holds | Expected::Violated { .. })
    });
    let is_large = check.lock.is_none_or(|lock| lock.states > states_max);
    if cards.is_empty() || is_large || check.instance.environment.consumes_no_ops() {
        return None;
    }
    check.instance = check.instance.edit_environment(entry, |environment| environment.no_op = NoOpDelivery::Consume);
    let names: Vec<String> = cards.iter().map(|card| card.name.clone()).collect();
    let system = entry.build_for(&names, &check.instance, Default::default()).unwrap();
    let limits = Limits { states: Some(states_max), ..Limits::default() };
    let stop_when = match cards.iter().all(|card| card.kind.shows_in() == ShowsIn::Deadlock) {
        true => StopWhen::AllFound(quorate_core::system::PropertySet::of(cards.len(), |_| true)),
        false => StopWhen::Never,
    };
    let settings =
        Settings { threads: 1, limits, stop_when, paths: Paths::None, fairness: check.fairness, ..Settings::default() };
    let found = explore(&*system, &settings, &Silent);
    let verdicts = cards.iter().enumerate().map(|(ix, card)| (card, found.verdict(ix, card.kind)));
    let decided: Vec<_> = verdicts.filter(|(_, verdict)| !matches!(verdict, Verdict::Undecided(_))).collect();
    let differs = decided
        .iter()
        .filter(|(card, verdict)| (*verdict == Verdict::Holds) != (check.expected(card) == Expected::Holds));
    let differs = differs
        .map(|(card, verdict)| format!("{} ({}): {} {}", entry.card().name, check.name, card.name, verdict.word()));
    (!decided.is_empty()).then(|| differs.collect())
}

#[test]
fn consuming_ignored_messages_changes_no_verdict_of_a_shipped_check() {
    const SMALL_STATES_MAX: u64 = 20_000;
    let states_max = by_effort(SMALL_STATES_MAX, SMALL_STATES_MAX, 5_000_000);
    let is_small = |check: &CheckRequest| check.lock.is_some_and(|lock| lock.states <= SMALL_STATES_MAX);
    let (mut checks, larger): (Vec<CheckRequest>, Vec<CheckRequest>) =
        sample(shipped_checks(), 1).into_iter().partition(is_small);
    checks.extend(in_turn(larger));

    let compared = in_parallel(checks, |check| differences(check, states_max));
    let compared: Vec<Vec<String>> = compared.into_iter().flatten().collect();
    println!("{} checks compared", compared.len());
    assert!(compared.len() > floor(200) as usize, "only {} checks are compared", compared.len());
    assert!(compared.iter().all(Vec::is_empty), "{:#?}", compared.concat());
}
