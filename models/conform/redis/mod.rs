//! Redis: one server with each durability setting, and a primary with replicas and a sentinel.

mod client;
mod commands;
#[cfg(test)]
mod deadline_tests;
mod general;
mod replicated;
mod server;
mod single;

use self::general::{General, Mix};
use self::replicated::Event::{Failover, Restart, Resume, Stall};
use self::replicated::Replica::{First, Second};
use self::replicated::{Priorities, Replicated};
use self::single::Single;
use super::scenario::{Plan, Scenario};
use crate::locks::redis_lock::Durability;

pub(super) static SCENARIOS: &[&dyn Scenario] = &[
    &Plan::<Single> { name: "durability-always", setup: Durability::Always, events: single::events },
    &Plan::<Single> { name: "durability-everysec", setup: Durability::EverySecond, events: single::events },
    &Plan::<Single> { name: "durability-none", setup: Durability::None, events: single::events },
    &Plan::<Replicated> {
        name: "primary-restart",
        setup: Priorities::Equal,
        events: |random| vec![Stall(random.pick(&[First, Second])), Resume, Restart],
    },
    &Plan::<Replicated> {
        name: "failover-offset",
        setup: Priorities::Equal,
        events: |random| {
            let (behind, ahead) = random.pick(&[(First, Second), (Second, First)]);
            vec![Stall(behind), Stall(ahead), Failover { unreachable: None }]
        },
    },
    &Plan::<Replicated> {
        name: "failover-priority",
        setup: Priorities::PreferFirst,
        events: |_| vec![Stall(First), Failover { unreachable: None }],
    },
    &Plan::<Replicated> {
        name: "failover-unreachable",
        setup: Priorities::Equal,
        events: |_| vec![Stall(First), Failover { unreachable: Some(Second) }],
    },
    &Plan::<General> { name: "general", setup: Mix::Everything, events: single::events },
    &Plan::<General> { name: "blocking", setup: Mix::BlockingPops, events: |_| Vec::new() },
    &Plan::<General> { name: "sorted-sets", setup: Mix::SortedSets, events: single::events },
];
