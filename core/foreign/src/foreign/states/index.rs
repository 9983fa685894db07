//! Which states have a certain hash? All threads read this table without a lock, while one of them adds to it.
//!
//! A bucket is one line of the processor's cache. Its first word has a byte for each slot, so a lookup tests all slots with
//! a few instructions and without a branch. The last byte of that word records which tags have overflowed into the next
//! bucket. So most lookups read only one bucket, even if it is full.

use std::sync::atomic::{AtomicU64, Ordering};

use prefetch_index::prefetch_index;
use quorate_system::system::Word;

const BUCKET_SLOTS: usize = 7;
const BUCKETS_MIN: usize = 8;
/// With more states than this in the average bucket, too many buckets overflow.
const STATES_PER_BUCKET_MAX: usize = 6;

/// The lowest and the highest bit of each byte that belongs to a slot.
const LOW_BITS: u64 = 0x0001_0101_0101_0101;
const HIGH_BITS: u64 = LOW_BITS << 7;

/// 32 bits of a state's hash. Its high bits choose the bucket, and its low bits the mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Tag(pub(super) u32);

impl Tag {
    /// The byte of a slot with this tag. That of a free slot is 0.
    #[inline(always)]
    fn mark(self) -> u64 {
        u64::from(self.0 as u8 | 0x80)
    }

    /// The bit that a bucket gets when a state with this tag finds it full.
    #[inline(always)]
    fn overflow_bit(self) -> u64 {
        1 << (8 * BUCKET_SLOTS as u32 + self.0 % 8)
    }
}

/// Its slots fill from the first to the last.
#[derive(Default)]
#[repr(align(64))]
struct Bucket {
    /// From the lowest byte on: the mark of each slot, and then the overflow bits.
    marks: AtomicU64,
    /// Each has a tag, above the number of its state.
    slots: [AtomicU64; BUCKET_SLOTS],
}

impl Bucket {
    #[inline(always)]
    fn slot(&self, slot_ix: usize) -> (Tag, Word) {
        let slot = self.slots[slot_ix].load(Ordering::Relaxed);
        (Tag((slot >> Word::BITS) as u32), slot as Word)
    }
}

#[inline(always)]
fn used_count(marks: u64) -> usize {
    // The first free slot gives the count. A full bucket has none, so the byte after the last slot counts as free.
    ((!marks & HIGH_BITS | 0x80 << (8 * BUCKET_SLOTS)).trailing_zeros() / 8) as usize
}

/// An open hash table. A state whose bucket is full goes into the next one.
///
/// The tag alone decides the bucket. So growing reads nothing else, and writes the buckets nearly in order.
pub(super) struct Index {
    buckets: Box<[Bucket]>,
}

impl Default for Index {
    fn default() -> Self {
        Self::with_buckets(BUCKETS_MIN)
    }
}

impl Index {
    fn with_buckets(count: usize) -> Self {
        Self { buckets: std::iter::repeat_with(Bucket::default).take(count).collect() }
    }

    /// The first bucket that may have a tag.
    #[inline(always)]
    fn home(&self, tag: Tag) -> usize {
        ((u64::from(tag.0) * self.buckets.len() as u64) >> u32::BITS) as usize
    }

    #[inline(always)]
    fn after(&self, place: usize) -> usize {
        if place + 1 == self.buckets.len() { 0 } else { place + 1 }
    }

    /// Starts to bring the bucket of a tag into the processor's cache.
    #[inline(always)]
    pub(super) fn prefetch(&self, tag: Tag) {
        prefetch_index(&self.buckets, self.home(tag));
    }

    /// The first state with this tag for which `is_it` is true.
    #[inline(always)]
    pub(super) fn find(&self, tag: Tag, mut is_it: impl FnMut(Word) -> bool) -> Option<Word> {
        let mut place = self.home(tag);
        loop {
            let bucket = &self.buckets[place];
            let marks = bucket.marks.load(Ordering::Acquire);

            // Subtracting 1 sets the high bit of each byte that is 0. A borrow may add used slots with another mark.
            let differences = marks ^ (tag.mark() * LOW_BITS);
            let mut matches = differences.wrapping_sub(LOW_BITS) & !differences & HIGH_BITS;
            while matches != 0 {
                let (other, number) = bucket.slot(matches.trailing_zeros() as usize / 8);
                if other == tag && is_it(number) {
                    return Some(number);
                }
                matches &= matches - 1;
            }

            // Only full buckets have such bits, and some bucket is not full.
            if marks & tag.overflow_bit() == 0 {
                return None;
            }
            place = self.after(place);
        }
    }

    /// Adds a state, for which the table has room. No other thread may do so at the same time.
    #[inline]
    pub(super) fn insert(&self, tag: Tag, number: Word) {
        let mut place = self.home(tag);
        loop {
            let bucket = &self.buckets[place];
            let marks = bucket.marks.load(Ordering::Relaxed);
            let slot_ix = used_count(marks);

            if let Some(slot) = bucket.slots.get(slot_ix) {
                // The mark is last, because it makes the slot visible.
                slot.store(u64::from(tag.0) << Word::BITS | u64::from(number), Ordering::Relaxed);
                return bucket.marks.store(marks | tag.mark() << (8 * slot_ix), Ordering::Release);
            }
            bucket.marks.store(marks | tag.overflow_bit(), Ordering::Release);
            place = self.after(place);
        }
    }

    #[inline]
    pub(super) fn has_room_for(&self, state_count: usize) -> bool {
        state_count <= self.buckets.len() * STATES_PER_BUCKET_MAX
    }

    /// A copy with room for twice as many states.
    pub(super) fn grown_for(&self, state_count: usize) -> Self {
        let grown = Self::with_buckets((2 * state_count).div_ceil(STATES_PER_BUCKET_MAX));
        for bucket in &self.buckets {
            for slot_ix in 0..used_count(bucket.marks.load(Ordering::Relaxed)) {
                let (tag, number) = bucket.slot(slot_ix);
                grown.insert(tag, number);
            }
        }
        grown
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&*self.buckets)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_and_extreme_tags_overflow_their_buckets_and_survive_growth() {
        let tags = Vec::from_iter([0, 1, u32::MAX].map(Tag).into_iter().cycle().take(45));
        let index = Index::default();
        (0..).zip(&tags).for_each(|(number, tag)| index.insert(*tag, number));

        for index in [&index, &index.grown_for(tags.len())] {
            for (number, tag) in (0..).zip(&tags) {
                assert_eq!(index.find(*tag, |other| other == number), Some(number));
            }
            assert_eq!(index.find(Tag(u32::MAX), |other| other == 0), None);
            assert_eq!(index.find(Tag(0x80), |_| true), None, "it has the mark of the tag 0");
        }
    }
}
