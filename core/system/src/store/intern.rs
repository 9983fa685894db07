//! Interning: one number for each distinct value.

use std::borrow::Borrow;
use std::hash::{Hash, Hasher};

use rustc_hash::FxHasher;

use super::index::Index;
use super::table::Table;

/// Assigns dense numbers from 0 to distinct values. Lookup by number is lock-free.
///
/// Identity is decided by `Eq`, never by the hash alone. Each value is stored once. An `IndexSet` would keep the values
/// behind the insertion lock, which every reader would then have to take.
#[derive(Debug)]
pub struct Interner<T> {
    values: Table<T>,
    index: Index,
}

/// A hash for the [`Index`], which needs well-mixed high bits.
#[inline]
pub(crate) fn hash_of<T: Hash + ?Sized>(value: &T) -> u32 {
    (long_hash_of(value) >> u32::BITS) as u32
}

/// A hash whose high half is `hash_of`.
#[inline]
pub fn long_hash_of<T: Hash + ?Sized>(value: &T) -> u64 {
    let mut hasher = FxHasher::default();
    value.hash(&mut hasher);
    long_hash_from(&hasher)
}

/// The [long hash](long_hash_of) of what a hasher has been given.
#[inline]
pub fn long_hash_from(hasher: &FxHasher) -> u64 {
    hasher.finish().wrapping_mul(0x9E37_79B9_7F4A_7C15)
}

impl<T> Default for Interner<T> {
    #[inline(never)]
    fn default() -> Self {
        Self { values: Table::default(), index: Index::default() }
    }
}

impl<T: Eq + Hash> Interner<T> {
    /// The number of `value`, a new one if it was not seen before.
    ///
    /// # Panics
    /// At 2^32 - 1 distinct values. Memory runs out long before that.
    pub fn intern(&self, value: T) -> u32 {
        self.intern_anew(value).0
    }

    /// Like [`intern`](Self::intern), but also returns whether the value is new.
    ///
    /// # Panics
    /// As [`intern`](Self::intern).
    pub fn intern_anew(&self, value: T) -> (u32, bool) {
        let put = |number, value| self.values.set(number as usize, value);
        self.index.intern(hash_of(&value), value, |number, value| self.get(number) == value, put)
    }

    /// Interns a borrowed value. It is converted to an owned one only if it is new.
    ///
    /// # Panics
    /// As [`intern`](Self::intern).
    pub fn intern_like<'a, Q: Eq + Hash + ?Sized>(&self, like: &'a Q) -> u32
    where
        T: Borrow<Q> + From<&'a Q>,
    {
        let put = |number, like| self.values.set(number as usize, T::from(like));
        self.index.intern(hash_of(like), like, |number, like| self.get(number).borrow() == *like, put).0
    }

    /// Stores a value that the caller finds by other means, and will never intern.
    pub fn add_unindexed(&self, value: T) -> u32 {
        let number = self.index.next_number();
        self.values.set(number as usize, value);
        number
    }

    /// Interns several values. Returns each number and whether the value is new.
    ///
    /// # Panics
    /// As [`intern`](Self::intern).
    pub fn intern_all(&self, values: Vec<T>) -> Vec<(u32, bool)> {
        values.into_iter().map(|value| self.intern_anew(value)).collect()
    }

    /// The value with the given number.
    ///
    /// # Panics
    /// If this interner never gave out `number`.
    pub fn get(&self, number: u32) -> &T {
        self.values.get(number as usize).expect("numbers come from this interner")
    }

    /// The value with the number 0.
    pub fn first(&self) -> Option<&T> {
        self.values.get(0)
    }

    /// Number of distinct values.
    pub fn len(&self) -> usize {
        self.index.len()
    }

    /// Whether there is no value yet.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Size of the table and its index in bytes, excluding heap memory owned by the values.
    pub fn bytes(&self) -> usize {
        self.values.bytes() + self.index.bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_values_have_equal_numbers_from_all_threads() {
        let interner = Interner::default();
        let numbers: Vec<Vec<u32>> = std::thread::scope(|scope| {
            let workers: Vec<_> = (0..4)
                .map(|_| scope.spawn(|| (0..5_000).map(|n| interner.intern(format!("v{}", n % 700))).collect()))
                .collect();
            workers.into_iter().map(|worker| worker.join().unwrap()).collect()
        });
        assert_eq!(interner.len(), 700);
        for column in numbers {
            for (n, number) in column.into_iter().enumerate() {
                assert_eq!(interner.get(number), &format!("v{}", n % 700));
            }
        }
    }

    #[test]
    fn borrowed_and_owned_values_share_a_number() {
        let interner: Interner<Box<[u32]>> = Interner::default();
        let number = interner.intern([1, 2].into());
        assert_eq!(interner.intern_like(&[1, 2][..]), number);
        let other = interner.intern_like(&[2, 1][..]);
        assert_eq!(interner.intern([2, 1].into()), other);
        assert_eq!((interner.get(other).to_vec(), interner.len()), (vec![2, 1], 2));
    }

    /// Distinct values with the same hash get distinct numbers.
    #[test]
    fn hash_collisions_are_resolved() {
        #[derive(Debug, PartialEq, Eq)]
        struct Alike(u32);
        impl Hash for Alike {
            fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
                state.write_u32(7);
            }
        }
        let interner = Interner::default();
        let numbers = |values: [u32; 3]| interner.intern_all(values.map(Alike).into());
        assert_eq!(numbers([5, 6, 5]), [(0, true), (1, true), (0, false)]);
        assert_eq!(numbers([6, 7, 5]), [(1, false), (2, true), (0, false)]);
        assert_eq!(interner.intern(Alike(6)), 1);
    }
}
