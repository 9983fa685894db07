//! Which decoupled states must be expanded, and which edges connect them?
//!
//! A decoupled state has a *centre* (the servers), fault budgets, and for each *leaf* (a client) a set of its possible
//! states, each with a cost in faults. It stands for each *combination* of one member of each set. A state *covers*
//! another one if it has all its combinations, with at least as much budget left in each:
//!
//! ```text
//!     centre   left       set of A                 set of B
//! s   free     1 loss     idle, asking             done
//! t   free     2 losses   idle, asking (1 loss)    done, idle
//! ```
//!
//! Here `t` covers `s`: it pays one loss more for `asking`, and has one more to pay with. More budget only allows more
//! faults, so each run from `s` is also a run from `t`. So `s` is not expanded, and the edges to it lead to `t`
//! instead.
//!
//! A cover may be covered in turn, by a later state. Such a chain has no cycle, because a covered state is no longer offered
//! as a cover. So it ends in a state that is expanded.

use std::rc::Rc;

use indexmap::IndexSet;
use quorate_system::system::{Budgets, Centre, Exchange};
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::guards::Guard;
use super::sets::{MemberSets, PartSignature};
use super::space::{Branch, StarSpace, StarState};
use super::tables::RoundStop;
use super::widening::widened;

/// The estimated memory of a stored state, without its edges.
const STATE_BYTES: usize = size_of::<StarState>() + size_of::<StateLinks>() + size_of::<CoverCandidate>();
/// The estimated memory of an edge. Most wait as arrivals only briefly.
pub(super) const EDGE_BYTES: usize = size_of::<BranchEdge>() + size_of::<StarState>() / 2;

/// The number of a stored state. The initial state has 0.
pub(super) type StarStateIx = u32;

/// Swaps of interchangeable nodes, in the order in which they apply.
pub(super) type Exchanges = Box<[Exchange]>;

/// Names an edge.
#[derive(Clone, Copy)]
pub(super) struct EdgeIx {
    pub(super) from: StarStateIx,
    /// Its index among the edges of that state.
    pub(super) position: u32,
}

/// The edge to one successor. The edges of a state have the order of [`StarSpace::successors`].
pub(super) struct BranchEdge {
    pub(super) branch: Rc<Branch>,
    /// The exchanges that turn the successor into the stored state.
    pub(super) exchanges: Exchanges,
    /// The stored state, once it is known. It may be covered, so other files ask for [`StoredGraph::target`].
    to: Option<StarStateIx>,
}

/// How the search has first found a state. The states that it names are exact: none stands for one that it covers.
#[derive(Clone, Copy)]
pub(super) enum StateOrigin {
    Initial,
    Edge(EdgeIx),
    /// By [widening](super::widening) one state with the members of another.
    Widened {
        narrow: StarStateIx,
        other: StarStateIx,
    },
}

/// How one stored state is connected to others.
struct StateLinks {
    origin: StateOrigin,
    covered_by: Option<StarStateIx>,
    /// Empty until the state is expanded.
    edges: Vec<BranchEdge>,
}

/// A state that may cover others, with what a quick test for that needs.
struct CoverCandidate {
    state: StarStateIx,
    left: Budgets,
    signature: PartSignature,
}

/// The graph of the decoupled states of one round.
#[derive(Default)]
pub(super) struct StoredGraph {
    /// Indexed by state.
    states: IndexSet<StarState, FxBuildHasher>,
    /// Indexed by state.
    links: Vec<StateLinks>,
    /// By centre: the states that nothing is known to cover.
    candidates: FxHashMap<Centre, Vec<CoverCandidate>>,
    has_widened: bool,
}

impl StoredGraph {
    /// The graph with only the initial state.
    pub(super) fn new(initial: StarState, sets: &MemberSets) -> Self {
        let mut graph = Self::default();
        graph.insert(initial, sets, StateOrigin::Initial);

        graph
    }

    pub(super) fn state(&self, state: StarStateIx) -> &StarState {
        &self.states[state as usize]
    }

    pub(super) fn origin(&self, state: StarStateIx) -> StateOrigin {
        self.links[state as usize].origin
    }

    pub(super) fn is_covered(&self, state: StarStateIx) -> bool {
        self.links[state as usize].covered_by.is_some()
    }

    /// Whether some state stands for the combinations of several.
    pub(super) fn has_widened(&self) -> bool {
        self.has_widened
    }

    /// The edges of a state. It has none unless it is expanded.
    pub(super) fn edges(&self, state: StarStateIx) -> &[BranchEdge] {
        &self.links[state as usize].edges
    }

    /// The state that stands for the end of an edge, in a complete graph: the last in the chain of its covers.
    pub(super) fn target(&self, edge: &BranchEdge) -> StarStateIx {
        let mut target = edge.to.expect("the search is complete");
        while let Some(cover) = self.links[target as usize].covered_by {
            target = cover;
        }

        target
    }

    /// The states that nothing covers. In a complete graph all of them are expanded.
    pub(super) fn uncovered(&self) -> impl Iterator<Item = StarStateIx> {
        (0..self.links.len() as StarStateIx).filter(|state| !self.is_covered(*state))
    }

    /// The number of all stored states, also of the covered ones.
    pub(super) fn state_count(&self) -> usize {
        self.links.len()
    }

    /// Adds the next edge of a state. It has no end yet.
    pub(super) fn begin_edge(&mut self, from: StarStateIx, branch: Rc<Branch>, exchanges: Exchanges) -> EdgeIx {
        let edges = &mut self.links[from as usize].edges;
        edges.push(BranchEdge { branch, exchanges, to: None });

        EdgeIx { from, position: edges.len() as u32 - 1 }
    }

    /// Lets an edge lead to a stored state, after these further exchanges.
    pub(super) fn end_edge(&mut self, edge: EdgeIx, to: StarStateIx, exchanges: &[Exchange]) {
        let edge = &mut self.links[edge.from as usize].edges[edge.position as usize];
        edge.to = Some(to);
        if !exchanges.is_empty() {
            edge.exchanges = [&edge.exchanges, exchanges].concat().into();
        }
    }

    /// The first uncovered state that covers this one.
    pub(super) fn find_cover(
        &self,
        space: &mut StarSpace<'_, '_>,
        state: &StarState,
    ) -> Result<Option<StarStateIx>, RoundStop> {
        let candidates = self.candidates.get(&state.centre).map_or(&[][..], Vec::as_slice);
        space.tables.spend(1 + candidates.len() as u64 / 16)?;

        // A cover has all parts of the state, and at least its budgets. Most candidates fail this quick test.
        let signature = space.sets.signature(&state.sets);
        let likely =
            candidates.iter().filter(|it| signature.may_be_within(it.signature) && it.left.affords(state.left));
        Ok(likely.map(|candidate| candidate.state).find(|cover| covers(space, self.state(*cover), state)))
    }

    /// Stores the closed successor of an edge, for which no cover was found. Returns its number, and the new state that
    /// must be expanded for it. It needs none if it leads to a state that was stored before.
    pub(super) fn add_state(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        state: StarState,
        edge: EdgeIx,
        widens: bool,
    ) -> Result<(StarStateIx, Option<StarStateIx>), RoundStop> {
        let count_before = self.state_count();
        let index = self.insert(state, &space.sets, StateOrigin::Edge(edge));
        let widest = if widens && index as usize >= count_before { self.widen(space, index)? } else { index };
        space.tables.hold((self.state_count() - count_before) * STATE_BYTES);

        let is_new = widest as usize >= count_before;
        if is_new {
            self.cover_others(space, widest);
        }
        Ok((index, is_new.then_some(widest)))
    }

    /// Returns the number of a state. A new state can cover others from now on.
    fn insert(&mut self, state: StarState, sets: &MemberSets, origin: StateOrigin) -> StarStateIx {
        debug_assert!(!state.sets.contains(&MemberSets::EMPTY), "a state has a combination");
        let centre = state.centre;
        let left = state.left;
        let signature = sets.signature(&state.sets);

        let (index, is_new) = self.states.insert_full(state);
        let index = index as StarStateIx;

        if is_new {
            self.links.push(StateLinks { origin, covered_by: None, edges: Vec::new() });
            self.candidates.entry(centre).or_default().push(CoverCandidate { state: index, left, signature });
        }

        index
    }

    /// Widens a new state until no other adds to it, or the result was stored before. Returns that result.
    fn widen(&mut self, space: &mut StarSpace<'_, '_>, first: StarStateIx) -> Result<StarStateIx, RoundStop> {
        let StarState { centre, left, .. } = *self.state(first);
        let with_same_budgets = self.candidates[&centre].iter().filter(|it| it.left == left && it.state != first);
        let others = Vec::from_iter(with_same_budgets.map(|candidate| candidate.state));

        let mut index = first;
        loop {
            let before = index;
            space.tables.spend(1 + others.len() as u64 / 2)?;

            for &other in &others {
                let Some(state) = widened(&mut space.sets, self.state(index), self.state(other)) else { continue };
                let wider = self.insert(state, &space.sets, StateOrigin::Widened { narrow: index, other });
                self.has_widened = true;
                self.links[index as usize].covered_by = Some(wider);
                self.candidates.entry(centre).or_default().retain(|candidate| candidate.state != index);

                if wider < first {
                    return Ok(wider);
                }
                index = wider;
            }

            if index == before {
                return Ok(index);
            }
        }
    }

    /// Lets a state stand for all others that it covers, even if they are expanded.
    fn cover_others(&mut self, space: &mut StarSpace<'_, '_>, index: StarStateIx) {
        let state = &self.states[index as usize];
        let signature = space.sets.signature(&state.sets);

        self.candidates.entry(state.centre).or_default().retain(|candidate| {
            let may_be_covered = candidate.signature.may_be_within(signature) && candidate.state != index;
            let is_covered = may_be_covered && covers(space, state, &self.states[candidate.state as usize]);
            if is_covered {
                self.links[candidate.state as usize].covered_by = Some(index);
            }
            !is_covered
        });
    }
}

/// Whether each combination of `state` is also one of `cover`, with at least as much budget left.
///
/// For each leaf, `cover` must have all parts of `state`. They may cost more there, by at most the *surcharge* of that
/// leaf. A combination has one member of each leaf, so the extra budget of `cover` must pay for all surcharges
/// together.
fn covers(space: &mut StarSpace<'_, '_>, cover: &StarState, state: &StarState) -> bool {
    debug_assert_eq!(cover.centre, state.centre);
    let ignores_costs = space.tables.lacks(Guard::CoveredCosts);
    let Some(mut spare) = cover.left.minus(state.left) else { return false };

    for (&set, &covering_set) in state.sets.iter().zip(&cover.sets) {
        let Some(surcharge) = space.sets.surcharge(set, covering_set) else { return false };
        if !ignores_costs {
            let Some(rest) = spare.minus(surcharge) else { return false };
            spare = rest;
        }
    }

    true
}
