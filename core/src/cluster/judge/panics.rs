//! Conditions that panic.
//!
//! A property whose code panics in a state is violated there, and the trace leads to that state. A witness that panics
//! is not reached, and an assumption that panics rules nothing out; [`HANDLERS_BEHAVE`](super::HANDLERS_BEHAVE) is
//! violated instead.

use std::sync::atomic::Ordering;

use super::Judge;
use super::conditions::CachedCondition;
use crate::behaviour::{Reads, View};
use crate::running::caught;
use crate::system::{Evidence, Word};

/// The reading of a node if the reading code panics.
const NOT_READ: u32 = u32::MAX;

impl Judge {
    /// Evaluates a state condition.
    pub(crate) fn evaluate(&self, condition_ix: usize, view: View<'_>) -> Option<Evidence> {
        self.found_or_panicked(condition_ix, self.try_evaluate(condition_ix, view))
    }

    /// Evaluates a step condition.
    pub(super) fn evaluate_step(&self, condition_ix: usize, before: View<'_>, after: View<'_>) -> Option<Evidence> {
        let judged = match self.has_not_read(before) || self.has_not_read(after) {
            true => Err("a node cannot be read".to_owned()),
            false => caught(|| self.graphs().behaviour().judge_step(condition_ix, before, after)),
        };
        self.found_or_panicked(condition_ix, judged)
    }

    /// Evaluates a condition in a state. A step condition finds nothing there.
    #[inline(never)]
    pub(super) fn evidence_in(&self, state: &[Word], condition_ix: usize) -> Option<Evidence> {
        if self.conditions.remembered[condition_ix].info.of_steps {
            return None;
        }
        self.found_or_panicked(condition_ix, self.try_evaluate_in(state, condition_ix))
    }

    fn try_evaluate_in(&self, state: &[Word], condition_ix: usize) -> Result<Option<Evidence>, String> {
        match self.conditions.reads(condition_ix) {
            Reads::History => self.try_evaluate(condition_ix, View::History(self.words.history_of(state))),
            Reads::Nodes => self.try_evaluate_nodes(condition_ix, state),
            Reads::World => self.try_evaluate(condition_ix, View::World(&self.words.world(state))),
        }
    }

    fn try_evaluate_nodes(&self, condition_ix: usize, state: &[Word]) -> Result<Option<Evidence>, String> {
        let remembered = &self.conditions.remembered[condition_ix];
        let readings = self.readings(remembered, state);
        match readings.iter().position(|reading| *reading == NOT_READ) {
            // The panic message is not cached, so read again.
            Some(node) => {
                let view = self.words.state(node, state[node]).view();
                caught(|| self.graphs().behaviour().read(remembered.ix, node, view)).map(|_| None)
            }
            None => self.try_evaluate(condition_ix, View::Readings(&readings)),
        }
    }

    fn try_evaluate(&self, condition_ix: usize, view: View<'_>) -> Result<Option<Evidence>, String> {
        if self.has_not_read(view) {
            return Err("a node cannot be read".to_owned());
        }
        caught(|| self.graphs().behaviour().judge(condition_ix, view))
    }

    fn has_not_read(&self, view: View<'_>) -> bool {
        matches!(view, View::Readings(readings) if self.some_failed() && readings.contains(&NOT_READ))
    }

    /// What a condition reads of a node in a state.
    #[cold]
    pub(super) fn read(&self, remembered: &CachedCondition, node: usize, state: u32) -> u32 {
        let view = self.graphs().state(node, state).view();
        caught(|| self.graphs().behaviour().read(remembered.ix, node, view)).unwrap_or_else(|_| {
            self.note_panic(remembered);
            NOT_READ
        })
    }

    fn note_panic(&self, remembered: &CachedCondition) {
        remembered.has_panicked.store(true, Ordering::Relaxed);
        self.has_panicked.store(true, Ordering::Relaxed);
    }

    fn found_or_panicked(&self, condition_ix: usize, judged: Result<Option<Evidence>, String>) -> Option<Evidence> {
        let remembered = &self.conditions.remembered[condition_ix];
        if !remembered.in_search {
            // Only the first thread writes, so the others keep the line in their caches.
            let seen = &remembered.results[usize::from(!matches!(judged, Ok(None)))];
            if !seen.load(Ordering::Relaxed) {
                seen.store(true, Ordering::Relaxed);
            }
        }
        judged.unwrap_or_else(|panic| {
            self.note_panic(remembered);
            self.conditions.is_claim(condition_ix).then(|| Evidence::of_panic(&panic))
        })
    }

    /// The panic of a property's code in `state`.
    pub(crate) fn panic_of_property(&self, state: &[Word], property_ix: usize) -> Option<Evidence> {
        if !self.some_failed() || !self.conditions.is_of_protocol(property_ix) {
            return None;
        }
        let trigger = self.conditions.triggers[property_ix];
        let panic = [Some(property_ix), trigger].into_iter().flatten().find_map(|ix| self.panic_of(state, ix))?;
        Some(Evidence::of_panic(&panic))
    }

    /// The panic of a witness or an assumption in `state`.
    pub(super) fn panic_elsewhere(&self, state: &[Word]) -> Option<Evidence> {
        let mut others = (0..self.conditions.remembered.len()).filter(|ix| !self.conditions.is_claim(*ix));
        others.find_map(|ix| {
            let panic = self.panic_of(state, ix)?;
            Some(Evidence::new(format!("{} panicked: {panic}", self.conditions.name_of(ix))))
        })
    }

    fn panic_of(&self, state: &[Word], condition_ix: usize) -> Option<String> {
        let remembered = &self.conditions.remembered[condition_ix];
        if remembered.info.of_steps || !remembered.has_panicked.load(Ordering::Relaxed) {
            return None;
        }
        self.try_evaluate_in(state, condition_ix).err()
    }
}
