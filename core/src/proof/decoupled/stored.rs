//! The graph of decoupled states. A state that another one covers is not expanded, and edges lead to that one instead.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::rc::Rc;

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::guards::Guard;
use super::sets::{Sets, Signature};
use super::space::{Branch, Space, State, Successor};
use super::tables::Stop;
use crate::system::{Budgets, Centre};

pub(super) type StateIx = u32;

/// Exchanges of a leaf with the next one, in the order in which they apply.
pub(super) type Exchanges = Box<[u8]>;

/// There is one for each successor, in their order.
pub(super) struct Edge {
    pub(super) branch: Rc<Branch>,
    /// They turn the successor into the stored state.
    pub(super) exchanges: Exchanges,
    to: StateIx,
}

#[derive(Default)]
struct Node {
    /// The state whose edge with this index has led here first.
    parent: Option<(StateIx, usize)>,
    covered_by: Option<StateIx>,
    edges: Vec<Edge>,
}

/// A state, with what a quick test for a cover needs.
struct Candidate {
    state: StateIx,
    left: Budgets,
    signature: Signature,
}

#[derive(Default)]
pub(super) struct Stored {
    states: IndexSet<State, FxBuildHasher>,
    nodes: Vec<Node>,
    /// The states that nothing is known to cover.
    by_centre: FxHashMap<Centre, Vec<Candidate>>,
    /// Those with the most budgets come first, because they cover the others.
    queue: BinaryHeap<(u32, Reverse<StateIx>)>,
    expanded: Vec<StateIx>,
}

impl Stored {
    pub(super) fn new(initial: State, sets: &Sets) -> Self {
        let mut stored = Self::default();
        stored.insert(initial, sets, None);
        stored
    }

    pub(super) fn state(&self, state: StateIx) -> &State {
        &self.states[state as usize]
    }

    pub(super) fn parent(&self, state: StateIx) -> Option<(StateIx, usize)> {
        self.nodes[state as usize].parent
    }

    pub(super) fn edges(&self, state: StateIx) -> &[Edge] {
        &self.nodes[state as usize].edges
    }

    /// The state that stands for the end of an edge.
    pub(super) fn target(&self, edge: &Edge) -> StateIx {
        let coverers = std::iter::successors(Some(edge.to), |state| self.nodes[*state as usize].covered_by);
        coverers.last().unwrap_or(edge.to)
    }

    pub(super) fn expanded(&self) -> &[StateIx] {
        &self.expanded
    }

    pub(super) fn len(&self) -> usize {
        self.nodes.len()
    }

    pub(super) fn queued_count(&self) -> usize {
        self.queue.len()
    }

    pub(super) fn add_edge(&mut self, from: StateIx, successor: Successor, exchanges: Exchanges, sets: &Sets) {
        let (branch, to) = (successor.branch, self.insert(successor.state, sets, Some((from, self.edges(from).len()))));
        self.nodes[from as usize].edges.push(Edge { branch, exchanges, to });
    }

    fn insert(&mut self, state: State, sets: &Sets, parent: Option<(StateIx, usize)>) -> StateIx {
        let (centre, left, signature) = (state.centre, state.left, sets.signature(&state.sets));
        debug_assert!(!state.sets.contains(&Sets::EMPTY), "a state has a combination");
        let budget = left.counts().into_iter().map(u32::from).sum();
        let (index, is_new) = self.states.insert_full(state);
        if is_new {
            self.nodes.push(Node { parent, ..Node::default() });
            self.by_centre.entry(centre).or_default().push(Candidate { state: index as StateIx, left, signature });
            self.queue.push((budget, Reverse(index as StateIx)));
        }
        index as StateIx
    }

    /// The next state to expand.
    pub(super) fn next(&mut self, space: &mut Space<'_, '_>) -> Result<Option<StateIx>, Stop> {
        while let Some((_, Reverse(index))) = self.queue.pop() {
            let state = &self.states[index as usize];
            let others = self.by_centre.entry(state.centre).or_default();
            let signature = space.sets.signature(&state.sets);
            let likely =
                others.iter().filter(|it| signature.may_be_within(it.signature) && it.left.affords(state.left));
            let is_cover = |other: &StateIx| *other != index && covers(space, &self.states[*other as usize], state);
            let cover = likely.map(|it| it.state).find(is_cover);
            space.tables.spend(1 + others.len() as u64 / 16)?;
            space.tables.hold(size_of::<State>() + size_of::<Node>() + size_of::<Candidate>() + 4 * size_of::<Edge>());
            if cover.is_none() {
                self.expanded.push(index);
                return Ok(Some(index));
            }
            others.retain(|other| other.state != index);
            self.nodes[index as usize].covered_by = cover;
        }
        Ok(None)
    }
}

/// Whether each combination of `state` is one of `other` too, with at least as much left. They have the same centre.
fn covers(space: &mut Space<'_, '_>, other: &State, state: &State) -> bool {
    let mut pairs = state.sets.iter().copied().zip(other.sets.iter().copied());
    let ignores_costs = space.tables.lacks(Guard::CoveredCosts);
    let pay = |spare: Budgets, (set, others)| {
        let surcharge = space.sets.surcharge(set, others)?;
        if ignores_costs { Some(spare) } else { spare.minus(surcharge) }
    };
    other.left.minus(state.left).and_then(|spare| pairs.try_fold(spare, pay)).is_some()
}
