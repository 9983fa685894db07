//! Finds the results that a step can have.
//!
//! A `select!` may start at another branch, an input or a timer may be late, a task may yield, and `choose` may return
//! another number. Most of these variants change nothing, and a state for each would multiply the search at every step.
//! So a node follows one run, and for each new input it replays its recent steps with one decision changed. A replay
//! whose earlier steps look the same, and whose last step does not, is another *branch* of that step. Its variants are
//! tried in turn.
//!
//! A decision whose effect shows only ten steps later is therefore made then. Two decisions that have an effect only
//! together can be missed, except for the combinations that `neighbours` lists.

use std::collections::VecDeque;

use rustc_hash::FxHashSet;

use super::causes::{cause, differs};
use super::journal::{Fact, Journal};
use super::neighbours::{Candidate, Depth, Neighbours, fixed};
use super::past::{Diverged, Past, Run};
use super::process::{Plan, Stepped};
use super::together::{SecondReply, is_sequential, second_reply};
use crate::program::{InputOf, Program};
use crate::task::{Stop, Watch};

/// The most runs whose variants are tried for one step.
const RUNS_MAX: usize = 1_024;
/// If the lengths of delays give more new results than this, the node sends or shows the time itself. A branch for each
/// would multiply the search at every step.
const LENGTHS_MAX: usize = 4;

/// One result of a step.
pub(super) struct Branch<P: Program> {
    pub(super) stepped: Stepped<P>,
    /// Whether a task waits for a timer afterwards.
    pub(super) sleeps: bool,
    /// The plans of the last steps that lead to it, its own step included.
    pub(super) plans: Vec<Plan>,
    /// The decision that leads to it, for reports.
    pub(super) cause: String,
}

impl<P: Program> Branch<P> {
    pub(super) fn stopped(stop: Stop) -> Self {
        Self { stepped: Err(stop), sleeps: false, plans: Vec::new(), cause: String::new() }
    }

    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.stepped == other.stepped && self.sleeps == other.sleeps
    }
}

/// The variants of the next step of a node. An error of its methods is the reason for a refusal.
pub(super) struct Variants<'a, P: Program> {
    pub(super) past: &'a Past<'a, P>,
    pub(super) input: &'a InputOf<P>,
    /// The first step that is varied.
    pub(super) first: usize,
    pub(super) depth: Depth,
    pub(super) journal: &'a Journal,
}

/// The runs with distinct results so far, and all plans that have been tried.
struct Found<P: Program> {
    runs: Vec<Run<P>>,
    tried: FxHashSet<Vec<Plan>>,
}

impl<P: Program> Variants<'_, P> {
    /// The branches, in an order that does not depend on how they were found. `expected` is the result of the default
    /// plan, if the caller has run it.
    pub(super) fn branches(&self, expected: Option<&Stepped<P>>) -> Result<Vec<Branch<P>>, String> {
        let mut runs = self.runs(expected)?;
        match P::RACES.then(|| second_reply(self.past, self.input, &runs)) {
            Some(SecondReply::Awaited) => runs.push(self.repeat(self.ending_with(Plan::waiting()), None)?),
            Some(SecondReply::Omitted) => self.journal.add(Fact::SecondReply, None),
            Some(SecondReply::Covered) | None => {}
        }
        let mut branches: Vec<Branch<P>> = Vec::new();
        for run in &runs {
            let plans = (self.first..=self.past.steps.len()).map(|step| fixed(run, step)).collect();
            let branch = Branch { stepped: run.stepped.clone(), sleeps: run.sleeps, plans, cause: cause(run, &runs) };
            if !branches.iter().any(|known| known.is_like(&branch)) {
                branches.push(branch);
            }
        }
        if branches.len() > 1 {
            // A panic comes last. The first branch runs before the search knows of the others.
            let rank = |it: &Branch<P>| it.stepped.as_ref().map_or(2, |outcome| u8::from(outcome.is_behind));
            branches.sort_by_cached_key(|it| (rank(it), format!("{:?}", it.stepped), it.sleeps));
        }
        Ok(branches)
    }

    fn ending_with(&self, last: Plan) -> Vec<Plan> {
        self.past.plans().into_iter().chain([last]).collect()
    }

    /// A run for each result and each sequence of choices in the last step.
    fn runs(&self, expected: Option<&Stepped<P>>) -> Result<Vec<Run<P>>, String> {
        let plans = self.ending_with(Plan::default());
        let mut found =
            Found { tried: FxHashSet::from_iter([plans.clone()]), runs: vec![self.repeat(plans, expected)?] };
        let neighbours = Neighbours::new(self.past, self.input, self.first, self.depth);
        let mut next = 0;
        while let Some(from) = found.runs.get(next) {
            let mut candidates = neighbours.of_decisions(from);
            let mut lengths = Vec::new();
            // A refusal ends the check, and can be expensive to repeat.
            if !matches!(from.stepped, Err(Stop::Refusal(_))) {
                candidates.extend(neighbours.of_orders(from));
                // Delays on top of new delays would give ever more sums.
                if from.plans.iter().zip(&found.runs[0].plans).all(|(one, other)| one.delay == other.delay) {
                    candidates.extend(neighbours.of_combinations(from).into_iter().chain(neighbours.of_timers(from)));
                    lengths = neighbours.of_lengths(from);
                }
            }
            self.add(&mut found, candidates)?;
            let count = found.runs.len();
            self.add(&mut found, lengths)?;
            if found.runs.len() > count {
                self.journal.add(Fact::ReadsClock, None);
            }
            if found.runs.len() > count + LENGTHS_MAX {
                found.runs.truncate(count);
            }
            next += 1;
        }
        let is_on_time = |run: &&Run<P>| !run.last_plan().is_overdue;
        let is_delayed = |run: &Run<P>| run.plans.iter().zip(&found.runs[0].plans).any(|(a, b)| a.delay != b.delay);
        if found.runs.iter().filter(is_on_time).any(is_delayed) {
            self.journal.add(Fact::ReadsClock, None);
        }
        Ok(found.runs)
    }

    /// Adds the runs of those candidates that have a new result.
    fn add(&self, Found { runs, tried }: &mut Found<P>, candidates: Vec<Candidate>) -> Result<(), String> {
        let mut open = VecDeque::from(candidates);
        while let Some(candidate) = open.pop_front() {
            if !tried.insert(candidate.plans.clone()) {
                continue;
            }
            let run = self.run(candidate.plans.clone());
            open.extend(candidate.with_draws(run.as_ref().map_or_else(|other| &other.decisions, |run| &run.decisions)));
            let Ok(run) = run else {
                open.extend(candidate.into_fallback());
                continue;
            };
            if !runs.iter().any(|known| known.is_like(&run)) && !is_sequential(self.past, self.input, &run) {
                runs.push(self.repeat(run.plans, Some(&run.stepped))?);
            }
            if runs.len() > RUNS_MAX {
                return Err(format!("one step has more than {RUNS_MAX} results: give `choose` fewer options"));
            }
        }
        Ok(())
    }

    /// Replays plans whose result is known.
    fn repeat(&self, plans: Vec<Plan>, expected: Option<&Stepped<P>>) -> Result<Run<P>, String> {
        let run = self.run(plans).map_err(|other| {
            let recorded = self.past.steps.get(other.decisions.len() - 1).map(|step| Ok(step.outcome.clone()));
            differs::<P>(recorded.as_ref().unwrap_or(&other.stepped), &other.stepped)
        })?;
        match expected {
            Some(expected) if *expected != run.stepped => Err(differs::<P>(expected, &run.stepped)),
            _ => Ok(run),
        }
    }

    fn run(&self, plans: Vec<Plan>) -> Result<Run<P>, Box<Diverged<P>>> {
        let (mut process, mut decisions) = self.past.replay(&plans, Watch::default())?;
        let (stepped, decided) = process.step(self.input, &plans[self.past.steps.len()]);
        let is_real = decided.polled.misled.is_empty();
        decisions.push(decided);
        if !is_real {
            return Err(Box::new(Diverged { process, decisions, stepped }));
        }
        let sleeps = stepped.as_ref().is_ok_and(|outcome| !outcome.is_behind) && process.sleeps();
        Ok(Run { plans, decisions, stepped, sleeps })
    }
}
