//! The commuting search against the full search, on random protocols.
//!
//! Equal verdicts alone are weak evidence, because most lost runs change none. So the search must also know each step that
//! a node takes in any run, and there is a property for each class of final states, and of states on fair cycles.
//!
//! `PROPTEST_CASES=20000` compares more protocols, and `PROPTEST_RNG_SEED` is the seed of the first.

#![allow(unreachable_pub, missing_docs, clippy::unwrap_used, reason = "this is a test")]

mod beginning;
mod dice;
mod random;
mod written;

use std::collections::BTreeSet;

use quorate::cluster::Cluster;
use quorate::commuting::{Guard, Tuning, inspect};
use quorate::engine::{Decisions, Paths, Settings, Silent, Verdict, decide};
use quorate::system::{Explain, PropertySet, Successors, Word};

use self::dice::Dice;
use self::random::Random;
use self::written::WRITTEN;

/// Larger protocols are skipped, and so are those with fewer states.
const STATES_MAX: usize = 1_200;
const STATES_MIN: usize = 8;
/// Messages that multiply make the states of a run larger and larger.
const DEPTH_MAX: usize = 60;
const WORK_MAX: u64 = 20_000_000;

/// For each guard without a written protocol, a random one in which the search is wrong without it.
const WITNESSES: [(Guard, u64); Guard::ALL.len() - WRITTEN.len()] = [
    (Guard::Confirmation, 37),
    (Guard::Cycles, 34),
    (Guard::Harmless, 158),
    (Guard::Watched, 58),
    (Guard::Facts, 740),
    (Guard::SettledReadings, 140),
    (Guard::Revival, 789),
    (Guard::LiveAnswers, 1),
    (Guard::IgnoredThreats, 613),
    (Guard::Crashes, 31),
    (Guard::SameSends, 309),
    (Guard::LearnedSides, 52),
    (Guard::SymmetricSteps, 52),
    (Guard::SymmetricConditions, 158),
    (Guard::BoundedDuplicates, 104_797),
];

/// A protocol, and all that the full search knows of it.
struct Case {
    seed: u64,
    system: Box<dyn Explain>,
    /// A transition for each change of a word.
    steps: Vec<[Box<[Word]>; 2]>,
    full: Decisions,
    renews_timers: bool,
}

#[derive(Debug, Default)]
struct Counts {
    protocols: u64,
    searches: u64,
    smaller: u64,
    symmetric: u64,
    cleared: u64,
    found: u64,
    undecided: u64,
}

/// The transitions of a system that is neither too small nor too large, by a plain search.
fn steps_of(system: &dyn Explain, states_min: usize) -> Option<Vec<[Box<[Word]>; 2]>> {
    let (mut level, mut successors) = (system.initial(), Successors::default());
    let (mut seen, mut changes, mut steps) =
        (BTreeSet::<Box<[Word]>>::from_iter(level.clone()), BTreeSet::new(), Vec::new());
    for _ in 0..DEPTH_MAX {
        for state in std::mem::take(&mut level) {
            system.successors(&state, &mut successors);
            for successor in successors.iter() {
                let mut next = state.clone();
                successor.apply(&mut next);
                let new = successor.edits.iter().filter(|(at, word)| changes.insert((*at, state[*at as usize], *word)));
                if new.count() > 0 {
                    steps.push([state.clone(), next.clone()]);
                }
                if !seen.contains(&next) {
                    seen.insert(next.clone());
                    level.push(next);
                }
            }
            (seen.len() <= STATES_MAX).then_some(())?;
        }
    }
    (level.is_empty() && seen.len() >= states_min).then_some(steps)
}

impl Case {
    fn random(seed: u64) -> Option<Self> {
        Self::new(&Random::new(seed), STATES_MIN)
    }

    fn new(protocol: &Random, states_min: usize) -> Option<Self> {
        let system = Box::new(Cluster::new(protocol.clone(), &protocol.environment()).unwrap());
        let steps = steps_of(&*system, states_min)?;
        let full = decide(&*system, &Settings { threads: 1, paths: Paths::None, ..Settings::default() }, &Silent);
        Some(Self { seed: protocol.seed(), system, steps, full, renews_timers: protocol.renews_timers() })
    }

    fn holds(&self, property_ix: usize) -> bool {
        match self.full.verdict(property_ix, self.system.properties()[property_ix].kind) {
            Verdict::Holds | Verdict::Unreachable => true,
            Verdict::Violated | Verdict::Reachable => false,
            Verdict::Undecided(reason) => panic!("seed {}: {reason}", self.seed),
        }
    }

    /// The sets of properties to search for. Each property forbids some reductions, which could hide a mistake in them.
    fn selections(&self) -> Vec<PropertySet> {
        let cards = self.system.properties();
        let named = |prefix: &str| PropertySet::of(cards.len(), |ix| cards[ix].name.starts_with(prefix));
        let alone = (0..cards.len()).filter(|ix| !cards[*ix].name.contains('-')).map(|ix| PropertySet::EMPTY.with(ix));
        let mixed = PropertySet::of(cards.len(), |ix| Dice::of(&[self.seed, ix as u64]).below(4) == 0);
        alone.chain([named("lasting-"), named("final-"), named("handlers-"), mixed]).collect()
    }

    /// # Errors
    /// Says what the commuting search has got wrong.
    fn compare(&self, without: Option<Guard>, counts: &mut Counts) -> Result<(), String> {
        // The written protocols have the seed 0, and need the rounds to do the learning.
        let tuning = Tuning {
            without,
            batch_steps: if self.seed == 0 { 0 } else { Dice::of(&[self.seed]).pick(&[0, 0, 10, 200]) },
        };
        let name = |ix: usize| &self.system.properties()[ix].name;
        for open in self.selections() {
            let Some(result) = inspect(&*self.system, open, tuning, &self.steps, WORK_MAX) else {
                counts.undecided += open.iter().count() as u64;
                continue;
            };
            if let Some(ix) = result.cleared.iter().find(|ix| !self.holds(*ix)) {
                return Err(format!("`{}` is cleared wrongly", name(ix)));
            } else if let Some((ix, _)) = result.found.iter().find(|(ix, _)| self.holds(*ix)) {
                return Err(format!("`{}` has a wrong finding", name(*ix)));
            } else if let Some(step) = result.unknown_steps.first() {
                return Err(format!(
                    "a step is unknown: {:#?}",
                    step.each_ref().map(|state| self.system.snapshot(state))
                ));
            }
            let cleared = result.cleared.iter().count();
            counts.searches += 1;
            counts.smaller += u64::from(cleared > 0 && 2 * result.state_count < self.full.statistics().distinct);
            counts.symmetric += u64::from(result.is_symmetric);
            counts.cleared += cleared as u64;
            counts.found += result.found.len() as u64;
            if !self.renews_timers {
                counts.undecided += (result.accepted.iter().count() - cleared - result.found.len()) as u64;
            }
        }
        counts.protocols += 1;
        Ok(())
    }
}

fn variable(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|value| value.parse().expect("a number"))
}

/// At least this many protocols.
fn cases(count: u64) -> impl Iterator<Item = Case> {
    let (first, count) =
        (variable("PROPTEST_RNG_SEED").unwrap_or(0), variable("PROPTEST_CASES").unwrap_or(0).max(count));
    (first..).filter_map(Case::random).take(count as usize)
}

#[test]
fn the_commuting_search_agrees_with_the_full_search() {
    let mut counts = Counts::default();
    for case in cases(300) {
        case.compare(None, &mut counts).unwrap_or_else(|mistake| panic!("seed {}: {mistake}", case.seed));
    }
    println!("{counts:?}");
    assert!(
        [counts.smaller, counts.symmetric, counts.cleared, counts.found].iter().all(|count| *count > counts.protocols)
    );
    assert!(counts.undecided * 50 < counts.cleared + counts.found, "too much is undecided");
}

#[test]
fn the_comparison_fails_without_any_one_guard() {
    let mut unnoticed = Vec::new();
    for guard in Guard::ALL {
        let case = match WRITTEN.iter().find(|written| written.guard == guard) {
            Some(written) => Case::new(&Random::written(written), 0),
            None => WITNESSES.iter().find(|(other, _)| *other == guard).and_then(|(_, seed)| Case::random(*seed)),
        };
        let case = case.expect("the protocols have changed: run `find_witnesses`");
        assert_eq!(case.compare(None, &mut Counts::default()), Ok(()));
        unnoticed.extend(case.compare(Some(guard), &mut Counts::default()).ok().map(|()| guard));
    }
    assert_eq!(unnoticed, [], "run `find_witnesses`");
}

#[test]
#[ignore = "it prints new lines for `WITNESSES`, after a change of the protocols or the search"]
fn find_witnesses() {
    let fails = |case: &Case, guard: Guard| case.compare(Some(guard), &mut Counts::default()).is_err();
    let stale =
        WITNESSES.into_iter().filter(|(guard, seed)| !Case::random(*seed).is_some_and(|case| fails(&case, *guard)));
    let mut left: Vec<Guard> = stale.map(|(guard, _)| guard).collect();
    for case in cases(1) {
        left.retain(|guard| {
            !fails(&case, *guard) || {
                println!("    (Guard::{guard:?}, {}),", case.seed);
                false
            }
        });
        if left.is_empty() {
            break;
        }
    }
    assert_eq!(left, [], "raise PROPTEST_CASES");
}
