//! Which states have a certain hash? All threads read this table without a lock, while one of them adds to it.

use std::sync::atomic::{AtomicU32, Ordering};

use prefetch_index::prefetch_index;

use crate::system::Word;

/// So many slots fill one line of the processor's cache.
const BUCKET_SLOTS: usize = 8;
const BUCKETS_MIN: usize = 8;
/// With more states than this in the average bucket, too many buckets overflow.
const STATES_PER_BUCKET_MAX: usize = 6;
/// The tag of a free slot.
const FREE: u32 = 0;

/// Its slots fill from the first to the last. Each has 32 bits of a state's hash, its *tag*, and the number of that state.
///
/// A lookup compares all tags without a branch. Stopping at the first match would be mispredicted most of the time.
#[derive(Default)]
#[repr(align(64))]
struct Bucket {
    tags: [AtomicU32; BUCKET_SLOTS],
    numbers: [AtomicU32; BUCKET_SLOTS],
}

impl Bucket {
    /// One bit for each slot with this tag.
    #[inline(always)]
    fn slots_with(&self, tag: u32) -> u32 {
        self.tags.iter().rfold(0, |slots, other| 2 * slots + u32::from(other.load(Ordering::Acquire) == tag))
    }

    #[inline(always)]
    fn is_full(&self) -> bool {
        self.tags[BUCKET_SLOTS - 1].load(Ordering::Relaxed) != FREE
    }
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
    #[inline]
    fn home(&self, tag: u32) -> usize {
        ((u64::from(tag) * self.buckets.len() as u64) >> u32::BITS) as usize
    }

    #[inline]
    fn after(&self, place: usize) -> usize {
        if place + 1 == self.buckets.len() { 0 } else { place + 1 }
    }

    /// Starts to bring the bucket of a tag into the processor's cache.
    #[inline]
    pub(super) fn prefetch(&self, tag: u32) {
        prefetch_index(&self.buckets, self.home(tag));
    }

    /// The first state with this tag for which `is_it` is true.
    #[inline(always)]
    pub(super) fn find(&self, tag: u32, mut is_it: impl FnMut(Word) -> bool) -> Option<Word> {
        let tag = other_than_free(tag);
        let mut place = self.home(tag);
        loop {
            let bucket = &self.buckets[place];
            let mut slots = bucket.slots_with(tag);
            while slots != 0 {
                let number = bucket.numbers[slots.trailing_zeros() as usize].load(Ordering::Relaxed);
                if is_it(number) {
                    return Some(number);
                }
                slots &= slots - 1;
            }

            if !bucket.is_full() {
                return None;
            }
            place = self.after(place);
        }
    }

    /// Adds a state, for which the table has room. No other thread may do so at the same time.
    #[inline]
    pub(super) fn insert(&self, tag: u32, number: Word) {
        let tag = other_than_free(tag);
        let mut place = self.home(tag);
        while self.buckets[place].is_full() {
            place = self.after(place);
        }

        // The tag is last, because it makes the number visible.
        let bucket = &self.buckets[place];
        let slot = bucket.slots_with(FREE).trailing_zeros() as usize;
        bucket.numbers[slot].store(number, Ordering::Relaxed);
        bucket.tags[slot].store(tag, Ordering::Release);
    }

    #[inline]
    pub(super) fn has_room_for(&self, state_count: usize) -> bool {
        state_count <= self.buckets.len() * STATES_PER_BUCKET_MAX
    }

    /// A copy with room for twice as many states.
    pub(super) fn grown_for(&self, state_count: usize) -> Self {
        let grown = Self::with_buckets((2 * state_count).div_ceil(STATES_PER_BUCKET_MAX));
        for Bucket { tags, numbers } in &self.buckets {
            let tags = tags.iter().map(|tag| tag.load(Ordering::Relaxed)).take_while(|tag| *tag != FREE);
            for (tag, number) in tags.zip(numbers) {
                grown.insert(tag, number.load(Ordering::Relaxed));
            }
        }
        grown
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&*self.buckets)
    }
}

/// The tag of a free slot counts as the next one.
#[inline]
fn other_than_free(tag: u32) -> u32 {
    tag.max(FREE + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_and_extreme_tags_overflow_their_buckets_and_survive_growth() {
        let tags = Vec::from_iter([FREE, 1, u32::MAX].into_iter().cycle().take(45));
        let index = Index::default();
        (0..).zip(&tags).for_each(|(number, tag)| index.insert(*tag, number));

        for index in [&index, &index.grown_for(tags.len())] {
            for (number, tag) in (0..).zip(&tags) {
                assert_eq!(index.find(*tag, |other| other == number), Some(number));
            }
            assert_eq!(index.find(u32::MAX, |other| other == 0), None);
        }
    }
}
