//! Redlock: a lock on a majority of independent Redis servers.
//!
//! Can a lock survive the loss of a Redis server, without replication?
//!
//! A client asks three servers to set the key, unless it exists, to a *token*: a value that is unique to this attempt.
//! Two servers set it, so the client holds the lock. A second client gets only the third, and deletes its key again.
//! Any two majorities share a server, so there is at most one holder as long as no server loses the key early.
//!
//! The code calls the servers *masters*, as the source does. A *round* is one attempt of a client, from its request to
//! its release. The *resource* is what the lock protects: with `writes`, a holder writes to it.
//!
//! Source: redis.io, [*Distributed Locks with Redis*], "The Redlock Algorithm"; against it Kleppmann, "[How to do
//! distributed locking]" (2016); for it Sanfilippo, "Is Redlock safe?" (2016).
//!
//! | file | contains |
//! |---|---|
//! | `client` | the algorithm, step by step |
//! | `ledger` | the history |
//! | `properties` | the properties and the assumptions |
//!
//! The sources disagree about timing assumptions. Each check states its own:
//!
//! - In asynchronous time a key may expire at any moment: a pause, a delay or a clock that jumps has outlasted its time
//!   to live. Then two clients have a majority each. The assumption `ttl-outlasts-owners` rules it out.
//! - A server that restarts empty has lost its grant. The documentation recommends keeping it down for longer than the
//!   time to live. That is the assumption `delayed-restarts`.
//! - A key is removed by a release or by expiry. Without expiry (`keys_end = false`), releases suffice only if messages
//!   stay in order and no node crashes. A release that overtakes its acquire leaves a key forever, so the time to live
//!   is required.
//! - In timed mode a client counts the time to live from its request, minus a guard for clock drift. That gives mutual
//!   exclusion, but does not protect writes. A client that pauses after its last clock check writes too late, and
//!   random tokens cannot serve for fencing: they have no order by which the resource could refuse a former holder.
//! - A holder may renew its keys. The lock is extended only if a majority renews them while it is still valid.
//!   Otherwise another client may hold it already.
//! - With `extend_or_set`, an extension also sets the key on servers that lack it. This restores the lock on a server
//!   that has restarted. It does not make such a restart safe: another client can reach the server first.
//!
//! A `durable` server keeps the deadline of a key over a restart, and the time passes while it is down.
//!
//! [*Distributed Locks with Redis*]: https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/
//! [How to do distributed locking]: https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html

mod client;
mod ledger;
mod properties;

use quorate::Envelope;
use quorate::model::{Assumption, CountDown, Countdown, Environment, Facts, Hints, Node, Step};

pub use client::{Client, Phase};
pub use ledger::{Fact, Ledger};

use super::fencing::{self, Fence, Write, Written};
use crate::stores::redis::{Answer, Expire, Key, RedisServer, RedisStore, Request};

/// The key of the lock, on each server.
const LOCK: Key = "lock";

quorate::protocol! {
    /// Redlock, a lock on the majority of several Redis servers.
    pub protocol Redlock;
    source "redis.io, Distributed Locks with Redis, The Redlock Algorithm, \
            https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/; Kleppmann 2016, How to do \
            distributed locking, https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html; \
            Sanfilippo 2016, Is Redlock safe?";
    modelled "Commands and replies one by one; servers that crash and come back empty, at once or delayed, or with \
              what they had; expiry at any moment, in time where that is assumed, or by the clock in timed mode; \
              pauses between the clock check and the write; extensions of a lock that is held";
    left_out "The random pause before the next try: it makes split votes improbable, and here they are possible. An \
              extension that is tried again: a lock that is not extended at the first try is released";

    params {
        /// Number of clients.
        clients = 2 in 1..=6,
        /// Number of servers.
        masters = 3 in 1..=7,
        /// How often each client tries to get the lock.
        rounds = 1 in 1..=3,
        /// Whether requests time out. If not, a client waits for all servers.
        impatient = false,
        /// Whether a holder writes to what the lock protects, or only holds it.
        writes = false,
        /// How often a holder extends its lock before it works. This needs keys with a time to live.
        extensions = 0 in 0..=2,
        /// Whether a server writes each change to disk before it replies (`appendfsync always`).
        durable = false,
        /// Whether keys can expire.
        keys_end = true,
        /// The time to live in ticks, in timed mode.
        ttl = 3 in 1..=20,
        /// The allowance for clock drift: how many ticks before the expiry a client stops.
        guard = 0 in 0..=19,
        /// Whether an extension also sets the key on servers that lack it.
        extend_or_set = false,
    }

    /// Mistakes in the algorithm.
    deviations {
        /// Half of the servers are enough, rounded down.
        HalfQuorum breaks mutual_exclusion,
        /// The value of the key is the same for every owner.
        ConstantToken breaks mutual_exclusion,
        /// Keys have no time to live.
        NoTtl breaks keys_freed,
        /// A client that did not get the lock releases it only on the servers that confirmed the key.
        ReleaseToConfirmedOnly breaks keys_freed,
        /// The client counts its validity from when it had the majority.
        FromMajority breaks mutual_exclusion,
        /// The client considers its lock extended regardless of the replies and of its clock.
        ExtendUnchecked breaks mutual_exclusion,
        /// With `extend_or_set`, a missing key is set without a time to live.
        RestoreWithoutTtl breaks keys_freed,
    }

    require params.extensions == 0 || (params.keys_end && !deviations.has(Deviation::NoTtl)),
        "a key without a time to live cannot be extended: that would give it one";
    require params.guard < params.ttl,
        "`guard` is {}, but must be less than `ttl`, which is {}", params.guard, params.ttl;

    /// The messages.
    #[derive(Copy)]
    enum Msg {
        /// A command, to a server.
        Request(Request),
        /// Its reply, to the client.
        Answer(#[from] Answer),
        /// A write, to the resource.
        Write(Write),
        /// The result of a write, to the client.
        Written(#[from] Written),
    }

    /// The timers.
    #[derive(Copy)]
    enum Timer {
        /// The caller wants the lock.
        Start,
        /// The caller is done, or checks its clock before it writes.
        Work,
        /// The write is sent: at most a tick after the clock check, unless the client was paused.
        Send,
        /// A request times out.
        NoReply,
        /// A key expires.
        Expire(#[from] Expire),
    }

    /// What survives a crash.
    enum Storage {
        /// A client's round, which keeps its tokens unique across crashes. Real clients use random tokens.
        Client(u8),
        /// A server's append-only file.
        Master(#[from] RedisStore),
        /// The resource's state.
        Resource(#[from] Fence),
    }

    /// The keys of a server.
    type Master = RedisStore;
    /// The state of the resource.
    type Resource = Fence;

    let redis: RedisServer = RedisServer { durable: params.durable, volatile: None, ttl: params.ttl as u8 };

    role client: [Client; params.clients] from Client::new(params);
    role master: [Master; params.masters] from Master::default();
    role resource: Resource from Fence::default();
    storage Storage;
    tagged;
    // Servers are interchangeable, and so are clients.
    symmetric client, master;
    history Ledger;
    properties properties::all();

    labels {
        message {
            Msg::Request(request) => "{request}",
            Msg::Answer(answer) => "{answer}",
            Msg::Write(write) => "{write}",
            Msg::Written(written) => "{written}",
        }
        timer {
            Timer::Start => "wants the lock",
            Timer::Work => "is ready to write",
            Timer::Send => "sends its write",
            Timer::NoReply => "its command times out",
            Timer::Expire(expire) => "{expire}",
        }
        action { Timer::Start | Timer::Work | Timer::Send }
        note {
            (State::Master(before), State::Master(after)) => Some(after.changes_since(before)),
            (State::Resource(_), State::Resource(fence)) => Some(format!("its last token is {}", fence.0)),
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

        fn expires_on_access(&self, id: Id) -> bool {
            self.master.contains(&id)
        }

        /// The time of a saved key also passes while its server is down.
        fn countdown(&self, id: Id) -> Countdown {
            let saves_deadlines = self.master.contains(&id) && self.params.durable;
            if saves_deadlines { Countdown::ForRestarts } else { Countdown::Never }
        }

        fn count_down_storage(&self, storage: &mut Storage, ms: u32) {
            if let Storage::Master(keys) = storage {
                keys.count_down(ms);
            }
        }

        /// A reply is stale once its client has sent a later request.
        fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
            match (node.state, node.storage, message.msg) {
                (Some(State::Client(client)), _, Msg::Answer(answer)) => client.ignores_replies_to(answer.call),
                (None, Some(Storage::Client(rounds)), Msg::Answer(answer)) => answer.call.round <= *rounds,
                _ => false,
            }
        }

        const GUARDS: &'static [&'static str] = &["ttl-outlasts-owners", "delayed-restarts"];

        fn assumptions() -> Vec<Assumption<Self>> {
            properties::assumptions()
        }

        fn hints(params: &Self::Params, environment: &Environment) -> Hints {
            let may_leave_key =
                params.impatient || !params.keys_end || params.extensions > 0 || environment.has_faults();
            Hints::default()
                .unused_unless(environment.timing().is_some(), &["ttl"])
                .violated_by_default(
                    "the check is untimed, so a key can expire while its owner holds the lock",
                    Some("--assume ttl-outlasts-owners"),
                )
                .off_unless(params.writes, &["no-late-write", "no-stale-write"], "-p writes=true")
                .off_unless(params.extensions > 0, &["extended"], "-p extensions=1")
                .off_unless(params.clients > 2 || params.masters.is_multiple_of(2), &["split-vote"], "-p masters=2")
                .off_unless(may_leave_key, &["keys-freed"], "-p clients=1 --crashes 1")
                .progress_assumes_if(
                    !environment.loss.total.allows_any(),
                    &["no-waiter"],
                    "no message is lost",
                    "quorate check redlock -p clients=1 --loss 1 --property no-waiter",
                )
        }
    }
}

impl Role for Resource {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Storage::Resource(fence)) = cx.saved() {
            *self = *fence;
        }
    }

    /// Accepts every write: a random token has no order that it could check.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Write(write) = msg else { return };
        let rule = fencing::Resource { fencing: false };
        *self = rule.write(*self, cx.sender(), write, cx.out()).unwrap_or(*self);
    }
}

impl Role for Master {
    fn on_start(&mut self, cx: &mut Cx) {
        let saved = if let Some(Storage::Master(keys)) = cx.saved() { Some(keys) } else { None };
        *self = cx.protocol().redis.on_start(saved, cx.out());
    }

    /// Executes a command, and replies.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Request(request) = msg
            && let Some(after) = cx.protocol().redis.on_request(self, cx.sender(), request, cx.out())
        {
            *self = after;
        }
    }

    /// A key expires.
    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        if let Timer::Expire(expire) = timer
            && let Some(after) = cx.protocol().redis.on_expire(self, expire, cx.out())
        {
            *self = after;
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Redlock>;

#[cfg(test)]
mod tests {
    use quorate::model::{Deviations, Params as _, Protocol};

    use super::*;

    /// Extending a key would give it a time to live.
    #[test]
    fn extensions_need_a_time_to_live() {
        let refused = |keys_end, deviations| {
            let defaults: Vec<_> = Params::schema().iter().map(|parameter| parameter.domain.default_value()).collect();
            let params = Params { extensions: 1, keys_end, ..Params::from_values(&defaults) };
            Redlock::new(params, deviations).is_err()
        };
        let no_ttl = Deviations::none().with(Deviation::NoTtl);
        assert!(refused(false, Deviations::none()) && refused(true, no_ttl) && !refused(true, Deviations::none()));
    }
}
