//! What quorate's own macros, crates and tests call. Any version may change it.

/// For the tests and benches of the repository, which run checks without the command line.
pub mod testing {
    #[cfg(feature = "explorer")]
    pub use crate::explorer::{Explorer, Offered};
    pub use crate::spec::{CheckRequest, ParsedSpec, Source, parse};
}
