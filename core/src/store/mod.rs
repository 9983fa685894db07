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

pub(crate) use chunks::Chunks;
pub(crate) use index::Index;
pub use intern::Interner;
pub(crate) use intern::{long_hash_from, long_hash_of};
pub(crate) use local::{Numbered, grown};
pub(crate) use names::static_name;
pub(crate) use pages::Pages;
pub use pairs::PairInterner;
pub(crate) use slices::{Slices, Span};
pub(crate) use slots::Slots;
pub(crate) use values::{AnyValue, Values, cast};
