//! A flawed lock in Redis by `SETNX` and `DEL`: the key has no owner and no expiry.
//!
//! ```text
//! quorate check redis-setnx-no-owner --property no-wrong-delete -p tries=1 -p resends=1
//! ```
//!
//! The shortest counterexample has 9 steps. client0 releases the lock, gets no reply in time, and resends its `DEL`.
//! client1 acquires the lock, and the second `DEL` removes it.
//!
//! # What is wrong
//!
//! A common mistake: the value of the key does not say which client has the lock, so a late `DEL` releases another
//! client's lock.
//!
//! The lock is safe as long as callers release only what they got, nothing crashes, the store forgets nothing, and no
//! command is executed twice. If the holder crashes, the key stays forever: it has no time to live. A `DEL` that
//! arrives late or twice, or from a caller that never had the lock, releases another client's lock. And the module
//! `time` is not imported: the first try that should sleep raises `NameError`.
//!
//! [`redis_lock`](crate::locks::redis_lock) is the correct lock, which Redis documents as [Distributed Locks with
//! Redis](https://redis.io/docs/latest/develop/use/patterns/distributed-locks/). This protocol has no deviations, since
//! the lock itself is the mistake: checks give it callers, networks and crashes, and expect violations.
//!
//! # The flawed scheme
//!
//! ```text
//! get_lock(resource):
//!     up to 10 times, with a sleep of 0.1 s in between:
//!         if SETNX lock:<resource> 1 succeeds: return True
//!     return False
//!
//! release_lock(resource):
//!     DEL lock:<resource>
//! ```
//!
//! A disciplined caller calls `release_lock` only if `get_lock` has returned True.
//!
//! # What is modelled, and what is left out
//!
//! Each step of a caller, each command and each reply; callers that ignore the answer (`disciplined = false`, the usual
//! `try: get_lock() finally: release_lock()`); a client library that sends a command again when its reply does not come
//! (`resends`; redis-py does so 10 times by default from 8.0.0 on, 3 times from 6.0 to 7.1, and never before); a store
//! with or without an append-only file (`durable`); the missing import (`verbatim`).
//!
//! What the lock protects is left out: a client in its critical section stands for it. The length of a sleep is left
//! out, too: a timer may fire at any moment, which covers every length. `tries` is 2 by
//! default, since two tries take every branch of `get_lock`; one check has ten.
//!
//! Whether a client is locked out forever shows only if the others want the lock forever: `rounds = 0`. All rounds have
//! one name then, and so have all tries with `tries = 0`. That is equivalent as long as every command is executed once
//! and answered once: nothing of a former round is in flight when the next begins. So no command is sent again there.
//!
//! | file | what |
//! |---|---|
//! | `client` | `get_lock` and `release_lock` |
//! | `properties` | the properties |

mod client;
mod properties;

pub use client::{Client, Phase};
use quorate::model::{Assumption, Cause, Countdown, Facts, History, Step};
use serde::Serialize;

use crate::locks::ownership::{Grant, KeyChange, Ownership, WrongDelete};
use crate::stores::redis::{Answer, Expire, Key, RedisServer, RedisStore, Request};

/// The key of the lock: `'lock:' + resource`, of the one resource.
const LOCK: Key = "lock";

quorate::protocol! {
    /// Flawed Redis lock: the key has no owner and no expiry.
    pub protocol RedisSetnxNoOwner;
    source "a common mistake; the correct lock: documentation of Redis, Distributed Locks with Redis, \
            https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/";
    modelled "Each step of `get_lock` and `release_lock`, each command and reply, re-sends of the client library, \
              undisciplined callers, the missing `import time`";
    left_out "What the lock protects: being in the critical section stands for it. The length of sleeps: timers fire \
              at any moment, which covers every length";

    /// The clients of the lock, and their behaviour.
    params {
        /// Number of clients.
        clients = 2 in 1..=6,
        /// How often `get_lock` tries before it returns False; the scheme tries 10 times. With 0 it never does.
        tries = 2 in 0..=10,
        /// How often each client acquires the lock; 0 for no limit. Unlimited tries and rounds are not counted.
        rounds = 1 in 0..=3,
        /// How often each client's library may send a command again because no reply came.
        resends = 0 in 0..=2,
        /// Whether callers release only what they got.
        disciplined = true,
        /// Whether `import time` is missing.
        verbatim = false,
        /// Whether the store keeps the key over a restart.
        durable = true,
    }

    require params.resends == 0 || (params.rounds > 0 && params.tries > 0),
        "`resends` needs `rounds` and `tries` to be at least 1";

    /// A message.
    #[derive(Copy)]
    enum Msg {
        /// A command, to the store.
        Request(Request),
        /// Its reply, to the client.
        Answer(#[from] Answer),
    }

    /// The timers.
    #[derive(Copy)]
    enum Timer {
        /// The caller wants the lock.
        Start,
        /// `time.sleep(0.1)` is over.
        Wake,
        /// The caller has done its work.
        Leave,
        /// The client library has waited long enough for a reply.
        NoReply,
        /// A key expires. No key has a time to live here.
        Expire(#[from] Expire),
    }

    /// What survives a crash.
    enum Storage {
        /// The rounds that a client has begun: it does not repeat them after a restart. Nothing in the lock reads it.
        Client(u8),
        /// The store's append-only file.
        Store(#[from] RedisStore),
    }

    /// The keys of the server.
    type Store = RedisStore;

    let redis: RedisServer = RedisServer { durable: params.durable, volatile: None, ttl: 0 };

    role client: [Client; params.clients]
        from Client { phase: Phase::Skipped, round: 0, attempt: 0, resends_left: params.resends as u8 };
    role store: Store from Store::default();
    storage Storage;
    tagged;
    asymmetric;
    history Ledger;
    properties properties::all();

    labels {
        message {
            Msg::Request(request) => "{request}",
            Msg::Answer(answer) => "{answer}",
        }
        timer {
            Timer::Start => "wants the lock",
            Timer::Wake => "tries again",
            Timer::Leave => "has done its work",
            Timer::NoReply => "its command times out",
        }
        action { Timer::Start | Timer::Leave }
        note {
            (State::Store(before), State::Store(after)) => Some(after.changes_since(before)),
        }
    }

    impl {
        /// Without resends, a client waits for each reply without limit.
        fn assumes_reliable_links(&self) -> bool {
            self.params.resends == 0
        }

        /// No key has a time to live.
        fn countdown(&self, _: Id) -> Countdown {
            Countdown::Never
        }

        const RETRY_BOUND: Option<&'static str> = Some("enough-resends");

        fn assumptions() -> Vec<Assumption<Self>> {
            vec![properties::enough_resends()]
        }

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<KeyChange>) {
            self.facts_of(step, facts);
        }
    }
}

impl Role for Store {
    fn on_start(&mut self, cx: &mut Cx) {
        let saved = if let Some(Storage::Store(keys)) = cx.saved() { Some(keys) } else { None };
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
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<RedisSetnxNoOwner>;

/// The state of an observer of the store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Ledger {
    /// The owner of the key.
    pub key: Ownership,
    /// The first delete that removed another client's key.
    pub wrong_delete: Option<WrongDelete>,
}

impl History for Ledger {
    type Fact = KeyChange;

    fn record(&mut self, change: &KeyChange) {
        let wrong_delete = self.key.follow(*change);
        self.wrong_delete = self.wrong_delete.or(wrong_delete);
    }
}

/// Whether the key of the lock is there, if the store is up.
fn held(state: &State) -> bool {
    matches!(state, State::Store(store) if store.entry(LOCK).is_some())
}

impl RedisSetnxNoOwner {
    /// What a step of the store did to the key, and for which client.
    fn facts_of(&self, step: &Step<'_, Member>, facts: &mut Facts<KeyChange>) {
        let (was_there, by) = match step.cause {
            Cause::Deliver { src, msg: Msg::Request(request) } => {
                (step.before.is_some_and(held), Some(Grant { client: src, round: request.call.round }))
            }
            // A restart brings back the key, or finds it gone.
            Cause::Restart => (true, None),
            _ => return,
        };
        if step.node == self.store {
            facts.extend(KeyChange::of(was_there, step.after.is_some_and(held), by));
        }
    }
}
