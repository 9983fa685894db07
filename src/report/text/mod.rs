//! Formatting and escaping.

pub(super) mod document;
pub mod numbers;
pub mod style;
pub(super) mod visible;
pub(super) mod wrap;
pub(super) mod xml;
