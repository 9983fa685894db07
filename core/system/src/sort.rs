//! A stable sort that is compiled once.
//!
//! The sorts of the standard library are compiled again for each type and comparison, at some eight kilobytes of
//! machine code each. Use them where a search spends its time, and this one elsewhere.

use std::cmp::Ordering;

use smallvec::SmallVec;

type Indexes = SmallVec<usize, 16>;

/// Like `sort`, `sort_by` and `sort_by_key`.
pub trait Arrange<T> {
    fn arrange_by(&mut self, compare: impl Fn(&T, &T) -> Ordering);

    fn arrange_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        self.arrange_by(|one, other| key(one).cmp(&key(other)));
    }

    fn arrange(&mut self)
    where
        T: Ord,
    {
        self.arrange_by(T::cmp);
    }
}

impl<T> Arrange<T> for [T] {
    fn arrange_by(&mut self, compare: impl Fn(&T, &T) -> Ordering) {
        if self.len() > 1 {
            let mut sources = sorted_indexes(self.len(), &|one, other| compare(&self[one], &self[other]));
            permute(&mut sources, &mut |one, other| self.swap(one, other));
        }
    }
}

#[inline(never)]
fn sorted_indexes(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Indexes {
    let mut indexes: Indexes = (0..count).collect();
    indexes.sort_by(|one, other| compare(*one, *other));
    indexes
}

/// Brings the item at `sources[ix]` to `ix`, cycle by cycle.
#[inline(never)]
fn permute(sources: &mut [usize], swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..sources.len() {
        let mut at = start;
        while sources[at] != start {
            swap(at, sources[at]);
            at = std::mem::replace(&mut sources[at], at);
        }
        sources[at] = at;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(quorate_test_support::damage::config())]
        #[test]
        fn agrees_with_the_stable_sort(mut items: Vec<u8>) {
            let mut expected = items.clone();
            expected.sort_by_key(|item| item % 7);
            items.arrange_by_key(|item| item % 7);
            prop_assert_eq!(items, expected);
        }
    }
}
