//! A user's helpers.

/// The number of ordered pairs.
pub(super) fn pairs<T>(items: &[T]) -> usize {
    items.len() * items.len()
}
