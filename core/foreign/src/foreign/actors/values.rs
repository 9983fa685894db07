//! An interner for a model's values, which need not have `Eq`, and whose `Hash` may be weak.

use std::cell::Cell;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::atomic::{AtomicUsize, Ordering};

use quorate_cluster::debug_text::text_of;
use quorate_system::store::table::Table;
use quorate_system::store::{Index, long_hash_of};

use crate::foreign::check::Monitor;

/// So many matches are audited, and after them one in [`AUDIT_INTERVAL`]. Formatting costs more than a handler.
const AUDITED_MATCHES: usize = 1 << 12;
const AUDIT_INTERVAL: usize = 61;

pub(super) struct Values<'a, T> {
    monitor: &'a Monitor,
    index: Index,
    match_count: AtomicUsize,
    /// By number: the half of the hash that the index lacks, how many values had that hash when this one was added, and
    /// the value.
    values: Table<(u32, u32, T)>,
}

impl<'a, T: Debug + Hash + PartialEq> Values<'a, T> {
    pub(super) fn new(monitor: &'a Monitor) -> Self {
        Self { monitor, index: Index::default(), match_count: AtomicUsize::new(0), values: Table::default() }
    }

    pub(super) fn intern(&self, value: T) -> u32 {
        let hash = long_hash_of(&value);
        let rank = Cell::new(1);
        let is_it = |number: u32, value: &T| match self.values.get(number as usize) {
            Some((low_hash, known_rank, known)) if *low_hash == hash as u32 => {
                rank.set(rank.get().max(known_rank + 1));
                (known == value).then(|| self.audit(known, value)).is_some()
            }
            _ => false,
        };
        let put = |number: u32, value| self.values.set(number as usize, (hash as u32, rank.get(), value));
        let (number, is_new) = self.index.intern((hash >> u32::BITS) as u32, value, is_it, put);
        if is_new && rank.get() > 1 {
            self.monitor.note_collisions(std::any::type_name::<T>(), rank.get() as usize);
        }
        number
    }

    /// The first value stands for all equal ones, also in other states. That is wrong if `==` ignores a field.
    fn audit(&self, known: &T, value: &T) {
        let count = self.match_count.fetch_add(1, Ordering::Relaxed);
        if (count < AUDITED_MATCHES || count.is_multiple_of(AUDIT_INTERVAL)) && text_of(known) != text_of(value) {
            self.monitor.raise_hidden_fields(std::any::type_name::<T>());
        }
    }

    pub(super) fn get(&self, number: u32) -> &T {
        &self.values.get(number as usize).expect("numbers come from this table").2
    }
}
