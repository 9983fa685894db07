//! The tests of `quorate::checker`.

#![allow(clippy::unwrap_used, reason = "in a test a panic is the message")]
#![allow(unreachable_pub, reason = "nothing of a test crate is public")]

#[allow(dead_code, reason = "it is a program")]
#[path = "../../../examples/recipes/examples/chain.rs"]
mod chain;
mod declared;
mod defaults;
mod designs;
#[allow(dead_code, reason = "it is a program")]
#[path = "../../../examples/recipes/examples/election.rs"]
mod election;
mod graphs;
#[allow(dead_code, reason = "it is a program")]
#[path = "../../../benches/tlc/in_sync.rs"]
mod in_sync;
mod large;
mod oracle;
mod ordinary;
mod random;
mod released;
mod resends;
mod store;
mod usage;

/// The message with which `code` panics.
#[track_caller]
fn failure(code: impl FnOnce()) -> String {
    *std::panic::catch_unwind(std::panic::AssertUnwindSafe(code)).unwrap_err().downcast().unwrap()
}
