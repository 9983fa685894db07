//! The decoupled search against the full search, on random clients and servers.
//!
//! The states that it stands for must be those of the full search, apart from states that have less budget left than
//! another one with the same nodes. Its verdicts must agree too.
//!
//! `PROPTEST_CASES=5000` compares more systems, and `PROPTEST_RNG_SEED` is the seed of the first.

#![allow(unreachable_pub, missing_docs, clippy::unwrap_used, reason = "this is a test")]

#[path = "../commuting/beginning.rs"]
mod beginning;
#[path = "../commuting/dice.rs"]
mod dice;
mod random;

use std::collections::{BTreeMap, BTreeSet};

use quorate::cluster::Cluster;
use quorate::decoupled::{Guard, Inspection, inspect};
use quorate::engine::{Decisions, Paths, Settings, Silent, Verdict, decide};
use quorate::model::Environment;
use quorate::system::{Explain, PropertySet, Successors, Word};

use self::random::Random;

/// Larger systems are skipped, and so are those with fewer states.
const STATES_MAX: usize = 1_000;
const STATES_MIN: usize = 12;
/// Messages that multiply make the states of a run larger and larger.
const DEPTH_MAX: usize = 50;
const WORK_MAX: u64 = 3_000_000;

/// For each guard, a system in which the search is wrong without it.
const WITNESSES: [(Guard, u64); Guard::ALL.len()] = [
    (Guard::Conflicts, 35),
    (Guard::Echoes, 277),
    (Guard::Costs, 438),
    (Guard::CoveredCosts, 142),
    (Guard::Overdue, 17),
    (Guard::EndlessWaits, 97),
    (Guard::Renewals, 3),
    (Guard::Stalls, 35),
    (Guard::Lapses, 27),
    (Guard::SymmetricSteps, 42),
    (Guard::SymmetricConditions, 97),
];

/// A system, and all that the full search knows of it.
struct Case {
    seed: u64,
    system: Box<dyn Explain>,
    states: BTreeSet<Box<[Word]>>,
    full: Decisions,
}

#[derive(Debug, Default)]
struct Counts {
    systems: u64,
    /// Those whose states were equal, and those for which it had more, as it said that it might.
    equal: u64,
    larger: u64,
    declined: u64,
    timed: u64,
    connected: u64,
    symmetric: u64,
    cleared: u64,
    found: u64,
    undecided: u64,
}

/// The states of a system that is neither too small nor too large, by a plain search.
fn states_of(system: &dyn Explain) -> Option<BTreeSet<Box<[Word]>>> {
    let (mut level, mut successors) = (system.initial(), Successors::default());
    let mut seen = BTreeSet::from_iter(level.clone());
    for _ in 0..DEPTH_MAX {
        for state in std::mem::take(&mut level) {
            system.successors(&state, &mut successors);
            for successor in successors.iter() {
                let mut next = state.clone();
                successor.apply(&mut next);
                level.extend(seen.insert(next.clone()).then_some(next));
            }
            (seen.len() <= STATES_MAX).then_some(())?;
        }
    }
    (level.is_empty() && seen.len() >= STATES_MIN).then_some(seen)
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

impl Case {
    fn new(seed: u64) -> Option<Self> {
        Self::in_surroundings(seed, Random::surroundings)
    }

    fn in_surroundings(seed: u64, surroundings: fn(&Random) -> Environment) -> Option<Self> {
        let protocol = Random::new(seed);
        let system = Box::new(Cluster::new(protocol.clone(), &surroundings(&protocol)).unwrap());
        let states = states_of(&*system)?;
        let full = decide(&*system, &Settings { threads: 1, paths: Paths::None, ..Settings::default() }, &Silent);
        Some(Self { seed, system, states, full })
    }

    /// `None` if time can stand still, so that the full search gives no verdict.
    fn holds(&self, property_ix: usize) -> Option<bool> {
        match self.full.verdict(property_ix, self.system.properties()[property_ix].kind) {
            Verdict::Holds | Verdict::Unreachable => Some(true),
            Verdict::Violated | Verdict::Reachable => Some(false),
            Verdict::Undecided(_) => None,
        }
    }

    /// Whether the states are equal.
    fn compare_states(&self, result: &Inspection) -> Result<bool, String> {
        let unfolded: Vec<&[Word]> = result.unfolded.iter().flatten().map(|state| &state[..]).collect();
        let states: Vec<&[Word]> = self.states.iter().map(|state| &state[..]).collect();
        match [first_lacking(&states, &unfolded, &result.lanes), first_lacking(&unfolded, &states, &result.lanes)] {
            [Some(state), _] => Err(format!("a state is missing: {:#?}", self.system.snapshot(state))),
            [_, Some(state)] if !result.is_relaxed => {
                Err(format!("a state is unreal: {:#?}", self.system.snapshot(state)))
            }
            [None, unreal] => Ok(unreal.is_none()),
        }
    }

    /// # Errors
    /// Says what the decoupled search has got wrong.
    fn compare(&self, without: Option<Guard>, counts: &mut Counts) -> Result<(), String> {
        let cards = self.system.properties();
        let Some(result) = inspect(&*self.system, PropertySet::of(cards.len(), |_| true), without, WORK_MAX) else {
            counts.declined += 1;
            return Ok(());
        };
        if let Some(ix) = result.cleared.iter().find(|ix| self.holds(*ix) != Some(true)) {
            return Err(format!("`{}` is cleared wrongly", cards[ix].name));
        } else if let Some((ix, _)) = result.found.iter().find(|(ix, _)| self.holds(*ix) == Some(true)) {
            return Err(format!("`{}` has a wrong finding", cards[*ix].name));
        }
        let is_equal = self.compare_states(&result)?;
        let (cleared, found) = (result.cleared.iter().count() as u64, result.found.len() as u64);
        let protocol = Random::new(self.seed);
        counts.systems += 1;
        counts.equal += u64::from(is_equal);
        counts.larger += u64::from(!is_equal);
        counts.timed += u64::from(protocol.surroundings().timing().is_some());
        counts.connected += u64::from(protocol.has_connections());
        counts.symmetric += u64::from(result.is_symmetric);
        counts.cleared += cleared;
        counts.found += found;
        counts.undecided += cards.len() as u64 - cleared - found;
        Ok(())
    }
}

fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|value| value.parse().expect("a number"))
}

fn cases() -> impl Iterator<Item = Case> {
    (variable("PROPTEST_RNG_SEED").unwrap_or(0)..).filter_map(Case::new)
}

#[test]
fn the_decoupled_search_agrees_with_the_full_search() {
    let (mut counts, mut cases) = (Counts::default(), cases());
    while counts.systems < variable("PROPTEST_CASES").unwrap_or(0).max(150) {
        let case = cases.next().unwrap();
        case.compare(None, &mut counts).unwrap_or_else(|mistake| panic!("seed {}: {mistake}", case.seed));
    }
    println!("{counts:?}");
    let Counts { systems, equal, timed, connected, symmetric, cleared, found, undecided, declined, .. } = counts;
    assert!([timed, connected, symmetric].iter().all(|count| count * 10 > systems));
    assert!(equal * 10 > systems * 9 && declined * 10 < systems && cleared.min(found) > systems);
    assert!(undecided * 10 < cleared + found, "too much is undecided");
}

#[test]
fn it_agrees_with_faults_of_disks_crashes_within_steps_and_corruptions() {
    let seeds = variable("PROPTEST_RNG_SEED").unwrap_or(0)..;
    let mut cases = seeds.filter_map(|seed| Case::in_surroundings(seed, Random::harsher_surroundings));
    let mut counts = Counts::default();
    while counts.systems < variable("PROPTEST_CASES").unwrap_or(0).max(150) / 3 {
        let case = cases.next().unwrap();
        case.compare(None, &mut counts).unwrap_or_else(|mistake| panic!("seed {}: {mistake}", case.seed));
    }
    println!("{counts:?}");
    assert!(counts.declined * 5 < counts.systems && counts.cleared.min(counts.found) > counts.systems);
}

#[test]
fn a_deadline_is_no_way_out_of_a_trap() {
    assert_eq!(Case::new(7_885).unwrap().compare(None, &mut Counts::default()), Ok(()));
}

#[test]
fn the_comparison_fails_without_any_one_guard() {
    for (guard, seed) in WITNESSES {
        let case = Case::new(seed).expect("the systems have changed: run `find_witnesses`");
        assert_eq!(case.compare(None, &mut Counts::default()), Ok(()));
        assert!(case.compare(Some(guard), &mut Counts::default()).is_err(), "{guard:?}: run `find_witnesses`");
    }
}

#[test]
#[ignore = "it prints new lines for `WITNESSES`, after a change of the systems or the search"]
fn find_witnesses() {
    let fails = |case: &Case, guard: Guard| case.compare(Some(guard), &mut Counts::default()).is_err();
    let stale =
        WITNESSES.into_iter().filter(|(guard, seed)| !Case::new(*seed).is_some_and(|case| fails(&case, *guard)));
    let (mut left, mut cases): (Vec<Guard>, _) = (stale.map(|(guard, _)| guard).collect(), cases());
    while let Some(case) = cases.next().filter(|_| !left.is_empty()) {
        for guard in left.extract_if(.., |guard| fails(&case, *guard)) {
            println!("    (Guard::{guard:?}, {}),", case.seed);
        }
    }
}
