//! The commuting search against the full search, on random protocols.
//!
//! Equal verdicts alone are weak evidence, because most lost runs change none. So the search must also know each step that
//! a node takes in any run, and there is a property for each class of final states, and of states on fair cycles.

use quorate_core::engine::Method;
use quorate_core::proof::commuting::{Guard, Tuning, inspect};
use quorate_core::system::{Feature, StepKind};

use super::case::{Case, Graph, Mistake, Tally};
use super::generators::{Dice, Family, renews_timers};
use super::inspected::{Inspected, agrees, tests_of};

const WORK_MAX: u64 = 20_000_000;

struct Commuting;

tests_of!(Commuting);

#[test]
fn agrees_on_clients_that_choose_forever() {
    agrees::<Commuting>([Family::Choosers].into_iter());
}

#[test]
fn a_timer_fires_if_only_the_answers_to_it_set_it_again() {
    let case = Commuting::case(Family::Written("polling"), 0).unwrap();
    let holds = |ix: usize| case.judge_one(ix, false).is_ok();
    let goals = case.those(|ix| case.system.properties()[ix].kind.assumes_fairness() && holds(ix));
    let result = inspect(&*case.system, goals, Tuning::default(), &[], WORK_MAX).unwrap();
    assert!(!result.accepted.is_empty());
    assert_eq!(result.cleared, result.accepted);
}

impl Inspected for Commuting {
    type Guard = Guard;
    const METHOD: Method = Method::Commuting;
    const GUARDS: &[Guard] = &Guard::ALL;
    const WITNESSES: &[(Guard, Family, u64)] = &[
        (Guard::Confirmation, Family::Peers, 37),
        (Guard::Cycles, Family::Peers, 34),
        (Guard::Harmless, Family::Peers, 158),
        (Guard::Watched, Family::Peers, 58),
        (Guard::Facts, Family::Peers, 740),
        (Guard::SettledReadings, Family::Peers, 140),
        (Guard::Revival, Family::Peers, 789),
        (Guard::LiveAnswers, Family::Peers, 1),
        (Guard::IgnoredThreats, Family::Peers, 613),
        (Guard::Crashes, Family::Peers, 31),
        (Guard::SameSends, Family::Peers, 309),
        (Guard::LearnedSides, Family::Peers, 52),
        (Guard::SymmetricSteps, Family::Peers, 52),
        (Guard::SymmetricConditions, Family::Peers, 158),
        (Guard::BoundedDuplicates, Family::Peers, 104_797),
        (Guard::IrregularDeliveries, Family::TwistedPeers, 122),
        (Guard::RenamedHistory, Family::TwistedPeers, 961),
        (Guard::SymmetricAssumptions, Family::TwistedPeers, 57),
        (Guard::AssumedReadings, Family::TwistedPeers, 0),
        (Guard::BlockedInstances, Family::TwistedPeers, 0),
        (Guard::OtherHistories, Family::TwistedTables, 81),
        (Guard::EndingRuns, Family::TwistedTables, 732),
        (Guard::EndingDelays, Family::TwistedPeers, 102),
        (Guard::AvoidedOptions, Family::Choosers, 1),
        (Guard::LearnedAnswers, Family::Written("late-answer"), 0),
        (Guard::Resends, Family::Written("two-sends"), 0),
        (Guard::SkippedChange, Family::Written("passing-phase"), 0),
        (Guard::SkippedRelease, Family::Written("cancelled-timer"), 0),
        (Guard::RenamedInstances, Family::Written("token"), 0),
        (Guard::UnblockedChoices, Family::Written("blocked-option"), 0),
        (Guard::IrregularDiamonds, Family::Written("odd-order"), 0),
        (Guard::RecurringMessages, Family::Written("heartbeat"), 0),
    ];

    fn case_count(family: Family) -> u32 {
        match family {
            // A quarter of them renew timers.
            Family::Peers => 400,
            Family::TwistedPeers | Family::Choosers => 200,
            _ => 40,
        }
    }

    fn compare(case: &Case, without: Option<Guard>, tally: &mut Tally) -> Result<(), Mistake> {
        let batch_steps = match case.family {
            // These need the rounds to do the learning.
            Family::Written(_) => 0,
            _ => Dice::of(&[case.seed]).pick(&[0, 0, 10, 200]),
        };
        // The search leaves pauses out, so only the verdicts are compared with them.
        let unpaused = case
            .system
            .internals()
            .views
            .features()
            .contains(&Feature::Pauses)
            .then(|| Graph::without(&*case.system, &[StepKind::Pause]));
        let steps = &unpaused.as_ref().unwrap_or(&case.graph).as_ref().unwrap().steps;
        let [asked, left] = match renews_timers(case.seed) {
            true => ["asked with renewals", "left with renewals"],
            false => ["asked", "left"],
        };
        for open in case.selections() {
            let Some(result) = inspect(&*case.system, open, Tuning { without, batch_steps }, steps, WORK_MAX) else {
                tally.add(asked, open.iter().count());
                tally.add(left, open.iter().count());
                continue;
            };
            case.judge(result.accepted, result.cleared, &result.found, tally)?;
            if let Some(step) = result.unknown_steps.first() {
                let states = step.each_ref().map(|state| case.system.snapshot(state));
                return Err(Mistake(format!("a step is unknown: {states:#?}")));
            }
            tally
                .add("smaller", !result.cleared.is_empty() && 2 * result.state_count < case.full.statistics().distinct);
            tally.add("symmetric", result.is_symmetric);
            tally.add(asked, result.accepted.iter().count());
            tally.add(left, result.accepted.without(result.cleared).iter().count() - result.found.len());
        }
        Ok(())
    }

    fn assert_floors(family: Family, tally: &Tally) {
        if matches!(family, Family::Peers | Family::TwistedPeers) {
            assert!(["smaller", "symmetric", "cleared", "found"].iter().all(|what| tally.of(what) > tally.of("cases")));
            assert!(tally.of("left") * 51 < tally.of("asked"), "too much is undecided");
            assert!(tally.of("left with renewals") * 4 < tally.of("asked with renewals"), "too much is undecided");
        }
    }
}
