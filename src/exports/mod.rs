//! The public modules whose items the engine defines, and the hidden one. `quorate-protocol` has those that a protocol needs.
//!
//! The engine has more public items than an author needs, because this crate calls them. So each module here lists its
//! names one by one. `tests/commands/exports.rs` compares all public names with `tests/commands/exports.txt`.

#[cfg(feature = "commands")]
mod main_macro;
pub mod private;

/// The exit codes of the command line.
pub mod exit {
    pub use quorate_core::exit::Exit;
}

/// Adds properties of steps and of runs to a stateright model without actors.
///
/// [`model_entry`](crate::checker::model_entry) gives such a [`Design`](foreign::Design) the command line, with its
/// checkpoints.
pub mod foreign {
    pub use quorate_core::foreign::{Design, Fair};
}

/// Replays a counterexample in a test.
pub mod trace {
    pub use quorate_core::trace::{CodeError, ConfirmError, confirm};
}
