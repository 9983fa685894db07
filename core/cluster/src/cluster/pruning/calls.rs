//! Which call does a message in flight belong to, and does its caller still await it?
//!
//! [`TaggedCalls`] answers that for the values of the protocol. This file does so for the numbers of a cluster.

use quorate_system::system::StepKind;

use crate::behaviour::{AbandonedCalls, CallMessage, TaggedCalls};
use crate::cluster::nodes::NodeGraphs;

/// What a step sends: each receiver, with the number of a bundle of messages.
pub(crate) trait Sends: Iterator<Item = (usize, u32)> {}

impl<I: Iterator<Item = (usize, u32)>> Sends for I {}

/// What pruning needs to know of a step of a node.
pub(crate) struct TakenStep<S> {
    pub(crate) node: usize,
    pub(crate) kind: StepKind,
    /// The place in the inbox of the message that it handles, if any.
    pub(crate) place: Option<usize>,
    pub(crate) sends: S,
}

/// The calls of a cluster. A `message` is a number among those to its receiver, and a `state` one among those of its node.
#[derive(Clone, Copy)]
pub(crate) struct Calls<'a> {
    graphs: &'a NodeGraphs,
    tagged: &'a dyn TaggedCalls,
}

impl<'a> Calls<'a> {
    /// Returns `None` unless the protocol has tagged calls, and keeps their promises in this environment.
    pub(crate) fn of(graphs: &'a NodeGraphs) -> Option<Self> {
        let tagged = graphs.behaviour().tagged_calls()?;
        let has_ordered_connections = !graphs.behaviour().outline().ordered.is_empty();

        (graphs.rules().may_rename_calls() && !has_ordered_connections).then_some(Self { graphs, tagged })
    }

    /// `None` for a one-way message.
    pub(crate) fn call_of(self, receiver: usize, message: u32) -> Option<CallMessage<'a>> {
        self.tagged.call_of(self.graphs.message(receiver, message).message)
    }

    /// The calls to `callee` that `caller` has abandoned in this state.
    pub(crate) fn abandoned(self, caller: usize, state: u32, callee: usize) -> AbandonedCalls {
        let state = self.graphs.state(caller, state);

        match state.actor_state() {
            Some(actor_state) => self.tagged.abandoned(actor_state, callee),
            None if state.is_down() => AbandonedCalls::All,
            None => AbandonedCalls::Nothing,
        }
    }

    /// The request or the answer under the tag that no node awaits.
    pub(crate) fn orphaned(self, receiver: usize, message: u32) -> u32 {
        self.with_payload(receiver, message, |payload| self.tagged.orphaned(payload))
    }

    /// The state of a node that lists no abandoned call to any of the `callees`.
    pub(crate) fn without_abandoned(self, node: usize, state: u32, callees: &[usize]) -> u32 {
        self.with_actor_state(node, state, |actor_state| self.tagged.without_abandoned(actor_state, callees))
    }

    /// Whether the count of a node's restarts affects nothing but which answers it takes.
    pub(super) fn restarts_name_only_calls(self) -> bool {
        self.tagged.restarts_name_only_calls()
    }

    /// The state of a node that has never restarted, and is otherwise the same.
    pub(super) fn state_without_restarts(self, node: usize, state: u32) -> u32 {
        let state = self.with_actor_state(node, state, |actor_state| self.tagged.state_without_restarts(actor_state));
        self.graphs.before_any_restart(node, state)
    }

    /// The request or the answer, if its caller had never restarted.
    pub(super) fn call_without_restarts(self, receiver: usize, message: u32) -> u32 {
        self.with_payload(receiver, message, |payload| self.tagged.call_without_restarts(payload))
    }

    /// Whether the step that delivers `message` takes a request and does not answer it. The callee may then keep the tag
    /// in its state.
    pub(crate) fn is_held(self, callee: usize, message: u32, sends: impl Sends) -> bool {
        let Some(request) = self.call_of(callee, message).filter(|call| !call.is_answer) else { return false };
        let caller = self.graphs.sender(callee, message);
        let answer = Some(CallMessage { is_answer: true, ..request });

        let bundles = sends.filter(|(to, _)| *to == caller).map(|(_, bundle)| bundle);
        let mut sent = bundles.flat_map(|bundle| self.graphs.bundle(caller, bundle));
        !sent.any(|message| self.call_of(caller, *message) == answer)
    }

    fn with_payload(self, receiver: usize, message: u32, edit: impl FnOnce(u32) -> u32) -> u32 {
        self.graphs.with_payload(receiver, message, edit(self.graphs.message(receiver, message).message))
    }

    /// A node that is down has no state of its actor, and stays as it is.
    fn with_actor_state(self, node: usize, state: u32, edit: impl FnOnce(u32) -> u32) -> u32 {
        let Some(actor_state) = self.graphs.state(node, state).actor_state() else { return state };
        self.graphs.with_actor_state(node, state, edit(actor_state))
    }
}
