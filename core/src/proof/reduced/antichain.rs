//! The states whose inboxes and budgets are maximal, and the order in which they are expanded.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::hash::{BuildHasher, Hasher};

use hashbrown::HashTable;
use rustc_hash::FxBuildHasher;

use super::words::Words;
use crate::system::Word;

/// The parent of the initial state.
const NO_PARENT: u32 = u32::MAX;

/// All states that were ever maximal, by number. A state is a word for each node, then the history and the budgets.
pub(super) struct Antichain {
    node_count: usize,
    word_count: usize,
    /// For each state: its words, then its parent.
    records: Vec<u32>,
    /// The states that are still maximal, by the hash of their slots and history.
    maxima: HashTable<u32>,
    is_covered: Vec<bool>,
    /// (budgets left, sum of the ranks of its slots, state). With few faults and early slots first, a state is mostly
    /// covered before it is expanded.
    queue: BinaryHeap<(u32, Reverse<(u32, u32)>)>,
    compares_budgets: bool,
    covered: Vec<u32>,
}

impl Antichain {
    pub(super) fn new(node_count: usize, word_count: usize, compares_budgets: bool) -> Self {
        let (records, maxima, is_covered) = (Vec::new(), HashTable::new(), Vec::new());
        Self {
            node_count,
            word_count,
            records,
            maxima,
            is_covered,
            queue: BinaryHeap::new(),
            compares_budgets,
            covered: Vec::new(),
        }
    }

    /// Stores a state instead of those that it covers, and returns its number. `None` if it is covered.
    pub(super) fn insert(&mut self, words: &Words<'_>, state: &[Word], parent: Option<u32>) -> Option<u32> {
        let (node_count, stride) = (self.node_count, self.word_count + 1);
        let Self { records, maxima, is_covered, covered, compares_budgets, .. } = self;
        let stored = |number: &u32| &records[*number as usize * stride..][..stride - 1];
        let hash_of = |state: &[Word]| {
            let mut hasher = FxBuildHasher.build_hasher();
            state[..node_count].iter().for_each(|word| hasher.write_u32(words.slot(*word)));
            hasher.write_u32(state[node_count]);
            hasher.finish()
        };
        let (hash, (nodes, rest)) = (hash_of(state), state.split_at(node_count));
        let affords =
            |rich: &[Word], poor: &[Word]| rich.iter().zip(poor).all(|(rich, poor)| rich >= poor) || !*compares_budgets;
        covered.clear();
        for number in maxima.iter_hash(hash) {
            let (others, other_rest) = stored(number).split_at(node_count);
            let pairs = || nodes.iter().zip(others);
            if rest[0] != other_rest[0]
                || !pairs().all(|(one, other)| one == other || words.slot(*one) == words.slot(*other))
            {
                continue;
            }
            if affords(other_rest, rest) && pairs().all(|(one, other)| words.covers(*other, *one)) {
                debug_assert!(covered.is_empty(), "no maximal state covers another");
                return None;
            }
            if affords(rest, other_rest) && pairs().all(|(one, other)| words.covers(*one, *other)) {
                covered.push(*number);
            }
        }
        for number in covered.iter() {
            maxima.find_entry(hash, |other| other == number).expect("it was just found").remove();
            is_covered[*number as usize] = true;
        }
        let number = u32::try_from(is_covered.len()).expect("fewer than 2^32 states");
        maxima.insert_unique(hash, number, |number| hash_of(stored(number)));
        records.extend(state);
        records.push(parent.unwrap_or(NO_PARENT));
        is_covered.push(false);
        let left = rest[1..].iter().copied().fold(0, u32::saturating_add);
        let rank = nodes.iter().map(|word| words.rank(*word)).fold(0, u32::saturating_add);
        self.queue.push((left, Reverse((rank, number))));
        Some(number)
    }

    /// The next state to expand.
    pub(super) fn pop(&mut self) -> Option<u32> {
        std::iter::from_fn(|| self.queue.pop())
            .map(|(_, Reverse((_, number)))| number)
            .find(|number| !self.is_covered[*number as usize])
    }

    pub(super) fn state(&self, number: u32) -> &[Word] {
        &self.records[number as usize * (self.word_count + 1)..][..self.word_count]
    }

    /// The states from the initial one to this one.
    pub(super) fn path_to(&self, number: u32) -> Vec<u32> {
        let parent = |number: &u32| {
            Some(self.records[*number as usize * (self.word_count + 1) + self.word_count]).filter(|it| *it != NO_PARENT)
        };
        let mut path: Vec<u32> = std::iter::successors(Some(number), parent).collect();
        path.reverse();
        path
    }

    /// The number of maximal states.
    pub(super) fn len(&self) -> usize {
        self.maxima.len()
    }

    pub(super) fn queued_count(&self) -> usize {
        self.queue.len()
    }

    pub(super) fn bytes(&self) -> usize {
        let lists = self.records.len() * size_of::<u32>() + self.is_covered.len() + self.queue.len() * 12;
        lists + self.maxima.allocation_size()
    }
}
