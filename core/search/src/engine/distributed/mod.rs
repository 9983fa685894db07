//! One search on several processes.
//!
//! Each process owns some shards of the visited set. It expands the states that it owns, and sends the keys of their
//! successors to the owners. The keys of one round travel while the next round is expanded.
//!
//! # Words
//!
//! Every process interns values by itself, so the same value has different numbers. Keys use those of the *leader*, the
//! process that started the search. Protocol values cannot be deserialised, and need not be: the order of successors
//! depends only on content, so "the third edit of this state" names the same value everywhere. A process that computes a
//! word without a shared number reports the state before it. The leader expands that state and *defines* the word, and
//! all others expand it too, to learn their own number for it. No hash decides what is equal.
//!
//! # The leader
//!
//! The leader also repeats every state in which a worker found something or called the protocol's code, so it has the
//! tables of a local search. Its levels have the blocks of all processes. Checkpoints, counterexamples, liveness and the
//! verification of reductions need nothing else, and run there.
//!
//! The workers' blocks take none of the leader's memory. If it has a disk or checkpoints, it stores them in a file, where
//! they survive a worker. Otherwise they stay with the workers, and the leader has references.
//!
//! | file | what |
//! |---|---|
//! | `message` | what the processes say |
//! | `member` | what every process does in a round |
//! | `shelf` | the blocks that stay with a worker |
//! | `leader`, `worker` | the two ends of the conversation |

mod leader;
mod member;
mod message;
mod shelf;
#[cfg(test)]
mod tests;
mod worker;

pub(super) use leader::{Leader, LevelPlace};
pub use message::{Channel, Link, LinkEnd, LinkEndCause, PROCESSES_MAX};
pub(super) use shelf::fetching;
pub use worker::{Allowance, serve};
