//! Formatting, escaping, and the search by words.

pub(crate) mod document;
pub(crate) mod file_kind;
#[cfg(any(feature = "commands", feature = "python"))]
pub(crate) mod log_commands;
pub(crate) mod markdown;
pub(crate) mod numbers;
pub(crate) mod ranking;
pub(crate) mod shell;
pub(crate) mod style;
pub(crate) mod visible;
pub(crate) mod wrap;
pub(crate) mod xml;
