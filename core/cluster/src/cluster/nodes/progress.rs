//! Has a node made progress between two of its states, or has it only waited?
//!
//! A worker waits for a result that never comes, and renews its lease every two seconds:
//!
//! | step | the worker's `seconds_left` | the key in the store |
//! |---|---|---|
//! | a renewal | 3 | 3 s left |
//! | two ticks | 1 | 1 s left |
//! | the next renewal | 3 | 3 s left |
//!
//! Each step changes a state, and still the worker is deadlocked. So there are two rules, in timed and in untimed checks:
//!
//! 1. Two states differ only in time if waiting makes them equal. Here both columns would end at 0. Times that are
//!    [counted down](crate::model::CountDown) run out in one call. A node's own clock is followed tick by tick.
//! 2. The position of a task is no progress. A worker that polls for a lock moves between its call and its sleep
//!    forever. Written with handlers, it would keep one state, and only a message and a timer would move. The same is
//!    true of what a store keeps for a task, such as an open transaction or a call that waits.

use indexmap::IndexSet;
use quorate_system::running;

use super::{Life, NodeGraphs};
use crate::model::countdown::FOREVER_MS;

/// How far a node's own clock is followed, because its readings may grow forever.
const TICKS_MAX: usize = 256;

/// Whether two states of a node differ in more than timers, choices, pauses, tasks and the times that it keeps.
pub(crate) fn is_progress(graphs: &NodeGraphs, node: usize, one: u32, other: u32) -> bool {
    let [first, second] = [one, other].map(|state| graphs.state(node, state));
    if (first.life, first.storage) == (second.life, second.storage) {
        return false;
    }

    let waiting = Waiting { graphs, node };
    if !waiting.has_ticks() && !waiting.has_deadlines() && !graphs.behaviour.outline().has_tasks {
        return true;
    }

    let is_progress = graphs.nodes[node].progress.get_or_compute(one, other, || {
        let is_same_storage = waiting.storages_become_equal(first.storage, second.storage);
        u32::from(!(is_same_storage && waiting.become_equal(first.life, second.life)))
    });
    is_progress == 1
}

/// A node to which nothing happens but time.
struct Waiting<'a> {
    graphs: &'a NodeGraphs,
    node: usize,
}

impl Waiting<'_> {
    fn has_ticks(&self) -> bool {
        self.graphs.rules.environment().timing().is_some()
    }

    /// Whether the node keeps deadlines. A renewal is no progress even in a check that does not count them down.
    fn has_deadlines(&self) -> bool {
        self.graphs.behaviour.outline().keeps_deadlines(self.node)
    }

    fn storages_become_equal(&self, one: Option<u32>, other: Option<u32>) -> bool {
        if one == other {
            return true;
        }

        let [one, other] = [one, other].map(|storage| storage.map(|saved| self.storage_at_end(saved)));
        one == other || self.graphs.behaviour.are_storages_equal_apart_from_tasks(self.node, one, other)
    }

    fn become_equal(&self, one: Life, other: Life) -> bool {
        let (Life::Up(one), Life::Up(other)) = (one, other) else { return one == other };

        let [one, other] = [one, other].map(|state| self.state_at_end(state));
        self.graphs.behaviour.are_equal_apart_from_tasks(self.node, one, other)
            || !self.later_states(one).is_disjoint(&self.later_states(other))
    }

    /// A storage when all its deadlines have run out.
    fn storage_at_end(&self, storage: u32) -> u32 {
        if !self.has_deadlines() {
            return storage;
        }
        self.attempt(|| self.graphs.behaviour.count_down_storage(self.node, storage, FOREVER_MS)).unwrap_or(storage)
    }

    /// An actor's state when all its deadlines have run out.
    fn state_at_end(&self, state: u32) -> u32 {
        if !self.has_deadlines() {
            return state;
        }
        self.attempt(|| self.graphs.behaviour.count_down_state(self.node, state, FOREVER_MS)).unwrap_or(state)
    }

    /// The states that an actor passes through as its clock ticks.
    fn later_states(&self, mut state: u32) -> IndexSet<u32> {
        let behaviour = &self.graphs.behaviour;
        let mut states = IndexSet::new();
        while states.insert(state) && self.has_ticks() && states.len() <= TICKS_MAX {
            state = self.attempt(|| behaviour.wait_one_tick(self.node, state)).unwrap_or(state);
        }
        states
    }

    /// Calls the protocol's code. No real run may wait this long, so a panic, such as an overflow, is no finding.
    fn attempt(&self, call: impl FnOnce() -> u32) -> Option<u32> {
        running::quietly(|| self.graphs.guarded(self.node, call)).ok()
    }
}
