//! Tables for one thread.

use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;

/// Values by the order in which they were first seen.
pub type Numbered<T> = IndexSet<T, FxBuildHasher>;

/// The element at an index, after the list has grown to have one.
#[inline]
pub fn grown<T>(list: &mut Vec<T>, index: usize, new: impl FnMut() -> T) -> &mut T {
    if index >= list.len() {
        list.resize_with(index + 1, new);
    }
    &mut list[index]
}
