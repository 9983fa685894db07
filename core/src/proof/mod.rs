//! The reductions: searches that prove properties on fewer states than the full search.

pub mod commuting;
pub mod decoupled;
pub(crate) mod reduced;
