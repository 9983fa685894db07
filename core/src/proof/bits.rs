//! Sets of small numbers, as bits.

use std::hash::{Hash, Hasher};

/// The limbs that each set has. Operations on them need no branch and no allocation.
const LOW_LIMBS: usize = 6;

/// A set of small numbers.
#[derive(Debug, Default, Eq)]
pub(super) struct Bits {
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
        self.low.iter().chain(&self.high).for_each(|limb| hasher.write_u64(*limb));
    }
}

impl Bits {
    #[inline]
    pub(super) fn insert(&mut self, number: u32) {
        let (index, bit) = place(number);
        if let Some(limb) = self.low.get_mut(index) {
            *limb |= bit;
        } else {
            self.grown(index + 1 - LOW_LIMBS)[index - LOW_LIMBS] |= bit;
        }
    }

    #[inline]
    pub(super) fn remove(&mut self, number: u32) {
        let (index, bit) = place(number);
        if let Some(limb) = self.low.get_mut(index) {
            *limb &= !bit;
        } else if let Some(limb) = self.high.get_mut(index - LOW_LIMBS) {
            *limb &= !bit;
            self.high = trimmed(std::mem::take(&mut self.high).into_vec());
        }
    }

    #[inline]
    pub(super) fn contains(&self, number: u32) -> bool {
        let (index, bit) = place(number);
        self.limb(index).is_some_and(|limb| limb & bit != 0)
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        is_zero(self.low) && self.high.is_empty()
    }

    #[inline]
    pub(super) fn unite(&mut self, other: &Self) {
        self.low = combined(self.low, other.low, |one, other| one | other);
        if !other.high.is_empty() {
            self.unite_high(&other.high);
        }
    }

    #[inline(never)]
    fn unite_high(&mut self, high: &[u64]) {
        self.grown(high.len()).iter_mut().zip(high).for_each(|(limb, other)| *limb |= other);
    }

    #[inline]
    pub(super) fn intersection(&self, other: &Self) -> Self {
        self.part(other, |one, other| one & other)
    }

    #[inline]
    pub(super) fn without(&self, other: &Self) -> Self {
        self.part(other, |one, other| one & !other)
    }

    #[inline]
    pub(super) fn is_subset(&self, other: &Self) -> bool {
        is_zero(combined(self.low, other.low, |one, other| one & !other))
            && self.high.len() <= other.high.len()
            && self.high.iter().zip(&other.high).all(|(limb, other)| limb & !other == 0)
    }

    #[inline]
    pub(super) fn intersects(&self, other: &Self) -> bool {
        !is_zero(combined(self.low, other.low, |one, other| one & other))
            || self.high.iter().zip(&other.high).any(|(limb, other)| limb & other != 0)
    }

    /// The numbers, ascending.
    #[inline]
    pub(super) fn iter(&self) -> impl Iterator<Item = u32> {
        let (mut read_count, mut rest) = (0, 0_u64);
        std::iter::from_fn(move || {
            while rest == 0 {
                (rest, read_count) = (self.limb(read_count)?, read_count + 1);
            }
            let number = (read_count as u32 - 1) * u64::BITS + rest.trailing_zeros();
            rest &= rest - 1;
            Some(number)
        })
    }

    #[inline]
    fn limb(&self, index: usize) -> Option<u64> {
        self.low.get(index).or_else(|| self.high.get(index - LOW_LIMBS)).copied()
    }

    /// A subset, with the bits that `kept` keeps of each limb.
    #[inline]
    fn part(&self, other: &Self, kept: impl Fn(u64, u64) -> u64) -> Self {
        let pairs = self.high.iter().zip(other.high.iter().chain(std::iter::repeat(&0)));
        let high = pairs.map(|(one, other)| kept(*one, *other));
        let high = if self.high.is_empty() { Box::default() } else { trimmed(high.collect()) };
        Self { low: combined(self.low, other.low, kept), high }
    }

    /// The high limbs, with at least this many.
    #[inline(never)]
    fn grown(&mut self, count: usize) -> &mut [u64] {
        if count > self.high.len() {
            self.high = (0..count).map(|index| self.high.get(index).copied().unwrap_or(0)).collect();
        }
        &mut self.high
    }
}

/// The index of the limb of a number, and its bit.
#[inline]
fn place(number: u32) -> (usize, u64) {
    ((number / u64::BITS) as usize, 1 << (number % u64::BITS))
}

#[inline]
fn combined(one: [u64; LOW_LIMBS], other: [u64; LOW_LIMBS], combine: impl Fn(u64, u64) -> u64) -> [u64; LOW_LIMBS] {
    std::array::from_fn(|index| combine(one[index], other[index]))
}

#[inline]
fn is_zero(limbs: [u64; LOW_LIMBS]) -> bool {
    limbs.iter().fold(0, |sum, limb| sum | limb) == 0
}

fn trimmed(mut limbs: Vec<u64>) -> Box<[u64]> {
    while limbs.last() == Some(&0) {
        limbs.pop();
    }
    limbs.into()
}

impl Extend<u32> for Bits {
    #[inline]
    fn extend<T: IntoIterator<Item = u32>>(&mut self, numbers: T) {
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
        #[test]
        fn bits_are_a_set(one in btree_set(0_u32..600, 0..6), other in btree_set(0_u32..600, 0..6)) {
            let other = &other | &one.iter().copied().step_by(2).collect();
            let (mut left, right) = (Bits::from_iter(one.iter().copied()), Bits::from_iter(other.iter().copied()));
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
