//! Interners, tables and memos that only grow, and that all threads read without a lock.

mod chunks;
mod index;
mod intern;
mod local;
pub mod memo;
mod names;
mod pages;
mod pairs;
mod slices;
mod slots;
pub mod table;
mod values;

pub use chunks::Chunks;
pub use index::Index;
pub use intern::Interner;
pub use intern::{long_hash_from, long_hash_of};
pub use local::{Numbered, grown};
pub use names::static_name;
pub use pages::Pages;
pub use pairs::PairInterner;
pub use slices::{Slices, Span};
pub use slots::Slots;
pub use values::{AnyValue, Values, cast};
