//! A service registry: instances send heartbeats, and clients look up which instance to call.
//!
//! How does a client find an instance that is up, if instances crash without notice?
//!
//! An instance sends a heartbeat every two ticks, and each renews its entry for four. When the instance crashes, its
//! entry expires. Until then a client may still call it: that call times out, and the client tries another instance.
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
//! | `registry` | instances and the registry |
//! | `client` | the client |
//! | `properties` | the properties |

mod client;
mod properties;
mod registry;

use quorate::model::{Environment, Hints};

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

    /// A message.
    enum Msg {
        /// Instance to registry: the first heartbeat after a start.
        Register,
        /// Instance to registry: a later heartbeat.
        Heartbeat,
        /// Client to registry: which instances are there?
        Lookup,
        /// To the client: the listed instances.
        List(BTreeSet<Id>),
        /// Client to instance: a call.
        Call,
        /// To the client: the result.
        Answer,
    }

    /// The timers.
    #[derive(Copy)]
    enum Timer {
        /// An instance sends a heartbeat.
        Beat,
        /// The entry of this instance expires.
        Expire(Id),
        /// The client asks for the list.
        Refresh,
        /// The client gives a call up.
        GiveUp,
    }

    /// The instance that the client calls.
    type Choice = Id;

    /// An instance of a service.
    role instance: [Instance; params.instances] {}
    /// The registry.
    #[serde(transparent)]
    role registry: Registry {
        /// The instances whose entries have not expired.
        listed: BTreeSet<Id>,
    }
    /// The client.
    role client: Client {
        /// The instances that it knows.
        list: BTreeSet<Id>,
        /// The instance whose reply it awaits.
        calls: Option<Id>,
        /// Whether it was answered: it has no more to ask.
        is_answered: bool,
    }
    // The registry saves its list.
    storage BTreeSet<Id>;
    tagged;
    asymmetric;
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

/// Sets a timer that fires after exactly this many ticks.
fn set_timer_after(ticks: usize, timer: Timer, cx: &mut Cx) {
    cx.set_timer_ms(timer, ticks as u64..=ticks as u64);
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<ServiceRegistry>;
