//! A service registry: instances send heartbeats, and clients look up which instance to call.
//!
//! **Source.** Cary Gray and David Cheriton, [*Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache
//! Consistency*](https://doi.org/10.1145/74850.74870) (SOSP 1989), for entries that expire; Tushar Chandra and Sam
//! Toueg, *Unreliable Failure Detectors for Reliable Distributed Systems* (JACM 1996), for completeness and accuracy,
//! which is what a registry by heartbeats has to offer; the registries with leases of etcd, Eureka and similar systems.
//!
//! **A common mistake.** A registry without leases and heartbeats never removes an instance that has crashed: the
//! deviation `no-lease`.
//!
//! **Modelled.** Instances that send periodic heartbeats, which register them as well; a registry, whose entries expire
//! without heartbeats, in memory or on disk; a client that polls the list, calls any instance of it, and another when
//! no answer comes. The model is meant for timed mode.
//!
//! **Not modelled.** A replicated registry: that needs consensus, which this library models separately. Deregistration:
//! it only ends a lease early. Reuse of addresses.
//!
//! | file | what |
//! |---|---|
//! | `message` | messages, timers, spans of time |
//! | `registry` | instances and the registry |
//! | `member` | all members as one actor |
//! | `client` | the client |
//! | `properties` | the properties |

mod client;
mod member;
mod message;
mod properties;
mod registry;

use quorate::model::{Environment, Hints};

pub use client::{Client, ClientState};
pub use member::{Member, State};
pub use message::{Commands, Msg, Timer};
pub use registry::{Instance, Registry};

quorate::protocol! {
    /// Service registry with leases.
    pub protocol ServiceRegistry;
    source "Gray and Cheriton, Leases (1989), https://doi.org/10.1145/74850.74870; Chandra and Toueg, Unreliable \
            Failure Detectors (1996)";
    modelled "heartbeats that register, entries that expire, in memory or on disk; a client that asks for the list, \
              calls, and gives up; time in ticks";
    left_out "a replicated registry, which needs consensus; deregistration; reuse of addresses";

    /// The size of the cluster, and its durations in ticks.
    params {
        /// Number of instances.
        instances = 2 in 1..=3,
        /// Interval between heartbeats.
        beat = 2 in 1..=5,
        /// Time from a heartbeat until the entry expires.
        lease = 4 in 1..=10,
        /// Interval between the client's lookups.
        refresh = 3 in 1..=5,
        /// Timeout of a call.
        patience = 3 in 1..=5,
        /// Whether the registry has its entries on disk.
        durable = false,
    }

    /// Mistakes of a member.
    deviations {
        /// Entries never expire.
        NoLease breaks dead_removed,
        /// A heartbeat does not renew the entry.
        NotRenewed breaks accurate,
        /// A heartbeat of an instance that is not listed does not register it.
        RegisterOnce breaks live_listed,
        /// Entries that the registry recovers from disk never expire.
        LeasesForgotten breaks dead_removed,
        /// The client's calls have no timeout.
        NeverGiveUp breaks answered,
    }

    role instance: [Member; params.instances] = Member::Instance(Instance { registry, beat: params.beat });
    role registry: Member = Member::Registry(Registry { params: params.clone(), deviations });
    role client: Member = Member::Client(Client { registry, params: params.clone(), deviations });
    properties properties::all();

    labels {
        message {
            Msg::Register => "register",
            Msg::Heartbeat => "heartbeat",
            Msg::Lookup => "list the instances",
            Msg::List(instances) => "instances {instances:?}",
            Msg::Call => "call",
            Msg::Answer => "result",
        }
        timer {
            Timer::Beat => "a heartbeat is due",
            Timer::Expire(instance) => "the entry of {instance:?} expires",
            Timer::Refresh => "refreshes its list",
            Timer::GiveUp => "its call times out",
        }
        action { Timer::Refresh }
        choice {
            instance => "calls {instance:?}",
        }
    }

    impl {
        fn hints(_: &Self::Params, environment: &Environment) -> Hints {
            Hints::default()
                .violated_by_default(
                    "the check is untimed, so an entry can expire before its heartbeat arrives",
                    Some("--timing '{mode=\"timed\",delay=1}'"),
                )
                .off_unless(
                    environment.crashes.total.allows_any(),
                    &["dead-removed", "no-call-to-dead", "ended"],
                    "--crashes 1",
                )
        }
    }
}
