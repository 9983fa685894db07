//! Unmodified stateright models as transition systems. [`foreign`] describes their forms.
//!
//! Any version may change anything here. Depend on the crate `quorate`, which exports what an author needs.

#![allow(missing_docs, reason = "this crate is no interface for users")]

pub mod foreign;

/// The `opt-level` of this crate.
pub const OPT_LEVEL: &str = env!("QUORATE_OPT_LEVEL");
