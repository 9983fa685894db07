//! What can become of a timer that waits for an [answer](super::answers), in all states ahead.
//!
//! One search settles every state that it visits, and later ones stop at those. So the work is linear in the states in
//! which the timer is set.
//!
//! *Ordinary* steps are those that a run can rely on, and an *instance* is the message, timer or choice of a step.
//! Suppose that ordinary steps give `A → B ⇄ C`, and that the answer can arrive only in `C`. Then the wait *can end*
//! from all three states. But the answer is not enabled in `B`, so the loop is weakly fair: `B` and `C` are *starved*,
//! and `A` is not.

use indexmap::IndexSet;
use parking_lot::Mutex;
use quorate_system::components::Components;
use quorate_system::system::{FairInstance, Word};
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

/// The states of all searches together. They take about 100 bytes each.
const STATES_MAX: usize = 4 << 20;

pub(super) type State = SmallVec<Word, 12>;

/// What the steps from a state can do to a wait.
#[derive(Clone, Copy, Default)]
pub(super) struct WaitOutcome {
    /// Ordinary steps can end it.
    pub(super) can_end: bool,
    /// They can lead to a state in which no message between its nodes can arrive.
    pub(super) can_settle: bool,
    /// The state is on a weakly fair loop on which the timer stays set.
    pub(super) is_starved: bool,
}

/// The steps out of one state that leave the timer set. `T` is the type of their targets.
#[derive(Default)]
pub(super) struct Vertex<T> {
    /// What this state and its own steps show.
    pub(super) outcome: WaitOutcome,
    /// The instances that fairness demands, also those that end the wait.
    pub(super) enabled: Vec<FairInstance>,
    pub(super) edges: Vec<Edge<T>>,
}

pub(super) struct Edge<T> {
    pub(super) to: T,
    /// Any other step can prolong a wait, and no answer may depend on it.
    pub(super) is_ordinary: bool,
    /// Its own instance, and the timers that it sets again.
    pub(super) taken: SmallVec<FairInstance, 1>,
}

/// The outcomes so far. One lock covers a whole search, so no state is expanded twice.
#[derive(Default)]
pub(super) struct WaitOutcomes(Mutex<Known>);

#[derive(Default)]
struct Known {
    /// By node and timer, and by state.
    of_timers: FxHashMap<(usize, u32), FxHashMap<State, WaitOutcome>>,
    state_count: usize,
}

impl WaitOutcomes {
    /// The outcome for a node's `timer` in the state `start`. `expand` gives the steps of a state.
    ///
    /// Returns `None` at the limit. The count never falls, so no later search succeeds, and a state never gets two
    /// results.
    pub(super) fn of(
        &self,
        timer: (usize, u32),
        start: &[Word],
        mut expand: impl FnMut(&[Word]) -> Vertex<State>,
    ) -> Option<WaitOutcome> {
        let Known { of_timers, state_count } = &mut *self.0.lock();
        let known = of_timers.entry(timer).or_default();
        if let Some(outcome) = known.get(start) {
            return Some(*outcome);
        }

        // Breadth first: `graph[i]` belongs to `states[i]`, and the states beyond the graph are the queue.
        let mut states = IndexSet::<State, FxBuildHasher>::from_iter([State::from(start)]);
        let mut graph = Vec::new();
        while let Some(state) = states.get_index(graph.len()) {
            // All that a known state reaches is known too. So it is on no loop with a new state, and needs no edges.
            if let Some(&outcome) = known.get(state) {
                graph.push(Vertex { outcome, ..Vertex::default() });
                continue;
            }

            *state_count += 1;
            if *state_count > STATES_MAX {
                return None;
            }
            let Vertex { outcome, enabled, edges } = expand(state);
            let edges = edges.into_iter().map(|Edge { to, is_ordinary, taken }| Edge {
                to: states.insert_full(to).0 as u32,
                is_ordinary,
                taken,
            });
            graph.push(Vertex { outcome, enabled, edges: edges.collect() });
        }

        spread(&mut graph);
        mark_loops(&mut graph);

        // A known state keeps its outcome: without its edges, its mark here has no meaning.
        for (state, vertex) in states.into_iter().zip(&graph) {
            known.entry(state).or_insert(vertex.outcome);
        }
        Some(graph[0].outcome)
    }
}

/// The strongly connected components of the edges that are followed. Each comes after those that it reaches.
fn components(graph: &[Vertex<u32>], is_followed: fn(&Edge<u32>) -> bool) -> Vec<Vec<u32>> {
    let all: Vec<u32> = (0..graph.len() as u32).collect();
    Components::new(graph.len()).among(
        &all,
        |from| graph[from as usize].edges.iter().filter(|edge| is_followed(edge)).map(|edge| edge.to),
        |_| true,
    )
}

/// Gives each state the outcomes of those that ordinary steps reach from it.
///
/// The members of a component reach the same states, and the components behind it are already done, so one pass is
/// enough.
fn spread(graph: &mut [Vertex<u32>]) {
    for members in components(graph, |edge| edge.is_ordinary) {
        let edges = members.iter().flat_map(|member| &graph[*member as usize].edges);
        let mut joint = WaitOutcome::default();
        for state in edges.filter(|edge| edge.is_ordinary).map(|edge| &edge.to).chain(&members) {
            joint.can_end |= graph[*state as usize].outcome.can_end;
            joint.can_settle |= graph[*state as usize].outcome.can_settle;
        }
        members.iter().for_each(|member| graph[*member as usize].outcome = joint);
    }
}

/// Marks the starved states. A component has a fair loop unless some instance is enabled in all its states, and taken
/// by none of its inner steps. For a single state, that means that a run may stop there.
fn mark_loops(graph: &mut [Vertex<u32>]) {
    for mut members in components(graph, |_| true) {
        members.sort_unstable();
        let mut neglected = graph[members[0] as usize].enabled.clone();
        for Vertex { enabled, edges, .. } in members.iter().map(|member| &graph[*member as usize]) {
            let inner = edges.iter().filter(|edge| members.binary_search(&edge.to).is_ok());
            neglected.retain(|it| enabled.contains(it) && !inner.clone().any(|edge| edge.taken.contains(it)));
        }
        members.iter().for_each(|member| graph[*member as usize].outcome.is_starved = neglected.is_empty());
    }
}
