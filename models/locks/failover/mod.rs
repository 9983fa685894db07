//! A lock on a Redis primary with replicas, one of which takes over.
//!
//! Does a lock survive when a replica replaces its primary?
//!
//! The primary sets A's key, answers, and crashes before it replicates. The promoted replica has no key, and grants the
//! lock to B while A still holds it.
//!
//! Source: redis.io, [*Distributed Locks with Redis*], "Why Failover-based Implementations Are Not Enough"; the command
//! page of WAIT; Kingsbury, "Jepsen: Redis" (2013); runs of Redis 7.0.15.
//!
//! | file | contains |
//! |---|---|
//! | `client` | sets the key, and optionally waits for replicas |
//! | `server` | a primary that answers before it replicates; a replica that takes over |
//! | `sentinel` | suspects the primary and promotes a replica |
//! | `ledger` | the history |
//! | `properties` | the properties and the assumptions |
//!
//! The primary executes, answers, and *then* replicates. A lock that was granted and not yet replicated is lost when a
//! replica takes over, and is granted again. `WAIT` says how many replicas have what this connection wrote last. A
//! client that holds the lock only if enough have it, and gives the key back otherwise, loses nothing as long as one of
//! those replicas takes over.
//!
//! Of the replicas that it reaches, the sentinel promotes the one with the best `replica-priority`, and among equals
//! the one with the greatest offset (`sentinelSelectSlave` in `sentinel.c`). `WAIT` for one of two replicas is
//! therefore enough only if priorities are equal (`prefers = false`), the sentinel reaches both (`reaches_all = true`),
//! and the primary is down. A live primary may replicate the key after the sentinel has read the offsets. In all other
//! cases, every replica must have the key.
//!
//! No server has its keys on disk, as Redis is configured by default. A primary that a supervisor restarts before the
//! sentinel suspects it comes back empty, and its replicas copy that: the lock is lost on all of them, whatever `WAIT`
//! said.
//!
//! With `keys_end`, the key may expire at any moment, as in `redis-lock`. Then two clients hold the lock without any
//! failover, and no token fences their writes. The assumption `ttl-outlasts-owners` rules this out.
//!
//! `min-replicas-to-write` makes the primary refuse commands when it has not heard from a replica for a while. That
//! bounds how long a primary that is cut off grants locks that will be lost; it does not guarantee that a replica has
//! any of them.
//!
//! `no-waiter` is evaluated in every state, but is vacuous in a state whose only steps are excluded by
//! `only-the-dead-are-replaced`. Checks without a crash of the primary therefore use `suspects = false` instead of that
//! assumption.
//!
//! [*Distributed Locks with Redis*]: https://redis.io/docs/latest/develop/use/patterns/distributed-locks/

mod client;
mod ledger;
mod properties;
mod sentinel;
mod server;

use quorate::model::{Assumption, Environment, Facts, Hints, Step};

pub use client::{Client, Phase};
pub use ledger::{Fact, Ledger};
pub use sentinel::Sentinel;
pub use server::Server;

use super::answers::Answers;
use crate::stores::redis::{Answer, Call, Key, RedisStore, Request};

/// The key of the lock.
const LOCK: Key = "lock";

quorate::protocol! {
    /// Lock on a Redis primary with replicas that take over.
    pub protocol RedisFailover;
    source "redis.io, Distributed Locks with Redis, Why Failover-based Implementations Are Not Enough, \
            https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/; redis.io, WAIT; Kingsbury 2013, \
            Jepsen: Redis";
    modelled "Commands, replies, replication, acknowledgements and WAIT one by one; a primary that crashes, restarts \
              empty or is falsely suspected; a sentinel that promotes by priority and offset, among all replicas or \
              those that it reaches; one failover; min-replicas-to-write; keys that expire, only with `keys_end`";
    left_out "The length of the time to live, fencing and retries, which `redis-lock` has. How sentinels agree on \
              which replica to promote: there is one. What comes after the failover: the new primary has no replicas, \
              and one that was replaced does not return";

    params {
        /// Number of clients.
        clients = 2 in 1..=4,
        /// Number of replicas.
        replicas = 1 in 1..=4,
        /// How many replicas must have the key before a client holds the lock; with 0 it sends no `WAIT`.
        wait = 1 in 0..=4,
        /// How many replicas must be in contact for the primary to accept commands (`min-replicas-to-write`).
        min_replicas = 0 in 0..=4,
        /// How often each client wants the lock.
        rounds = 1 in 1..=3,
        /// Whether the sentinel can suspect the primary. If not, there is no failover.
        suspects = true,
        /// Whether the first replica has the best `replica-priority`, so that it is promoted regardless of its offset.
        prefers = false,
        /// Whether the sentinel reaches every replica. If not, it may stop waiting and choose among those that replied.
        reaches_all = true,
        /// Whether replies are recorded for `linearizable`, which otherwise holds vacuously. This adds states.
        answers = false,
        /// Whether the key can expire. It then does so at any moment, unless `ttl-outlasts-owners` is assumed.
        keys_end = false,
    }

    /// Mistakes in the protocol.
    deviations {
        /// A client ignores the result of `WAIT`.
        IgnoreWait breaks mutual_exclusion,
        /// `WAIT` is sent on another connection than the key was set on.
        WaitElsewhere breaks mutual_exclusion,
        /// The first replica that replies is promoted, regardless of its offset.
        PromoteAny breaks mutual_exclusion,
        /// A primary executes commands though it has not heard from enough replicas.
        IgnoreLag breaks no_lone_grant,
    }

    require params.wait <= params.replicas,
        "`wait` is {}, but must be at most `replicas`, which is {}", params.wait, params.replicas;
    require params.min_replicas <= params.replicas,
        "`min_replicas` is {}, but must be at most `replicas`, which is {}", params.min_replicas, params.replicas;

    /// The messages.
    enum Msg {
        /// A command, to a server.
        Request(Request),
        /// Its reply, to the client.
        Answer(#[from] Answer),
        /// `WAIT`, to a server.
        Wait {
            /// The id of the write.
            call: Call,
            /// The number of replicas to wait for.
            replicas: usize,
            /// Whether it comes on the connection of that call.
            same_connection: bool,
        },
        /// How many replicas have what the connection wrote last, to the client.
        Waited {
            /// The id of the write.
            call: Call,
            /// The count.
            replicas: usize,
        },
        /// The primary's state, to a replica.
        Replicate {
            /// How often the primary had started before: after a restart its replicas copy whatever it has.
            #[serde(skip_serializing_if = "is_first")]
            run: u8,
            /// The number of writes in that state.
            offset: u32,
            /// The keys.
            store: RedisStore,
        },
        /// A replica's acknowledgement, to the primary.
        Ack {
            /// In which run of the primary.
            #[serde(skip_serializing_if = "is_first")]
            run: u8,
            /// The number of writes that it has.
            offset: u32,
        },
        /// A request for the offset, to a replica.
        Poll,
        /// The offset, to the sentinel.
        Offset(u32),
        /// The promotion, to a replica.
        Promote,
        /// The announcement of a new primary, to the clients.
        Serving,
    }

    /// The timers.
    #[derive(Copy)]
    enum Timer {
        /// The caller wants the lock.
        Start,
        /// The caller is done.
        Work,
        /// A `WAIT` times out.
        WaitOver {
            /// The client.
            client: Id,
            /// The client's round.
            round: u8,
        },
        /// The primary has not heard from this replica for too long (`min-replicas-max-lag`).
        Lags(Id),
        /// The sentinel has not heard from the primary for too long.
        Suspect,
        /// The sentinel stops waiting for the replicas that have not replied.
        PollOver,
    }

    /// The only choice is that the key expires.
    type Choice = ();

    role client: [Client; params.clients] from Client { phase: Phase::Idle, round: 0, primary };
    role primary: Server from Server::default();
    role replica: [Server; params.replicas] from Server::default();
    role sentinel: Sentinel from Sentinel::Watching;
    // A server saves how often it has started.
    storage u8;
    tagged;
    asymmetric;
    history Ledger = Ledger { answers: params.answers.then(Answers::default), ..Ledger::default() };
    properties properties::all();

    labels {
        message {
            Msg::Request(request) => "{request}",
            Msg::Answer(answer) => "{answer}",
            Msg::Wait { replicas, same_connection: true, .. } => "WAIT {replicas}",
            Msg::Wait { replicas, .. } => "WAIT {replicas}, on another connection",
            Msg::Waited { replicas, .. } => "WAIT returns {replicas}",
            Msg::Replicate { offset, .. } => "replicate up to offset {offset}",
            Msg::Ack { offset, .. } => "REPLCONF ACK {offset}",
            Msg::Poll => "INFO replication",
            Msg::Offset(offset) => "offset {offset}",
            Msg::Promote => "REPLICAOF NO ONE",
            Msg::Serving => "I am the primary now",
        }
        timer {
            Timer::Start => "wants the lock",
            Timer::Work => "has done its work",
            Timer::WaitOver { client, .. } => "the WAIT of {client:?} times out",
            Timer::Lags(replica) => "{replica:?} lags behind",
            Timer::Suspect => "suspects the primary",
            Timer::PollOver => "stops waiting for replicas",
        }
        action { Timer::Start | Timer::Work | Timer::Lags(_) }
        note {
            (State::Server(before), State::Server(after)) if before.store != after.store =>
                Some(after.store.changes_since(&before.store)),
        }
        choice {
            () => "lock expires",
        }
    }

    impl {
        /// A client waits for each reply without limit.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            ledger::observe(step, facts);
        }

        const GUARDS: &'static [&'static str] = &["ttl-outlasts-owners", "only-the-dead-are-replaced"];

        fn assumptions() -> Vec<Assumption<Self>> {
            vec![properties::only_the_dead_are_replaced(), properties::ttl_outlasts_owners()]
        }

        fn hints(params: &Self::Params, environment: &Environment) -> Hints {
            Hints::default()
                .assumes_if(!params.keys_end, "no key expires", "-p suspects=false -p keys_end=true")
                .assumes_if(
                    params.reaches_all && params.replicas > 1,
                    "the sentinel reaches every replica",
                    "-p replicas=2 -p reaches_all=false --assume only-the-dead-are-replaced --property no-lost-lock \
                     --crashes '{total=1,of=[\"primary\"],restart=false}'",
                )
                .violated_by_default(
                    "a primary that is up can be suspected, and a replica is then promoted beside it",
                    Some("-p suspects=false --property one-primary"),
                )
                .off_unless(params.answers, &["linearizable"], "-p answers=true")
                .off_unless(params.min_replicas > 0, &["no-lone-grant"], "-p min_replicas=1")
                .progress_assumes_if(
                    !environment.loss.total.allows_any(),
                    &["no-waiter"],
                    "no message is lost",
                    "quorate check redis-failover --loss 1 --property no-waiter",
                )
        }
    }
}

fn is_first(run: &u8) -> bool {
    *run == 0
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<RedisFailover>;

impl RedisFailover {
    /// The replicas of this server. A promoted primary has none.
    fn replicas_of(&self, server: Id) -> &'static [Id] {
        if server == self.primary { self.replica } else { &[] }
    }

    /// Whether too few replicas were in contact with a server within `min-replicas-max-lag`. A promoted primary is
    /// exempt, because it has no replicas.
    fn is_alone(&self, id: Id, server: &Server) -> bool {
        id == self.primary && server.near.len() < self.params.min_replicas
    }
}
