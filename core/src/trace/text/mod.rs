//! A trace as text.

pub(super) mod brief;
pub(super) mod kinds;
mod lines;
pub(super) mod setting;
pub(super) mod story;
