//! What two lists have in common.

use similar::DiffTag;
use similar::algorithms::{Capture, myers};

/// The index pairs of a longest common subsequence, ascending. It takes memory in proportion to the lists.
pub fn common<T: PartialEq>(old: &[T], new: &[T]) -> Vec<(usize, usize)> {
    let mut capture = Capture::new();
    // The usual entry has heuristics, with which the result need not be the longest.
    let Ok(()) = myers::diff_deadline_raw(&mut capture, old, 0..old.len(), new, 0..new.len(), None);
    let equal = capture.ops().iter().filter(|op| op.tag() == DiffTag::Equal);
    equal.flat_map(|op| op.old_range().zip(op.new_range())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A table of all pairs would take 300 GB.
    #[test]
    fn long_lists_are_aligned() {
        let old: Vec<usize> = (0..200_000).collect();
        let new: Vec<usize> = (1..=200_000).collect();
        assert!(common(&old, &new).into_iter().eq((1..200_000).zip(0..)));
    }
}
