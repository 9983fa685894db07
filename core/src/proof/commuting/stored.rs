//! The graph of one round.

use std::collections::VecDeque;
use std::hash::BuildHasher;
use std::ops::Range;

use hashbrown::HashTable;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::network::Label;
use super::orbits::Renaming;
use crate::components::Components;
use crate::system::{Handling, Word};

pub(super) type StateIx = u32;
pub(super) type EdgeIx = u32;

/// A move, and the single moves that follow it through states which are not stored.
#[derive(Clone, Copy)]
pub(super) struct Edge {
    pub(super) from: StateIx,
    pub(super) to: StateIx,
    /// From the state after its moves to the stored one.
    pub(super) renaming: Renaming,
    /// Where its labels end.
    end: usize,
}

/// States by the order in which they were found. The first is the initial state.
pub(super) struct Stored {
    word_count: usize,
    words: Vec<Word>,
    table: HashTable<StateIx>,
    /// By state: its edges, and whether they stand for more moves.
    expansions: Vec<(Range<EdgeIx>, bool)>,
    edges: Vec<Edge>,
    labels: Vec<Label>,
}

impl Stored {
    pub(super) fn new(word_count: usize) -> Self {
        let (words, table, expansions, edges, labels) = Default::default();
        Self { word_count, words, table, expansions, edges, labels }
    }

    pub(super) fn len(&self) -> usize {
        self.expansions.len()
    }

    pub(super) fn state(&self, state: StateIx) -> &[Word] {
        &self.words[state as usize * self.word_count..][..self.word_count]
    }

    /// The number of a state, and whether it is new.
    pub(super) fn insert(&mut self, state: &[Word]) -> (StateIx, bool) {
        let (hash, Self { word_count, words, table, .. }) = (FxBuildHasher.hash_one(state), &mut *self);
        let stored = |number: &StateIx| &words[*number as usize * *word_count..][..*word_count];
        if let Some(number) = table.find(hash, |number| stored(number).iter().eq(state)) {
            return (*number, false);
        }
        let number = StateIx::try_from(table.len()).expect("fewer than 2^32 states");
        table.insert_unique(hash, number, |number| FxBuildHasher.hash_one(stored(number)));
        words.extend_from_slice(state);
        self.expansions.push((0..0, false));
        (number, true)
    }

    /// Removes the edges of a state, before it gets new ones.
    pub(super) fn begin(&mut self, state: StateIx, is_reduced: bool) {
        let first = EdgeIx::try_from(self.edges.len()).expect("fewer than 2^32 edges");
        self.expansions[state as usize] = (first..first, is_reduced);
    }

    /// Adds an edge to the state that was [begun](Self::begin) last.
    pub(super) fn add_edge(&mut self, [from, to]: [StateIx; 2], renaming: Renaming, labels: &[Label]) -> EdgeIx {
        debug_assert_eq!(self.edges(from).end as usize, self.edges.len(), "the edges of a state are neighbours");
        debug_assert!(labels[1..].iter().all(|label| label.1 == Handling::Take), "only the first move is a fault");
        self.labels.extend_from_slice(labels);
        self.edges.push(Edge { from, to, renaming, end: self.labels.len() });
        self.expansions[from as usize].0.end += 1;
        self.edges.len() as EdgeIx - 1
    }

    pub(super) fn edges(&self, state: StateIx) -> Range<EdgeIx> {
        self.expansions[state as usize].0.clone()
    }

    pub(super) fn edge(&self, edge: EdgeIx) -> Edge {
        self.edges[edge as usize]
    }

    pub(super) fn edge_count(&self) -> usize {
        self.edges.len()
    }

    pub(super) fn labels(&self, edge: EdgeIx) -> &[Label] {
        &self.labels[edge.checked_sub(1).map_or(0, |before| self.edge(before).end)..self.edge(edge).end]
    }

    /// Only the first move of an edge can be a fault.
    pub(super) fn is_fault(&self, edge: EdgeIx) -> bool {
        self.labels(edge)[0].1 != Handling::Take
    }

    /// A shortest path from one of the `sources` to a state that `is_end`, through states that are `inside`.
    pub(super) fn path(
        &self,
        sources: impl IntoIterator<Item = StateIx>,
        inside: &dyn Fn(StateIx) -> bool,
        is_end: &dyn Fn(StateIx) -> bool,
    ) -> Option<(Vec<EdgeIx>, StateIx)> {
        let mut ahead = VecDeque::from_iter(sources);
        let mut parents: FxHashMap<StateIx, Option<EdgeIx>> = ahead.iter().map(|state| (*state, None)).collect();
        while let Some(state) = ahead.pop_front() {
            if is_end(state) {
                let mut path: Vec<_> =
                    std::iter::successors(parents[&state], |edge| parents[&self.edge(*edge).from]).collect();
                path.reverse();
                return Some((path, state));
            }
            for (edge, to) in self.edges(state).map(|edge| (edge, self.edge(edge).to)).filter(|(_, to)| inside(*to)) {
                parents.entry(to).or_insert_with(|| {
                    ahead.push_back(to);
                    Some(edge)
                });
            }
        }
        None
    }

    /// A shortest path from the initial state.
    pub(super) fn path_to(&self, end: StateIx) -> Vec<EdgeIx> {
        self.path([0], &|_| true, &|state| state == end).map(|(path, _)| path).unwrap_or_default()
    }

    /// Reduced states among which each cycle of reduced states has one: the ends of the back edges of a depth-first search.
    pub(super) fn cycle_breakers(&self) -> Vec<StateIx> {
        #[derive(Clone, Copy, PartialEq)]
        enum Mark {
            New,
            OnPath,
            Done,
        }
        let mark = |(_, is_reduced): &(_, bool)| if *is_reduced { Mark::New } else { Mark::Done };
        let (mut marks, mut breakers): (Vec<_>, _) = (self.expansions.iter().map(mark).collect(), Vec::new());
        let mut path = Vec::new();
        for root in 0..self.len() as StateIx {
            let mut next = Some(root);
            loop {
                match next.map(|state| (state, marks[state as usize])) {
                    Some((state, Mark::New)) => {
                        marks[state as usize] = Mark::OnPath;
                        path.push((state, self.edges(state)));
                    }
                    Some((state, Mark::OnPath)) => {
                        marks[state as usize] = Mark::Done;
                        breakers.push(state);
                    }
                    Some((_, Mark::Done)) | None => {}
                }
                let Some((state, edges)) = path.last_mut() else { break };
                next = edges.next().map(|edge| self.edge(edge).to);
                if next.is_none() {
                    marks[*state as usize] = Mark::Done;
                    path.pop();
                }
            }
        }
        breakers
    }

    /// The strongly connected components of the states that are `inside`, with the edges that are `used`.
    /// A single state is listed only if it has a loop, or no edge but faults.
    pub(super) fn components(
        &self,
        inside: &dyn Fn(StateIx) -> bool,
        used: &dyn Fn(EdgeIx) -> bool,
    ) -> Vec<Vec<StateIx>> {
        let states: Vec<_> = (0..self.len() as StateIx).filter(|state| inside(*state)).collect();
        let targets = |state| self.edges(state).filter(|edge| used(*edge)).map(|edge| self.edge(edge).to);
        Components::new(self.len()).among(&states, targets, |members| match *members {
            [state] => targets(state).any(|to| to == state) || self.edges(state).all(|edge| self.is_fault(edge)),
            _ => true,
        })
    }

    pub(super) fn has_cycle(&self) -> bool {
        let has_loop = |state| self.edges(state).any(|edge| self.edge(edge).to == state);
        self.components(&|_| true, &|_| true).iter().any(|members| members.len() > 1 || has_loop(members[0]))
    }

    pub(super) fn bytes(&self) -> usize {
        let lists = size_of_val(&self.words[..]) + size_of_val(&self.expansions[..]) + size_of_val(&self.edges[..]);
        lists + size_of_val(&self.labels[..]) + self.table.allocation_size()
    }
}
