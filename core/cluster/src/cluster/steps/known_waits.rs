//! The results of looking ahead for an [answer](super::answers).
//!
//! Looking ahead costs more than all steps of a state, and deadlocks and liveness compute those several times.

use std::hash::BuildHasher;

use parking_lot::{Mutex, MutexGuard};
use quorate_system::system::Word;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

/// Enough that threads rarely wait for each other.
const SHARD_COUNT: usize = 32;
/// A full shard starts again. All together take about 20 MiB.
const SHARD_ENTRIES_MAX: usize = 7 << 10;

/// Most keys are inline, because a large search fills and clears each shard many times.
type Shard = FxHashMap<SmallVec<Word, 12>, LookAheadResult>;

/// The result of one look-ahead.
#[derive(Clone, Copy)]
pub(super) struct LookAheadResult {
    pub(super) is_possible: bool,
    /// The states that it has found, if it has ended at its limit.
    pub(super) ahead_count: u32,
}

/// By the words of a state, a node and its timer: whether the answer can come.
#[derive(Default)]
pub(super) struct KnownWaits([Mutex<Shard>; SHARD_COUNT]);

impl KnownWaits {
    pub(super) fn get(&self, key: &[Word]) -> Option<LookAheadResult> {
        self.shard(key).get(key).copied()
    }

    pub(super) fn insert(&self, key: &[Word], result: LookAheadResult) {
        let mut shard = self.shard(key);
        if shard.len() >= SHARD_ENTRIES_MAX {
            shard.clear();
        }
        shard.insert(SmallVec::from(key), result);
    }

    /// A table uses the lowest and the highest bits of a hash, so the shard comes from others.
    fn shard(&self, key: &[Word]) -> MutexGuard<'_, Shard> {
        let ix = (FxBuildHasher.hash_one(key) >> 20) as usize % SHARD_COUNT;
        self.0[ix].lock()
    }
}
