//! The numbered states of an opaque model.
//!
//! A state can take kilobytes, and a search rarely needs it again once it is expanded. So it is dropped then, and only
//! its origin stays. If it is needed after all, for example to compare it with a state of the same hash, it is rebuilt
//! from its origin and kept for good. No state is rebuilt twice.

use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::{Mutex, MutexGuard};
use stateright::Model;

use crate::store::table::Table;
use crate::store::{Chunks, Index, long_hash_of};
use crate::system::Word;

/// The predecessor that marks an initial state.
pub(super) const INITIAL: Word = Word::MAX;

/// A lower-numbered predecessor and the index of its action, or [`INITIAL`] and the index of an initial state.
pub(super) type Origin = [u32; 2];

pub(super) struct States<M: Model> {
    pub(super) model: M,
    index: Index,
    origins: Table<Origin>,
    /// All states if they are [small](Self::ARE_SMALL). The other tables are then empty.
    small: Table<M::State>,
    /// The part of each hash that the index lacks. It saves rebuilding states that turn out to differ.
    low_hashes: Table<u32>,
    unexpanded: Chunks<Mutex<Option<Arc<M::State>>>>,
    kept: Table<Arc<M::State>>,
    /// The number of states in `unexpanded` and `kept`.
    live_count: AtomicUsize,
}

/// The low halves that several of these hashes have, ascending.
fn shared_low_hashes(hashes: &[u64]) -> Vec<u32> {
    let mut lows: Vec<u32> = hashes.iter().map(|hash| *hash as u32).collect();
    lows.sort_unstable();
    lows.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| pair[0]).collect()
}

impl<M: Model<State: PartialEq + Hash>> States<M> {
    /// Whether dropping states would save nothing.
    const ARE_SMALL: bool = !std::mem::needs_drop::<M::State>() && size_of::<M::State>() <= 64;

    pub(super) fn new(model: M) -> Self {
        Self {
            model,
            index: Index::default(),
            origins: Table::default(),
            small: Table::default(),
            low_hashes: Table::default(),
            unexpanded: Chunks::default(),
            kept: Table::default(),
            live_count: AtomicUsize::new(0),
        }
    }

    /// Numbers all successors of a state, or all initial states. Each comes with the index for its origin.
    pub(super) fn number_all(&self, from: Word, states: Vec<(u32, M::State)>) -> Vec<(u32, Word)> {
        let hashes: Vec<u64> = states.iter().map(|(_, state)| long_hash_of(state)).collect();
        let shared = if Self::ARE_SMALL { Vec::new() } else { shared_low_hashes(&hashes) };
        let number = |((ix, state), hash): ((u32, M::State), u64)| {
            // Rebuilding could confuse it with a sibling.
            let is_kept = shared.binary_search(&(hash as u32)).is_ok();
            (ix, self.number(state, hash, [from, ix], is_kept))
        };
        states.into_iter().zip(hashes).map(number).collect()
    }

    /// Numbers a state that is never dropped.
    pub(super) fn number_kept(&self, state: M::State, origin: Origin) -> Word {
        let hash = long_hash_of(&state);
        self.number(state, hash, origin, true)
    }

    fn number(&self, state: M::State, hash: u64, origin: Origin, is_kept: bool) -> Word {
        let is_it = |number, state: &M::State| self.may_have(number, hash) && self.with(number, |known| known == state);
        let put = |number: Word, state| {
            self.origins.set(number as usize, origin);
            if Self::ARE_SMALL {
                self.small.set(number as usize, state);
            } else {
                self.low_hashes.set(number as usize, hash as u32);
                self.live_count.fetch_add(1, Ordering::Relaxed);
                match is_kept {
                    true => self.kept.set(number as usize, Arc::new(state)),
                    false => *self.unexpanded(number) = Some(Arc::new(state)),
                }
            }
        };
        self.index.intern((hash >> u32::BITS) as u32, state, is_it, put).0
    }

    fn may_have(&self, number: Word, hash: u64) -> bool {
        Self::ARE_SMALL || self.low_hashes.get(number as usize) == Some(&(hash as u32))
    }

    fn unexpanded(&self, number: Word) -> MutexGuard<'_, Option<Arc<M::State>>> {
        self.unexpanded.cell(number as usize).lock()
    }

    /// Looks at a state. Unlike [`get`](Self::get), this does not prevent dropping it.
    pub(super) fn with<T>(&self, number: Word, look: impl FnOnce(&M::State) -> T) -> T {
        let unexpanded = if Self::ARE_SMALL { None } else { self.unexpanded(number).clone() };
        look(unexpanded.as_deref().unwrap_or_else(|| self.get(number)))
    }

    /// Drops a state that was expanded, unless it is kept.
    pub(super) fn release(&self, number: Word) {
        if !Self::ARE_SMALL && self.kept.get(number as usize).is_none() && self.unexpanded(number).take().is_some() {
            self.live_count.fetch_sub(1, Ordering::Relaxed);
        }
    }

    /// A state, which is kept from now on.
    pub(super) fn get(&self, number: Word) -> &M::State {
        // A loop, because a chain of origins can have millions of states.
        let mut missing = Vec::new();
        let mut at = number;
        let mut state = None;
        while at != INITIAL {
            state = self.present(at);
            if state.is_some() {
                break;
            }
            missing.push(at);
            at = self.origin(at)[0];
        }
        for number in missing.into_iter().rev() {
            state = Some(self.kept.get_or_set_once(number as usize, || Arc::new(self.rebuilt(number, state))));
        }
        state.expect("numbers come from this table")
    }

    fn present(&self, number: Word) -> Option<&M::State> {
        if Self::ARE_SMALL {
            return self.small.get(number as usize);
        }
        let keep = || {
            let state = self.unexpanded(number).clone()?;
            Some(self.kept.get_or_set(number as usize, || state))
        };
        self.kept.get(number as usize).or_else(keep).map(Arc::as_ref)
    }

    /// # Panics
    /// If the model no longer gives this state.
    fn rebuilt(&self, number: Word, before: Option<&M::State>) -> M::State {
        self.live_count.fetch_add(1, Ordering::Relaxed);
        // No sibling has the same hash, or the state would have been kept.
        let state = self.successor(before, self.origin(number)[1], |hash| self.may_have(number, hash));
        state.expect("the model must give the same successors for the same state each time")
    }

    /// The successor or initial state whose hash fits. It is usually the one with this index, but the order of actions
    /// may be that of a hash set, which differs between equal states.
    pub(super) fn successor(&self, before: Option<&M::State>, ix: u32, fits: impl Fn(u64) -> bool) -> Option<M::State> {
        let is_it = |state: &M::State| self.model.within_boundary(state) && fits(long_hash_of(state));
        let in_any_order = || match before {
            Some(before) => self.model.next_states(before).into_iter().find(is_it),
            None => self.model.init_states().into_iter().find(is_it),
        };
        self.nth_after(before, ix).filter(is_it).or_else(in_any_order)
    }

    /// The state after the action with this index, or the initial state with this index.
    fn nth_after(&self, before: Option<&M::State>, ix: u32) -> Option<M::State> {
        match before {
            Some(before) => self.model.next_state(before, self.actions(before).into_iter().nth(ix as usize)?),
            None => self.model.init_states().into_iter().nth(ix as usize),
        }
    }

    pub(super) fn actions(&self, state: &M::State) -> Vec<M::Action> {
        let mut actions = Vec::with_capacity(16);
        self.model.actions(state, &mut actions);
        actions
    }

    pub(super) fn origin(&self, number: Word) -> Origin {
        *self.origins.get(number as usize).expect("numbers come from this table")
    }

    /// The low half of a state's hash.
    pub(super) fn low_hash(&self, number: Word) -> u32 {
        self.low_hashes.get(number as usize).copied().unwrap_or_else(|| long_hash_of(self.get(number)) as u32)
    }

    pub(super) fn len(&self) -> usize {
        self.index.len()
    }

    /// Size of the tables in bytes, excluding heap memory that states own.
    pub(super) fn bytes(&self) -> usize {
        let of_large = self.low_hashes.bytes() + self.unexpanded.bytes() + self.kept.bytes();
        self.index.bytes()
            + self.origins.bytes()
            + self.small.bytes()
            + of_large
            + self.live_count.load(Ordering::Relaxed) * size_of::<M::State>()
    }
}
