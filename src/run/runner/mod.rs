//! Runs many checks at once.
//!
//! | file | contains |
//! |---|---|
//! | `settings`, `job` | the [`Runner`], and one check of its run |
//! | `schedule`, `pool` | when each check gets how much time and memory; the threads |
//! | `history` | which checks start first |
//! | `board`, `claims`, `events` | the progress of the running checks, their proofs so far, and what the caller learns |
//! | `partial` | the smaller instances beside a long check |
//! | `interrupt`, `memory` | ending a run; its default memory limit |
//! | `share` | dividing a run among runners |
//! | `checkpoints`, `locks` | what a run writes besides its reports |

mod board;
pub(crate) mod checkpoints;
mod claims;
mod events;
mod history;
mod interrupt;
mod job;
pub(crate) mod locks;
mod memory;
mod partial;
mod pool;
mod schedule;
mod settings;
pub(crate) mod share;

pub(crate) use self::board::{Board, Live};
pub(crate) use self::claims::Claims;
pub(crate) use self::events::{EventListener, RunEvent};
#[cfg(feature = "commands")]
pub(crate) use self::history::History;
pub(crate) use self::interrupt::{Hurry, Interrupt};
pub use self::job::Job;
pub use self::settings::Runner;
