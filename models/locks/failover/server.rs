//! A server: a primary that answers before it replicates, or a replica that may take over.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{Deviations, Gather, Role};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{Commands, Deviation, LOCK, Msg, Timer};
use crate::locks::ownership::Grant;
use crate::stores::redis::{Answer, Call, RedisStore, Reply, Request, Value};

/// The name of the choice that expires the key.
const EXPIRE: &str = "key after its expiry";

/// The state of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ServerState {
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

/// A server.
#[derive(Clone, Debug)]
pub struct Server {
    pub(super) is_primary: bool,
    pub(super) replicas: Vec<Id>,
    pub(super) clients: Vec<Id>,
    /// How many replicas must be in contact for it to accept commands (`min-replicas-to-write`).
    pub(super) min_replicas: usize,
    /// Whether its key can expire.
    pub(super) keys_end: bool,
    pub(super) deviations: Deviations<Deviation>,
}

type Output = Out<Commands>;

impl Role for Server {
    type Commands = Commands;
    type State = ServerState;

    /// Starts without keys. A restarted primary has a new replication id, so its replicas copy its empty state.
    fn on_start(&self, _: Id, started: Option<&u8>, out: &mut Output) -> ServerState {
        let run = started.copied().unwrap_or_default();
        out.save(run + 1);
        if self.is_primary && run > 0 {
            out.broadcast(&self.replicas, &Msg::Replicate { run, offset: 0, store: RedisStore::default() });
        }
        let minded: &[Id] = if self.is_primary && self.min_replicas > 0 { &self.replicas } else { &[] };
        minded.iter().for_each(|replica| out.set_timer(Timer::Lags(*replica), model_timeout()));
        ServerState {
            near: minded.iter().copied().gather(),
            serves: self.is_primary,
            store: RedisStore::default(),
            run: if self.is_primary { run } else { 0 },
            offset: 0,
            acked: self.replicas.iter().map(|replica| (*replica, 0)).gather(),
            written: BTreeMap::new(),
            waiting: BTreeMap::new(),
        }
    }

    fn on_msg(&self, _: Id, me: &mut ServerState, src: Id, msg: Msg, out: &mut Output) {
        match msg {
            Msg::Request(request) if me.serves && self.is_alone(me) && !self.breaks(Deviation::IgnoreLag) => {
                out.send(src, Msg::Answer(Answer { call: request.call, reply: Reply::NoReplicas }));
            }
            Msg::Request(request) if me.serves => self.execute(me, src, request, out),
            Msg::Wait { call, replicas, same_connection } if me.serves => {
                Self::wait(me, src, call, replicas, same_connection, out);
            }
            Msg::Ack { run, offset } if run == me.run && me.acked.get(&src).is_some_and(|acked| *acked < offset) => {
                me.acked.insert(src, offset);
                if self.min_replicas > 0 {
                    me.near.insert(src);
                    out.set_timer(Timer::Lags(src), model_timeout());
                }
                Self::tell_waiters(me, out);
            }
            Msg::Replicate { run, offset, store } if !me.serves && (run, offset) > (me.run, me.offset) => {
                out.send(src, Msg::Ack { run, offset });
                (me.store, me.run, me.offset) = (store, run, offset);
            }
            Msg::Poll => out.send(src, Msg::Offset(me.offset)),
            Msg::Promote => {
                out.broadcast(&self.clients, &Msg::Serving);
                self.allow_expiry(&me.store, out);
                me.serves = true;
            }
            _ => {}
        }
    }

    /// A `WAIT` or a replica times out.
    fn on_timeout(&self, _: Id, me: &mut ServerState, timer: &Timer, out: &mut Output) {
        match timer {
            Timer::WaitOver { client, .. } => Self::waited(me, *client, out),
            Timer::Lags(replica) => {
                me.near.remove(replica);
            }
            Timer::Start | Timer::Work | Timer::Suspect | Timer::PollOver => {}
        }
    }

    /// Only a primary expires a key. Its replicas get the deletion like any other write.
    fn on_random(&self, _: Id, me: &mut ServerState, (): &(), out: &mut Output) {
        me.store.expire(LOCK);
        self.replicate(me, out);
    }
}

impl Server {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// Whether too few replicas were in contact within `min-replicas-max-lag`. A promoted primary is exempt, because it
    /// has no replicas.
    pub(super) fn is_alone(&self, me: &ServerState) -> bool {
        self.is_primary && me.near.len() < self.min_replicas
    }

    /// A command is executed and answered, and only then replicated.
    fn execute(&self, me: &mut ServerState, src: Id, request: Request, out: &mut Output) {
        let before = me.store.clone();
        let reply = me.store.apply(src, &request.command);
        out.send(src, Msg::Answer(Answer { call: request.call, reply }));
        if me.store != before {
            self.replicate(me, out);
            me.written.insert(src, me.offset);
        }
    }

    /// The keys have changed.
    fn replicate(&self, me: &mut ServerState, out: &mut Output) {
        me.offset += 1;
        out.broadcast(&self.replicas, &Msg::Replicate { run: me.run, offset: me.offset, store: me.store.clone() });
        self.allow_expiry(&me.store, out);
    }

    /// The key may expire at any moment while it exists.
    fn allow_expiry(&self, store: &RedisStore, out: &mut Output) {
        if self.keys_end {
            out.choose_random(EXPIRE, Vec::from_iter(store.entry(LOCK).map(|_| ())));
        }
    }

    /// `WAIT` returns when enough replicas have the connection's last write, or at its timeout. On a connection without
    /// writes it returns at once.
    fn wait(me: &mut ServerState, client: Id, call: Call, replicas: usize, same_connection: bool, out: &mut Output) {
        let target = if same_connection { me.written.get(&client).copied().unwrap_or_default() } else { 0 };
        me.waiting.insert(client, (call.round, replicas, target));
        out.set_timer(Timer::WaitOver { client, round: call.round }, model_timeout());
        Self::tell_waiters(me, out);
    }

    /// Replies to each `WAIT` that enough replicas have acknowledged.
    fn tell_waiters(me: &mut ServerState, out: &mut Output) {
        for (client, (round, wanted, target)) in me.waiting.clone() {
            if me.count(target) >= wanted {
                out.cancel_timer(Timer::WaitOver { client, round });
                Self::waited(me, client, out);
            }
        }
    }

    /// Replies to a `WAIT` with the number of replicas that have the write.
    fn waited(me: &mut ServerState, client: Id, out: &mut Output) {
        if let Some((round, _, target)) = me.waiting.remove(&client) {
            let call = Call { round, attempt: 1, connection: 0, step: 0 };
            out.send(client, Msg::Waited { call, replicas: me.count(target) });
        }
    }
}

impl ServerState {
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
