//! Calls the code of conditions. What does it mean if that panics?
//!
//! A property whose code panics in a state is violated there, and the trace leads to that state. A witness that panics
//! is not reached, and an assumption that panics rules nothing out; [`HANDLERS_BEHAVE`](super::HANDLERS_BEHAVE) is
//! violated instead.
//!
//! A condition on nodes has two stages: it takes a *reading* of each node, and then judges the readings. Suppose that
//! reading node 1 unwraps the last entry of an empty log. The readings are then `[4, NOT_READ, 2]`, the second stage is
//! not called, and the state counts as a panic of the condition.
//!
//! The caches keep only that there is a finding. A report gets the message, a [`Breakdown`], by calling the code again.
//! The functions named `try_` return a panic, and the others record it.

use std::sync::atomic::Ordering;

use quorate_system::hash_maps::Code;
use quorate_system::refusal::Breakdown;
use quorate_system::running::{Handler, attempt};
use quorate_system::system::{Evidence, PropertyKind, Word};

use super::Judge;
use super::conditions::CachedCondition;
use crate::behaviour::{Reads, View};

/// The reading of a node if the reading code panics.
const NOT_READ: u32 = u32::MAX;

fn not_read() -> Breakdown {
    Breakdown::Panic("a node cannot be read".to_owned())
}

fn evidence_of(breakdown: &Breakdown) -> Evidence {
    Evidence::new(format!("the property {}", breakdown.predicate()))
}

impl Judge {
    /// Whether a state condition finds something.
    pub(crate) fn finds_in_view(&self, condition_ix: usize, view: View<'_>) -> bool {
        Evidence::unread(|| self.found_or_panicked(condition_ix, self.try_evaluate(condition_ix, view))).is_some()
    }

    /// Evaluates a step condition.
    pub(super) fn evaluate_step(&self, condition_ix: usize, before: View<'_>, after: View<'_>) -> Option<Evidence> {
        self.found_or_panicked(condition_ix, self.try_evaluate_step(condition_ix, before, after))
    }

    /// Calls a step condition, unless one of its readings has already panicked.
    pub(super) fn try_evaluate_step(
        &self,
        ix: usize,
        before: View<'_>,
        after: View<'_>,
    ) -> Result<Option<Evidence>, Breakdown> {
        if self.has_not_read(before) || self.has_not_read(after) {
            return Err(not_read());
        }

        // A limit can end the work before the call, and can name the code if it hangs.
        quorate_system::cancel::point();
        let _running = self.graphs().enter(Handler::Condition);
        let judge = || self.graphs().behaviour().judge_step(ix, before, after);
        attempt(|| self.graphs().with_one_result(Code::Condition, judge, Option::is_some))
    }

    /// Evaluates a condition in a state. A step condition finds nothing there.
    #[inline(never)]
    pub(super) fn evidence_in(&self, state: &[Word], condition_ix: usize) -> Option<Evidence> {
        if self.conditions.cached[condition_ix].info.of_steps {
            return None;
        }

        if let Some(count) = &self.evaluation_count {
            count.fetch_add(self.calls_for(state, condition_ix), Ordering::Relaxed);
        }
        self.found_or_panicked(condition_ix, self.try_evaluate_in(state, condition_ix))
    }

    /// What evaluating a condition in another process costs, in calls. One that reads the network gets every message.
    fn calls_for(&self, state: &[Word], condition_ix: usize) -> u64 {
        const MESSAGES_PER_CALL: usize = 16;

        if self.conditions.reads(condition_ix) != Reads::World {
            return 1;
        }
        let in_flight: usize = (0..self.nodes.len()).map(|node| self.words.inbox(node, state[node]).len()).sum();
        1 + (in_flight / MESSAGES_PER_CALL) as u64
    }

    /// Calls a state condition with what it reads of `state`.
    fn try_evaluate_in(&self, state: &[Word], condition_ix: usize) -> Result<Option<Evidence>, Breakdown> {
        match self.conditions.reads(condition_ix) {
            Reads::History => self.try_evaluate(condition_ix, View::History(self.words.history_of(state))),
            Reads::Nodes | Reads::NodesAndHistory => self.try_evaluate_nodes(condition_ix, state),
            Reads::World => self.try_evaluate(condition_ix, View::World(&self.words.world(state))),
        }
    }

    /// Calls a condition on the readings of `state`: one for each node, and then that of the history if it has one.
    fn try_evaluate_nodes(&self, condition_ix: usize, state: &[Word]) -> Result<Option<Evidence>, Breakdown> {
        let condition = &self.conditions.cached[condition_ix];
        let readings = self.readings(condition, state);

        // The message of a reading's panic is not cached. The code is deterministic, so reading again raises it again.
        match readings.iter().position(|reading| *reading == NOT_READ) {
            Some(place) if place == self.nodes.len() => {
                let history = self.words.history_of(state);
                attempt(|| self.graphs().behaviour().read_history(condition.ix, history)).map(|_| None)
            }
            Some(node) => {
                let view = self.words.state(node, state[node]).view();
                attempt(|| self.graphs().behaviour().read(condition.ix, node, view)).map(|_| None)
            }
            None => self.try_evaluate(condition_ix, View::Readings(&readings)),
        }
    }

    /// Calls a state condition, unless one of its readings has already panicked.
    pub(super) fn try_evaluate(&self, condition_ix: usize, view: View<'_>) -> Result<Option<Evidence>, Breakdown> {
        if self.has_not_read(view) {
            return Err(not_read());
        }
        quorate_system::cancel::point();
        let _running = self.graphs().enter(Handler::Condition);
        let judge = || self.graphs().behaviour().judge(condition_ix, view);
        attempt(|| self.graphs().with_one_result(Code::Condition, judge, Option::is_some))
    }

    /// Whether a reading has panicked. That sets the flag of failures, so most calls need not look at the readings.
    fn has_not_read(&self, view: View<'_>) -> bool {
        matches!(view, View::Readings(readings) if self.some_failed() && readings.contains(&NOT_READ))
    }

    /// What a condition reads of a node in a state.
    #[cold]
    pub(super) fn read(&self, condition: &CachedCondition, node: usize, state: u32) -> u32 {
        let view = self.graphs().state(node, state).view();
        attempt(|| self.graphs().behaviour().read(condition.ix, node, view)).unwrap_or_else(|panic| {
            self.note_panic(condition, &panic);
            NOT_READ
        })
    }

    /// What a condition on nodes and the history reads of a history.
    #[cold]
    pub(super) fn read_history(&self, condition: &CachedCondition, history: Word) -> u32 {
        let history = self.graphs().history(history);
        let _running = self.graphs().enter(Handler::Condition);
        attempt(|| self.graphs().behaviour().read_history(condition.ix, history)).unwrap_or_else(|panic| {
            self.note_panic(condition, &panic);
            NOT_READ
        })
    }

    /// Records that a condition has panicked somewhere. From now on, states are examined for panics.
    fn note_panic(&self, condition: &CachedCondition, panic: &Breakdown) {
        self.graphs().note_refusal(panic);
        condition.has_panicked.store(true, Ordering::Relaxed);
        self.has_panicked.store(true, Ordering::Relaxed);
    }

    /// Turns the result of a call into a finding. A panic is a finding of a *claim*: any condition but a witness or an
    /// assumption.
    fn found_or_panicked(&self, condition_ix: usize, judged: Result<Option<Evidence>, Breakdown>) -> Option<Evidence> {
        let condition = &self.conditions.cached[condition_ix];
        if !condition.in_search {
            condition.note_result(!matches!(judged, Ok(None)));
        }

        judged.unwrap_or_else(|panic| {
            self.note_panic(condition, &panic);
            self.conditions.is_claim(condition_ix).then(|| evidence_of(&panic))
        })
    }

    /// The panic behind a property's finding in `state`, or in the step to it from `before`. `None` for an ordinary
    /// finding.
    pub(crate) fn breakdown(&self, before: Option<&[Word]>, state: &[Word], property_ix: usize) -> Option<Breakdown> {
        // The built-in property reports a failed handler before any other code, as its evidence does.
        if !self.conditions.is_of_protocol(property_ix) {
            return match self.failed_node(state) {
                Some((_, how)) => self.graphs().lists().whole_failure(how).breakdown.clone(),
                None => self.breakdown_elsewhere(state).map(|(_, breakdown)| breakdown),
            };
        }

        let of_step = before.and_then(|before| {
            self.with_step_views(before, state, property_ix, |from, to| {
                self.try_evaluate_step(property_ix, from, to).err()
            })
        });
        of_step.or_else(|| self.breakdown_of_property(state, property_ix))
    }

    /// The panic of a property's code in `state`.
    pub(crate) fn panic_of_property(&self, state: &[Word], property_ix: usize) -> Option<Evidence> {
        self.breakdown_of_property(state, property_ix).as_ref().map(evidence_of)
    }

    /// The panic of a property's condition in `state`, or else that of its trigger.
    fn breakdown_of_property(&self, state: &[Word], property_ix: usize) -> Option<Breakdown> {
        if !self.some_failed() || !self.conditions.is_of_protocol(property_ix) {
            return None;
        }

        // Where the goal holds, the trigger does not matter, and only some searches evaluate it.
        let is_leads_to = self.conditions.cards[property_ix].kind == PropertyKind::LeadsTo;
        let trigger = self.conditions.triggers[property_ix];
        let trigger = trigger.filter(|_| !is_leads_to || self.finds_in(state, property_ix));
        [Some(property_ix), trigger].into_iter().flatten().find_map(|ix| self.panic_of(state, ix))
    }

    /// The panic of the history, a witness or an assumption in `state`.
    pub(super) fn panic_elsewhere(&self, state: &[Word]) -> Option<Evidence> {
        let (name, breakdown) = self.breakdown_elsewhere(state)?;
        Some(Evidence::new(format!("{name} {}", breakdown.predicate())))
    }

    /// The panic with which recording the history of `state` has ended, if it has.
    pub(super) fn breakdown_of_history(&self, state: &[Word]) -> Option<Breakdown> {
        let cached = self.history_failures.get_or_set(state[self.layout().history()] as usize, || {
            self.graphs().behaviour().history_failure(self.words.history_of(state)).map(Box::new)
        });
        let breakdown = cached.as_deref()?;
        self.graphs().note_refusal(breakdown);
        Some(breakdown.clone())
    }

    /// The first panic in `state` of the history, a witness or an assumption, with the name of that code.
    fn breakdown_elsewhere(&self, state: &[Word]) -> Option<(String, Breakdown)> {
        if let Some(breakdown) = self.breakdown_of_history(state) {
            return Some(("the history".to_owned(), breakdown));
        }

        let mut others = (0..self.conditions.cached.len()).filter(|ix| !self.conditions.is_claim(*ix));
        others.find_map(|ix| self.panic_of(state, ix).map(|breakdown| (self.conditions.name_of(ix), breakdown)))
    }

    /// The panic of a state condition in `state`. Only a condition that has panicked somewhere is called again.
    fn panic_of(&self, state: &[Word], condition_ix: usize) -> Option<Breakdown> {
        let condition = &self.conditions.cached[condition_ix];
        if condition.info.of_steps || !condition.has_panicked.load(Ordering::Relaxed) {
            return None;
        }
        self.try_evaluate_in(state, condition_ix).err()
    }
}
