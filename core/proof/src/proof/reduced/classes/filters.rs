//! How are the classes of the messages of one channel stored and combined?
//!
//! A *channel* has the messages from one node to another, and the *place* of a message is its index there. A *filter*
//! maps each place to the first place of its class, or to [`DEAD`] if the message has no effect. A place beyond the end
//! of a filter is a class of its own, so a filter stays valid when the channel gets new messages.
//!
//! # Example
//!
//! ```text
//! place            0     1     2     3
//! one filter       0     0     DEAD  DEAD    0 and 1 are alike, 2 and 3 have no effect
//! another one      0     0     0     DEAD    0, 1 and 2 are alike
//! their meet       0     0     2     DEAD
//! ```
//!
//! The *meet* merges or drops only what both filters do, so it is valid wherever either is.

use quorate_system::store::Numbered;
use rustc_hash::FxHashMap;

/// The number of a distinct filter.
pub(super) type FilterId = u32;

/// What the messages of a class have in common. Places with equal labels are in one class.
pub(super) type ClassLabel = (u32, u32);

/// In a filter: the message has no effect.
pub(super) const DEAD: u32 = u32::MAX;
/// The label of the messages that have no effect.
pub(super) const DEAD_LABEL: ClassLabel = (DEAD, DEAD);
/// The empty filter, which merges and drops nothing.
pub(super) const IDENTITY: FilterId = 0;

/// All filters, by number.
#[derive(Clone)]
pub(super) struct FilterTable {
    /// The first filter is [`IDENTITY`].
    filters: Numbered<Box<[u32]>>,
    /// The meet of each pair of different filters so far.
    meets: FxHashMap<(FilterId, FilterId), FilterId>,
    work: u64,
}

impl FilterTable {
    pub(super) fn new() -> Self {
        Self { filters: Numbered::from_iter([Box::default()]), meets: FxHashMap::default(), work: 0 }
    }

    /// Returns a filter, indexed by place.
    #[inline]
    pub(super) fn places(&self, filter: FilterId) -> &[u32] {
        &self.filters[filter as usize]
    }

    /// Returns the first place in the class of `place`, or [`DEAD`].
    #[inline]
    pub(super) fn first_place(&self, filter: FilterId, place: u32) -> u32 {
        self.places(filter).get(place as usize).copied().unwrap_or(place)
    }

    /// Returns the filter in which places with equal labels are one class, and those with [`DEAD_LABEL`] are dropped.
    pub(super) fn add(&mut self, labels: &[ClassLabel]) -> FilterId {
        self.work += labels.len() as u64 / 2;

        let mut first_places = FxHashMap::default();
        let mut filter = Vec::with_capacity(labels.len());
        for (place, label) in (0..).zip(labels) {
            let first = if *label == DEAD_LABEL { DEAD } else { *first_places.entry(*label).or_insert(place) };
            filter.push(first);
        }
        self.filters.insert_full(filter.into()).0 as FilterId
    }

    /// Returns the filter that merges or drops only what both filters do.
    ///
    /// A place is labelled with its two classes. So two places stay together only if both filters agree, and the label
    /// is [`DEAD_LABEL`] only if both drop the message. The result ends where the shorter filter does.
    pub(super) fn meet(&mut self, one: FilterId, other: FilterId) -> FilterId {
        if one == other {
            return one;
        }
        if let Some(met) = self.meets.get(&(one, other)) {
            return *met;
        }

        let labels: Vec<_> = self.places(one).iter().copied().zip(self.places(other).iter().copied()).collect();
        let met = self.add(&labels);
        self.meets.insert((one, other), met);
        met
    }

    /// Returns the work so far, in steps of the full search.
    pub(super) fn work(&self) -> u64 {
        self.work
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.filters.len() * 128 + self.meets.capacity() * 16
    }
}
