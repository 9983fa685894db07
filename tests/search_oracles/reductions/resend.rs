//! The resend search against the full search with bounds on copies.
//!
//! The full search of these protocols has no end. With a bound it has only real findings, and none may be proved away.

#![allow(clippy::disallowed_methods, reason = "these tests are about single searches")]

use quorate_core::auto::Searches;
use quorate_core::engine::{Limits, Method, Path, Paths, Settings, Silent, Verdict, decide};
use quorate_core::proof::resend::{FewCopies, Guard, inspect};
use quorate_core::system::{Explain, PropertyKind, PropertySet, ShowsIn, Successors};
use quorate_core::trace::{Replay, Trace, replay};
use quorate_test_support::effort::{case_count, first_seed};

use super::THINNING;
use super::case::Tally;
use super::generators::{Dice, Family, Subject};

const WORK_MAX: u64 = 60_000;
const STATES_MAX: u64 = 1_000;
const PILING_SEED: u64 = 77_014;

/// For each guard, a protocol that gets a wrong proof without it. That of `PostponedTimers` is in `rare_resends`.
const WITNESSES: &[(Guard, u64)] = &[
    (Guard::UnreadNetwork, 0),
    (Guard::FurtherCopies, 77),
    (Guard::LastCopy, 0),
    (Guard::HiddenCopies, 1631),
    (Guard::AllPaths, 0),
    (Guard::CommonCopies, 2),
    (Guard::TakenCopies, 0),
    (Guard::FollowingCopies, 724),
    (Guard::WipedCopies, 55),
    (Guard::BlockedLanes, 7),
    (Guard::LostCopies, 4),
    (Guard::ResentCopies, 0),
    (Guard::FreeDuplicates, 312),
    (Guard::AlwaysEnabled, 8),
    (Guard::FairClasses, 0),
    (Guard::RenewedTimers, 0),
    (Guard::OptionalTimers, 17),
    (Guard::NeedlessFaults, 4),
    (Guard::GoalPanics, 0),
];

fn seeds(count: u32) -> impl Iterator<Item = u64> {
    (first_seed()..).take(case_count(count).div_ceil(THINNING) as usize)
}

fn build(seed: u64) -> Box<dyn Explain> {
    let Subject { entry, instance, .. } = Family::Resenders.draw(seed);
    entry.build(&instance).unwrap()
}

fn settings(paths: Paths) -> Settings {
    let limits = Limits { states: Some(STATES_MAX), ..Limits::default() };
    Settings { threads: 1, paths, limits, ..Settings::default() }
}

/// The properties that have a finding with few copies, and whether the largest bound has cut a run.
fn oracle(seed: u64) -> (PropertySet, bool) {
    let system = build(seed);
    let mut found = PropertySet::EMPTY;
    for copies_max in [1, 2, 5] {
        let bounded = FewCopies::new(&*system, copies_max, PropertySet::ALL.without(found));
        let full = decide(&bounded, &settings(Paths::None), &Silent);
        found = found.union(PropertySet::of(system.properties().len(), |ix| full.findings()[ix].is_some()));
    }
    (found, system.internals().log.largest_pile().is_some())
}

/// What any precision proves.
fn proved(system: &dyn Explain, without: Option<Guard>) -> PropertySet {
    inspect(system, without, WORK_MAX).unwrap().into_iter().fold(PropertySet::EMPTY, PropertySet::union)
}

fn is_witness(guard: Guard, seed: u64) -> bool {
    !proved(&*build(seed), Some(guard)).intersection(oracle(seed).0).is_empty()
}

#[test]
fn nothing_is_proved_that_a_run_with_few_copies_refutes() {
    let mut tally = Tally::default();
    for seed in seeds(400) {
        let system = build(seed);
        let (found, has_pile) = oracle(seed);
        let proved = proved(&*system, None);

        for (ix, card) in system.properties().iter().enumerate() {
            assert!(!(proved.contains(ix) && found.contains(ix)), "seed {seed}: `{}` is proved", card.name);
            if has_pile && card.kind.shows_in() == ShowsIn::Graph {
                tally.add("proved", proved.contains(ix));
                tally.add("found", found.contains(ix));
                tally.add("open", !proved.union(found).contains(ix));
            }
        }
    }

    println!("liveness with piles: {tally:?}");
    assert!(THINNING > 1 || tally.of("found") > 0 && tally.of("proved") > tally.of("open"), "{tally:?}");
}

#[test]
fn the_comparison_fails_without_any_one_guard() {
    for &(guard, seed) in WITNESSES.iter().step_by(THINNING as usize) {
        assert!(is_witness(guard, seed), "{guard:?}: run `find_witnesses`");
        assert!(proved(&*build(seed), None).intersection(oracle(seed).0).is_empty(), "seed {seed}");
    }
}

/// Replay shares its test of endless deadlocks and traps with the search. A walk from there is independent of it.
fn assert_stays_stuck(system: &dyn Explain, path: &Path, property_ix: usize, seed: u64) {
    let is_deadlock = system.properties()[property_ix].kind == PropertyKind::NoDeadlock;
    let first = path.states.last().unwrap();
    let mut state = first.clone();
    let mut dice = Dice::of(&[seed]);
    let mut successors = Successors::default();

    for _ in 0..100 {
        assert!(system.evidence(&state, property_ix).is_some(), "seed {seed}: the goal follows");
        assert!(!is_deadlock || system.internals().idling.is_idle(first, &state), "seed {seed}: progress follows");

        system.successors(&state, &mut successors);
        let ways = Vec::from_iter(successors.iter().filter(|it| !(it.kind.is_fault() || is_deadlock && it.optional)));
        if ways.is_empty() {
            return;
        }
        dice.pick(&ways).apply(&mut state);
    }
}

#[test]
fn the_verdicts_of_the_whole_search_agree_and_its_findings_replay() {
    let mut replayed_count = 0;
    for seed in seeds(40) {
        let Subject { entry, instance, .. } = Family::Resenders.draw(seed);
        let system = build(seed);
        let searches = Searches::new(entry, &instance).by(Method::Resend);
        let decisions = searches.decide(&*system, &settings(Paths::All), &Silent).unwrap().into_decisions();
        let (found, _) = oracle(seed);

        for (ix, card) in system.properties().iter().enumerate() {
            let is_cleared = matches!(decisions.verdict(ix, card.kind), Verdict::Holds | Verdict::Unreachable);
            assert!(!(is_cleared && found.contains(ix)), "seed {seed}: `{}` is proved", card.name);
            let Some(path) = decisions.findings()[ix].as_ref().and_then(|it| it.path.as_ref()) else { continue };

            let real = &**decisions.deciding(ix).system.as_ref().unwrap();
            let replayed = replay(&*system, &Trace::of(real, path, &instance, ix), ix);
            assert!(matches!(replayed, Replay::Confirmed { .. }), "seed {seed}, `{}`: {replayed}", card.name);
            if matches!(card.kind, PropertyKind::NoDeadlock | PropertyKind::AlwaysPossible) {
                assert_stays_stuck(real, path, ix, seed);
                replayed_count += 1;
            }
        }
    }
    assert!(THINNING > 1 || replayed_count > 0);
}

/// Shortening the path to a deadlock tests many states, and from most of them a timer piles up copies forever.
#[test]
fn a_finding_is_shortened_in_little_memory() {
    let Subject { entry, instance, .. } = Family::Resenders.draw(PILING_SEED);
    let system = build(PILING_SEED);
    let searches = Searches::new(entry, &instance).by(Method::Resend);
    let decisions = searches.decide(&*system, &settings(Paths::All), &Silent).unwrap().into_decisions();

    let is_deadlock = |ix: &usize| system.properties()[*ix].kind == PropertyKind::NoDeadlock;
    let found = (0..system.properties().len()).filter(is_deadlock).find(|ix| decisions.findings()[*ix].is_some());
    let bytes = decisions.deciding(found.unwrap()).system.as_ref().unwrap().internals().usage.table_bytes();
    assert!(bytes < 64 << 20, "{bytes}");
}

mod by_hand {
    use super::*;

    #[test]
    #[ignore = "it prints the lines that `WITNESSES` lacks"]
    fn find_witnesses() {
        let mut lacking = WITNESSES.to_vec();
        lacking.retain(|(guard, seed)| !is_witness(*guard, *seed));
        println!("lacking: {lacking:?}");

        for seed in first_seed().. {
            if lacking.is_empty() {
                return;
            }

            // The oracle is the expensive part, and is needed only if a guard makes a difference.
            let system = build(seed);
            let usual = inspect(&*system, None, WORK_MAX / 4).unwrap();
            if usual[0].is_empty() {
                continue;
            }
            let found = lacking.extract_if(.., |(guard, _)| {
                inspect(&*system, Some(*guard), WORK_MAX / 4).unwrap() != usual && is_witness(*guard, seed)
            });
            for (guard, _) in found {
                println!("(Guard::{guard:?}, {seed}),");
            }
        }
    }
}
