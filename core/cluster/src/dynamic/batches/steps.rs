//! The states and steps of one node that are known ahead of a search.
//!
//! A state does not say which timers are set. So the unit of the lookahead is a *position*: a state with a set of timers.
//! States, timers and sets of timers are numbers here.

use std::collections::VecDeque;

use indexmap::{IndexMap, IndexSet};
use quorate_system::refusal::Breakdown;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use super::columns::{columns_of, states_in};
use super::credit::Credit;
use super::lists::{item_at, items, list};
use crate::dynamic::{Batches, Effect, Outcome, Term};

/// A timer that fires in a state.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Call {
    state: u32,
    timer: u32,
}

#[derive(Clone, Copy)]
struct Position {
    state: u32,
    timers: u32,
}

/// The result of a call.
#[derive(Clone, Copy)]
struct Step {
    to: u32,
    /// The index of its effects.
    effects: u32,
}

/// An effect, with the number of the timer that it sets or cancels.
#[derive(Clone)]
struct NumberedEffect {
    effect: Effect,
    timer: Option<u32>,
}

/// What a call does besides changing the state. Many calls share it.
struct Effects {
    /// Indices into the table of all effects.
    indices: Box<[u32]>,
    reached: Vec<u32>,
}

/// A request, and what it is about.
pub(super) struct Batch {
    pub(super) request: Term,
    positions: Vec<Position>,
    /// In the order of the request.
    calls: Vec<Call>,
}

#[derive(Default)]
pub(super) struct StepsAhead {
    /// In the order in which they were found.
    states: IndexSet<Term, FxBuildHasher>,
    timers: IndexSet<Term, FxBuildHasher>,
    /// Each is ascending.
    timer_sets: IndexSet<Box<[u32]>, FxBuildHasher>,
    /// By state: the sets of timers with which it occurs.
    sets_of_states: Vec<SmallVec<u32, 2>>,
    /// By state: whether a search has got it as a result.
    is_returned: Vec<bool>,
    /// The positions that have not been in a batch, oldest first.
    queue: VecDeque<Position>,
    steps: FxHashMap<Call, Step>,
    /// By its form in an answer.
    single_effects: IndexMap<Term, NumberedEffect, FxBuildHasher>,
    effects: Vec<Result<Effects, Breakdown>>,
    credit: Credit,
}

impl StepsAhead {
    pub(super) fn states(&self) -> &IndexSet<Term, FxBuildHasher> {
        &self.states
    }

    pub(super) fn returned_states(&self) -> Vec<Term> {
        let states = self.states.iter().zip(&self.is_returned);
        states.filter(|(_, is_returned)| **is_returned).map(|(state, _)| state.clone()).collect()
    }

    pub(super) fn add_start(&mut self, outcome: &Outcome) {
        let effects = Vec::from_iter(outcome.effects.iter().map(|effect| self.numbered(effect.clone())));
        let state = self.number_of_state(outcome.state.clone());
        self.add_position(state, &timers_after(SmallVec::new(), effects.iter()));
    }

    /// Counts a call of the search. Returns `None` if its state or its timer is unknown.
    pub(super) fn ask(&mut self, state: &Term, timer: &Term) -> Option<Call> {
        let call =
            Call { state: self.states.get_index_of(state)? as u32, timer: self.timers.get_index_of(timer)? as u32 };
        self.credit.asked += 1;
        Some(call)
    }

    pub(super) fn result(&mut self, call: Call) -> Option<Result<Outcome, Breakdown>> {
        let step = self.steps.get(&call)?;
        Some(match &self.effects[step.effects as usize] {
            Ok(Effects { indices, reached }) => {
                self.is_returned[step.to as usize] = true;
                let effects = indices.iter().map(|ix| self.single_effects[*ix as usize].effect.clone()).collect();
                Ok(Outcome::new(self.states[step.to as usize].clone(), effects).reaching(reached.clone()))
            }
            Err(failure) => Err(failure.clone()),
        })
    }

    /// The positions of the `wanted` call, and then the oldest ones. `None` if no known position has that call.
    pub(super) fn next_batch(&mut self, wanted: Call) -> Option<Batch> {
        let sets = self.sets_of_states[wanted.state as usize].iter();
        let own = sets.filter(|timers| self.timer_sets[**timers as usize].contains(&wanted.timer));
        let mut positions = Vec::from_iter(own.map(|&timers| Position { state: wanted.state, timers }));
        if positions.is_empty() {
            return None;
        }

        // The model may answer only the first calls.
        let mut calls = IndexSet::<Call, FxBuildHasher>::from_iter([wanted]);
        calls.extend(positions.iter().flat_map(|position| self.missing_calls(*position)));
        let own_count = calls.len();
        while calls.len() - own_count < self.credit.left()
            && let Some(position) = self.queue.pop_front()
        {
            calls.extend(self.missing_calls(position));
            positions.push(position);
        }
        self.credit.guessed += calls.len() - own_count;

        let calls = Vec::from_iter(calls);
        Some(Batch { request: self.request(&calls), positions, calls })
    }

    fn missing_calls(&self, Position { state, timers }: Position) -> impl Iterator<Item = Call> {
        let calls = self.timer_sets[timers as usize].iter().map(move |&timer| Call { state, timer });
        calls.filter(|call| !self.steps.contains_key(call))
    }

    fn request(&self, calls: &[Call]) -> Term {
        let mut timers = IndexSet::<u32, FxBuildHasher>::default();
        let mut states = Vec::new();
        let mut fired = Vec::new();
        for of_state in calls.chunk_by(|one, next| one.state == next.state) {
            let indices = of_state.iter().map(|call| Term::Int(timers.insert_full(call.timer).0 as i64));
            fired.push(list(indices));
            states.push(&self.states[of_state[0].state as usize]);
        }

        let timers = list(timers.iter().map(|timer| self.timers[*timer as usize].clone()));
        let states = columns_of(states.into_iter());
        Term::record([("op", "expand".into()), ("timers", timers), ("states", states), ("fired", list(fired))])
    }

    /// Keeps the steps in the answer to a batch. Returns `None` if it is invalid, or has a failure.
    pub(super) fn add_answer(&mut self, code: &dyn Batches, batch: &Batch, answer: &Term) -> Option<()> {
        let states = Vec::from_iter(states_in(&answer["states"])?.into_iter().map(|state| self.number_of_state(state)));
        let first = self.effects.len();
        self.add_effects(code, answer)?;
        let effects = Vec::from_iter(first as u32..self.effects.len() as u32);

        for (call, [to, result]) in batch.calls.iter().zip(items(&answer["steps"])?.as_chunks().0) {
            let step = Step { to: *item_at(&states, to)?, effects: *item_at(&effects, result)? };
            self.steps.entry(*call).or_insert(step);
        }

        for &position in &batch.positions {
            self.add_successors(position);
        }
        for &position in batch.positions.iter().rev() {
            if self.missing_calls(position).next().is_some() {
                self.queue.push_front(position);
            }
        }
        self.effects[first..].iter().all(Result::is_ok).then_some(())
    }

    /// Appends the effects of each result in an answer.
    fn add_effects(&mut self, code: &dyn Batches, answer: &Term) -> Option<()> {
        let mut singles = Vec::new();
        for effect in items(&answer["effects"])? {
            let index = match self.single_effects.get_index_of(effect) {
                Some(known) => known,
                None => {
                    let numbered = self.numbered(code.effect(effect)?);
                    self.single_effects.insert_full(effect.clone(), numbered).0
                }
            };
            singles.push(index as u32);
        }

        for result in items(&answer["results"])? {
            let Some(indices) = items(&result["effects"]) else {
                self.effects.push(Err(code.failure(result)?));
                continue;
            };
            let indices = indices.iter().map(|index| item_at(&singles, index).copied()).collect::<Option<_>>()?;
            self.effects.push(Ok(Effects { indices, reached: code.reached(result) }));
        }
        Some(())
    }

    fn add_successors(&mut self, Position { state, timers }: Position) {
        let before = TimerSet::from(&*self.timer_sets[timers as usize]);
        for &timer in &before {
            let Some(&step) = self.steps.get(&Call { state, timer }) else { continue };
            let Ok(Effects { indices, .. }) = &self.effects[step.effects as usize] else { continue };

            let others = before.iter().copied().filter(|other| *other != timer).collect();
            let after = timers_after(others, indices.iter().map(|ix| &self.single_effects[*ix as usize]));
            self.add_position(step.to, &after);
        }
    }

    fn add_position(&mut self, state: u32, timers: &[u32]) {
        let known = self.timer_sets.get_index_of(timers);
        let timers = known.unwrap_or_else(|| self.timer_sets.insert_full(timers.into()).0) as u32;

        let sets = &mut self.sets_of_states[state as usize];
        if !sets.contains(&timers) && sets.len() < SETS_PER_STATE_MAX {
            sets.push(timers);
            self.queue.push_back(Position { state, timers });
        }
    }

    fn number_of_state(&mut self, state: Term) -> u32 {
        let (number, is_new) = self.states.insert_full(state);
        if is_new {
            self.sets_of_states.push(SmallVec::new());
            self.is_returned.push(false);
        }
        number as u32
    }

    fn numbered(&mut self, effect: Effect) -> NumberedEffect {
        let timer = match &effect {
            Effect::SetTimer(timer, _) | Effect::CancelTimer(timer) => Some(self.timers.insert_full(timer.clone()).0),
            _ => None,
        };
        NumberedEffect { effect, timer: timer.map(|timer| timer as u32) }
    }
}

/// Where a state has more sets of timers, most steps repeat, and a single call is good enough for the others.
const SETS_PER_STATE_MAX: usize = 64;

/// Ascending.
type TimerSet = SmallVec<u32, 32>;

/// The timers that are set after some effects.
fn timers_after<'a>(mut timers: TimerSet, effects: impl Iterator<Item = &'a NumberedEffect>) -> TimerSet {
    for NumberedEffect { effect, timer } in effects {
        let Some(timer) = timer else { continue };
        match (effect, timers.binary_search(timer)) {
            (Effect::SetTimer(..), Err(place)) => timers.insert(place, *timer),
            (Effect::CancelTimer(_), Ok(place)) => _ = timers.remove(place),
            _ => {}
        }
    }
    timers
}
