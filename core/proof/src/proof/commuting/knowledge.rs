//! Is a move allowed in a state, and what do the properties say about it?
//!
//! These questions need both the network and the conditions. [`Knowledge`] holds those and the exchanges of members:
//! all that the search learns about a system, and keeps from one pass to the next.
//!
//! A *move* is an event at one node. A *slot* is the state of a node without its inbox, and a *scene* is what a
//! condition sees of a state: a slot for each node, and the history. A *finding* is a violation of a safety property,
//! or a state that a witness asks for.
//!
//! For example, assume that at most one node is a candidate at a time, and let A be one. The timeout that would make B
//! a candidate is one of B's moves. But the scene after it breaks the assumption, so the move is not
//! [allowed](Knowledge::allows) in this state. A heartbeat that changes nothing which the assumption reads is allowed
//! without a test.

use quorate_system::system::{PropertySet, Word};

use super::conditions::{Conditions, Evaluation};
use super::graphs::{SlotStep, StepId};
use super::images::Images;
use super::moves::NodeMove;
use super::network::Network;

/// What the search has learned about a system. It outlasts the rounds.
pub(super) struct Knowledge<'a> {
    pub(super) network: Network<'a>,
    pub(super) conditions: Conditions<'a>,
    pub(super) images: Images,
}

/// The safety properties that a walk or a round evaluates as it goes.
#[derive(Clone, Copy)]
pub(super) struct SafetyProperties {
    /// Invariants and witnesses.
    pub(super) in_states: PropertySet,
    /// Step properties.
    pub(super) in_steps: PropertySet,
}

impl Knowledge<'_> {
    /// Returns whether a state has the budget for a move, and no assumption blocks it.
    ///
    /// The loss of a message has no step. It changes no scene, so it is never blocked.
    #[inline]
    pub(super) fn allows(&mut self, state: &[Word], node_move: &NodeMove) -> bool {
        if !self.network.affords(state, node_move) {
            return false;
        }
        match node_move.step {
            Some(step) => !self.is_blocked(state, step),
            None => true,
        }
    }

    /// Returns whether a step leads from this state to one that breaks an assumption.
    ///
    /// A step that changes nothing which the assumptions read needs no test: they have the same result after it.
    #[inline]
    fn is_blocked(&mut self, state: &[Word], step: StepId) -> bool {
        let SlotStep { to, facts, is_blockable, .. } = *self.network.graphs.step(step);
        if !is_blockable {
            return false;
        }

        let mut scene = self.network.scene(state);
        let graphs = &mut self.network.graphs;
        scene[graphs.slot(to).node] = to;
        if let Some(facts) = facts {
            let history = graphs.node_count();
            scene[history] = graphs.nodes().record(state[history], facts);
        }

        self.conditions.is_assumed_away(graphs, &scene)
    }

    /// Returns what a property says about a state.
    pub(super) fn evaluate(&mut self, property_ix: usize, state: &[Word]) -> Evaluation {
        let scene = self.network.scene(state);
        self.conditions.evaluate(&mut self.network.graphs, property_ix, &scene)
    }

    /// Returns the invariants and witnesses, among `properties`, that have a finding in a state.
    pub(super) fn state_findings(&mut self, state: &[Word], properties: PropertySet) -> PropertySet {
        let scene = self.network.scene(state);
        self.conditions.findings(&mut self.network.graphs, properties, &scene)
    }

    /// Returns the step properties, among `properties`, that a move between two states violates.
    ///
    /// A step property applies only to steps that change what it reads: its readings of the node, or the history.
    pub(super) fn step_findings(
        &mut self,
        [before, after]: [&[Word]; 2],
        taken: &NodeMove,
        properties: PropertySet,
    ) -> PropertySet {
        let Some(step) = taken.step else { return PropertySet::EMPTY };

        let SlotStep { mut changes, facts, .. } = *self.network.graphs.step(step);
        if facts.is_some() {
            changes = changes.union(self.conditions.history_readers());
        }
        let affected = properties.intersection(changes);
        if affected.is_empty() {
            return PropertySet::EMPTY;
        }

        let scenes = [before, after].map(|state| self.network.scene(state)).concat();
        self.conditions.findings(&mut self.network.graphs, affected, &scenes)
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.network.bytes() + self.conditions.bytes() + self.images.bytes()
    }
}
