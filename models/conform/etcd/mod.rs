//! An etcd cluster against the cluster of `etcd-lock`: transactions, leases, watches, elections and restarts.

mod client;
mod cluster;
mod commands;
mod general;
mod names;
mod run;

use std::io;
use std::time::Duration;

use self::cluster::Cluster;
use self::commands::Command;
use self::general::General;
use self::run::Run;
use super::clock::Clock;
use super::quorum::Event;
use super::random::Random;
use super::scenario::{Plan, Scenario};
use super::store::{Replies, Store};

pub(super) static SCENARIOS: &[&dyn Scenario] = &[
    &Plan::<Etcd> { name: "election", setup: (), events: |random| Event::Election.between_ticks(random) },
    &Plan::<Etcd> { name: "restart", setup: (), events: |random| Event::Restart.between_ticks(random) },
    &Plan::<General> { name: "general", setup: (), events: |random| Event::Restart.between_ticks(random) },
];

struct Etcd(Cluster);

impl Store for Etcd {
    type Setup = ();
    type Event = Event;
    type Command = Command;
    type Run = Run;

    fn commands(_: Self::Setup, random: &mut Random) -> Vec<Command> {
        commands::random(random)
    }

    /// etcd counts in whole seconds.
    fn ttl(runs: u32) -> Duration {
        Duration::from_secs((5 + runs / 30).into())
    }

    fn start((): (), clock: &Clock<'_>) -> io::Result<Self> {
        Cluster::start(clock).map(Self)
    }

    fn version(&mut self) -> io::Result<String> {
        self.0.version()
    }

    fn open(&mut self, prefix: String) -> io::Result<Run> {
        Ok(Run::new(prefix, self.0.connect()))
    }

    fn apply(&mut self, event: Event, runs: &mut [Run], clock: &mut Clock<'_>) -> io::Result<()> {
        self.0.apply(event, clock)?;
        runs.iter_mut().try_for_each(|run| run.apply(event, &self.0))
    }

    fn execute(&self, run: &mut Run, command: &Command) -> io::Result<Option<Replies>> {
        run.execute(command, &self.0)
    }
}
