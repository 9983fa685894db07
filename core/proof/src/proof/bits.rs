//! How do the reductions store and compare sets of small numbers, such as the messages in flight, without allocating?
//!
//! A set is a row of bits, in *limbs* of 64. The number `n` is the bit `n % 64` of the limb `n / 64`. The first six
//! limbs are `low`, and are part of the value. Only a set with a number from 384 on has `high` limbs, on the heap:
//!
//! ```text
//! {0, 2, 65}    low: [0b101, 0b10, 0, 0, 0, 0]    high: []
//! {0, 449}      low: [0b1, 0, 0, 0, 0, 0]         high: [0, 0b10]
//! ```
//!
//! A missing limb counts as 0, and the last high limb is never 0. So each set has one representation, and equality and
//! hashes can use the limbs as they are.

use std::hash::{Hash, Hasher};

/// The limbs that each set has. Operations on them need no branch and no allocation.
const LOW_LIMBS: usize = 6;

/// A set of small numbers.
#[derive(Debug, Default, Eq)]
pub(super) struct Bits {
    /// The limbs of the numbers below `64 * LOW_LIMBS`.
    low: [u64; LOW_LIMBS],
    /// The further limbs. Invariant: the last one is not 0, so equal sets have equal limbs.
    high: Box<[u64]>,
}

// The derived `Clone` and `PartialEq` call the C library even for an empty slice.
impl Clone for Bits {
    #[inline]
    fn clone(&self) -> Self {
        Self { low: self.low, high: if self.high.is_empty() { Box::default() } else { self.high.clone() } }
    }
}

impl PartialEq for Bits {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        is_zero(combined(self.low, other.low, |one, other| one ^ other)) && self.high.iter().eq(&other.high)
    }
}

impl Hash for Bits {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        for limb in &self.low {
            hasher.write_u64(*limb);
        }
        for limb in &self.high {
            hasher.write_u64(*limb);
        }
    }
}

impl Bits {
    /// Adds a number. A new last limb gets its bit, so it is not 0.
    #[inline]
    pub(super) fn insert(&mut self, number: u32) {
        let (index, bit) = limb_and_bit(number);

        if let Some(limb) = self.low.get_mut(index) {
            *limb |= bit;
        } else {
            self.grown(index + 1 - LOW_LIMBS)[index - LOW_LIMBS] |= bit;
        }
    }

    /// Removes a number if the set has it, and then the high limbs at the end that have become 0.
    #[inline]
    pub(super) fn remove(&mut self, number: u32) {
        let (index, bit) = limb_and_bit(number);

        if let Some(limb) = self.low.get_mut(index) {
            *limb &= !bit;
        } else if let Some(limb) = self.high.get_mut(index - LOW_LIMBS) {
            *limb &= !bit;
            self.high = trimmed(std::mem::take(&mut self.high).into_vec());
        }
    }

    #[inline]
    pub(super) fn contains(&self, number: u32) -> bool {
        let (index, bit) = limb_and_bit(number);

        self.limb(index).is_some_and(|limb| limb & bit != 0)
    }

    /// Whether the set has no number. A set with a high limb has one, because its last limb is not 0.
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        is_zero(self.low) && self.high.is_empty()
    }

    /// Adds all numbers of `other`.
    #[inline]
    pub(super) fn unite(&mut self, other: &Self) {
        self.low = combined(self.low, other.low, |one, other| one | other);
        if !other.high.is_empty() {
            self.unite_high(&other.high);
        }
    }

    /// Adds the numbers in the high limbs of another set. That is rare, so it stays out of the callers' loops.
    #[inline(never)]
    fn unite_high(&mut self, high: &[u64]) {
        for (limb, other) in self.grown(high.len()).iter_mut().zip(high) {
            *limb |= other;
        }

        debug_assert_ne!(self.high.last(), Some(&0));
    }

    /// The numbers that are in both sets.
    #[inline]
    pub(super) fn intersection(&self, other: &Self) -> Self {
        self.subset(other, |one, other| one & other)
    }

    /// The numbers of this set that are not in `other`.
    #[inline]
    pub(super) fn without(&self, other: &Self) -> Self {
        self.subset(other, |one, other| one & !other)
    }

    /// Whether `other` has each number of this set. A set with more high limbs has a number beyond all of `other`,
    /// because its last limb is not 0.
    #[inline]
    pub(super) fn is_subset(&self, other: &Self) -> bool {
        is_zero(combined(self.low, other.low, |one, other| one & !other))
            && self.high.len() <= other.high.len()
            && self.high.iter().zip(&other.high).all(|(limb, other)| limb & !other == 0)
    }

    /// Whether the sets have a number in common. It cannot be in a limb that only one of them has.
    #[inline]
    pub(super) fn intersects(&self, other: &Self) -> bool {
        !is_zero(combined(self.low, other.low, |one, other| one & other))
            || self.high.iter().zip(&other.high).any(|(limb, other)| limb & other != 0)
    }

    /// The numbers, ascending.
    #[inline]
    pub(super) fn iter(&self) -> impl Iterator<Item = u32> {
        let mut read_count = 0;
        // The bits of the last limb that was read, without those that were returned.
        let mut rest = 0_u64;

        std::iter::from_fn(move || {
            while rest == 0 {
                rest = self.limb(read_count)?;
                read_count += 1;
            }

            // Take the lowest bit, and clear it.
            let number = (read_count as u32 - 1) * u64::BITS + rest.trailing_zeros();
            rest &= rest - 1;
            Some(number)
        })
    }

    /// The limb with this index, counted over the low and then the high ones. `None` beyond the last.
    #[inline]
    fn limb(&self, index: usize) -> Option<u64> {
        self.low.get(index).or_else(|| self.high.get(index - LOW_LIMBS)).copied()
    }

    /// The subset whose limbs are `kept(own, other)`. That must set no bit which `own` lacks, so the result needs no
    /// more limbs than this set has.
    #[inline]
    fn subset(&self, other: &Self, kept: impl Fn(u64, u64) -> u64) -> Self {
        let pairs = self.high.iter().zip(other.high.iter().chain(std::iter::repeat(&0)));
        let high = pairs.map(|(one, other)| kept(*one, *other));
        let high = if self.high.is_empty() { Box::default() } else { trimmed(high.collect()) };

        Self { low: combined(self.low, other.low, kept), high }
    }

    /// Pads the high limbs with zeros until there are at least `count`, and returns them. The caller must set a bit in
    /// a new last limb.
    #[inline(never)]
    fn grown(&mut self, count: usize) -> &mut [u64] {
        if count > self.high.len() {
            self.high = (0..count).map(|index| self.high.get(index).copied().unwrap_or(0)).collect();
        }

        &mut self.high
    }
}

/// The index of the limb that has a number, and the mask of its bit in that limb.
#[inline]
fn limb_and_bit(number: u32) -> (usize, u64) {
    ((number / u64::BITS) as usize, 1 << (number % u64::BITS))
}

/// Combines the low limbs of two sets, pair by pair.
#[inline]
fn combined(one: [u64; LOW_LIMBS], other: [u64; LOW_LIMBS], combine: impl Fn(u64, u64) -> u64) -> [u64; LOW_LIMBS] {
    std::array::from_fn(|index| combine(one[index], other[index]))
}

/// Whether all limbs are 0. It reads all of them, so that it needs no branch.
#[inline]
fn is_zero(limbs: [u64; LOW_LIMBS]) -> bool {
    limbs.iter().fold(0, |sum, limb| sum | limb) == 0
}

/// Makes valid high limbs: it drops those at the end that are 0.
fn trimmed(mut limbs: Vec<u64>) -> Box<[u64]> {
    while limbs.last() == Some(&0) {
        limbs.pop();
    }

    limbs.into()
}

impl Extend<u32> for Bits {
    #[inline]
    fn extend<T: IntoIterator<Item = u32>>(&mut self, numbers: T) {
        // `for_each` lets a chained or flattened iterator run its own loops, which is faster than `for`.
        numbers.into_iter().for_each(|number| self.insert(number));
    }
}

impl FromIterator<u32> for Bits {
    fn from_iter<T: IntoIterator<Item = u32>>(numbers: T) -> Self {
        let mut bits = Self::default();
        bits.extend(numbers);
        bits
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::btree_set;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn bits_are_a_set(one in btree_set(0_u32..600, 0..6), other in btree_set(0_u32..600, 0..6)) {
            let other = &other | &one.iter().copied().step_by(2).collect();
            let mut left = Bits::from_iter(one.iter().copied());
            let right = Bits::from_iter(other.iter().copied());
            prop_assert!(left.iter().eq(one.iter().copied()));
            prop_assert_eq!(left.intersection(&right), Bits::from_iter(&one & &other));
            prop_assert_eq!(left.without(&right), Bits::from_iter(&one - &other));
            prop_assert_eq!(left.is_subset(&right), one.is_subset(&other));
            prop_assert_eq!(left.intersects(&right), !one.is_disjoint(&other));
            left.unite(&right);
            prop_assert_eq!(&left, &Bits::from_iter(&one | &other));
            other.iter().for_each(|number| left.remove(*number));
            prop_assert_eq!(left, Bits::from_iter(&one - &other));
        }
    }
}
