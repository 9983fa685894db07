//! Has a node done anything, as far as its tables show?
//!
//! A worker waits for `Granted`, and forgets to ask for it. Its tables have no message, and one state in which it runs,
//! without a timer or a choice. No other node has a message from it. So it is *idle*, whichever search has filled the
//! tables.

use std::collections::BTreeSet;

use crate::cluster::nodes::{NodeGraphs, NodeState};

/// What the nodes have done so far.
pub(crate) struct Activity<'a>(pub(crate) &'a NodeGraphs);

impl Activity<'_> {
    /// The roles all of whose nodes are idle.
    pub(crate) fn idle_roles(&self) -> BTreeSet<&'static str> {
        let members = &self.0.behaviour().outline().members;
        let mut roles = BTreeSet::from_iter(members.iter().map(|member| member.role));
        roles.retain(|role| (0..members.len()).all(|node| members[node].role != *role || self.is_idle(node)));
        roles
    }

    /// Whether a node has always had the same state, timers and choices while it was up.
    pub(crate) fn has_one_running_state(&self, node: usize) -> bool {
        let running = self.states_of(node).filter(|state| state.is_up());
        let mut values = running.map(|state| (state.life, state.timers, state.choices));
        let first = values.next();
        values.all(|value| Some(value) == first)
    }

    pub(crate) fn has_saved(&self, node: usize) -> bool {
        self.states_of(node).any(|state| state.storage.is_some())
    }

    fn is_idle(&self, node: usize) -> bool {
        let lists = self.0.lists();
        let has_own_events =
            |state: &NodeState| !lists.timers(state).is_empty() || lists.options(state).next().is_some();

        self.senders_to(node).next().is_none()
            && self.has_one_running_state(node)
            && !self.states_of(node).any(has_own_events)
            && !self.has_saved(node)
            && (0..self.0.rules().node_count()).all(|receiver| self.senders_to(receiver).all(|sender| sender != node))
    }

    fn states_of(&self, node: usize) -> impl Iterator<Item = &NodeState> {
        (0..self.0.state_count(node) as u32).map(move |state| self.0.state(node, state))
    }

    /// The sender of each message to a node. Notices of closed connections have numbers even if none is sent.
    fn senders_to(&self, node: usize) -> impl Iterator<Item = usize> {
        let sent = (0..self.0.message_count(node) as u32).filter(move |message| !self.0.is_notice(node, *message));
        sent.map(move |message| self.0.sender(node, message))
    }
}
