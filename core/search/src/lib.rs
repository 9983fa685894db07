//! The searches that need nothing but the steps of a system.
//!
//! [`engine`] visits every state, and [`simulate`] takes random walks. [`endless`] verifies how a counterexample continues after
//! its last step.
//!
//! Any version may change anything here. Depend on the crate `quorate`, which exports what an author needs.

#![allow(missing_docs, reason = "this crate is no interface for users")]

pub mod endless;
pub mod engine;
pub mod simulate;

/// The `opt-level` of this crate.
pub const OPT_LEVEL: &str = env!("QUORATE_OPT_LEVEL");
