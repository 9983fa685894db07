//! What happens if a counterexample is replayed with one change?
//!
//! Say that a backup gets a write before a read, and no longer after it. The steps that follow cannot be replayed as they
//! are, because the backup now answers `returns 100` instead of `returns 0`. So a [`Rerun`] takes each step if it is still
//! enabled, or else delivers the new message between the same two nodes. If there is none, it skips the step.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use quorate_core::engine::Path;
use quorate_core::running::{attempt, quietly};
use quorate_core::sort::Arrange;
use quorate_core::system::{Action, Explain, InFlight, PropertySet, ShowsIn, Successors, Word};
use quorate_core::trace::{Trace, Written, retake};

/// The most states whose steps are computed for one question. A report makes no claim that needs more.
const STATES_MAX: usize = 600;

pub(super) type State = Box<[Word]>;

/// An enabled step.
#[derive(Clone)]
pub(super) struct Move {
    pub(super) action: Action,
    pub(super) after: State,
    /// Whether it is neither a fault nor optional.
    pub(super) is_owed: bool,
}

/// A counterexample in its system.
pub(super) struct Rerun<'a> {
    system: &'a dyn Explain,
    property_ix: usize,
    pub(super) path: Path,
    /// The actions of `path`.
    pub(super) actions: Vec<Action>,
    /// The messages that the counterexample has.
    known: BTreeSet<InFlight>,
    moves: BTreeMap<State, Rc<[Move]>>,
}

/// Asks a question about a counterexample. `None` if it does not replay, or if the model fails in a state that no search has
/// seen.
pub(super) fn ask<T>(system: &dyn Explain, trace: &Trace, question: impl FnOnce(Rerun<'_>) -> Option<T>) -> Option<T> {
    quietly(|| attempt(|| question(Rerun::of(system, trace)?))).ok().flatten()
}

/// The message that an action delivers, loses or changes.
pub(super) fn message_of(action: &Action) -> Option<InFlight> {
    let (from, to, message) = action.message()?;
    Some(InFlight { from: from.to_owned(), to: to.to_owned(), message: message.clone() }.written())
}

pub(super) fn delivery(InFlight { from, to, message }: InFlight) -> Action {
    Action::Deliver { from, to, message }
}

/// The messages of a run, in the order of sending.
pub(super) fn sent_messages(trace: &Trace) -> impl Iterator<Item = InFlight> {
    let sent = trace.steps.iter().flat_map(|step| &step.sent);
    trace.start.network.iter().chain(sent).map(|message| message.clone().written())
}

impl<'a> Rerun<'a> {
    fn of(system: &'a dyn Explain, trace: &Trace) -> Option<Self> {
        let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
        let path = retake(system, trace, property_ix).1?;
        let actions = path.states.iter().zip(&path.steps).map(|(state, index)| system.action(state, *index).written());
        let actions = actions.collect();

        Some(Self { system, property_ix, path, actions, known: sent_messages(trace).collect(), moves: BTreeMap::new() })
    }

    /// The steps out of a state, ordered by their actions. `None` at the limit on states.
    pub(super) fn moves(&mut self, state: &State) -> Option<Rc<[Move]>> {
        if let Some(moves) = self.moves.get(state) {
            return Some(Rc::clone(moves));
        }
        if self.moves.len() >= STATES_MAX {
            return None;
        }

        let mut successors = Successors::default();
        self.system.successors(state, &mut successors);
        let mut moves = Vec::from_iter(successors.iter().enumerate().map(|(index, successor)| Move {
            action: self.system.action(state, index).written(),
            after: successor.after(state),
            is_owed: !successors.kind(index).is_fault() && !successor.optional,
        }));
        // The order of successors depends on what the system has computed before.
        moves.arrange_by(|one, other| one.action.cmp(&other.action));

        Some(Rc::clone(self.moves.entry(state.clone()).or_insert(moves.into())))
    }

    /// Whether an action is about a message that the counterexample does not have.
    pub(super) fn has_new_message(&self, action: &Action) -> bool {
        message_of(action).is_some_and(|message| !self.known.contains(&message))
    }

    /// The step that takes the place of `wanted`: itself, or the same event of a new message between the same nodes.
    pub(super) fn counterpart<'m>(&self, moves: &'m [Move], wanted: &Action) -> Option<&'m Move> {
        let replaces = |other: &Action| {
            other.kind() == wanted.kind() && other.nodes() == wanted.nodes() && self.has_new_message(other)
        };
        moves.iter().find(|one| one.action == *wanted).or_else(|| moves.iter().find(|one| replaces(&one.action)))
    }

    /// Whether a state violates a safety property, or misses the goal of another one.
    pub(super) fn is_bad(&self, state: &[Word]) -> bool {
        !self.system.findings(state, PropertySet::EMPTY.with(self.property_ix)).is_empty()
    }

    /// Whether a step violates a safety property. A handler that fails counts too, because that prevents nothing.
    pub(super) fn goes_wrong(&self, before: &[Word], after: &[Word]) -> bool {
        let property = PropertySet::EMPTY.with(self.property_ix);
        let is_violated = match self.system.properties()[self.property_ix].kind.shows_in() {
            ShowsIn::Step => !self.system.step_findings(before, after, property).is_empty(),
            ShowsIn::State | ShowsIn::Deadlock | ShowsIn::Graph => self.is_bad(after),
        };
        is_violated || self.system.report_internals().failures.has_failed_node(after)
    }
}
