//! What quorate's own macros, crates and tests call. Any version may change it.

pub mod testing;
