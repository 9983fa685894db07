//! The sequel of a run that ends in a trap: the steps to its standstill.
//!
//! A search reports the first state from which a goal is unreachable. The nodes are often still busy there, and what
//! blocks them shows only later. The sequel is computed when a run is shown, so it changes no trace and no count.

use indexmap::{IndexMap, IndexSet};

use super::cache::State;
use crate::engine::{Ending, Path};
use crate::running::{attempt, quietly};
use crate::sort::Arrange;
use crate::system::{Explain, Successors};

/// Each new state may be a call of Python, and every report repeats this search.
const STATES_MAX: usize = 1_000;

/// A run up to its standstill.
pub(in crate::trace) struct Sequel {
    /// It begins with the steps to the trap.
    pub(in crate::trace) path: Path,
    /// The states in which the run then stays. There are several if a heartbeat or a retry continues.
    pub(in crate::trace) standstill: Vec<State>,
}

/// The path as reports show it: one that ends in a trap continues to a standstill, if one is near.
pub fn with_sequel(system: &dyn Explain, path: &Path) -> Path {
    let sequel = (path.ending == Ending::Trap).then(|| Sequel::of(system, path)).flatten();
    sequel.map_or_else(|| path.clone(), |sequel| sequel.path)
}

impl Sequel {
    /// Continues without faults and optional steps. `None` if that takes too many states, or the model's code fails.
    pub(in crate::trace) fn of(system: &dyn Explain, path: &Path) -> Option<Self> {
        let start = path.states.last()?;
        let (states, edges, first_final) = quietly(|| attempt(|| descend(system, start))).ok()??;
        let mut path = path.clone();
        for edge in shortest(&edges, first_final) {
            path.steps.push(edge.index);
            path.states.push(states[edge.to].clone());
        }
        Some(Self { path, standstill: states.into_iter().skip(first_final).collect() })
    }
}

/// A transition between states that are numbered in the order of their visits.
#[derive(Clone, Copy)]
struct Edge {
    from: usize,
    /// Among the successors of `from`.
    index: usize,
    to: usize,
}

struct Frame {
    state: usize,
    /// The least state that it is known to reach.
    low: usize,
    untried: Vec<(usize, State)>,
}

/// Tarjan's search up to its first component, which no step leaves. It has the states from the returned number on.
fn descend(system: &dyn Explain, start: &State) -> Option<(IndexSet<State>, Vec<Edge>, usize)> {
    let mut states = IndexSet::from([start.clone()]);
    let mut edges = Vec::new();
    let mut stack = vec![Frame { state: 0, low: 0, untried: onward(system, start) }];
    loop {
        let frame = stack.last_mut()?;
        let Some((index, next)) = frame.untried.pop() else {
            let done = stack.pop()?;
            if done.low == done.state {
                return Some((states, edges, done.state));
            }
            let parent = stack.last_mut()?;
            parent.low = parent.low.min(done.low);
            continue;
        };
        if states.len() == STATES_MAX || system.has_failed_node(&next) {
            return None;
        }
        let (to, is_new) = states.insert_full(next);
        edges.push(Edge { from: frame.state, index, to });
        frame.low = frame.low.min(to);
        if is_new {
            stack.push(Frame { state: to, low: to, untried: onward(system, &states[to]) });
        }
    }
}

/// The least action comes last. The order of successors would depend on what the system has computed before.
fn onward(system: &dyn Explain, state: &State) -> Vec<(usize, State)> {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    let mut steps = Vec::new();
    for (index, successor) in successors.iter().enumerate().filter(|(_, successor)| successor.is_onward()) {
        let mut next = state.clone();
        successor.apply(&mut next);
        steps.push((system.action(state, index), index, next));
    }
    steps.arrange_by(|one, other| other.0.cmp(&one.0));
    steps.into_iter().map(|(_, index, next)| (index, next)).collect()
}

/// The fewest of these edges from state 0 to a state from `first_final` on.
fn shortest(edges: &[Edge], first_final: usize) -> Vec<Edge> {
    let mut reached_by: IndexMap<usize, Option<Edge>> = IndexMap::from([(0, None)]);
    let mut at = 0;
    while let Some((&state, _)) = reached_by.get_index(at).filter(|(state, _)| **state < first_final) {
        for edge in edges.iter().filter(|edge| edge.from == state) {
            reached_by.entry(edge.to).or_insert(Some(*edge));
        }
        at += 1;
    }
    let mut path = Vec::from_iter(std::iter::successors(reached_by[at], |edge| reached_by[&edge.from]));
    path.reverse();
    path
}
