//! The time that is left for each key or message of a store.
//!
//! A timer ends the key, and this is the copy of that timer which the store can read and save. It exists only in a store
//! that has a *clock*: one that a timed check [counts down](quorate::model::CountDown). So no time is ever read that
//! stands still.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

use quorate::__private::stores::FOREVER_MS;
use quorate::model::{Rename, Renaming};

/// The time that is left after a deadline. With 0 a key is at its deadline, and Redis still has it.
const OVERDUE: i64 = -1;

/// The milliseconds that each key has left, or `None` without a clock.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Deadlines<K>(pub(crate) Option<BTreeMap<K, i64>>);

impl<K> Default for Deadlines<K> {
    fn default() -> Self {
        Self(None)
    }
}

impl<K: Clone + Ord> Deadlines<K> {
    pub(crate) fn has_clock(&self) -> bool {
        self.0.is_some()
    }

    /// The time that a key has left. `None` if it has no deadline, or there is no clock.
    pub(crate) fn left_ms(&self, key: &K) -> Option<i64> {
        self.0.as_ref()?.get(key).copied()
    }

    /// Sets the deadline of a key, or with `None` removes it. Without a clock it does nothing.
    pub(crate) fn set(&mut self, key: &K, left_ms: Option<i64>) {
        let Some(times) = &mut self.0 else { return };
        match left_ms {
            Some(left_ms) => times.insert(key.clone(), left_ms),
            None => times.remove(key),
        };
    }

    /// Lets time pass. From now on there is a clock.
    pub(crate) fn count_down(&mut self, ms: u32) {
        for left_ms in self.0.get_or_insert_default().values_mut() {
            if ms == FOREVER_MS {
                *left_ms = 0;
            } else if *left_ms != OVERDUE {
                *left_ms = (*left_ms - i64::from(ms)).max(0);
            }
        }
    }

    /// Notes that time passes beyond the deadlines that have no time left.
    pub(crate) fn mark_overdue(&mut self) {
        for left_ms in self.0.iter_mut().flat_map(BTreeMap::values_mut).filter(|left_ms| **left_ms == 0) {
            *left_ms = OVERDUE;
        }
    }

    pub(crate) fn is_overdue(&self, key: &K) -> bool {
        self.left_ms(key) == Some(OVERDUE)
    }

    /// Removes the deadlines that have no time left.
    pub(crate) fn remove_ended(&mut self) {
        if let Some(times) = &mut self.0 {
            times.retain(|_, left_ms| *left_ms > 0);
        }
    }

    /// The keys with a deadline, each with the time that it has left.
    pub(crate) fn to_vec(&self) -> Vec<(K, u64)> {
        self.0.iter().flatten().map(|(key, left_ms)| (key.clone(), left_ms.unsigned_abs())).collect()
    }
}

/// Without a deadline nothing is hashed, so a store keeps the hash that released checkpoints have for it.
impl<K: Hash> Hash for Deadlines<K> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        for deadline in self.0.iter().flatten() {
            deadline.hash(state);
        }
    }
}

impl<K: Rename + Ord> Rename for Deadlines<K> {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self(self.0.rename(names))
    }
}
