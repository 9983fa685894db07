//! Checks of what a running system has recorded: [`logs`] compares logs, histories and scenarios with a model.
//!
//! Any version may change anything here. Depend on the crate `quorate`, which exports what an author needs.

#![allow(missing_docs, reason = "this crate is no interface for users")]

pub mod logs;
