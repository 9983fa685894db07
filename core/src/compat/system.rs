//! Former names in [`system`](crate::system).

/// The former name of [`SecondSearch`](crate::system::SecondSearch), deprecated.
pub use crate::system::SecondSearch as Future;

/// The former name of [`SecondSystems`](crate::system::SecondSystems).
#[deprecated(note = "use `SecondSystems`")]
pub type FutureSystems = crate::system::SecondSystems;
