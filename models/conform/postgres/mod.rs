//! PostgreSQL: three sessions on one table, at each isolation level.

mod client;
mod commands;
mod run;
mod server;

use self::commands::Level;
use self::run::Postgres;
use super::scenario::{Plan, Scenario};

pub(super) static SCENARIOS: &[&dyn Scenario] = &[
    &Plan::<Postgres> { name: "read-committed", setup: Some(Level::ReadCommitted), events: |_| Vec::new() },
    &Plan::<Postgres> { name: "repeatable-read", setup: Some(Level::RepeatableRead), events: |_| Vec::new() },
    &Plan::<Postgres> { name: "serializable", setup: Some(Level::Serializable), events: |_| Vec::new() },
    &Plan::<Postgres> { name: "mixed", setup: None, events: |_| Vec::new() },
];
