//! The tests of searches. They compile without the protocol library.
//!
//! | module | tests |
//! |---|---|
//! | `killed` | searches that are killed and resumed |
//! | `oracles` | comparisons with a naive search, a reference cluster, stateright and published counts |
//! | `peers` | stateright's examples as quorate protocols; the bench includes them too |
//! | `caches` | conditions and observers at the limits of their caches |

#![allow(clippy::unwrap_used, reason = "in a test a panic is the message")]
#![allow(unreachable_pub, reason = "nothing of a test crate is public")]

mod caches;
mod killed;
mod oracles;
mod peers;
