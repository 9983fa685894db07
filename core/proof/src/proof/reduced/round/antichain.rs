//! Which states must a round keep, and which does it expand next?
//!
//! A state has a *word* for each node, then the history, then the budgets of faults. A word stands for an inbox and a
//! *slot*, which is the node's own state. A state *covers* another one with the same slots and history if it has at
//! least its messages and its budgets. It can then take each step of the other, with a result that covers the other's.
//! So only the *maximal* states, which no other covers, are expanded.
//!
//! # Example
//!
//! These states have the same slots and history, and are inserted in this order:
//!
//! ```text
//! messages    crashes left
//! {a}         1               is stored as state 0
//! {a, b}      0               is stored as state 1: it has more messages than state 0, but fewer crashes
//! {b}         0               is not stored, because state 1 covers it
//! {a, b}      1               is stored as state 2, and covers both others
//! ```
//!
//! A covered state keeps its number and its record, because it may be on the path to another one.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::hash::{BuildHasher, Hasher};

use hashbrown::HashTable;
use quorate_system::system::Word;
use rustc_hash::FxBuildHasher;

use crate::proof::reduced::words::RoundWords;

/// The parent of the initial state.
const NO_PARENT: u32 = u32::MAX;

/// A state in the queue. The greatest comes first, and the fields are compared in this order.
///
/// With few faults and early slots first, a state is mostly covered before it is expanded. Any order would be sound.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct QueuedState {
    /// The sum of the state's budgets.
    budget_left: u32,
    /// The sum of the ranks of the state's slots. Most steps lead to a slot with a higher rank.
    rank: Reverse<u32>,
    number: Reverse<u32>,
}

/// All states that were ever maximal, by number.
pub(super) struct Antichain {
    node_count: usize,
    /// The length of a state.
    word_count: usize,
    /// For each state: its `word_count` words, then the number of its parent.
    records: Vec<u32>,
    /// The states that are still maximal, by the hash of their slots and history. None of them covers another.
    maxima: HashTable<u32>,
    /// Indexed by state: whether a later state covers it, or one of its images.
    is_covered: Vec<bool>,
    /// The states that were not expanded yet. Some may be covered by now.
    queue: BinaryHeap<QueuedState>,
    /// `false` only if a test has switched that guard off.
    compares_budgets: bool,
    /// The maximal states that the state being inserted covers.
    newly_covered: Vec<u32>,
}

impl Antichain {
    pub(super) fn new(node_count: usize, word_count: usize, compares_budgets: bool) -> Self {
        Self {
            node_count,
            word_count,
            records: Vec::new(),
            maxima: HashTable::new(),
            is_covered: Vec::new(),
            queue: BinaryHeap::new(),
            compares_budgets,
            newly_covered: Vec::new(),
        }
    }

    /// Stores and queues a state in the place of those that it covers, and returns `true`. Returns `false` and changes
    /// nothing if a stored state covers it, which an equal one does.
    pub(super) fn insert(&mut self, words: &RoundWords<'_>, state: &[Word], parent: Option<u32>) -> bool {
        debug_assert_eq!(state.len(), self.word_count);
        let hash = hash_of_slots(words, self.node_count, state);

        self.newly_covered.clear();
        for &number in self.maxima.iter_hash(hash) {
            let stored = self.state(number);
            if !self.has_same_slots_and_history(words, state, stored) {
                continue;
            }
            if self.covers(words, stored, state) {
                debug_assert!(self.newly_covered.is_empty(), "no maximal state covers another");
                return false;
            }
            if self.covers(words, state, stored) {
                self.newly_covered.push(number);
            }
        }

        for &number in &self.newly_covered {
            self.maxima.find_entry(hash, |other| *other == number).expect("it was just found").remove();
            self.is_covered[number as usize] = true;
        }
        self.store(words, state, hash, parent);
        true
    }

    /// Returns whether two states differ at most in their inboxes and budgets, so that one may cover the other.
    #[inline]
    fn has_same_slots_and_history(&self, words: &RoundWords<'_>, one: &[Word], other: &[Word]) -> bool {
        let mut nodes = one[..self.node_count].iter().zip(&other[..self.node_count]);
        one[self.node_count] == other[self.node_count]
            && nodes.all(|(one, other)| one == other || words.slot(*one) == words.slot(*other))
    }

    /// Returns whether `large` has at least the budgets and the messages of `small`. Both must have the same slots and
    /// history.
    #[inline]
    fn covers(&self, words: &RoundWords<'_>, large: &[Word], small: &[Word]) -> bool {
        let mut budgets = large[self.node_count + 1..].iter().zip(&small[self.node_count + 1..]);
        let mut nodes = large[..self.node_count].iter().zip(&small[..self.node_count]);
        (budgets.all(|(large, small)| large >= small) || !self.compares_budgets)
            && nodes.all(|(large, small)| words.covers(*large, *small))
    }

    /// Gives a maximal state the next number, and queues it.
    #[inline]
    fn store(&mut self, words: &RoundWords<'_>, state: &[Word], hash: u64, parent: Option<u32>) {
        let number = u32::try_from(self.is_covered.len()).expect("fewer than 2^32 states");
        self.maxima.insert_unique(hash, number, |other| {
            hash_of_slots(words, self.node_count, &self.records[*other as usize * (self.word_count + 1)..])
        });
        self.records.extend(state);
        self.records.push(parent.unwrap_or(NO_PARENT));
        self.is_covered.push(false);

        let budget_left = budget_sum(state, self.node_count);
        let rank = state[..self.node_count].iter().map(|word| words.rank(*word)).fold(0, u32::saturating_add);
        self.queue.push(QueuedState { budget_left, rank: Reverse(rank), number: Reverse(number) });
    }

    /// Takes the next state to expand from the queue. A state that was covered meanwhile is skipped, because the state
    /// that covers it was queued too.
    pub(super) fn pop(&mut self) -> Option<u32> {
        while let Some(QueuedState { number: Reverse(number), .. }) = self.queue.pop() {
            if !self.is_covered[number as usize] {
                return Some(number);
            }
        }
        None
    }

    #[inline]
    pub(super) fn state(&self, number: u32) -> &[Word] {
        &self.records[number as usize * (self.word_count + 1)..][..self.word_count]
    }

    /// Returns the state whose expansion has led to this one, or `None` for the initial state.
    fn parent(&self, number: u32) -> Option<u32> {
        let parent = self.records[number as usize * (self.word_count + 1) + self.word_count];
        (parent != NO_PARENT).then_some(parent)
    }

    /// Returns the numbers of the states from the initial one to this one, both included.
    pub(super) fn path_to(&self, number: u32) -> Vec<u32> {
        let mut path: Vec<u32> = std::iter::successors(Some(number), |number| self.parent(*number)).collect();
        path.reverse();
        path
    }

    /// Notes that a later state covers an image of this one.
    pub(super) fn note_covered(&mut self, number: u32) {
        self.is_covered[number as usize] = true;
    }

    /// Returns the numbers of the states that no later one covers, ascending.
    pub(super) fn uncovered(&self) -> Vec<u32> {
        (0..).zip(&self.is_covered).filter(|(_, is_covered)| !**is_covered).map(|(number, _)| number).collect()
    }

    pub(super) fn maximal_count(&self) -> usize {
        self.maxima.len()
    }

    pub(super) fn queued_count(&self) -> usize {
        self.queue.len()
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        let queue = self.queue.len() * size_of::<QueuedState>();
        self.records.len() * size_of::<u32>() + self.is_covered.len() + queue + self.maxima.allocation_size()
    }
}

/// Returns the sum of the budgets of a state, which follow its nodes and its history.
#[inline]
pub(super) fn budget_sum(state: &[Word], node_count: usize) -> u32 {
    state[node_count + 1..].iter().copied().fold(0, u32::saturating_add)
}

/// Hashes the slots and the history of a state, and ignores the rest. So all states that may cover it have its hash.
#[inline]
fn hash_of_slots(words: &RoundWords<'_>, node_count: usize, state: &[Word]) -> u64 {
    let mut hasher = FxBuildHasher.build_hasher();
    for &word in &state[..node_count] {
        hasher.write_u32(words.slot(word));
    }
    hasher.write_u32(state[node_count]);
    hasher.finish()
}
