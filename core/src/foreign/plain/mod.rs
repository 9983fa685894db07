//! Any model, with its own `next_state`.
//!
//! The engine asks for the states of a level in the order of their keys, and asks again for paths and for liveness. A
//! model's states are too expensive for that. So they are expanded once, in the order in which they were found, where
//! equal successors are close together. The engine searches the resulting graph of numbers.

mod cache;
mod graph;
mod states;

use parking_lot::{RwLock, RwLockReadGuard, RwLockWriteGuard};

use self::graph::Graph;
use super::check::{Checkable, Monitor, Space, TypedSpace};
use super::presenter::Presenter;
use crate::system::{FairInstances, Level, PropertySet, StepKind, Successors, TimerClaims, Word};

/// A state is one word: its number.
pub(super) struct PlainSpace<'a, M: Checkable> {
    /// A panic of the model leaves it valid up to the state that has caused the panic.
    graph: RwLock<Graph<'a, M>>,
    initial: Vec<Word>,
}

impl<'a, M: Checkable> PlainSpace<'a, M> {
    pub(super) fn new(model: &'a M, presenter: &'a dyn Presenter<M>, monitor: &'a Monitor, fairness: Level) -> Self {
        let (graph, initial) = Graph::new(model, presenter, monitor, fairness);
        Self { graph: RwLock::new(graph), initial }
    }

    fn graph(&self) -> RwLockReadGuard<'_, Graph<'a, M>> {
        self.graph.read()
    }

    fn graph_mut(&self) -> RwLockWriteGuard<'_, Graph<'a, M>> {
        self.graph.write()
    }
}

impl<M: Checkable> Space for PlainSpace<'_, M> {
    fn word_count(&self) -> usize {
        1
    }

    fn initial(&self) -> Vec<Box<[Word]>> {
        self.initial.iter().map(|number| Box::from([*number])).collect()
    }

    fn prepare_level(&self) {
        self.graph_mut().expand_level();
    }

    fn expand(&self, state: &[Word], out: &mut Successors) -> usize {
        self.graph().children(state[0]).for_each(|child| out.push(0, child, StepKind::Choose, true));
        0
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        for edge in self.graph().edges(state[0]) {
            match edge.to {
                Some(to) => out.push(0, to, edge.kind, true),
                None => out.rule_out(edge.kind),
            }
        }
    }

    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        for edge in self.graph().edges(state[0]) {
            let list = if edge.to.is_some() { &mut out.taken_by } else { &mut out.ruled_out };
            list.push(edge.fair_instance());
        }
    }

    fn timer_claims(&self, state: &[Word]) -> TimerClaims {
        if !self.graph().may_renew(state[0]) {
            return TimerClaims::default();
        }
        self.graph_mut().timer_claims(state[0])
    }

    fn presume_renewals(&self) -> bool {
        self.graph_mut().presume_renewals()
    }

    fn action_ix(&self, state: &[Word], index: usize) -> usize {
        let edge = self.graph().edges(state[0]).filter(|edge| edge.to.is_some()).nth(index);
        edge.expect("the index is that of a successor").action_ix as usize
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        self.graph().findings(state[0], open)
    }
}

impl<M: Checkable> TypedSpace<M::State> for PlainSpace<'_, M> {
    fn untyped(&self) -> &dyn Space {
        self
    }

    fn state(&self, words: &[Word]) -> M::State {
        self.graph_mut().state(words[0]).clone()
    }
}
