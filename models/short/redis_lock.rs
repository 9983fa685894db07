//! A lock on one Redis: a key with its owner's token, and a time to live.
//!
//! Why it works. `SET NX EX` tests that the key is free, takes it and gives it a time to live, all in one command. So
//! it succeeds for one client at a time, and the key of a client that has crashed goes away. The release compares the
//! token and deletes in one step, so a client whose key has expired cannot delete the key of the next owner. The lock
//! excludes only while the key lasts: a pause of the holder, or a restart of Redis, gives it to two clients.
//!
//! Not modelled: renewing the key, replicas, and what the lock protects. The server is quorate's model of Redis, so a
//! variant can also use `WATCH`, transactions and scripts.
//!
//! ```text
//! quorate check redis-lock --crashes '{total=1,of=["client"]}'
//! quorate check redis-lock --pauses '{total=1,of=["client"]}'  # violates mutual-exclusion
//! ```

use quorate_stores::server::redis::{Redis, Reply, Request};
use quorate_stores::server::{Expiry, Store, Word};
use quorate_stores::words;

const KEY: &str = "lock";

quorate::protocol! {
    /// A lock on one Redis.
    pub protocol RedisLock;
    source "Distributed Locks with Redis, https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/";
    timed { tick_ms = 1_000, delay = 1 }

    params {
        /// The number of clients.
        clients = 2 in 1..=9,
        /// The time to live of the key, in seconds.
        ttl = 4 in 1..=30,
    }
    deviations {
        /// A second command sets the time to live.
        ExpireSeparately breaks no_orphan,
        /// The release deletes the key, whichever client owns it.
        PlainDelete breaks no_wrong_delete,
        /// The client compares the token, and then deletes.
        GetThenDelete breaks no_wrong_delete,
        /// A client still waits for its reply when the connection has closed.
        IgnoreClosed breaks all_served,
    }

    enum Msg { Request(Request), Reply(Reply), Closed }
    enum Timer { Retry, WorkDone, Store(Expiry) }
    enum Phase { Asking, Refused, SettingTtl, Holding, Comparing, Done }

    role client: [Client; params.clients] { saved starts: u8, phase: Phase = Phase::Asking }
    role store: Server {
        redis: Redis,
        /// The client that has created the key. Only the history uses it.
        owner: Option<Id>,
    }
    connect client, store => Msg::Closed;

    enum Fact { Released, WrongDelete { by: Id, owner: Id }, WrongRenewal { by: Id, owner: Id } }
    history BTreeSet<Fact>;

    /// At most one client believes that it has the lock.
    always mutual_exclusion(client) { client.iter().filter(|c| c.phase == Phase::Holding).count() <= 1 }
    /// A client deletes only its own key.
    always no_wrong_delete(history) { !history.iter().any(|fact| matches!(fact, Fact::WrongDelete { .. })) }
    /// A client renews only its own key. This is for a variant with renewals.
    always no_wrong_extend(history) { !history.iter().any(|fact| matches!(fact, Fact::WrongRenewal { .. })) }
    /// In the end, the key is gone.
    eventually_always no_orphan(store) { !store.redis.exists(KEY) }
    /// In the end, every client that is up has had the lock.
    eventually_always all_served(client) { client.iter().all(|c| c.phase == Phase::Done || !c.is_up()) }
    /// A client finds the lock taken.
    sometimes contention(client) { client.iter().any(|c| c.phase == Phase::Refused) }
    /// A client deletes its key before that expires.
    sometimes released(history) { history.contains(&Fact::Released) }
    /// A client has the lock after another.
    sometimes handover(client) {
        client.iter().any(|c| c.phase == Phase::Done) && client.iter().any(|c| c.phase == Phase::Holding)
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        self.starts += 1;
        self.acquire(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match (self.phase, msg) {
            (Phase::Asking, Msg::Reply(Reply::Status(_))) if cx.has(Deviation::ExpireSeparately) => {
                self.send(Phase::SettingTtl, words!("EXPIRE", KEY, cx.params.ttl), cx);
            }
            (Phase::Asking, Msg::Reply(Reply::Status(_))) | (Phase::SettingTtl, Msg::Reply(Reply::Number(1))) => {
                self.phase = Phase::Holding;
                cx.set_timer_ms(Timer::WorkDone, 0..=2_000);
            }
            (Phase::Asking, Msg::Closed) if cx.has(Deviation::IgnoreClosed) => {}
            // Nil, an error or a closed connection. Without a reply the key may be set or not. If it is, it expires.
            (Phase::Asking | Phase::SettingTtl, _) => {
                self.phase = Phase::Refused;
                cx.set_timer_ms(Timer::Retry, 2_000..=2_000);
            }
            (Phase::Comparing, Msg::Reply(Reply::Text(token))) if token == self.token(cx) => {
                self.send(Phase::Done, words!("DEL", KEY), cx);
            }
            (Phase::Comparing, _) => self.phase = Phase::Done,
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        if timer == Timer::Retry { self.acquire(cx) } else { self.release(cx) }
    }
}

impl Client {
    fn acquire(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::ExpireSeparately) {
            self.send(Phase::Asking, words!("SET", KEY, self.token(cx), "NX"), cx);
        } else {
            self.send(Phase::Asking, words!("SET", KEY, self.token(cx), "NX", "EX", cx.params.ttl), cx);
        }
    }

    fn release(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::PlainDelete) {
            self.send(Phase::Done, words!("DEL", KEY), cx);
        } else if cx.has(Deviation::GetThenDelete) {
            self.send(Phase::Comparing, words!("GET", KEY), cx);
        } else {
            // Before Redis 8.4, a script does the same.
            self.send(Phase::Done, words!("DELEX", KEY, "IFEQ", self.token(cx)), cx);
        }
    }

    /// Stands for a random value.
    fn token(&self, cx: &Cx) -> Word {
        Word::token(cx.id(), self.starts)
    }

    fn send(&mut self, next: Phase, command: Vec<Word>, cx: &mut Cx) {
        self.phase = next;
        cx.send(cx.store, Msg::Request(Request::Command(command)));
    }
}

impl Role for Server {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        // After a pause, the key can have expired before its timer has fired.
        self.owner.take_if(|_| !self.redis.exists(KEY));

        let client = cx.sender();
        let had_ttl = self.redis.expiring().any(|key| key.text() == Some(KEY));
        let effects = match msg {
            Msg::Request(request) => self.redis.serve(client.into(), &request),
            _ => self.redis.disconnect(client.into()),
        };
        // Record what has happened to the key, whichever command has done it.
        let exists = self.redis.exists(KEY);
        let is_renewed = had_ttl && effects.timers.iter().any(|(timer, _)| *timer == Expiry::Key(KEY.into()));
        match self.owner {
            Some(owner) if owner != client && !exists => cx.record(Fact::WrongDelete { by: client, owner }),
            Some(owner) if owner != client && is_renewed => cx.record(Fact::WrongRenewal { by: client, owner }),
            Some(_) if !exists => cx.record(Fact::Released),
            _ => {}
        }
        self.owner = exists.then(|| self.owner.unwrap_or(client));
        effects.apply(cx, Msg::Reply, Timer::Store);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        let Timer::Store(expiry) = timer else { return };
        self.redis.expire(&expiry).apply(cx, Msg::Reply, Timer::Store);
        self.owner.take_if(|_| !self.redis.exists(KEY));
    }
}
