//! Formatting and escaping.

pub(crate) mod document;
pub mod numbers;
pub(crate) mod shell;
pub mod style;
pub(crate) mod visible;
pub(crate) mod wrap;
pub(crate) mod xml;
