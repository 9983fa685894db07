//! The tests of commands, specs and the explorer. They compile without the protocol library, whose tests are in
//! `models/tests`.
//!
//! | module | tests |
//! |---|---|
//! | `cli` | the command line, run in this process |
//! | `crates` | which crates an edit compiles again, and their size |
//! | `diary` | a protocol of one page, with a disk and calls |
//! | `dice` | tiny protocols that are drawn from seeds |
//! | `errand` | a protocol of one page, for tests about verdicts |
//! | `explorer` | the explorer over HTTP and in a real browser |
//! | `exports` | the public names of the crate |
//! | `imports` | import cycles |
//! | `manifests` | spec parsing and its error messages |
//! | `schema` | validation against JSON Schema and XML Schema |
//! | `string_errors` | the number of `Result<_, String>` |
//! | `structure` | the size of folders, and where types have their methods |
//! | `turnstile` | a protocol of one page, for tests that need one |

#![allow(clippy::unwrap_used, reason = "in a test a panic is the message")]
#![allow(unreachable_pub, reason = "nothing of a test crate is public")]

mod cli;
mod crates;
mod diary;
mod dice;
mod errand;
mod explorer;
mod exports;
mod growth;
mod imports;
#[cfg(unix)]
mod installation;
mod manifests;
mod released;
mod runs;
mod schema;
mod string_errors;
mod structure;
mod turnstile;
