//! A lock on a Redis primary with replicas, one of which takes over.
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
//! | `expiry` | the protocol of the catalogue, which adds keys that expire |
//! | `properties` | the properties and the assumption |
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
mod expiry;
mod ledger;
mod properties;
mod sentinel;
mod server;

use quorate::model::{Assumption, Deviations, Facts, Property, Protocol, ProtocolInfo, Roster, Step};
use quorate::{Actor, Id, Out, deviations, params};
use serde::Serialize;

pub use client::{Client, ClientState, Phase};
pub use expiry::{ExpiringFailover, Fact, History, Params};
pub use ledger::Ledger;
pub use sentinel::{Sentinel, SentinelState};
pub use server::{Server, ServerState};

use super::answers::{Answers, CallFact};
use crate::stores::redis::{Answer, Call, Key, RedisStore, Request};

/// The key of the lock.
const LOCK: Key = "lock";

params! {
    /// The parameters.
    pub struct Sizes {
        /// Number of clients.
        pub clients: usize = 2, in 1..=4;
        /// Number of replicas.
        pub replicas: usize = 1, in 1..=4;
        /// How many replicas must have the key before a client holds the lock; with 0 it sends no `WAIT`.
        pub wait: usize = 1, in 0..=4;
        /// How many replicas must be in contact for the primary to accept commands (`min-replicas-to-write`).
        pub min_replicas: usize = 0, in 0..=4;
        /// How often each client wants the lock.
        pub rounds: usize = 1, in 1..=3;
        /// Whether the sentinel can suspect the primary. If not, there is no failover.
        pub suspects: bool = true;
        /// Whether the first replica has the best `replica-priority`, so that it is promoted regardless of its offset.
        pub prefers: bool = false;
        /// Whether the sentinel reaches every replica. If not, it may stop waiting and choose among those that replied.
        pub reaches_all: bool = true;
        /// Whether replies are recorded for `linearizable`, which otherwise holds vacuously. This adds states.
        pub answers: bool = false;
    }
}

deviations! {
    /// Mistakes in the protocol.
    pub enum Deviation {
        /// A client ignores the result of `WAIT`.
        IgnoreWait = "ignore-wait" breaks "mutual-exclusion";
        /// `WAIT` is sent on another connection than the key was set on.
        WaitElsewhere = "wait-elsewhere" breaks "mutual-exclusion";
        /// The first replica that replies is promoted, regardless of its offset.
        PromoteAny = "promote-any" breaks "mutual-exclusion";
        /// A primary executes commands though it has not heard from enough replicas.
        IgnoreLag = "ignore-lag" breaks "no-lone-grant";
    }
}

/// The messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
pub enum Msg {
    /// A command, to a server.
    Request(Request),
    /// Its reply, to the client.
    Answer(Answer),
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

fn is_first(run: &u8) -> bool {
    *run == 0
}

impl From<Answer> for Msg {
    fn from(answer: Answer) -> Self {
        Self::Answer(answer)
    }
}

/// The timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
pub enum Timer {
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

/// The commands that a role can issue. A choice is the expiry of the key. A server saves how often it has started.
pub type Commands = quorate::model::Commands<Msg, Timer, (), u8>;

quorate::roles! {
    /// A member of the cluster.
    #[derive(Clone, Debug)]
    pub enum Member {
        /// A caller with its client library.
        Client(Client),
        /// The first primary, or a replica.
        Server(Server),
        /// The sentinel that monitors the primary.
        Sentinel(Sentinel),
    }

    /// The state of a member.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum State {
        /// A client's state.
        Client(ClientState),
        /// A server's state.
        Server(ServerState),
        /// The sentinel's state.
        Sentinel(SentinelState),
    }
}

/// The lock on a primary with replicas, whose keys never expire. [`ExpiringFailover`] adds the parameter `keys_end`.
#[derive(Debug)]
pub struct RedisFailover {
    sizes: Sizes,
    keys_end: bool,
    deviations: Deviations<Deviation>,
}

impl RedisFailover {
    /// The server that is the primary at first.
    fn first_primary(&self) -> Id {
        Id::from(self.sizes.clients)
    }

    fn replicas(&self) -> Vec<Id> {
        let first = self.sizes.clients + 1;
        (first..first + self.sizes.replicas).map(Id::from).collect()
    }

    fn client(&self, ix: usize) -> Member {
        let (primary, wait) = (self.first_primary(), self.sizes.wait);
        let (id, rounds) = (Id::from(ix), self.sizes.rounds);
        Member::Client(Client { id, primary, wait, rounds, deviations: self.deviations })
    }

    fn server(&self, is_primary: bool) -> Server {
        let replicas = if is_primary { self.replicas() } else { Vec::new() };
        let clients = (0..self.sizes.clients).map(Id::from).collect();
        let (min_replicas, deviations) = (self.sizes.min_replicas, self.deviations);
        Server { is_primary, replicas, clients, min_replicas, keys_end: self.keys_end, deviations }
    }

    /// Whether a server is a primary that has not heard from enough replicas.
    fn is_alone(&self, id: Id, server: &ServerState) -> bool {
        self.server(id == self.first_primary()).is_alone(server)
    }
}

impl Protocol for RedisFailover {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "redis-failover",
        title: "Lock on a Redis primary with replicas that take over",
        source: "redis.io, Distributed Locks with Redis, Why Failover-based Implementations Are Not Enough, \
                 https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/; redis.io, WAIT; Kingsbury \
                 2013, Jepsen: Redis",
        modelled: "Commands, replies, replication, acknowledgements and WAIT one by one; a primary that crashes, \
                   restarts empty or is falsely suspected; a sentinel that promotes by priority and offset, among all \
                   replicas or those that it reaches; one failover; min-replicas-to-write; keys that expire, only \
                   with `keys_end`",
        left_out: "The length of the time to live, fencing and retries, which `redis-lock` has. How sentinels agree on \
                   which replica to promote: there is one. What comes after the failover: the new primary has no \
                   replicas, and one that was replaced does not return",
    };

    type Params = Sizes;
    type Deviation = Deviation;
    type Actor = Member;
    type History = Ledger;

    fn new(sizes: Sizes, deviations: Deviations<Deviation>) -> Result<Self, String> {
        if sizes.wait > sizes.replicas {
            return Err(format!(
                "`wait` is {}, but must be at most `replicas`, which is {}",
                sizes.wait, sizes.replicas
            ));
        }
        if sizes.min_replicas > sizes.replicas {
            return Err(format!(
                "`min_replicas` is {}, but must be at most `replicas`, which is {}",
                sizes.min_replicas, sizes.replicas
            ));
        }
        Ok(Self { sizes, keys_end: false, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        let any = self.deviations.has(Deviation::PromoteAny);
        Roster::new()
            .role("client", (0..self.sizes.clients).map(|ix| self.client(ix)))
            .role("primary", [Member::Server(self.server(true))])
            .role("replica", self.replicas().iter().map(|_| Member::Server(self.server(false))))
            .role(
                "sentinel",
                [Member::Sentinel(Sentinel {
                    replicas: self.replicas(),
                    any,
                    suspects: self.sizes.suspects,
                    prefers: self.sizes.prefers,
                    reaches_all: self.sizes.reaches_all,
                })],
            )
    }

    fn history(&self) -> Ledger {
        Ledger { answers: self.sizes.answers.then(Answers::default) }
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<CallFact>) {
        ledger::observe(step, |call| facts.push(call));
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    fn assumptions() -> Vec<Assumption<Self>> {
        vec![properties::only_the_dead_are_replaced()]
    }

    quorate::labels! {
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
        note {
            (State::Server(before), State::Server(after)) if before.store != after.store =>
                Some(after.store.changes_since(&before.store)),
        }
        choice {
            () => "lock expires",
        }
    }
}
