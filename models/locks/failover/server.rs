//! A server: a primary that answers before it replicates, or a replica that may take over.

use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;
use quorate::model::Gather;
use serde::Serialize;

use super::{Cx, Deviation, LOCK, Msg, Role, Timer};
use crate::locks::ownership::Grant;
use crate::stores::redis::{Answer, Call, RedisStore, Reply, Request, Value};

/// The name of the choice that expires the key.
const EXPIRE: &str = "key after its expiry";

/// The state of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Server {
    /// Whether it is a primary, as far as it knows.
    pub serves: bool,
    /// Its keys.
    pub store: RedisStore,
    /// The run of the primary that the keys come from, from 0.
    #[serde(skip_serializing_if = "is_first")]
    pub run: u8,
    /// The replication offset: the number of writes so far.
    pub offset: u32,
    /// The offset that each replica has acknowledged.
    pub acked: BTreeMap<Id, u32>,
    /// The offset of each client's last write.
    pub written: BTreeMap<Id, u32>,
    /// The replicas that were in contact within the allowed lag.
    ///
    /// Invariant: empty if `min_replicas` is 0.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub near: BTreeSet<Id>,
    /// The open `WAIT` of each client: its round, the number of replicas, and the offset that they must reach.
    pub waiting: BTreeMap<Id, (u8, usize, u32)>,
}

fn is_first(run: &u8) -> bool {
    *run == 0
}

impl Role for Server {
    /// Starts without keys. A restarted primary has a new replication id, so its replicas copy its empty state.
    fn on_start(&mut self, cx: &mut Cx) {
        let run = cx.saved().copied().unwrap_or_default();
        cx.save(run + 1);
        if cx.id() != cx.primary {
            return;
        }

        self.serves = true;
        self.run = run;
        self.acked = cx.replica.iter().map(|replica| (*replica, 0)).gather();
        if run > 0 {
            cx.broadcast(cx.replica, Msg::Replicate { run, offset: 0, store: RedisStore::default() });
        }
        if cx.params.min_replicas > 0 {
            for &replica in cx.replica {
                self.near.insert(replica);
                cx.set_timer(Timer::Lags(replica));
            }
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let src = cx.sender();
        match msg {
            Msg::Request(request) if self.serves && cx.is_alone(cx.id(), self) && !cx.has(Deviation::IgnoreLag) => {
                cx.reply(Msg::Answer(Answer { call: request.call, reply: Reply::NoReplicas }));
            }
            Msg::Request(request) if self.serves => self.execute(src, request, cx),
            Msg::Wait { call, replicas, same_connection } if self.serves => {
                self.wait(src, call, replicas, same_connection, cx);
            }
            Msg::Ack { run, offset }
                if run == self.run && self.acked.get(&src).is_some_and(|acked| *acked < offset) =>
            {
                self.acked.insert(src, offset);
                if cx.params.min_replicas > 0 {
                    self.near.insert(src);
                    cx.set_timer(Timer::Lags(src));
                }
                self.tell_waiters(cx);
            }
            Msg::Replicate { run, offset, store } if !self.serves && (run, offset) > (self.run, self.offset) => {
                cx.reply(Msg::Ack { run, offset });
                self.store = store;
                self.run = run;
                self.offset = offset;
            }
            Msg::Poll => cx.reply(Msg::Offset(self.offset)),
            Msg::Promote => {
                cx.broadcast(cx.client, Msg::Serving);
                self.allow_expiry(cx);
                self.serves = true;
            }
            _ => {}
        }
    }

    /// A `WAIT` or a replica times out.
    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::WaitOver { client, .. } => self.waited(client, cx),
            Timer::Lags(replica) => {
                self.near.remove(&replica);
            }
            Timer::Start | Timer::Work | Timer::Suspect | Timer::PollOver => {}
        }
    }

    /// Only a primary expires a key. Its replicas get the deletion like any other write.
    fn on_choice(&mut self, (): (), cx: &mut Cx) {
        self.store.expire(LOCK);
        self.replicate(cx);
    }
}

impl Server {
    /// A command is executed and answered, and only then replicated.
    fn execute(&mut self, src: Id, request: Request, cx: &mut Cx) {
        let before = self.store.clone();
        let reply = self.store.apply(src, &request.command);
        cx.send(src, Msg::Answer(Answer { call: request.call, reply }));
        if self.store != before {
            self.replicate(cx);
            self.written.insert(src, self.offset);
        }
    }

    /// The keys have changed.
    fn replicate(&mut self, cx: &mut Cx) {
        self.offset += 1;
        cx.broadcast(
            cx.replicas_of(cx.id()),
            Msg::Replicate { run: self.run, offset: self.offset, store: self.store.clone() },
        );
        self.allow_expiry(cx);
    }

    /// The key may expire at any moment while it exists.
    fn allow_expiry(&self, cx: &mut Cx) {
        if cx.params.keys_end {
            cx.choose_for(EXPIRE, self.store.entry(LOCK).map(|_| ()));
        }
    }

    /// `WAIT` returns when enough replicas have the connection's last write, or at its timeout. On a connection without
    /// writes it returns at once.
    fn wait(&mut self, client: Id, call: Call, replicas: usize, same_connection: bool, cx: &mut Cx) {
        let target = if same_connection { self.written.get(&client).copied().unwrap_or_default() } else { 0 };
        self.waiting.insert(client, (call.round, replicas, target));
        cx.set_timer(Timer::WaitOver { client, round: call.round });
        self.tell_waiters(cx);
    }

    /// Replies to each `WAIT` that enough replicas have acknowledged.
    fn tell_waiters(&mut self, cx: &mut Cx) {
        for (client, (round, wanted, target)) in self.waiting.clone() {
            if self.count(target) >= wanted {
                cx.cancel_timer(Timer::WaitOver { client, round });
                self.waited(client, cx);
            }
        }
    }

    /// Replies to a `WAIT` with the number of replicas that have the write.
    fn waited(&mut self, client: Id, cx: &mut Cx) {
        if let Some((round, _, target)) = self.waiting.remove(&client) {
            let call = Call { round, attempt: 1, connection: 0, step: 0 };
            cx.send(client, Msg::Waited { call, replicas: self.count(target) });
        }
    }
}

impl Server {
    /// The owner of its key.
    pub(super) fn owner(&self) -> Option<Grant> {
        match self.store.entry(LOCK)?.value {
            Value::Token { client, round } => Some(Grant { client, round }),
            Value::Number(_) => None,
        }
    }

    /// The number of replicas that have reached this offset.
    fn count(&self, offset: u32) -> usize {
        self.acked.values().filter(|acked| **acked >= offset).count()
    }
}
