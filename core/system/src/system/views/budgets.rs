//! How many faults of each kind are left, or were used?
//!
//! The decoupled search adds and compares such counts for each member of each of its sets. So all of them are one
//! integer, with one byte, a *lane*, for each budget. One operation on the integer then works on all lanes.
//!
//! # Example
//!
//! Lane 0 counts crashes, and lane 1 lost messages. One crash and two losses are left: `[1, 2]`.
//!
//! | cost | `affords` | `minus` | `beyond` |
//! |---|---|---|---|
//! | `[1, 1]` | yes | `[0, 1]` | `[0, 1]` |
//! | `[2, 0]` | no | `None` | `[0, 2]` |

/// A count for each of up to eight fault budgets. Each count is below 128, so that the highest bit of its lane is
/// clear.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Budgets(u64);

/// The highest bit of each lane. No count uses it, so a subtraction can borrow it.
const SPARE_BITS: u64 = u64::from_le_bytes([0x80; Budgets::LANES]);

impl Budgets {
    /// The number of budgets that fit.
    pub const LANES: usize = 8;
    /// The largest budget that fits. The sum of two such counts leaves the highest bit clear.
    pub const COUNT_MAX: u32 = 63;
    pub const ZERO: Self = Self(0);

    /// Packs at most [`LANES`](Self::LANES) counts, from lane 0 on. A count above [`COUNT_MAX`](Self::COUNT_MAX)
    /// becomes one more than that, which is still more than any budget affords.
    pub fn of(counts: impl Iterator<Item = u32>) -> Self {
        let mut packed = 0;
        for (lane, count) in counts.enumerate() {
            debug_assert!(lane < Self::LANES, "each budget has a lane");
            packed += u64::from(count.min(Self::COUNT_MAX + 1)) << (8 * lane);
        }
        Self(packed)
    }

    /// The counts, indexed by lane.
    pub fn counts(self) -> [u8; Self::LANES] {
        self.0.to_le_bytes()
    }

    /// The sum in each lane. Each sum must be below 128, so that it neither sets the spare bit nor carries.
    pub fn plus(self, other: Self) -> Self {
        Self(self.0 + other.0)
    }

    /// Whether no count of `other` is larger than the one here.
    ///
    /// With its spare bit set, a lane is larger than any count, so the subtraction never borrows from the next lane.
    /// The bit stays set exactly if the lane did not need it.
    pub fn affords(self, other: Self) -> bool {
        ((self.0 | SPARE_BITS) - other.0) & SPARE_BITS == SPARE_BITS
    }

    /// The difference in each lane. `None` if one would be negative.
    pub fn minus(self, other: Self) -> Option<Self> {
        self.affords(other).then(|| Self(self.0 - other.0))
    }

    /// By how much each count is larger than the one in `other`, or 0 where it is not.
    pub fn beyond(self, other: Self) -> Self {
        let own_counts = self.counts();
        let other_counts = other.counts();
        let differences = std::array::from_fn(|lane| own_counts[lane].saturating_sub(other_counts[lane]));
        Self(u64::from_le_bytes(differences))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use crate::system::*;

    proptest! {
        #![proptest_config(quorate_test_support::effort::seeded(256))]

        #[test]
        fn budgets_are_counted_lane_by_lane(pairs in prop::array::uniform8((0_u32..64, 0_u32..64)), is_less: bool) {
            let pairs = pairs.map(|(one, other)| (one, if is_less { other.min(one) } else { other }));
            let each = |count: fn(u32, u32) -> u32| pairs.map(|(one, other)| count(one, other) as u8);
            let [one, other] = [each(|one, _| one), each(|_, other| other)].map(|it| Budgets::of(it.into_iter().map(u32::from)));
            let is_enough = pairs.iter().all(|(one, other)| one >= other);
            prop_assert_eq!(one.plus(other).counts(), each(|one, other| one + other));
            prop_assert_eq!(one.beyond(other).counts(), each(u32::saturating_sub));
            prop_assert_eq!(one.minus(other).map(Budgets::counts), is_enough.then(|| each(u32::saturating_sub)));
        }
    }
}
