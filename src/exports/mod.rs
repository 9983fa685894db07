//! The public modules whose items the engine defines, and the hidden one.
//!
//! The engine has more public items than an author needs, because this crate calls them. So each module here lists its
//! names one by one. `tests/commands/exports.rs` compares all public names with `tests/commands/exports.txt`.

#[cfg(feature = "python")]
pub mod dynamic;
pub mod model;
pub mod private;

/// The protocols that a program offers.
///
/// A *catalogue* is a slice of entries, such as `&[entry::<Counter>(), entry::<Lock>()]`. [`main!`](crate::main) writes
/// it for you.
pub mod cluster {
    #[cfg(feature = "python")]
    pub use quorate_core::cluster::DynamicEntry;
    pub use quorate_core::cluster::{Entry, entry};
}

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

/// What a property says about a run: its evidence, and the fairness that it assumes.
pub mod system {
    pub use quorate_core::system::{Evidence, FairClass, Fairness, Level, Linearization, Payload, Value};

    /// Shows a value in a counterexample differently from how a trace stores it.
    pub mod words {
        pub use quorate_core::system::words::is_for_display;
    }
}

/// Replays a counterexample in a test.
pub mod trace {
    pub use quorate_core::trace::confirm;
}
