//! A lock-free memo table.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

/// A lock-free cache from pairs of numbers to a number, shared by all threads.
///
/// It may lose an entry but never returns a wrong one. Table size dominates lookup time, so pairs of small numbers, the
/// common case, have a separate table with one-word cells.
#[derive(Debug, Default)]
pub struct PairMemo {
    narrow: Generations<NarrowCell>,
    wide: Generations<WideCell>,
}

/// Bits for the second number of a narrow pair. The first gets the rest of 32.
const SECOND_BITS: u32 = 12;
/// Exclusive upper bound of the first number of a narrow pair.
const FIRST_BOUND: u32 = u32::MAX >> SECOND_BITS;

#[inline]
fn narrow_key(a: u32, b: u32) -> Option<u64> {
    (a < FIRST_BOUND && b >> SECOND_BITS == 0).then_some(u64::from(a << SECOND_BITS | b))
}

#[inline]
fn wide_key(a: u32, b: u32) -> u64 {
    u64::from(a) << u32::BITS | u64::from(b)
}

impl PairMemo {
    /// Returns the cached number for `(a, b)`, or computes and caches it.
    ///
    /// `compute` must return the same number for the same pair on every thread.
    #[inline(always)]
    pub fn get_or_compute(&self, a: u32, b: u32, compute: impl FnOnce() -> u32) -> u32 {
        match self.get(a, b) {
            Some(value) => value,
            None => self.compute(a, b, compute),
        }
    }

    /// The cached number for `(a, b)`.
    #[inline(always)]
    pub fn get(&self, a: u32, b: u32) -> Option<u32> {
        match narrow_key(a, b) {
            Some(key) => self.narrow.get(key),
            None => self.wide.get(wide_key(a, b)),
        }
    }

    #[inline(never)]
    fn compute(&self, a: u32, b: u32, compute: impl FnOnce() -> u32) -> u32 {
        self.put(a, b, compute())
    }

    #[inline(never)]
    pub(super) fn put(&self, a: u32, b: u32, value: u32) -> u32 {
        match narrow_key(a, b) {
            Some(key) => self.narrow.put(key, value),
            None => self.wide.put(wide_key(a, b), value),
        }
        value
    }

    /// Bytes of all tables.
    pub fn bytes(&self) -> usize {
        self.narrow.bytes() + self.wide.bytes()
    }
}

/// Storage for one key and its number. Storing a number publishes the value behind it.
trait Cell: Default {
    /// Probes the cell for `key`.
    fn look(&self, key: u64) -> Probe;

    /// Stores the entry if the cell is vacant. Returns what the probe found before the store.
    fn claim(&self, key: u64, value: u32) -> Probe;

    /// A cell with this entry.
    fn holding(key: u64, value: u32) -> Self;

    /// The key and its number, if there are any.
    fn held(&self) -> Option<(u64, u32)>;
}

/// The result of probing a cell for a key.
enum Probe {
    Value(u32),
    /// The cell is empty.
    Vacant,
    /// The key matches, but another thread has yet to store its number.
    Unfinished,
    /// Another key.
    Other,
}

/// Marks an empty cell. No key has all bits set.
const NOTHING: u64 = u64::MAX;

/// Key and number, of 32 bits each.
#[derive(Debug)]
struct NarrowCell(AtomicU64);

impl Default for NarrowCell {
    fn default() -> Self {
        Self(AtomicU64::new(NOTHING))
    }
}

impl NarrowCell {
    #[inline]
    fn read(held: u64, key: u64) -> Probe {
        match held {
            NOTHING => Probe::Vacant,
            held if held >> u32::BITS == key => Probe::Value(held as u32),
            _ => Probe::Other,
        }
    }
}

impl Cell for NarrowCell {
    fn holding(key: u64, value: u32) -> Self {
        Self(AtomicU64::new(key << u32::BITS | u64::from(value)))
    }

    #[inline]
    fn look(&self, key: u64) -> Probe {
        Self::read(self.0.load(Ordering::Acquire), key)
    }

    fn claim(&self, key: u64, value: u32) -> Probe {
        let held = key << u32::BITS | u64::from(value);
        match self.0.compare_exchange(NOTHING, held, Ordering::Release, Ordering::Relaxed) {
            Ok(_) => Probe::Vacant,
            Err(held) => Self::read(held, key),
        }
    }

    fn held(&self) -> Option<(u64, u32)> {
        let held = self.0.load(Ordering::Acquire);
        (held != NOTHING).then_some((held >> u32::BITS, held as u32))
    }
}

/// A key, then its number.
#[derive(Debug)]
struct WideCell {
    key: AtomicU64,
    value: AtomicU64,
}

impl Default for WideCell {
    fn default() -> Self {
        Self { key: AtomicU64::new(NOTHING), value: AtomicU64::new(NOTHING) }
    }
}

impl WideCell {
    #[inline]
    fn read(&self, found: u64, key: u64) -> Probe {
        match found {
            NOTHING => Probe::Vacant,
            found if found == key => match self.value.load(Ordering::Acquire) {
                NOTHING => Probe::Unfinished,
                value => Probe::Value(value as u32),
            },
            _ => Probe::Other,
        }
    }
}

impl Cell for WideCell {
    fn holding(key: u64, value: u32) -> Self {
        Self { key: AtomicU64::new(key), value: AtomicU64::new(u64::from(value)) }
    }

    #[inline]
    fn look(&self, key: u64) -> Probe {
        self.read(self.key.load(Ordering::Relaxed), key)
    }

    fn claim(&self, key: u64, value: u32) -> Probe {
        match self.key.compare_exchange(NOTHING, key, Ordering::Relaxed, Ordering::Relaxed) {
            Ok(_) => {
                self.value.store(u64::from(value), Ordering::Release);
                Probe::Vacant
            }
            Err(found) => self.read(found, key),
        }
    }

    fn held(&self) -> Option<(u64, u32)> {
        let key = self.key.load(Ordering::Relaxed);
        let value = self.value.load(Ordering::Acquire);
        (key != NOTHING && value != NOTHING).then_some((key, value as u32))
    }
}

/// The last generation has 2^31 cells.
const GENERATION_COUNT: usize = 24;
const FIRST_GENERATION: usize = 256;
const SPARSE_CELLS: usize = 1 << 14;

/// Open-addressing tables of doubling size. A full table is copied into the next, and only the newest is searched, so a
/// miss costs one lookup. Entries added to the old table during the copy may be lost.
#[derive(Debug)]
struct Generations<C> {
    generations: [OnceLock<Generation<C>>; GENERATION_COUNT],
    newest: AtomicU32,
}

impl<C> Default for Generations<C> {
    #[inline(never)]
    fn default() -> Self {
        Self { generations: [const { OnceLock::new() }; GENERATION_COUNT], newest: AtomicU32::new(0) }
    }
}

impl<C: Cell> Generations<C> {
    #[inline]
    fn get(&self, key: u64) -> Option<u32> {
        self.newest()?.get(key)
    }

    #[inline]
    fn newest(&self) -> Option<&Generation<C>> {
        self.generations[self.newest.load(Ordering::Acquire) as usize].get()
    }

    fn put(&self, key: u64, value: u32) {
        debug_assert_ne!(key, NOTHING, "the largest pair is not a key");
        let mut newest = self.newest.load(Ordering::Acquire) as usize;
        while !self.generation(newest).put(key, value) && newest + 1 < GENERATION_COUNT {
            let full = self.generation(newest);
            newest += 1;
            self.generations[newest].get_or_init(|| Generation::after(full));
            self.newest.fetch_max(newest as u32, Ordering::AcqRel);
        }
    }

    /// Returns an existing generation. The first is created lazily.
    fn generation(&self, ix: usize) -> &Generation<C> {
        self.generations[ix].get_or_init(|| Generation::new(FIRST_GENERATION))
    }

    fn bytes(&self) -> usize {
        self.newest().map_or(0, |newest| (2 * newest.cells.len() - FIRST_GENERATION) * size_of::<C>())
    }
}

#[derive(Debug)]
struct Generation<C> {
    /// The length is a power of two.
    cells: Box<[C]>,
    used: Box<Counter>,
}

/// A counter on a cache line of its own. Threads that only read a table would otherwise lose the line with its pointers
/// whenever another adds an entry.
#[derive(Debug, Default)]
#[repr(align(64))]
struct Counter(AtomicU32);

impl<C: Cell> Generation<C> {
    fn new(cell_count: usize) -> Self {
        Self { cells: std::iter::repeat_with(C::default).take(cell_count).collect(), used: Box::default() }
    }

    /// Copies `full` into a table of twice the size.
    fn after(full: &Self) -> Self {
        let mut larger = Self::new(full.cells.len() * 2);
        let mut used = 0;
        for (key, value) in full.cells.iter().filter_map(C::held) {
            let mut at = larger.start(key);
            while larger.cells[at].held().is_some() {
                at = (at + 1) & (larger.cells.len() - 1);
            }
            larger.cells[at] = C::holding(key, value);
            used += 1;
        }
        larger.used.0.store(used, Ordering::Relaxed);
        larger
    }

    #[inline]
    fn start(&self, key: u64) -> usize {
        (((key.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32) * self.cells.len() as u64) >> 32) as usize
    }

    #[inline]
    fn get(&self, key: u64) -> Option<u32> {
        let mask = self.cells.len() - 1;
        let mut at = self.start(key);
        loop {
            match self.cells[at].look(key) {
                Probe::Value(value) => return Some(value),
                Probe::Vacant | Probe::Unfinished => return None,
                Probe::Other => at = (at + 1) & mask,
            }
        }
    }

    /// Returns `false` if the table is full.
    fn put(&self, key: u64, value: u32) -> bool {
        // A table that fits in the cache stays sparse, because a second probe costs a mispredicted branch.
        let most = if self.cells.len() < SPARSE_CELLS { self.cells.len() / 4 } else { self.cells.len() / 3 * 2 };
        if self.used.0.load(Ordering::Relaxed) as usize >= most {
            return false;
        }
        let mask = self.cells.len() - 1;
        let mut at = self.start(key);
        loop {
            match self.cells[at].claim(key, value) {
                Probe::Vacant => {
                    self.used.0.fetch_add(1, Ordering::Relaxed);
                    return true;
                }
                Probe::Value(_) | Probe::Unfinished => return true,
                Probe::Other => at = (at + 1) & mask,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn product(a: u32, b: u32) -> u32 {
        a.wrapping_mul(31).wrapping_add(b)
    }

    /// Narrow pairs and wide ones, and those at the border between them.
    #[test]
    fn a_memo_agrees_with_its_function_from_all_threads() {
        let memo = PairMemo::default();
        let pair = |n: u32| match n % 3 {
            0 => (n % 300, n % 17),
            1 => (FIRST_BOUND - 2 + n % 5, n % 19),
            _ => (n % 300, (1 << SECOND_BITS) - 2 + n % 5),
        };
        std::thread::scope(|scope| {
            for thread in 0..4_u32 {
                let memo = &memo;
                scope.spawn(move || {
                    for round in 0..20_000_u32 {
                        let (a, b) = pair(round * 7 + thread);
                        assert_eq!(memo.get_or_compute(a, b, || product(a, b)), product(a, b));
                    }
                });
            }
        });
        assert_eq!(memo.get_or_compute(5, 5, || product(5, 5)), product(5, 5));
        assert_eq!(memo.get_or_compute(u32::MAX, 5, || product(u32::MAX, 5)), product(u32::MAX, 5));
    }

    /// No value is computed twice, although the table grows many times.
    #[test]
    fn one_thread_alone_never_forgets() {
        let memo = PairMemo::default();
        let pairs = || (0..40_000_u32).flat_map(|n| [(n, n % 3), (n, u32::MAX - n % 3)]);
        pairs().for_each(|(a, b)| assert_eq!(memo.get_or_compute(a, b, || product(a, b)), product(a, b)));
        pairs().for_each(|(a, b)| assert_eq!(memo.get_or_compute(a, b, || unreachable!("it is kept")), product(a, b)));
    }
}
