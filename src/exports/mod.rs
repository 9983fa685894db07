//! The public modules whose items the engine defines, and the hidden one.
//!
//! The engine has more public items than an author needs, because this crate calls them. So each file here lists its
//! names one by one. `tests/commands/exports.rs` compares all public names with `tests/commands/exports.txt`.

pub mod private;
