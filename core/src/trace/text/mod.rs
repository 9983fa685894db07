//! A trace as text.

pub(super) mod brief;
mod lines;
pub(super) mod story;
