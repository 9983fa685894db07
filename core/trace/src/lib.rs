//! Counterexamples as data: [`trace`] records, replays, minimises and labels them.
//!
//! Any version may change anything here. Depend on the crate `quorate`, which exports what an author needs.

#![allow(missing_docs, reason = "this crate is no interface for users")]

pub mod trace;
