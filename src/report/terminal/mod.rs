//! The results of checks on a terminal.

pub(super) mod caveats;
pub(super) mod census;
pub(super) mod closing;
pub(super) mod code_file;
pub(super) mod detail;
#[cfg(feature = "commands")]
pub(super) mod edits;
pub(super) mod failures;
#[cfg(feature = "commands")]
mod known;
#[cfg(feature = "commands")]
pub(super) mod pass;
#[cfg(feature = "commands")]
pub(super) mod questions;
pub(super) mod single;
#[cfg(feature = "commands")]
pub(super) mod start;
#[cfg(feature = "commands")]
pub(super) mod summary;
pub(super) mod table;
mod undecided;
