//! What a protocol needs of quorate, without the searches, the reports and the commands.
//!
//! The crate `quorate` exports all of this under the same paths, and users depend on that. The stores and the families of the
//! library depend on this crate instead, so that an edit of a search or a report does not compile them again. They call it
//! `quorate`, because the macros generate that name, and because `quorate fork` copies their sources into a user's crate:
//!
//! ```toml
//! quorate = { package = "quorate-protocol", path = "../../protocol" }
//! ```
//!
//! The core has more public items than an author needs, so each module here lists its names one by one.
//! `tests/commands/exports.rs` compares all public names with `tests/commands/exports.txt`.

#[doc(hidden)]
#[path = "private.rs"]
pub mod __private;
pub mod dynamic;
pub mod model;
pub mod short;

/// The protocols that a program offers.
///
/// A *catalogue* is a slice of entries, such as `&[entry::<Counter>(), entry::<Lock>()]`. The macro `main!` writes it for you.
pub mod cluster {
    pub use quorate_cluster::cluster::{BuildError, DynamicEntry, Entry, entry};
}

/// What a property says about a run: its evidence, and the fairness that it assumes.
pub mod system {
    pub use quorate_system::system::{Evidence, FairClass, Fairness, Level, Linearization, Payload, Value, ValueError};

    /// Shows a value in a counterexample differently from how a trace stores it.
    pub mod words {
        pub use quorate_system::system::words::is_for_display;
    }
}

pub use quorate_cluster::model::Rename;
#[doc(inline)]
pub use quorate_cluster::{choice_param, deviations, fields, history, labels, params, rename};
///
/// ```
/// use quorate::{Id, Rename};
///
/// #[derive(Rename)]
/// enum Message<Value> {
///     Prepare { round: u32, proposer: Id },
///     Accept(Id, Value),
///     Reset,
/// }
/// ```
#[doc(inline)]
pub use quorate_macros::Rename;
#[doc(inline)]
pub use quorate_macros::protocol;
pub use serde;
pub use stateright;
pub use stateright::actor::{Actor, Envelope, Id, Out};
