//! The decoupled search against the full search, on random protocols.
//!
//! The states that it stands for must be those of the full search, apart from states that have less budget left than
//! another one with the same nodes, and from the messages and calls that it prunes. Its verdicts must agree too.

use std::collections::BTreeMap;

use quorate_core::engine::{Method, StopReason};
use quorate_core::proof::decoupled::{Guard, Inspection, inspect};
use quorate_core::proof::{Ledger, Obstacle, Proof, WorkLimit, decidable};
use quorate_core::system::{FairnessOverride, Feature, PruningRule, StepKind, Word};
use quorate_test_support::effort::is_thorough;

use super::case::{Case, Graph, Mistake, Tally};
use super::generators::Family;
use super::inspected::{Inspected, agrees, tests_of};

const WORK_MAX: u64 = 3_000_000;

struct Decoupled;

tests_of!(Decoupled);

impl Inspected for Decoupled {
    type Guard = Guard;
    const METHOD: Method = Method::Decoupled;
    const GUARDS: &[Guard] = &Guard::ALL;
    const WITNESSES: &[(Guard, Family, u64)] = &[
        (Guard::Conflicts, Family::Clients, 35),
        (Guard::Echoes, Family::Clients, 277),
        (Guard::Costs, Family::Clients, 438),
        (Guard::CoveredCosts, Family::Clients, 142),
        (Guard::Overdue, Family::Clients, 17),
        (Guard::EndlessWaits, Family::Clients, 97),
        (Guard::Renewals, Family::TwistedClients, 121),
        (Guard::Stalls, Family::Clients, 35),
        (Guard::Lapses, Family::Clients, 27),
        (Guard::SymmetricSteps, Family::Clients, 42),
        (Guard::SymmetricConditions, Family::Clients, 97),
        (Guard::SymmetricAssumptions, Family::TwistedTables, 1_239),
        (Guard::AssumedReadings, Family::TwistedTables, 57),
        (Guard::AssumedEchoes, Family::Written("blocked-broadcast"), 0),
        (Guard::EndingDelays, Family::TwistedClients, 623),
        (Guard::CertainWays, Family::Clients, 8),
        (Guard::SymmetricHubs, Family::Quorums, 44),
        (Guard::Pruning(PruningRule::Orphans), Family::Quorums, 21),
        (Guard::Pruning(PruningRule::AbandoningEchoes), Family::Quorums, 17),
        (Guard::Pruning(PruningRule::OwnCalls), Family::Quorums, 234),
        (Guard::Pruning(PruningRule::PromptAnswers), Family::Quorums, 9),
        (Guard::Pruning(PruningRule::LastingCrashes), Family::Quorums, 50),
        (Guard::Pruning(PruningRule::UnnoticedLosses), Family::Quorums, 135),
        (Guard::Pruning(PruningRule::NamedRestarts), Family::Quorums, 140),
    ];

    fn case_count(family: Family) -> u32 {
        match family {
            Family::Clients | Family::TwistedClients => 180,
            _ => 60,
        }
    }

    fn compare(case: &Case, without: Option<Guard>, tally: &mut Tally) -> Result<(), Mistake> {
        compare_within(WORK_MAX, case, without, tally)
    }

    fn assert_floors(family: Family, tally: &Tally) {
        let searched = tally.of("cases") - tally.of("declined");
        assert!(tally.of("cleared").min(tally.of("found")) > searched);
        if matches!(family, Family::Clients | Family::TwistedClients) {
            // Most assumptions are about nodes, which rules timed mode out.
            assert!(tally.of("timed") * 10 > searched - tally.of("assumed"));
            assert!(["connected", "symmetric"].iter().all(|what| tally.of(what) * 10 > searched));
            assert!(tally.of("widened") * 25 > searched);
            assert!(["larger", "declined"].iter().all(|what| tally.of(what) * 10 < searched));
            // A few systems have most of the undecided properties, so a small sample may have more.
            let odds = if is_thorough() { 10 } else { 6 };
            assert!(tally.of("undecided") * odds < tally.of("cleared") + tally.of("found"), "too much is undecided");
        } else if family == Family::HarshClients {
            assert!(tally.of("declined") * 5 < searched);
        } else if matches!(family, Family::Quorums | Family::RepeatedQuorums) {
            assert!(tally.of("pruned") * 8 > searched);
            assert!(tally.of("symmetric hubs") > 0 || family == Family::RepeatedQuorums);
        }
    }
}

fn compare_within(work_max: u64, case: &Case, without: Option<Guard>, tally: &mut Tally) -> Result<(), Mistake> {
    // The search leaves partitions out, so only the verdicts are compared with them.
    let has_partitions = case.system.internals().views.features().contains(&Feature::Partitions);
    let whole = has_partitions.then(|| Graph::without(&*case.system, &[StepKind::Partition]));
    let graph = whole.as_ref().unwrap_or(&case.graph).as_ref().unwrap();
    let states: Vec<&[Word]> = graph.states.iter().map(|state| &state[..]).collect();

    let result = inspect(&*case.system, case.all(), without, work_max, &states);
    tally.add("declined", result.is_none());
    let Some(result) = result else { return Ok(()) };
    case.judge(case.all(), result.cleared, &result.found, tally)?;
    // Pruning changes which tag a later call takes, so there only the verdicts are comparable.
    tally.add("larger", case.family != Family::RepeatedQuorums && !compare_states(case, &result)?);
    tally.add("timed", case.system.internals().views.features().contains(&Feature::Timed));
    tally.add("assumed", case.system.internals().views.features().contains(&Feature::Assumptions));
    tally.add("connected", case.system.internals().views.features().contains(&Feature::Connections));
    tally.add("symmetric", result.is_symmetric);
    tally.add("symmetric hubs", result.has_symmetric_hubs);
    tally.add("widened", result.has_widened);
    tally.add("pruned", result.has_pruned_calls);
    Ok(())
}

/// The first of some states that is none of the others, not even with more budget left.
fn first_lacking<'s>(states: &[&'s [Word]], others: &[&[Word]], lanes: &[usize]) -> Option<&'s [Word]> {
    let rest = |state: &[Word]| Vec::from_iter((0..state.len()).filter(|at| !lanes.contains(at)).map(|at| state[at]));
    let mut by_rest = BTreeMap::<_, Vec<_>>::new();
    others.iter().for_each(|other| by_rest.entry(rest(other)).or_default().push(*other));
    let is_covered = |state: &[Word]| {
        by_rest.get(&rest(state)).into_iter().flatten().any(|other| lanes.iter().all(|at| other[*at] >= state[*at]))
    };
    states.iter().copied().find(|state| !is_covered(state))
}

/// Whether the states are equal.
fn compare_states(case: &Case, result: &Inspection) -> Result<bool, Mistake> {
    let unfolded: Vec<&[Word]> = match &result.unfolded {
        Some(states) => states.iter().map(|state| &state[..]).collect(),
        // Only free timers may add states. `assert_floors` limits how often they do.
        None if result.is_relaxed => return Ok(false),
        None => return Err(Mistake("the search has not finished, or stands for far too many states".to_owned())),
    };
    let states: Vec<&[Word]> = result.pruned.iter().map(|state| &state[..]).collect();
    match [first_lacking(&states, &unfolded, &result.lanes), first_lacking(&unfolded, &states, &result.lanes)] {
        [Some(state), _] => Err(Mistake(format!("a state is missing: {:#?}", case.system.snapshot(state)))),
        [_, Some(state)] if !result.is_relaxed => {
            Err(Mistake(format!("a state is unreal: {:#?}", case.system.snapshot(state))))
        }
        [None, unreal] => Ok(unreal.is_none()),
    }
}

#[test]
fn agrees_where_calls_are_abandoned() {
    agrees::<Decoupled>([Family::Quorums, Family::RepeatedQuorums].into_iter());
}

#[test]
fn a_deadline_is_no_way_out_of_a_trap() {
    let case = Decoupled::case(Family::Clients, 7_885).unwrap();
    assert_eq!(Decoupled::compare(&case, None, &mut Tally::default()), Ok(()));
}

#[test]
fn repeating_a_message_to_another_client_brings_no_answer_nearer() {
    let case = Decoupled::case(Family::Clients, 2_027_072_009_253).unwrap();
    let mut tally = Tally::default();
    assert_eq!(Decoupled::compare(&case, None, &mut tally), Ok(()));
    assert!(tally.of("cleared") > 0 && tally.of("found") > 0, "{tally:?}");
}

#[test]
fn a_round_that_ends_with_a_finding_of_liveness_has_the_states_of_the_full_search() {
    let case = Decoupled::case(Family::TwistedClients, 2_082_366_128).unwrap();
    let mut tally = Tally::default();
    assert_eq!(Decoupled::compare(&case, None, &mut tally), Ok(()));
    assert!(tally.of("cleared") > 0 && tally.of("larger") == 0, "{tally:?}");
}

/// Searches a small protocol in which free timers let a client repeat its request without end.
fn search_piling_requests(work_max: u64) -> Proof {
    let case = Decoupled::case(Family::TwistedClients, 2_026_183_807_331).unwrap();
    let fairness = FairnessOverride::default();
    let open = decidable(Decoupled::reduction(), &*case.system, fairness).unwrap();
    let mut limit = WorkLimit::new(work_max);
    Ledger::new(&*case.system, open, fairness, &mut limit).run(|ledger| Decoupled::reduction().prove(ledger))
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn verdicts_agree_where_free_timers_add_millions_of_states() {
        let case = Decoupled::case(Family::Clients, 2_026_183_791_872).unwrap();
        let mut tally = Tally::default();
        assert_eq!(compare_within(10 * WORK_MAX, &case, None, &mut tally), Ok(()));
        assert_eq!(tally.of("larger"), 1);
        assert!(tally.of("cleared") > 0 && tally.of("found") > 0, "{tally:?}");
    }

    #[test]
    #[ignore = "long"]
    fn messages_that_pile_up_count_as_work() {
        let proof = search_piling_requests(WORK_MAX);
        assert_eq!((proof.cut, proof.obstacle), (Some(StopReason::States), None));
    }

    #[test]
    #[ignore = "long"]
    fn the_search_gives_up_on_a_client_whose_messages_pile_up() {
        assert_eq!(search_piling_requests(20 * WORK_MAX).obstacle, Some(Obstacle::LargeClient));
    }
}
