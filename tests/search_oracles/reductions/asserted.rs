//! The harness as a module of `quorate-core`. Its unit tests have debug assertions, and no optimisation.

#![allow(unreachable_pub, missing_docs, clippy::unwrap_used, reason = "this is a test")]

mod case;
mod commuting;
mod decoupled;
mod ends;
mod generators;
mod inspected;
mod reduced;
mod resend;
mod verdicts;

/// This build takes one in so many of the random cases.
const THINNING: u32 = 12;
