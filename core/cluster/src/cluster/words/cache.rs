//! What a search needs of each word of a node, packed for few cache misses.
//!
//! To expand a state, the search reads the row of moves of each word, and adds what a move sends to the words of the
//! receivers. Both lookups start in the same record.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use quorate_system::store::memo::PairMemo;
use quorate_system::store::{Pages, Slices, Slots, Span};
use quorate_system::system::Word;

/// Encoded moves, in the form in which [`Slices`] stores them.
pub(crate) type Row = [AtomicU32];

#[derive(Debug, Default)]
#[repr(align(32))] // A record is on one cache line.
struct Record {
    row: Span,
    /// Bundle -> word.
    added: Slots<6>,
}

/// The cached steps of one node. All threads share it.
#[derive(Debug, Default)]
pub(crate) struct WordCache {
    records: Pages<Record>,
    /// All rows, in the order in which they were first needed.
    rows: Slices,
    /// (word, bundle) -> word, for what does not fit in a record.
    added: PairMemo,
    is_full: AtomicBool,
}

impl WordCache {
    /// The row of a word, if it is stored.
    #[inline(always)]
    pub(crate) fn row(&self, word: Word) -> Option<&Row> {
        self.rows.get(&self.records.get(word as usize)?.row)
    }

    /// Stores the row of a word. Threads that do so at the same time must have equal rows.
    pub(crate) fn set_row(&self, word: Word, row: &Row) -> &Row {
        self.rows.set(&self.records.cell(word as usize).row, row)
    }

    /// The word after a bundle was sent to the node. `compute` is called if it is not cached.
    #[inline(always)]
    pub(crate) fn added(&self, word: Word, bundle: u32, compute: impl FnOnce() -> Word) -> Word {
        match self.records.get(word as usize) {
            Some(record) => record.added.get_or_compute(&self.added, (word, bundle), compute),
            None => self.added_without_record(word, bundle, compute),
        }
    }

    #[cold]
    fn added_without_record(&self, word: Word, bundle: u32, compute: impl FnOnce() -> Word) -> Word {
        if self.is_full() {
            return compute();
        }
        self.records.cell(word as usize).added.get_or_compute(&self.added, (word, bundle), compute)
    }

    /// Whether the steps of further words are to be computed at each use.
    pub(crate) fn is_full(&self) -> bool {
        self.is_full.load(Ordering::Relaxed)
    }

    pub(crate) fn set_full(&self) {
        self.is_full.store(true, Ordering::Relaxed);
    }

    pub(crate) fn bytes(&self) -> usize {
        self.records.bytes() + self.rows.bytes() + self.added.bytes()
    }
}
