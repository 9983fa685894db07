//! Proves that a cluster on a duplicating network has no deadlock, without visiting every combination of arrivals.
//!
//! There an arrival removes nothing. So a state *covers* another one if they differ only in messages that have arrived
//! in the first and are still owed in the second. The first can take every step of the second, to a state that covers
//! the result, and it is a deadlock if the second is one. This search keeps only states that no other covers. It has no
//! paths, so a deadlock that it finds is left to the second search.

use std::collections::VecDeque;
use std::hash::{BuildHasher, Hasher};

use hashbrown::HashTable;
use quorate_system::store::table::Table;
use quorate_system::system::{PropertySet, StepKind, Successors, TransitionSystem, Word, deadlocked};
use rustc_hash::FxBuildHasher;

use crate::cluster::any::AnyCluster;
use crate::cluster::rules::{message_of, with_message};
use crate::cluster::steps::{Delivery, Move, read_moves};

/// States that are expanded between two checks of the limits.
const ROUND_STATES: usize = 1 << 12;

/// The properties in `open` that have a deadlock in a cluster that tracks arrivals. `has_room` gets the bytes in use.
/// Once it returns `false`, the result is `open`.
pub(super) fn deadlocks(any: &AnyCluster, open: PropertySet, has_room: &dyn Fn(usize) -> bool) -> PropertySet {
    let nodes = 0..any.steps.rules().node_count();
    let arrivals = Arrivals {
        any,
        of_word: nodes.clone().map(|_| Table::default()).collect(),
        settled: nodes.map(|_| Table::default()).collect(),
    };
    let mut maxima = Maxima::new(&arrivals);
    let mut found = PropertySet::EMPTY;
    for mut state in any.initial() {
        arrivals.normalise(&mut state);
        maxima.insert(&state);
    }
    let mut state = Vec::new();
    let mut next = Vec::new();
    let mut successors = Successors::default();
    for count in 1_usize.. {
        if found == open || !maxima.pop(&mut state) {
            break;
        }
        if count.is_multiple_of(ROUND_STATES) && !has_room(maxima.bytes() + any.steps.table_bytes()) {
            return open;
        }
        any.successors(&state, &mut successors);
        // A successor that covers this state has all its steps, so it comes first and replaces it.
        let is_covered = successors.iter().any(|successor| {
            next.clone_from(&state);
            successor.apply(&mut next);
            arrivals.covers(&next, &state)
        });
        if is_covered {
            arrivals.normalise(&mut next);
            maxima.insert_first(&next);
            continue;
        }
        for successor in successors.iter() {
            next.clone_from(&state);
            successor.apply(&mut next);
            arrivals.normalise(&mut next);
            maxima.insert(&next);
        }
        if !any.steps.surely_changes(&state) {
            found = found.union(deadlocked(any, &state, open.without(found), usize::MAX, &mut successors));
        }
    }
    found
}

/// Compares the states of a cluster by their arrivals.
struct Arrivals<'a> {
    any: &'a AnyCluster,
    /// By node and its word.
    of_word: Vec<Table<OfWord>>,
    /// By node and its word: the results of [`settled`](Self::settled).
    settled: Vec<Table<Word>>,
}

#[derive(Clone, Copy)]
struct OfWord {
    /// The word after the arrival of all messages in `owed`.
    rest: Word,
    /// A bit for each of the first flights that can arrive and has not.
    owed: u64,
}

impl Arrivals<'_> {
    fn of_word(&self, node: usize, word: Word) -> OfWord {
        *self.of_word[node].get_or_set(word as usize, || {
            let words = self.any.steps.words();
            let rules = self.any.steps.rules().inbox();
            let mut inbox = Box::<[u32]>::from(words.inbox(node, word));
            let mut owed = 0;
            for (place, flight) in inbox.iter_mut().enumerate().take(u64::BITS as usize) {
                if rules.ticks(*flight) == 0 && !rules.has_arrived(*flight) {
                    (*flight, owed) = (with_message(message_of(*flight), 0), owed | 1 << place);
                }
            }
            OfWord { rest: words.intern(node, words.state_number(node, word), inbox), owed }
        })
    }

    /// A word after the arrival of all messages that have no effect.
    fn settled(&self, node: usize, mut word: Word) -> Word {
        *self.settled[node].get_or_set(word as usize, || {
            while let Some(step) = read_moves(self.any.steps.moves(node, word)).find(is_silent) {
                word = step.word;
            }
            word
        })
    }

    /// Lets the messages arrive that have no effect, and picks the representative under symmetry.
    fn normalise(&self, state: &mut [Word]) {
        if self.any.steps.is_unrestricted(state) {
            for (node, word) in state[..self.of_word.len()].iter_mut().enumerate() {
                *word = self.settled(node, *word);
            }
        }
        // The arrivals must not decide the order of the nodes, or states that cover each other would look different.
        let Some(orbits) = self.any.steps.judge().orbits() else { return };
        let mut rest = state.to_vec();
        let mut permutations = Vec::new();
        (0..self.of_word.len()).for_each(|node| rest[node] = self.of_word(node, state[node]).rest);
        orbits.orient(&mut rest, &mut permutations);
        let orbit = orbits.orbit(state);
        let least = permutations.iter().map(|permutation| orbit.image(*permutation)).min();
        state.copy_from_slice(&least.expect("some permutation gives the least image"));
    }

    fn covers(&self, one: &[Word], other: &[Word]) -> bool {
        let node_count = self.of_word.len();
        let covers = |node: usize| {
            one[node] == other[node] || {
                let one = self.of_word(node, one[node]);
                let other = self.of_word(node, other[node]);
                one.rest == other.rest && one.owed & !other.owed == 0
            }
        };
        one[node_count..] == other[node_count..] && (0..node_count).all(covers)
    }

    /// Equal for states of which one covers the other.
    fn hash(&self, state: &[Word]) -> u64 {
        let mut hasher = FxBuildHasher.build_hasher();
        let (nodes, others) = state.split_at(self.of_word.len());
        nodes.iter().enumerate().for_each(|(node, word)| hasher.write_u32(self.of_word(node, *word).rest));
        others.iter().for_each(|word| hasher.write_u32(*word));
        hasher.finish()
    }
}

fn is_silent(step: &Move<'_>) -> bool {
    step.kind == StepKind::Deliver && step.delivery == Delivery::Ignored
}

/// The states that no other covers, and a queue of those that are not expanded yet.
struct Maxima<'a> {
    arrivals: &'a Arrivals<'a>,
    /// State after state.
    words: Vec<Word>,
    word_count: usize,
    places: HashTable<u32>,
    /// By place.
    is_queued: Vec<bool>,
    /// By place, so that `places` can grow without reading the states.
    hashes: Vec<u64>,
    queue: VecDeque<u32>,
}

impl<'a> Maxima<'a> {
    fn new(arrivals: &'a Arrivals<'a>) -> Self {
        let word_count = arrivals.any.word_count();
        let places = HashTable::new();
        let queue = VecDeque::new();
        Self { arrivals, words: Vec::new(), word_count, places, is_queued: Vec::new(), hashes: Vec::new(), queue }
    }

    fn insert(&mut self, state: &[Word]) {
        if let Some(place) = self.store(state) {
            self.queue.push_back(place);
        }
    }

    fn insert_first(&mut self, state: &[Word]) {
        if let Some(place) = self.store(state) {
            self.queue.push_front(place);
        }
    }

    /// Stores a state instead of those that it covers, unless it is covered. Returns its place if that must be queued.
    fn store(&mut self, state: &[Word]) -> Option<u32> {
        let Self { arrivals, words, word_count, places, is_queued, hashes, .. } = self;
        let hash = arrivals.hash(state);
        let at = |place: u32| place as usize * *word_count..;
        let stored = |place: &u32| &words[at(*place)][..*word_count];
        if places.find(hash, |place| arrivals.covers(stored(place), state)).is_some() {
            return None;
        }
        let mut place = is_queued.len() as u32;
        let mut was_queued = false;
        while let Ok(covered) = places.find_entry(hash, |place| arrivals.covers(state, stored(place))) {
            place = covered.remove().0;
            was_queued = std::mem::take(&mut is_queued[place as usize]);
        }
        if place as usize == is_queued.len() {
            words.extend(state);
            is_queued.push(true);
            hashes.push(hash);
        } else {
            words[at(place)][..*word_count].copy_from_slice(state);
            is_queued[place as usize] = true;
        }
        places.insert_unique(hash, place, |place| hashes[*place as usize]);
        (!was_queued).then_some(place)
    }

    /// Takes the next state from the queue, if there is one.
    fn pop(&mut self, state: &mut Vec<Word>) -> bool {
        while let Some(place) = self.queue.pop_front() {
            if std::mem::take(&mut self.is_queued[place as usize]) {
                self.words[place as usize * self.word_count..][..self.word_count].clone_into(state);
                return true;
            }
        }
        false
    }

    fn bytes(&self) -> usize {
        let lists = (self.words.capacity() + self.queue.capacity()) * size_of::<u32>() + self.is_queued.capacity();
        let tables =
            self.arrivals.of_word.iter().map(Table::bytes).chain(self.arrivals.settled.iter().map(Table::bytes));
        lists + self.hashes.capacity() * size_of::<u64>() + self.places.allocation_size() + tables.sum::<usize>()
    }
}
