//! Sets of events, as bits.

use smallvec::SmallVec;

/// A set of small numbers. Invariant: the last limb is not 0, so equal sets have equal limbs.
#[derive(Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Bits(SmallVec<[u64; 6]>);

impl Clone for Bits {
    #[inline]
    fn clone(&self) -> Self {
        Self(SmallVec::from_slice(&self.0))
    }
}

impl Bits {
    #[inline]
    pub(super) fn insert(&mut self, number: u32) {
        let limb = (number / u64::BITS) as usize;
        if limb >= self.0.len() {
            self.0.resize(limb + 1, 0);
        }
        self.0[limb] |= 1 << (number % u64::BITS);
    }

    pub(super) fn remove(&mut self, number: u32) {
        if let Some(limb) = self.0.get_mut((number / u64::BITS) as usize) {
            *limb &= !(1 << (number % u64::BITS));
            self.trim();
        }
    }

    #[inline]
    pub(super) fn contains(&self, number: u32) -> bool {
        self.0.get((number / u64::BITS) as usize).is_some_and(|limb| limb >> (number % u64::BITS) & 1 == 1)
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    #[inline]
    pub(super) fn unite(&mut self, other: &Self) {
        if other.0.len() > self.0.len() {
            self.0.resize(other.0.len(), 0);
        }
        self.0.iter_mut().zip(other.0.iter()).for_each(|(limb, other)| *limb |= other);
    }

    #[inline]
    pub(super) fn intersection(&self, other: &Self) -> Self {
        let mut both = self.clone();
        both.0.truncate(other.0.len());
        both.0.iter_mut().zip(other.0.iter()).for_each(|(limb, other)| *limb &= other);
        both.trim();
        both
    }

    #[inline]
    pub(super) fn without(&self, other: &Self) -> Self {
        let mut rest = self.clone();
        rest.0.iter_mut().zip(other.0.iter()).for_each(|(limb, other)| *limb &= !other);
        rest.trim();
        rest
    }

    #[inline]
    pub(super) fn is_subset(&self, other: &Self) -> bool {
        self.0.len() <= other.0.len() && self.0.iter().zip(other.0.iter()).all(|(limb, other)| limb & !other == 0)
    }

    #[inline]
    pub(super) fn intersects(&self, other: &Self) -> bool {
        self.0.iter().zip(other.0.iter()).any(|(limb, other)| limb & other != 0)
    }

    /// The numbers, ascending.
    #[inline]
    pub(super) fn iter(&self) -> impl Iterator<Item = u32> {
        let (limbs, mut read_count, mut rest) = (&self.0[..], 0, 0_u64);
        std::iter::from_fn(move || {
            while rest == 0 {
                (rest, read_count) = (*limbs.get(read_count)?, read_count + 1);
            }
            let number = (read_count as u32 - 1) * u64::BITS + rest.trailing_zeros();
            rest &= rest - 1;
            Some(number)
        })
    }

    #[inline]
    fn trim(&mut self) {
        while self.0.last() == Some(&0) {
            self.0.pop();
        }
    }
}

impl Extend<u32> for Bits {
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
