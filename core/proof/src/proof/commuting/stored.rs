//! Which states and edges has one round found?
//!
//! A *round* is one pass of the search. A *move* is an event at one node, and its *label* names it. A state is
//! *reduced* if it was expanded by only some of its moves. An edge can have several moves: after its first, it
//! continues through states that need only a single move, and those states are not stored.
//!
//! For example, from state 0 a node can take a ping and then the pong, or the ping is lost:
//!
//! ```text
//! edge    from    to    labels
//! 0       0       1     (Ping, Take), (Pong, Take)
//! 1       0       2     (Ping, Drop)                     a fault
//! ```
//!
//! Here `edges(0)` is `0..2`, and `path_to(2)` is `[1]`. With symmetry, an edge ends in an image of the state after its
//! moves, and records the renaming that leads there.
//!
//! A reduced state may be expanded again, fully. It then gets a new range of edges. The old ones keep their numbers,
//! but no path or component uses them any more.

use std::collections::VecDeque;
use std::collections::hash_map::Entry;
use std::hash::BuildHasher;
use std::ops::Range;

use hashbrown::HashTable;
use quorate_system::components::Components;
use quorate_system::system::{Handling, Word};
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::moves::Label;
use super::orbits::RenamingId;

/// The number of a stored state, in the order of discovery.
pub(super) type StateIx = u32;
/// The number of an edge, in the order of discovery.
pub(super) type EdgeIx = u32;

/// The number of the initial state.
pub(super) const INITIAL_STATE: StateIx = 0;

/// A move, and the single moves that follow it through states which are not stored.
#[derive(Clone, Copy)]
pub(super) struct StoredEdge {
    pub(super) from: StateIx,
    pub(super) to: StateIx,
    /// Leads from the state after the moves to the stored state `to`.
    pub(super) renaming: RenamingId,
    /// Where its labels end in the list of all labels. They begin where those of the previous edge end.
    labels_end: usize,
}

/// How a state was expanded last. A state that has not been expanded has no edges, and is not reduced.
struct Expansion {
    edges: Range<EdgeIx>,
    /// Whether the edges stand for more moves than they have.
    is_reduced: bool,
}

/// How far the search for [cycle breakers](StoredGraph::cycle_breakers) has come with a state.
#[derive(Clone, Copy)]
enum CycleMark {
    /// The state is reduced, and the search has not entered it.
    Unvisited,
    /// The state is on the current path.
    OnPath,
    /// No further cycle through the state needs a breaker: it is fully expanded, or a breaker, or has been searched.
    Done,
}

/// The states and edges of one round.
pub(super) struct StoredGraph {
    /// The length of each state.
    word_count: usize,
    /// All states, one after the other.
    words: Vec<Word>,
    /// The number of each state, by the hash of its words.
    by_hash: HashTable<StateIx>,
    /// Indexed by state.
    expansions: Vec<Expansion>,
    /// Indexed by edge.
    edges: Vec<StoredEdge>,
    /// The labels of all edges, one edge after the other.
    labels: Vec<Label>,
}

impl StoredGraph {
    /// Creates an empty graph for states of `word_count` words.
    pub(super) fn new(word_count: usize) -> Self {
        Self {
            word_count,
            words: Vec::new(),
            by_hash: HashTable::new(),
            expansions: Vec::new(),
            edges: Vec::new(),
            labels: Vec::new(),
        }
    }

    pub(super) fn state_count(&self) -> usize {
        self.expansions.len()
    }

    /// Returns the numbers of all states, ascending.
    pub(super) fn states(&self) -> Range<StateIx> {
        0..self.state_count() as StateIx
    }

    /// Returns the words of a state.
    pub(super) fn state(&self, state: StateIx) -> &[Word] {
        nth_state(&self.words, self.word_count, state)
    }

    /// Stores a state unless it is there. Returns its number, and whether it is new.
    pub(super) fn insert(&mut self, state: &[Word]) -> (StateIx, bool) {
        debug_assert_eq!(state.len(), self.word_count);
        let hash = FxBuildHasher.hash_one(state);
        if let Some(state_ix) = self.by_hash.find(hash, |other| self.state(*other).iter().eq(state)) {
            return (*state_ix, false);
        }

        let state_ix = StateIx::try_from(self.by_hash.len()).expect("fewer than 2^32 states");
        self.by_hash.insert_unique(hash, state_ix, |other| {
            FxBuildHasher.hash_one(nth_state(&self.words, self.word_count, *other))
        });
        self.words.extend_from_slice(state);
        self.expansions.push(Expansion { edges: 0..0, is_reduced: false });
        (state_ix, true)
    }

    /// Begins to expand a state. It loses any earlier edges, and gets those that are added next.
    pub(super) fn begin_expansion(&mut self, state: StateIx, is_reduced: bool) {
        let first = EdgeIx::try_from(self.edges.len()).expect("fewer than 2^32 edges");
        self.expansions[state as usize] = Expansion { edges: first..first, is_reduced };
    }

    /// Adds an edge from the state whose [expansion](Self::begin_expansion) began last, and returns its number.
    pub(super) fn add_edge(&mut self, [from, to]: [StateIx; 2], renaming: RenamingId, labels: &[Label]) -> EdgeIx {
        debug_assert_eq!(self.edges(from).end as usize, self.edges.len(), "the edges of a state are neighbours");
        debug_assert!(labels[1..].iter().all(|label| label.1 == Handling::Take), "only the first move is a fault");

        self.labels.extend_from_slice(labels);
        self.edges.push(StoredEdge { from, to, renaming, labels_end: self.labels.len() });
        self.expansions[from as usize].edges.end += 1;
        self.edges.len() as EdgeIx - 1
    }

    /// Returns the edges of the last expansion of a state.
    pub(super) fn edges(&self, state: StateIx) -> Range<EdgeIx> {
        self.expansions[state as usize].edges.clone()
    }

    pub(super) fn edge(&self, edge: EdgeIx) -> StoredEdge {
        self.edges[edge as usize]
    }

    /// Returns the number of all edges, including those that a later expansion has replaced.
    pub(super) fn edge_count(&self) -> usize {
        self.edges.len()
    }

    /// Returns the moves of an edge, with the names that its source state uses. There is at least one.
    pub(super) fn labels(&self, edge: EdgeIx) -> &[Label] {
        let start = edge.checked_sub(1).map_or(0, |previous| self.edge(previous).labels_end);
        &self.labels[start..self.edge(edge).labels_end]
    }

    /// Returns whether an edge has a crash, a loss or a further copy of a message. Only its first move can be one.
    pub(super) fn is_fault(&self, edge: EdgeIx) -> bool {
        let (_, handling) = self.labels(edge)[0];
        handling != Handling::Take
    }

    /// Returns a shortest path from one of the `sources` to a state that `is_end`, and that state. After the source,
    /// the path has only states that are `inside`. Returns `None` if there is no such path.
    pub(super) fn shortest_path(
        &self,
        sources: impl IntoIterator<Item = StateIx>,
        inside: &dyn Fn(StateIx) -> bool,
        is_end: &dyn Fn(StateIx) -> bool,
    ) -> Option<(Vec<EdgeIx>, StateIx)> {
        let mut queue = VecDeque::from_iter(sources);
        // For each state that was found: the edge into it, which a source does not have.
        let mut found_by: FxHashMap<StateIx, Option<EdgeIx>> = queue.iter().map(|state| (*state, None)).collect();

        while let Some(state) = queue.pop_front() {
            if is_end(state) {
                let backwards = std::iter::successors(found_by[&state], |edge| found_by[&self.edge(*edge).from]);
                let mut path: Vec<_> = backwards.collect();
                path.reverse();
                return Some((path, state));
            }

            for edge in self.edges(state) {
                let to = self.edge(edge).to;
                if inside(to)
                    && let Entry::Vacant(unfound) = found_by.entry(to)
                {
                    unfound.insert(Some(edge));
                    queue.push_back(to);
                }
            }
        }
        None
    }

    /// Returns a shortest path from the initial state to `end`. It is also empty if the current edges have no such
    /// path.
    pub(super) fn path_to(&self, end: StateIx) -> Vec<EdgeIx> {
        let found = self.shortest_path([INITIAL_STATE], &|_| true, &|state| state == end);
        found.map(|(path, _)| path).unwrap_or_default()
    }

    /// Returns reduced states such that each cycle of reduced states has at least one of them. The list is empty if
    /// there is no such cycle.
    ///
    /// They are the targets of the back edges of a depth-first search through the reduced states. Every cycle has a
    /// back edge, so it has the target of one.
    pub(super) fn cycle_breakers(&self) -> Vec<StateIx> {
        let mut marks: Vec<_> = (self.expansions.iter())
            .map(|expansion| if expansion.is_reduced { CycleMark::Unvisited } else { CycleMark::Done })
            .collect();
        let mut breakers = Vec::new();
        // The states on the current path, each with the edges that it has yet to follow.
        let mut path = Vec::new();

        for root in self.states() {
            let mut entered = Some(root);
            loop {
                if let Some(state) = entered {
                    match marks[state as usize] {
                        CycleMark::Unvisited => {
                            marks[state as usize] = CycleMark::OnPath;
                            path.push((state, self.edges(state)));
                        }
                        CycleMark::OnPath => {
                            // The state stays on the path. The mark only keeps it from being listed twice.
                            marks[state as usize] = CycleMark::Done;
                            breakers.push(state);
                        }
                        CycleMark::Done => {}
                    }
                }

                // Follow the next edge of the last state on the path, or leave that state.
                let Some((state, edges)) = path.last_mut() else { break };
                entered = edges.next().map(|edge| self.edge(edge).to);
                if entered.is_none() {
                    marks[*state as usize] = CycleMark::Done;
                    path.pop();
                }
            }
        }
        breakers
    }

    /// Returns the strongly connected components in which a run can stay forever, among the states that are `inside`
    /// and with the edges that are `used`.
    ///
    /// A run can stay in a single state only if that has a loop, or has no edges but faults, which need never happen.
    pub(super) fn lasting_components(
        &self,
        inside: &dyn Fn(StateIx) -> bool,
        used: &dyn Fn(EdgeIx) -> bool,
    ) -> Vec<Vec<StateIx>> {
        let states: Vec<_> = self.states().filter(|state| inside(*state)).collect();

        Components::new(self.state_count()).among(
            &states,
            |state| self.edges(state).filter(|edge| used(*edge)).map(|edge| self.edge(edge).to),
            |members| match *members {
                [state] => self.has_loop(state, used) || self.edges(state).all(|edge| self.is_fault(edge)),
                _ => true,
            },
        )
    }

    /// Returns whether one of the `used` edges leads from a state to itself.
    fn has_loop(&self, state: StateIx, used: &dyn Fn(EdgeIx) -> bool) -> bool {
        self.edges(state).any(|edge| used(edge) && self.edge(edge).to == state)
    }

    /// Returns whether the graph has a cycle, with or without faults.
    pub(super) fn has_cycle(&self) -> bool {
        let components = self.lasting_components(&|_| true, &|_| true);
        components.iter().any(|members| members.len() > 1 || self.has_loop(members[0], &|_| true))
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let states = size_of_val(&self.words[..]) + size_of_val(&self.expansions[..]) + self.by_hash.allocation_size();
        states + size_of_val(&self.edges[..]) + size_of_val(&self.labels[..])
    }
}

/// Returns one state from a list of states that have `word_count` words each.
#[inline]
fn nth_state(words: &[Word], word_count: usize, state: StateIx) -> &[Word] {
    &words[state as usize * word_count..][..word_count]
}
