//! Every reduction against the full search, on the protocols of every generator.
//!
//! | file | contains |
//! |---|---|
//! | `generators` | families of random protocols, and a few written ones |
//! | `case` | one protocol, with all that the full search knows of it |
//! | `verdicts` | each search as a check runs it: its verdicts must agree, and its findings must replay |
//! | `inspected` | the closer comparison of one reduction, which must fail without any one of its guards |
//! | `reduced`, `commuting`, `decoupled` | what that comparison is for each |
//! | `ends` | the same for the deadlocks and liveness of the reduced search |
//! | `resend`, `rare_resends` | the resend search against the full search with bounds on copies |
//! | `interrupted` | a signal during the analysis of liveness costs no proof that has ended |
//! | `lopsided` | an election whose symmetry has one small flaw |
//! | `short` | random protocols in `protocol!`, whose symmetry and readings the macro derives |
//! | `scenarios` | the search along a scenario against a plain one |
//! | `manual` | the table of features against searches |
//! | `asserted` | the same tests as a module of `quorate-core`, whose unit tests have debug assertions |

#![allow(unreachable_pub, missing_docs, clippy::unwrap_used, reason = "this is a test")]

mod case;
mod commuting;
mod decoupled;
mod ends;
mod generators;
mod inspected;
mod interrupted;
mod lopsided;
mod manual;
mod rare_resends;
mod reduced;
mod resend;
mod scenarios;
mod short;
mod verdicts;

/// This build takes one in so many of the random cases.
const THINNING: u32 = 1;
