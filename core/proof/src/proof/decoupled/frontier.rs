//! Which decoupled state is expanded next?
//!
//! An edge that has left an expanded state is an *arrival* at its *centre* (the servers), until the search has found a stored
//! state for it. All arrivals at one centre are settled together, before any of the new states is expanded. Most are then
//! [covered](super::stored) or [merged](super::widening):
//!
//! ```text
//! arrival   set of A     set of B     becomes
//! 1         idle         done         a new state, whose set of A is closed to: idle, asking
//! 2         asking       done         an edge to that state, without a closure
//! 3         refused      done         part of a wider state, which is the only one that is expanded
//! ```
//!
//! The largest budgets come first, because such states cover the others. Then come the centres in the order of their discovery,
//! which is mostly before their successors.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};

use quorate_system::system::Centre;

use super::orbits::StarOrbits;
use super::space::{StarSpace, StarState};
use super::stored::{EdgeIx, StarStateIx, StoredGraph};
use super::tables::RoundStop;

/// An edge without its stored end.
struct Arrival {
    edge: EdgeIx,
    /// Its successor, after the exchanges that the edge has so far. The sets are not closed under local moves.
    state: StarState,
}

/// What a round has still to do.
pub(super) struct Frontier {
    /// By the sum of the budgets that are left, and the centre.
    arrivals: BTreeMap<(Reverse<u32>, Centre), Vec<Arrival>>,
    arrival_count: usize,
    /// The stored states that are not yet expanded. Some may be covered by now.
    ready: VecDeque<StarStateIx>,
    /// Whether states are widened.
    widens: bool,
}

impl Frontier {
    /// The frontier of a graph that has only the initial state.
    pub(super) fn new(widens: bool) -> Self {
        Self { arrivals: BTreeMap::new(), arrival_count: 0, ready: VecDeque::from([0]), widens }
    }

    /// How many edges and states wait.
    pub(super) fn len(&self) -> usize {
        self.arrival_count + self.ready.len()
    }

    /// Adds an edge that leads to this state.
    pub(super) fn add(&mut self, edge: EdgeIx, state: StarState) {
        let budget_sum = state.left.counts().into_iter().map(u32::from).sum();

        self.arrivals.entry((Reverse(budget_sum), state.centre)).or_default().push(Arrival { edge, state });
        self.arrival_count += 1;
    }

    /// A stored state that nothing covers. The caller must add its edges. `None` when the search is complete.
    pub(super) fn next(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        orbits: &mut StarOrbits,
        graph: &mut StoredGraph,
    ) -> Result<Option<StarStateIx>, RoundStop> {
        loop {
            while let Some(index) = self.ready.pop_front() {
                if !graph.is_covered(index) {
                    return Ok(Some(index));
                }
            }

            let Some((_, mut arrivals)) = self.arrivals.pop_first() else { return Ok(None) };
            self.arrival_count -= arrivals.len();

            // A large state is the most likely to cover the others.
            arrivals.sort_by_cached_key(|arrival| Reverse(space.sets.member_count_of(&arrival.state.sets)));
            for arrival in arrivals {
                self.settle(space, orbits, graph, arrival)?;
            }
        }
    }

    /// Gives an edge its end: a stored state that covers its successor.
    fn settle(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        orbits: &mut StarOrbits,
        graph: &mut StoredGraph,
        Arrival { edge, mut state }: Arrival,
    ) -> Result<(), RoundStop> {
        // A cover is closed, so it also has the closure.
        if let Some(cover) = graph.find_cover(space, &state)? {
            graph.end_edge(edge, cover, &[]);
            return Ok(());
        }

        space.close_sets(&mut state)?;
        let exchanges = orbits.sort(space, &mut state);
        if let Some(cover) = graph.find_cover(space, &state)? {
            graph.end_edge(edge, cover, &exchanges);
            return Ok(());
        }

        let (end, to_expand) = graph.add_state(space, state, edge, self.widens)?;
        graph.end_edge(edge, end, &exchanges);
        self.ready.extend(to_expand);
        Ok(())
    }
}
