//! A ZooKeeper ensemble against the ensemble of the locks: nodes, sessions, watches, elections and restarts.

mod client;
mod commands;
mod ensemble;
mod general;
mod jute;
mod run;

use std::io;
use std::time::Duration;

use self::commands::Operation;
use self::ensemble::Ensemble;
use self::general::General;
use self::run::Run;
use super::batch::in_parallel;
use super::clock::Clock;
use super::quorum::Event;
use super::random::Random;
use super::scenario::{Plan, Scenario};
use super::store::{Client, Replies, Store};

pub(super) static SCENARIOS: &[&dyn Scenario] = &[
    &Plan::<Zookeeper> { name: "election", setup: (), events: |random| Event::Election.between_ticks(random) },
    &Plan::<Zookeeper> { name: "restart", setup: (), events: |random| Event::Restart.between_ticks(random) },
    &Plan::<General> { name: "general", setup: (), events: |random| Event::Restart.between_ticks(random) },
];

struct Zookeeper(Ensemble);

impl Store for Zookeeper {
    type Setup = ();
    type Event = Event;
    type Command = (Client, Operation);
    type Run = Run;

    fn commands(_: Self::Setup, random: &mut Random) -> Vec<Self::Command> {
        commands::random(random)
    }

    fn ttl(runs: u32) -> Duration {
        Duration::from_secs(5) + Duration::from_millis(30) * runs
    }

    fn start((): (), clock: &Clock<'_>) -> io::Result<Self> {
        Ensemble::start(clock).map(Self)
    }

    fn version(&mut self) -> io::Result<String> {
        self.0.version()
    }

    fn open(&mut self, prefix: String) -> io::Result<Run> {
        self.0.create(&prefix)?;
        Ok(Run::new(prefix, self.0.ttl))
    }

    fn apply(&mut self, event: Event, runs: &mut [Run], clock: &mut Clock<'_>) -> io::Result<()> {
        self.0.apply(event, clock)?;
        in_parallel(runs.iter_mut(), Self::THREADS, |run| run.apply(event, self.0.leader()))
    }

    fn execute(&self, run: &mut Run, &(client, operation): &Self::Command) -> io::Result<Option<Replies>> {
        run.execute(client, operation, self.0.leader()).map(Some)
    }
}
