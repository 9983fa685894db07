//! A trace as text.

pub(super) mod brief;
mod changes;
mod lines;
pub(super) mod story;
