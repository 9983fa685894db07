//! State keys: mixing for an even distribution, and their order.

use super::packing::MARK;

/// A key of `N` limbs.
pub(super) type Key<const N: usize> = [u64; N];

/// Evaluates an expression with one of the [limb counts](super::packing::LIMB_COUNTS) as a constant.
macro_rules! for_limb_count {
    ($count:expr, $name:ident => $body:expr) => {
        for_limb_count!($count, $name => $body; 1 2 4 8 32)
    };
    ($count:expr, $name:ident => $body:expr; $($supported:literal)*) => {
        match $count {
            $($supported => {
                const $name: usize = $supported;
                $body
            })*
            _ => unreachable!("keys come in the widths of LIMB_COUNTS"),
        }
    };
}

pub(super) use for_limb_count;

/// The shards that one process of a search owns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Share {
    pub(super) process_ix: usize,
    pub(super) process_count: usize,
}

impl Share {
    pub(super) const ALL: Self = Self { process_ix: 0, process_count: 1 };

    pub(super) fn shards(self) -> std::ops::Range<usize> {
        let start = |process_ix: usize| process_ix * SHARD_COUNT / self.process_count;
        start(self.process_ix)..start(self.process_ix + 1)
    }
}

/// Number of shards of the visited set.
pub(super) const SHARD_COUNT: usize = 1 << SHARD_BITS;
const SHARD_BITS: u32 = 6;
/// The low bits of a mixed key that locate it: the shard, above the place within it.
pub(super) const INDEX_BITS: u32 = SHARD_BITS + u32::BITS;
const INDEX_MASK: u64 = (1 << INDEX_BITS) - 1;

/// A key with more limbs.
pub(super) fn padded<const N: usize>(limbs: &[u64]) -> Key<N> {
    let mut key = [0; N];
    key[..limbs.len()].copy_from_slice(limbs);
    key
}

/// The key without its mark.
#[inline]
pub(super) fn unmarked<const N: usize>(marked: &Key<N>) -> Key<N> {
    let mut key = *marked;
    key[0] &= !MARK;
    key
}

/// The shard of a mixed key.
#[inline]
pub(super) fn shard_of<const N: usize>(mixed: &Key<N>) -> usize {
    ((mixed[0] & INDEX_MASK) >> u32::BITS) as usize
}

/// The place of a mixed key in its shard, as a share of 2^32.
#[inline]
pub(super) fn place_of<const N: usize>(mixed: &Key<N>) -> u32 {
    mixed[0] as u32
}

/// The bits of a mixed key's first limb above the shard and place.
#[inline]
pub(super) fn rest_of<const N: usize>(mixed: &Key<N>) -> u64 {
    (mixed[0] & !MARK) >> INDEX_BITS
}

/// Puts the first limb of a mixed key together again.
pub(super) fn first_limb(shard: usize, place: u32, rest: u64) -> u64 {
    rest << INDEX_BITS | (shard as u64) << u32::BITS | u64::from(place)
}

/// Odd, and each times its inverse is 1 modulo 2^38.
const FACTORS: [u64; 2] = [0x9E37_79B9_7F4A_7C15 & INDEX_MASK, 0xD6E8_FEB8_6659_FD93 & INDEX_MASK];
const INVERSES: [u64; 2] = [inverse(FACTORS[0]), inverse(FACTORS[1])];

/// Newton's iteration: each step doubles the number of right bits.
const fn inverse(factor: u64) -> u64 {
    let mut inverse = factor;
    let mut step = 0;
    while step < 6 {
        inverse = inverse.wrapping_mul(2_u64.wrapping_sub(factor.wrapping_mul(inverse)));
        step += 1;
    }
    inverse & INDEX_MASK
}

/// Hashes all bits of a key into its low bits, leaving the rest and the mark unchanged. This is a bijection, and
/// [`unmix`] is its inverse.
///
/// A key and the same key with more limbs of zeros have the same mixed low bits.
#[inline]
pub(super) fn mix<const N: usize>(key: &Key<N>) -> Key<N> {
    let index = key[0].wrapping_add(spread(key)).wrapping_mul(FACTORS[0]) & INDEX_MASK;
    with_index(key, (index ^ index >> (INDEX_BITS / 2)).wrapping_mul(FACTORS[1]))
}

/// Recovers the key that [`mix`] has scrambled.
#[inline]
pub(super) fn unmix<const N: usize>(mixed: &Key<N>) -> Key<N> {
    let index = mixed[0].wrapping_mul(INVERSES[1]) & INDEX_MASK;
    with_index(mixed, (index ^ index >> (INDEX_BITS / 2)).wrapping_mul(INVERSES[0]).wrapping_sub(spread(mixed)))
}

#[inline]
fn with_index<const N: usize>(key: &Key<N>, index: u64) -> Key<N> {
    let mut other = *key;
    other[0] = key[0] & !INDEX_MASK | index & INDEX_MASK;
    other
}

/// A hash of all bits except the index.
#[inline]
fn spread<const N: usize>(key: &Key<N>) -> u64 {
    let mut sum = rest_of(key).wrapping_mul(0xA076_1D64_78BD_642F);
    let mut factor = 0xE703_7ED1_A0B4_28DB_u64;
    for limb in &key[1..] {
        // The shift lets the high bits of a limb reach all of the hash.
        sum = sum.wrapping_add((limb ^ limb >> u32::BITS).wrapping_mul(factor));
        factor = factor.wrapping_mul(0x8EBC_6AF0_9C88_C6E3);
    }
    sum >> (u64::BITS - INDEX_BITS)
}

/// The key as a number: its high limbs, highest first, and the two lowest together, which needs no branch to compare.
#[inline]
fn number<const N: usize>(key: &Key<N>) -> (impl Iterator<Item = &u64>, u128) {
    let low = u128::from(if N > 1 { key[1] } else { 0 }) << u64::BITS | u128::from(key[0] & !MARK);
    (key[N.min(2)..].iter().rev(), low)
}

/// Compares keys as numbers, whatever their marks.
#[inline]
pub(super) fn is_less<const N: usize>(one: &Key<N>, other: &Key<N>) -> bool {
    let (high, low) = number(one);
    let (other_high, other_low) = number(other);
    if N > 2 { high.cmp(other_high).then(low.cmp(&other_low)).is_lt() } else { low < other_low }
}

/// Sorts keys as numbers, whatever their marks.
#[inline(never)]
pub(super) fn sort<const N: usize>(keys: &mut [Key<N>]) {
    if const { N == 1 } {
        keys.as_flattened_mut().sort_unstable_by_key(|limb| limb << 1);
    } else if const { N == 2 } {
        keys.sort_unstable_by_key(|key| number(key).1);
    } else {
        keys.sort_unstable_by(|one, other| is_less(other, one).cmp(&is_less(one, other)));
    }
}

/// The bits in which two keys differ.
#[inline]
pub(super) fn xor<const N: usize>(mut one: Key<N>, other: &Key<N>) -> Key<N> {
    for limb in 0..N {
        one[limb] ^= other[limb];
    }
    one
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn mixing_can_be_undone(key in any::<[u64; 4]>()) {
            prop_assert_eq!(unmix(&mix(&key)), key);
            prop_assert_eq!(unmix(&mix(&[key[0]])), [key[0]]);
            let [narrow] = mix(&[key[0]]);
            prop_assert_eq!(mix(&[key[0], 0, 0, 0]), [narrow, 0, 0, 0]);
            prop_assert_eq!(first_limb(shard_of(&[narrow]), place_of(&[narrow]), rest_of(&[narrow])), narrow & !MARK);
        }

        #[test]
        fn wide_keys_are_sorted_as_numbers(mut keys in prop::collection::vec(prop::array::uniform4(0_u64..3), 0..99)) {
            keys.iter_mut().step_by(2).for_each(|key| key[0] |= MARK);
            sort(&mut keys);
            prop_assert!(keys.is_sorted_by_key(|key| (key[3], key[2], key[1], key[0] & !MARK)));
        }
    }

    #[test]
    fn neighbouring_keys_spread_over_the_shards() {
        for shift in [0, 20, 38, 46] {
            let mut counts = [0; SHARD_COUNT];
            (0..64_000_u64).for_each(|n| counts[shard_of(&mix(&[n << shift]))] += 1);
            assert!(counts.iter().all(|count| (800..1_200).contains(count)), "{shift}: {counts:?}");
        }
    }
}
