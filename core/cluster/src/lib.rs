//! Actors, their network, their faults and their time as a transition system.
//!
//! An author implements [`model`], or wraps production code with [`machine`], or describes a protocol at run time with
//! [`dynamic`]. [`behaviour`] puts each of those behind numbers, so that [`cluster`], which has the rules, is compiled once.
//!
//! Any version may change anything here. Depend on the crate `quorate`, which exports what an author needs.

#![allow(missing_docs, reason = "only `model` and `machine` are an interface for users")]

pub mod adapted;
pub mod behaviour;
pub mod cluster;
pub mod debug_text;
pub mod dynamic;
mod error;
mod label_macro;
#[warn(missing_docs)]
pub mod machine;
#[warn(missing_docs)]
pub mod model;
pub mod renamed;

/// The `opt-level` of this crate.
pub const OPT_LEVEL: &str = env!("QUORATE_OPT_LEVEL");

// The macros refer to this name.
pub use stateright::actor::Actor;
