//! What stays of a state when it is dropped? Its hash and its origin.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use crate::store::Pages;
use crate::system::Word;

/// The predecessor that marks an initial state.
pub(in crate::foreign) const INITIAL: Word = Word::MAX;

/// How a state was first computed.
#[derive(Clone, Copy, Debug)]
pub(in crate::foreign) struct Origin {
    /// A state with a lower number, or [`INITIAL`].
    pub(in crate::foreign) from: Word,
    /// Which of its successors, or which initial state. Only the [`Derivation`](super::Derivation) knows the meaning.
    pub(in crate::foreign) step: u32,
}

/// It is written once, before any other thread can know the number.
#[derive(Default)]
struct Record {
    hash: AtomicU64,
    from: AtomicU32,
    step: AtomicU32,
}

/// The records, indexed by number.
#[derive(Default)]
pub(super) struct Records {
    pages: Pages<Record>,
    count: AtomicU32,
}

impl Records {
    /// Returns the next number.
    #[inline]
    pub(super) fn add(&self, hash: u64, origin: Origin) -> Word {
        let number = self.count.fetch_add(1, Ordering::Relaxed);
        assert!(number < INITIAL, "fewer than 2^32 - 1 states");

        let record = self.record(number);
        record.hash.store(hash, Ordering::Relaxed);
        record.from.store(origin.from, Ordering::Relaxed);
        record.step.store(origin.step, Ordering::Relaxed);
        number
    }

    #[inline]
    fn record(&self, number: Word) -> &Record {
        self.pages.cell(number as usize)
    }

    #[inline]
    pub(super) fn hash(&self, number: Word) -> u64 {
        self.record(number).hash.load(Ordering::Relaxed)
    }

    #[inline]
    pub(super) fn origin(&self, number: Word) -> Origin {
        let record = self.record(number);
        Origin { from: record.from.load(Ordering::Relaxed), step: record.step.load(Ordering::Relaxed) }
    }

    pub(super) fn len(&self) -> usize {
        self.count.load(Ordering::Relaxed) as usize
    }

    pub(super) fn bytes(&self) -> usize {
        self.pages.bytes()
    }
}
