//! A system as a star: a centre, and leaves that exchange messages only with the centre.
//!
//! A state is a [`Centre`], one [`Part`] for each leaf, and the [`Budgets`] that are left. The
//! [decoupled search](crate::proof::decoupled) works on these.

use crate::system::{Diagram, FairInstance, Word};

/// The nodes of the centre, the messages between them, the history, and what the assumptions read of each leaf.
pub type Centre = u32;
/// One leaf, with the messages that are on their way to it and from it.
pub type Part = u32;
/// What a step of the centre does to one leaf that has not caused it: it sends messages, or closes a connection.
pub type Echo = u32;

/// A count for each of up to eight fault budgets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Budgets(u64);

/// The highest bit of each count. It is clear, so a subtraction can borrow it.
const SPARE_BITS: u64 = u64::from_le_bytes([0x80; Budgets::LANES]);

impl Budgets {
    pub(crate) const LANES: usize = 8;
    /// The sum of two such counts leaves the highest bit clear.
    pub(crate) const COUNT_MAX: u32 = 63;
    pub(crate) const ZERO: Self = Self(0);

    pub(crate) fn of(counts: impl Iterator<Item = u32>) -> Self {
        Self(counts.enumerate().map(|(lane, count)| u64::from(count.min(Self::COUNT_MAX + 1)) << (8 * lane)).sum())
    }

    pub(crate) fn counts(self) -> [u8; Self::LANES] {
        self.0.to_le_bytes()
    }

    pub(crate) fn plus(self, other: Self) -> Self {
        Self(self.0 + other.0)
    }

    /// Whether no count of `other` is larger.
    pub(crate) fn affords(self, other: Self) -> bool {
        ((self.0 | SPARE_BITS) - other.0) & SPARE_BITS == SPARE_BITS
    }

    pub(crate) fn minus(self, other: Self) -> Option<Self> {
        self.affords(other).then(|| Self(self.0 - other.0))
    }

    /// By how much each count is larger than that of `other`.
    pub(crate) fn beyond(self, other: Self) -> Self {
        let (own, other) = (self.counts(), other.counts());
        Self(u64::from_le_bytes(std::array::from_fn(|lane| own[lane].saturating_sub(other[lane]))))
    }
}

/// A step of a leaf, a step of the centre that takes a message of that leaf, or another step of the centre.
#[derive(Clone, Debug)]
pub struct StarMove {
    pub(crate) centre: Centre,
    /// `None` in the row of the centre.
    pub(crate) part: Option<Part>,
    /// By ascending leaf.
    pub(crate) echoes: Box<[(usize, Echo)]>,
    pub(crate) cost: Budgets,
    pub(crate) instance: FairInstance,
}

/// An instance that is enabled, whatever the other leaves are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Owed {
    pub(crate) instance: FairInstance,
    /// Whether it is a timer that waits for an answer.
    pub(crate) is_deadline: bool,
}

/// The steps of one part at a centre, or of the centre alone.
#[derive(Debug, Default)]
pub struct StarRow {
    pub(crate) moves: Vec<StarMove>,
    pub(crate) owed: Vec<Owed>,
    /// The part or the centre after a tick. `None` if something is overdue, and in asynchronous time.
    pub(crate) ticked: Option<u32>,
    /// Whether a timer waits for a node that is up.
    pub(crate) is_waiting: bool,
    /// The messages in flight in the part and the centre. Each move may copy them.
    pub(crate) flight_count: u32,
    /// Two nodes that show that this is no star: the first sends to the second, or waits for it.
    pub(crate) conflict: Option<[usize; 2]>,
}

/// When a timer that waits for a node which is up fires without a budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FreeTimeouts {
    /// It always needs the budget. The real system may be freer.
    Never,
    /// Whenever the answer needs another leaf. The real system may then be stricter.
    InDoubt,
}

/// What has happened to the parts since they [forget calls](StarSystem::forget_calls).
#[derive(Clone, Copy, Debug, Default)]
pub struct Forgetting {
    pub(crate) has_changed: bool,
    /// Whether a leaf has passed its bound on abandoned calls. What that cuts depends on the names of the calls.
    pub(crate) is_at_bound: bool,
}

/// A system that is divided into a centre and leaves. Leaves are numbered from 0.
pub trait StarSystem {
    /// The node of each leaf.
    fn leaves(&self) -> &[usize];

    /// The nodes that join the centre to remove a conflict.
    fn resolve(&self, conflict: [usize; 2]) -> Vec<usize>;

    /// A conflict that shows at the start.
    fn first_conflict(&self) -> Option<[usize; 2]>;

    /// Whether time passes in ticks.
    fn is_timed(&self) -> bool;

    /// Whether a condition of the property reads the messages in flight, which no leaf can summarise.
    fn reads_world(&self, property_ix: usize) -> bool;

    /// Whether a timer may wait for an answer.
    fn has_timeouts(&self) -> bool;

    /// From now on, parts lack the abandoned calls that the model can forget. They then have every run of the real ones,
    /// but a later call may have another name, so the runs need not replay.
    fn forget_calls(&mut self);

    /// What that has done so far.
    fn forgetting(&self) -> Forgetting;

    /// The positions of the words that [`Budgets`] stand for.
    fn lanes(&self) -> &[usize];

    /// The parts are by leaf.
    fn divide(&mut self, state: &[Word]) -> (Centre, Vec<Part>, Budgets);

    /// The inverse of [`divide`](Self::divide).
    fn join(&mut self, centre: Centre, parts: &[Part], left: Budgets) -> Box<[Word]>;

    /// The steps of a part, or else those of the centre that take no message of a leaf.
    fn row(&mut self, centre: Centre, part: Option<Part>, free: FreeTimeouts) -> StarRow;

    /// The part after an echo for its leaf.
    fn echoed(&mut self, echo: Echo, part: Part) -> Part;

    /// Whether a timer of the part or of the centre waits for an answer that may not come without other leaves.
    fn is_in_doubt(&mut self, centre: Centre, part: Option<Part>) -> bool;

    /// Whether a step in the rows so far has set a running timer again.
    fn has_renewals(&self) -> bool;

    /// The running timers that an event sets again which needs no other leaf, even if it is no step.
    fn renewed(&mut self, centre: Centre, part: Option<Part>) -> Vec<FairInstance>;

    /// Two parts of a leaf with equal readings are the same to the property.
    fn reading(&self, property_ix: usize, part: Part) -> [u32; 3];

    /// The same for two centres.
    fn reading_of_centre(&self, property_ix: usize, centre: Centre) -> Vec<u32>;

    /// Whether the model may give [`diagrams`](Self::diagrams).
    fn has_diagrams(&self) -> bool;

    /// A diagram for the condition of a property, and one for its trigger. The centre and each option of each leaf have
    /// both ends of a step, which are equal for a state.
    fn diagrams(
        &mut self,
        property_ix: usize,
        centres: [Centre; 2],
        options: &[Vec<[Part; 2]>],
    ) -> Option<Vec<Diagram>>;

    /// The leaves that may be interchangeable with the next one. Nothing is verified.
    fn exchanges(&self) -> Vec<usize>;

    /// The image under the exchange of a leaf with the next one.
    fn exchanged_centre(&mut self, centre: Centre, exchange: usize) -> Centre;

    /// The same for a part.
    fn exchanged_part(&mut self, part: Part, exchange: usize) -> Part;

    /// The number of centres so far. They include each that a step would lead to if no assumption blocked it.
    fn centre_count(&self) -> Centre;

    /// For tests: from now on, centres lack what the assumptions read of the leaves.
    fn ignore_assumed_readings(&mut self);

    /// For tests: from now on, an echo does not depend on what the assumptions read of its leaf.
    fn share_all_echoes(&mut self);

    /// The work of calling the model's code once, in steps of the full search.
    fn call_work(&self) -> u64;

    /// The size of its own tables.
    fn bytes(&self) -> usize;
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use crate::system::*;

    proptest! {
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
