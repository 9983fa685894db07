//! The interface between models and searches, and the tools that both sides share.
//!
//! Start with [`system`]: a state is a vector of integers, and a system lists the successors of each. [`store`] gives values
//! their numbers. The other modules are small, and know nothing of systems.
//!
//! Any version may change anything here. Depend on the crate `quorate`, which exports what an author needs.

#![allow(missing_docs, reason = "this crate is no interface for users")]

pub mod cancel;
pub mod components;
pub mod exit;
pub mod hash_maps;
pub mod memory;
pub mod nearest;
pub mod parallel;
mod public_error;
pub mod refusal;
pub mod rng;
pub mod running;
pub mod sort;
pub mod store;
pub mod subsequence;
pub mod system;
pub mod traversal;
pub mod wrap;

/// The `opt-level` of this crate.
pub const OPT_LEVEL: &str = env!("QUORATE_OPT_LEVEL");
