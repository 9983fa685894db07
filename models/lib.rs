//! The protocol library of quorate.
//!
//! To learn a protocol, start with its version in one file: `quorate fork --short paxos` writes a copy, and the folder
//! `models/short` has all of them. The modules here are the complete versions, with recovery and many deviations.
//!
//! Each family of protocols is a module, and a Cargo feature of the same name. All are on by default. One family
//! compiles much faster:
//!
//! ```toml
//! quorate-models = { path = "../quorate/models", default-features = false, features = ["consensus"] }
//! ```
//!
//! `gallery` enables the families whose messages and properties it shares, and `conform` enables `locks`. [`stores`] is
//! the crate `quorate-stores`, which you can also use alone.
//!
//! # The crate of a family
//!
//! Each family is compiled as a crate of its own, so an edit of Raft compiles no lock. Its `lib.rs` has three things:
//!
//! - The module of the family. So a path such as `crate::locks::lease` is the same there and in the crate that `fork` writes.
//! - `PROTOCOLS`, the list of its entries. An entry compiles its protocol, so the family's unit tests do without the list.
//! - `SOURCES`, its files. `fork` copies them, and the explorer shows their handlers.

mod catalogue;
#[cfg(feature = "conform")]
pub mod conform;

#[cfg(feature = "byzantine")]
#[doc(inline)]
pub use quorate_byzantine::byzantine;
#[cfg(feature = "chain")]
#[doc(inline)]
pub use quorate_chain::chain;
#[cfg(feature = "commit")]
#[doc(inline)]
pub use quorate_commit::commit;
#[cfg(feature = "consensus")]
#[doc(inline)]
pub use quorate_consensus::consensus;
#[cfg(feature = "gallery")]
#[doc(inline)]
pub use quorate_gallery::gallery;
#[cfg(feature = "gossip")]
#[doc(inline)]
pub use quorate_gossip::gossip;
#[cfg(feature = "locks")]
#[doc(inline)]
pub use quorate_locks::locks;
#[cfg(feature = "replication")]
#[doc(inline)]
pub use quorate_replication::replication;
#[cfg(feature = "services")]
#[doc(inline)]
pub use quorate_services::services;
#[doc(inline)]
pub use quorate_stores as stores;

pub use self::catalogue::{CATALOGUE, Catalogue};
#[doc(hidden)]
pub use self::catalogue::{FAMILIES, Family};
