//! A hash index of numbers that is read without a lock.
//!
//! A cell holds a hash and a number in one atomic word, and the caller compares the value behind the number. So a
//! reader never finds a wrong number, even while the cells are rearranged. It may miss one then, and looks again under
//! a lock before it adds the value.

use std::sync::atomic::{AtomicU32, AtomicU64, AtomicUsize, Ordering};

use parking_lot::{Mutex, MutexGuard};

use super::chunks::{Chunks, FIRST_CHUNK};

/// Threads that add equal values take the same one of these locks.
const LOCK_COUNT: usize = 16;
const EMPTY: u64 = 0;

/// Gives out dense numbers from 0, and finds them by hash, with linear probing.
#[derive(Debug, Default)]
#[repr(C)] // What writers change is on other cache lines than what readers need.
pub struct Index {
    /// The cells in use: whole chunks. It changes only under all locks.
    capacity: AtomicUsize,
    /// A hash above the complement of a number.
    cells: Chunks<AtomicU64>,
    locks: [Mutex<()>; LOCK_COUNT],
    used: AtomicUsize,
    count: AtomicU32,
}

/// The cells in which to look for a hash, in order.
#[inline]
fn probes(hash: u32, capacity: usize) -> impl Iterator<Item = usize> {
    let home = ((u128::from(hash) * capacity as u128) >> u32::BITS) as usize;
    (home..home + capacity).map(move |at| if at < capacity { at } else { at - capacity })
}

impl Index {
    /// The number with this hash that satisfies `is_it`. If there is none, `put` stores the value under a new number
    /// before other threads can see it. Also returns whether the number is new.
    ///
    /// # Panics
    /// At 2^32 - 1 numbers. Memory runs out long before that.
    #[inline]
    pub fn intern<V>(
        &self,
        hash: u32,
        value: V,
        is_it: impl Fn(u32, &V) -> bool,
        put: impl FnOnce(u32, V),
    ) -> (u32, bool) {
        if let Some(number) = self.find(hash, |number| is_it(number, &value)) {
            return (number, false);
        }
        match self.find_or_lock(hash, &|number| is_it(number, &value)) {
            Ok(number) => (number, false),
            Err(_lock) => {
                let number = self.next_number();
                put(number, value);
                self.insert(hash, number);
                (number, true)
            }
        }
    }

    /// Gives out a number that the index will not find.
    pub(crate) fn next_number(&self) -> u32 {
        let number = self.count.fetch_add(1, Ordering::Relaxed);
        assert!(number < u32::MAX, "fewer than 2^32 - 1 distinct values");
        number
    }

    #[inline]
    fn find(&self, hash: u32, is_it: impl Fn(u32) -> bool) -> Option<u32> {
        for at in probes(hash, self.capacity.load(Ordering::Relaxed)) {
            let cell = self.cells.get(at)?.load(Ordering::Acquire);
            if cell == EMPTY {
                break;
            }
            if (cell >> u32::BITS) as u32 == hash && is_it(!cell as u32) {
                return Some(!cell as u32);
            }
        }
        None
    }

    #[inline(never)]
    fn find_or_lock(&self, hash: u32, is_it: &dyn Fn(u32) -> bool) -> Result<u32, MutexGuard<'_, ()>> {
        loop {
            // The lowest bit is a flag in the hashes of pairs.
            let lock = self.lock((hash >> 1) as usize % LOCK_COUNT);
            if !self.is_full() {
                return self.find(hash, is_it).ok_or(lock);
            }
            drop(lock);
            self.grow();
        }
    }

    fn lock(&self, ix: usize) -> MutexGuard<'_, ()> {
        self.locks[ix].lock()
    }

    /// An index that is not full has an empty cell for the holder of each lock.
    fn is_full(&self) -> bool {
        self.used.load(Ordering::Relaxed) >= self.capacity.load(Ordering::Relaxed) / 8 * 5
    }

    #[inline(never)]
    fn insert(&self, hash: u32, number: u32) {
        let entry = u64::from(hash) << u32::BITS | u64::from(!number);
        let claims = |cell: &AtomicU64| {
            cell.load(Ordering::Relaxed) == EMPTY
                && cell.compare_exchange(EMPTY, entry, Ordering::Release, Ordering::Relaxed).is_ok()
        };
        let is_in = probes(hash, self.capacity.load(Ordering::Relaxed)).any(|at| claims(self.cells.cell(at)));
        assert!(is_in, "the index has an empty cell");
        self.used.fetch_add(1, Ordering::Relaxed);
    }

    /// Adds a chunk, and spreads the entries over all cells.
    #[cold]
    fn grow(&self) {
        let _locks: Vec<_> = (0..LOCK_COUNT).map(|ix| self.lock(ix)).collect();
        if !self.is_full() {
            return;
        }
        let old = self.capacity.load(Ordering::Relaxed);
        let mut entries = vec![EMPTY; self.used.load(Ordering::Relaxed) + 1];
        let mut count = 0;
        for cell in (0..old).map(|at| self.cells.cell(at)) {
            entries[count] = cell.load(Ordering::Relaxed);
            count += usize::from(entries[count] != EMPTY);
            cell.store(EMPTY, Ordering::Relaxed);
        }
        let capacity = 2 * old + FIRST_CHUNK;
        for &entry in &entries[..count] {
            let mut cells = probes((entry >> u32::BITS) as u32, capacity).map(|at| self.cells.cell(at));
            let empty = cells.find(|cell| cell.load(Ordering::Relaxed) == EMPTY);
            empty.expect("the index has grown").store(entry, Ordering::Release);
        }
        self.capacity.store(capacity, Ordering::Relaxed);
    }

    /// How many numbers were given out.
    pub(crate) fn len(&self) -> usize {
        self.count.load(Ordering::Relaxed) as usize
    }

    pub(crate) fn bytes(&self) -> usize {
        self.cells.bytes()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::super::table::Table;
    use super::*;

    /// Each thread keeps asking for old values, also while another one rearranges the cells.
    #[test]
    fn threads_agree_while_the_index_grows() {
        let spread: fn(u32) -> u32 = |value| value.wrapping_mul(0x9E37_79B1);
        for (count, hash) in [(100_000, spread), (500, |_| 0), (500, |value| u32::MAX - value % 32)] {
            let index = Index::default();
            let values = Table::default();
            let start = Barrier::new(4);
            let is_it = |number: u32, value: &u32| values.get(number as usize).unwrap() == value;
            let work = || {
                start.wait();
                for value in (0..count).flat_map(|value| [value, value / 2]) {
                    let (number, _) =
                        index.intern(hash(value), value, is_it, |number, value| values.set(number as usize, value));
                    assert!(is_it(number, &value));
                }
            };
            std::thread::scope(|scope| (0..4).for_each(|_| drop(scope.spawn(work))));
            assert_eq!(index.len(), count as usize);
        }
    }
}
