//! Small sets and maps that compile quickly.

/// Builds a collection by inserting one item after the other.
///
/// `collect` and `from` compile a whole sorting algorithm for each `BTreeMap` that they build, and for each type of
/// `BTreeSet`. The few items of a protocol's state are inserted as quickly as they are sorted.
pub trait Gather: IntoIterator + Sized {
    /// Inserts all items into an empty collection, in the place of [`Iterator::collect`].
    #[inline]
    fn gather<C: Default + Extend<Self::Item>>(self) -> C {
        let mut all = C::default();
        all.extend(self);
        all
    }
}

impl<I: IntoIterator> Gather for I {}
