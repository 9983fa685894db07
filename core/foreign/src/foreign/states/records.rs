//! What stays of a state when it is dropped? Its hash and its origin.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use prefetch_index::prefetch_index;
use quorate_system::store::table::Table;
use quorate_system::system::Word;

use super::contended::Contended;

/// The predecessor that marks an initial state.
pub(in crate::foreign) const INITIAL: Word = Word::MAX;

const PAGE_RECORDS: usize = 1 << 10;

/// How a state was first computed.
#[derive(Clone, Copy, Debug)]
pub(in crate::foreign) struct Origin {
    /// A state with a lower number, or [`INITIAL`].
    pub(in crate::foreign) from: Word,
    /// Which of its successors, or which initial state. Only the [`Derivation`](super::Derivation) knows the meaning.
    pub(in crate::foreign) step: u32,
}

/// It is written once, before any other thread can know its number.
#[derive(Default)]
pub(super) struct Record {
    hash: AtomicU64,
    from: AtomicU32,
    step: AtomicU32,
}

impl Record {
    #[inline(always)]
    pub(super) fn hash(&self) -> u64 {
        self.hash.load(Ordering::Relaxed)
    }

    /// Starts to bring it into the processor's cache.
    #[inline(always)]
    pub(super) fn prefetch(&self) {
        prefetch_index(std::slice::from_ref(self), 0);
    }
}

/// The records, indexed by number.
#[derive(Default)]
pub(super) struct Records {
    pages: Table<Box<[Record; PAGE_RECORDS]>>,
    count: Contended<AtomicU32>,
}

impl Records {
    /// Returns the next number. It counts only once `publish` has made it known. No other thread may add one meanwhile.
    #[inline]
    pub(super) fn add(&self, hash: u64, origin: Origin, publish: impl FnOnce(Word)) -> Word {
        let number = self.count.load(Ordering::Relaxed);
        assert!(number < INITIAL, "fewer than 2^32 - 1 states");

        if (number as usize).is_multiple_of(PAGE_RECORDS) {
            self.add_page(number as usize / PAGE_RECORDS);
        }

        let record = self.record(number);
        record.hash.store(hash, Ordering::Relaxed);
        record.from.store(origin.from, Ordering::Relaxed);
        record.step.store(origin.step, Ordering::Relaxed);

        publish(number);
        self.count.store(number + 1, Ordering::Release);
        number
    }

    #[cold]
    fn add_page(&self, page_ix: usize) {
        self.pages.set(page_ix, Box::new(std::array::from_fn(|_| Record::default())));
    }

    #[inline(always)]
    pub(super) fn record(&self, number: Word) -> &Record {
        let page = self.pages.get(number as usize / PAGE_RECORDS).expect("only this table gives out numbers");
        &page[number as usize % PAGE_RECORDS]
    }

    #[inline(always)]
    pub(super) fn hash(&self, number: Word) -> u64 {
        self.record(number).hash()
    }

    #[inline]
    pub(super) fn origin(&self, number: Word) -> Origin {
        let record = self.record(number);
        Origin { from: record.from.load(Ordering::Relaxed), step: record.step.load(Ordering::Relaxed) }
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        self.count.load(Ordering::Acquire) as usize
    }

    pub(super) fn bytes(&self) -> usize {
        self.pages.bytes() + self.len().next_multiple_of(PAGE_RECORDS) * size_of::<Record>()
    }
}
