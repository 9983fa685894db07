//! What a store implements to be compared with its model.

use std::fmt::Debug;
use std::io;
use std::time::Duration;

use quorate::Id;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::clock::Clock;
use super::random::Random;

/// The running servers of one batch. Dropping the value stops them.
///
/// An error makes the batch inconclusive. A reply that the model does not expect is a [`Replies`] that differs.
pub(super) trait Store: Sized + Sync {
    /// The configuration of the servers and of the model.
    type Setup: Copy + Sync;
    /// Something that happens to all runs of a batch.
    type Event: Copy + Serialize + DeserializeOwned;
    /// A command of one run.
    type Command: Sync + Serialize + DeserializeOwned;
    /// The model and the connections of one run.
    type Run: Send;

    /// How many runs send commands at the same time. On a busy machine most of a round is spent waiting for replies.
    const THREADS: usize = 32;

    /// Random commands for the time between two events.
    fn commands(_: Self::Setup, random: &mut Random) -> Vec<Self::Command>;

    /// Rejects an order of events that the store cannot execute.
    fn validate(_events: &[Self::Event]) -> Result<(), &'static str> {
        Ok(())
    }

    /// A time to live that leaves enough time for the commands of so many runs on an idle machine.
    fn ttl(runs: u32) -> Duration;

    fn start(setup: Self::Setup, clock: &Clock<'_>) -> io::Result<Self>;

    /// The version that the server reports.
    fn version(&mut self) -> io::Result<String>;

    /// Begins a run whose keys have this prefix.
    fn open(&mut self, prefix: String) -> io::Result<Self::Run>;

    /// Applies an event to the servers, and to the model of each run.
    fn apply(&mut self, event: Self::Event, runs: &mut [Self::Run], clock: &mut Clock<'_>) -> io::Result<()>;

    /// Sends a command to the server and to the model. Returns `None` if there is no reply to compare.
    fn execute(&self, run: &mut Self::Run, command: &Self::Command) -> io::Result<Option<Replies>>;
}

/// The two replies to a command, both in the terms of the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Replies {
    pub(super) model: String,
    pub(super) server: String,
}

impl Replies {
    /// `server` is an error, with the raw reply, if the model has no such reply.
    pub(super) fn new<T: Debug>(model: &T, server: Result<T, String>) -> Self {
        Self { model: format!("{model:?}"), server: server.map_or_else(|raw| raw, |reply| format!("{reply:?}")) }
    }
}

/// One of the two clients of a run.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Client {
    A,
    B,
}

impl Client {
    pub(super) const ALL: [Self; 2] = [Self::A, Self::B];

    pub(super) fn id(self) -> Id {
        Id::from(self as usize)
    }
}
