//! The reduced search against the full search, for deadlocks and liveness.

use quorate_core::engine::{Method, Verdict};
use quorate_core::proof::decidable;
use quorate_core::proof::reduced::{Guard, Rounds, inspect_rounds};
use quorate_core::system::{FairClass, FairnessOverride, Level, PropertySet, ShowsIn};

use super::case::{Case, Mistake, Tally};
use super::generators::Family;
use super::inspected::{Inspected, agrees, guards_without_witness};

const WORK_MAX: u64 = 3_000_000;

struct Ends;

#[test]
fn agrees_on_protocols_that_get_stuck() {
    agrees::<Ends>([Family::Stallers].into_iter());
}

#[test]
fn agrees_on_the_protocols_of_other_searches() {
    agrees::<Ends>([Family::Peers, Family::TwistedPeers].into_iter());
}

#[test]
fn the_comparison_fails_without_any_one_guard() {
    assert_eq!(guards_without_witness::<Ends>(), [], "run `find_witnesses`");
}

mod by_hand {
    use super::*;

    #[test]
    #[ignore = "it prints the lines that `WITNESSES` lacks"]
    fn find_witnesses() {
        super::super::inspected::find_witnesses::<Ends>();
    }
}

#[test]
fn an_override_of_fairness_changes_what_is_accepted() {
    let case = Case::many(Family::Stallers, 1, Some(Ends::reduction())).next().unwrap();
    let accepts = |name: &str, fairness| {
        decidable(Ends::reduction(), &*case.system, fairness).unwrap().iter().any(|ix| case.name(ix) == name)
    };
    let mut weaker = FairnessOverride::default();
    weaker.set(FairClass::Timers, Level::Progress);

    assert!(accepts("live-0", FairnessOverride::default()) && !accepts("live-0", weaker));
    assert!(!accepts("live-lax-0", FairnessOverride::default()));
    assert!(accepts("live-lax-0", FairnessOverride::all(Level::Strong)));
    assert!(accepts("stuck-0", weaker));
}

fn count(case: &Case, open: PropertySet, cleared: PropertySet, tally: &mut Tally) {
    for ix in open.iter() {
        let kind = case.system.properties()[ix].kind;
        let verdict = case.full.verdict(ix, kind);
        tally.add("violated", verdict == Verdict::Violated);
        tally.add("holds", verdict == Verdict::Holds);
        tally.add("cleared liveness", cleared.contains(ix) && kind.shows_in() == ShowsIn::Graph);
    }
}

impl Inspected for Ends {
    type Guard = Guard;
    const METHOD: Method = Method::Reduced;
    const GUARDS: &[Guard] = &Guard::OF_ENDS;
    const WITNESSES: &[(Guard, Family, u64)] = &[
        (Guard::WaitingSlots, Family::Stallers, 0),
        (Guard::IdleDeliveries, Family::Stallers, 0),
        (Guard::FurtherCopies, Family::Stallers, 0),
        (Guard::MergedCopies, Family::Stallers, 0),
        (Guard::EndedRetransmission, Family::Stallers, 0),
        (Guard::GoalPanics, Family::Stallers, 0),
        (Guard::ThirdNodes, Family::Stallers, 2),
        (Guard::EndReadings, Family::Stallers, 2),
        (Guard::WeakFairness, Family::Stallers, 4),
        (Guard::ArrivalImages, Family::Stallers, 4),
        (Guard::IdleSteps, Family::Stallers, 15),
        (Guard::IgnoredArrivals, Family::Stallers, 17),
        (Guard::PairCrashes, Family::Stallers, 17),
        (Guard::LostDebts, Family::Stallers, 23),
        (Guard::RestingRuns, Family::Stallers, 47),
        (Guard::RenamedSlots, Family::Stallers, 55),
        (Guard::SymmetricRetransmission, Family::Stallers, 58),
        (Guard::RenewedTimers, Family::Stallers, 128),
        (Guard::EndlessCopies, Family::Stallers, 128),
        (Guard::OptionalTimers, Family::Stallers, 158),
        (Guard::EndHistories, Family::Stallers, 274),
        (Guard::LostRetransmission, Family::Stallers, 539),
        (Guard::SymmetricTimers, Family::Stallers, 567),
        (Guard::MergedArrivals, Family::Stallers, 597),
        (Guard::SymmetricGoals, Family::Stallers, 787),
        (Guard::StayingOptions, Family::Stallers, 880),
        (Guard::WiderBounds, Family::Stallers, 1513),
        (Guard::BoundedLoss, Family::Written("lost-repeats"), 0),
        (Guard::RecurringMessages, Family::Written("ping-pong"), 0),
    ];

    fn case_count(family: Family) -> u32 {
        if family == Family::Stallers { 120 } else { 40 }
    }

    fn compare(case: &Case, without: Option<Guard>, tally: &mut Tally) -> Result<(), Mistake> {
        let about_ends = Self::reduction().only_proves(&*case.system);
        for open in case.selections().into_iter().filter(|open| !open.intersection(about_ends).is_empty()) {
            for rounds in [Rounds::Small, Rounds::Large] {
                let (proof, found) = inspect_rounds(&*case.system, open, without, rounds, WORK_MAX).unwrap();
                case.judge(open, proof.cleared, &found, tally)?;
                assert!(found.iter().all(|(ix, _)| !about_ends.contains(*ix)), "ends only prove");
                count(case, open.intersection(about_ends), proof.cleared, tally);
            }
        }
        Ok(())
    }

    fn assert_floors(family: Family, tally: &Tally) {
        assert!(tally.of("violated") > tally.of("cases") && tally.of("cleared liveness") > 0);
        if family == Family::Stallers {
            assert!(tally.of("cleared") * 2 > tally.of("holds"), "too little is proved");
        }
    }
}
