//! The states of a plain model, numbered in breadth-first order.
//!
//! A state is dropped once it is expanded, and only its origin and its hash stay. If a later state has that hash, the
//! old one is rebuilt, so `==` always decides. Rebuilt states stay in a cache, which grows while rebuilding is a large
//! part of the work.

use std::collections::VecDeque;

use hashbrown::HashTable;
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::cache::Cache;
use crate::foreign::check::{Checkable, Monitor, refuse_nondeterminism};
use crate::store::long_hash_of;
use crate::system::Word;

/// The cache grows unless there are at least this many lookups for each rebuilt state.
const LOOKUPS_PER_REBUILD: usize = 4;

/// The step that first led to a state.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Origin {
    pub(super) parent: Word,
    pub(super) action_ix: u32,
}

pub(super) struct States<'a, M: Checkable> {
    model: &'a M,
    monitor: &'a Monitor,
    index: HashTable<Word>,
    /// By number.
    hashes: Vec<u64>,
    /// By number. That of an initial state means nothing.
    origins: Vec<Origin>,
    /// The states from number `dropped_count` on.
    recent: VecDeque<M::State>,
    dropped_count: Word,
    /// The states that cannot be rebuilt: initial ones, and those that their hash does not identify.
    pinned: FxHashMap<Word, M::State>,
    cache: Cache<M::State>,
    rebuilt_count: usize,
}

/// A hash with good bits at both ends, as the index needs.
pub(super) fn hash_of(state: &impl std::hash::Hash) -> u64 {
    let hash = long_hash_of(state);
    hash ^ hash >> u32::BITS
}

impl<'a, M: Checkable> States<'a, M> {
    /// Whether dropping states would save little.
    const ARE_SMALL: bool = !std::mem::needs_drop::<M::State>() && size_of::<M::State>() <= 24;

    pub(super) fn new(model: &'a M, monitor: &'a Monitor) -> Self {
        Self {
            model,
            monitor,
            index: HashTable::new(),
            hashes: Vec::new(),
            origins: Vec::new(),
            recent: VecDeque::new(),
            dropped_count: 0,
            pinned: FxHashMap::default(),
            cache: Cache::default(),
            rebuilt_count: 0,
        }
    }

    pub(super) fn len(&self) -> Word {
        Word::try_from(self.hashes.len()).expect("fewer than 2^32 states")
    }

    pub(super) fn origin(&self, number: Word) -> Origin {
        self.origins[number as usize]
    }

    /// A state that has not been [dropped](Self::drop_before).
    pub(super) fn recent(&self, number: Word) -> &M::State {
        &self.recent[(number - self.dropped_count) as usize]
    }

    fn present(&self, number: Word) -> Option<&M::State> {
        if number >= self.dropped_count {
            return Some(self.recent(number));
        }
        self.cache.get(number).or_else(|| self.pinned.get(&number))
    }

    /// The number of a state, if an equal one is in memory.
    pub(super) fn find(&self, hash: u64, state: &M::State) -> Option<Word> {
        let is_it = |number: &Word| self.hashes[*number as usize] == hash && self.present(*number) == Some(state);
        self.index.find(hash, is_it).copied()
    }

    pub(super) fn number_initial(&mut self, state: M::State) -> Word {
        let number = self.number(hash_of(&state), state, Origin::default());
        self.pin(number);
        number
    }

    /// The number of a state, which is the next one if it is new.
    pub(super) fn number(&mut self, hash: u64, state: M::State, origin: Origin) -> Word {
        let mut alike = SmallVec::<[Word; 2]>::new();
        for number in self.index.iter_hash(hash).filter(|number| self.hashes[**number as usize] == hash) {
            alike.push(*number);
        }
        if let Some(known) = alike.iter().find(|number| *self.get(**number) == state) {
            return *known;
        }
        let number = self.len();
        self.hashes.push(hash);
        self.origins.push(origin);
        self.recent.push_back(state);
        self.index.insert_unique(hash, number, |number| self.hashes[*number as usize]);
        if let Some(other) = alike.first() {
            self.pin(*other);
            self.pin(number);
            self.monitor.note_collisions(std::any::type_name::<M::State>(), alike.len() + 1);
        }
        number
    }

    fn pin(&mut self, number: Word) {
        let state = self.get(number).clone();
        self.pinned.insert(number, state);
    }

    /// Drops the states with lower numbers, which are expanded.
    pub(super) fn drop_before(&mut self, end: Word) {
        if !Self::ARE_SMALL {
            self.recent.drain(..(end - self.dropped_count) as usize);
            self.dropped_count = end;
        }
    }

    /// Any state.
    pub(super) fn get(&mut self, number: Word) -> &M::State {
        // A loop, because a chain of origins can have millions of states.
        let mut missing = SmallVec::<[Word; 8]>::new();
        let mut at = number;
        while self.present(at).is_none() {
            missing.push(at);
            at = self.origin(at).parent;
        }
        while let Some(at) = missing.pop() {
            self.rebuilt_count += 1;
            let grows = self.rebuilt_count * LOOKUPS_PER_REBUILD > self.monitor.state_count();
            self.cache.put(at, self.rebuilt(at), grows);
        }
        self.present(number).expect("the cache has the state that it got last")
    }

    fn rebuilt(&self, number: Word) -> M::State {
        let Origin { parent, action_ix } = self.origin(number);
        let before = self.present(parent).expect("the parent is rebuilt first");
        let mut actions = Vec::with_capacity(32);
        self.model.actions(before, &mut actions);
        // The index is wrong if the order is that of a hash set, which differs between equal states.
        let candidates = actions.get(action_ix as usize).into_iter().chain(&actions);
        (candidates.filter_map(|action| self.model.next_state(before, action.clone())))
            .find(|state| hash_of(state) == self.hashes[number as usize] && self.model.within_boundary(state))
            .unwrap_or_else(|| refuse_nondeterminism())
    }
}
