//! Redlock: a lock on a majority of independent Redis servers.
//!
//! Why it works. Two majorities share a server, and that server grants the key to one client at a time. Each key lives
//! for `ttl` seconds from when it was set, which is after the client asked. So a client that counts those seconds from
//! its request stops before its first key expires. It subtracts `guard`, because clocks differ. A release deletes only
//! the keys with the client's own token. The argument fails if clocks differ by more than the guard, or if a server
//! restarts without its keys. The numbered steps below are those of the source, under "The Redlock Algorithm".
//!
//! Not modelled: timeouts and retries, extending the lock, and what the lock protects. A holder that pauses after it
//! has read its clock still writes too late: `quorate fork --short lease-lock` shows that, and the remedy. Each server
//! is quorate's model of Redis, so a variant can also use other commands and scripts.
//!
//! ```text
//! quorate check redlock -p masters=5 --property mutual-exclusion
//! quorate check redlock --crashes '{total=1,of=["master"]}'  # violates mutual-exclusion
//! ```

use quorate::model::{Environment, Hints};
use quorate_stores::server::redis::{Redis, Reply, Request};
use quorate_stores::server::{Expiry, Store, Word};
use quorate_stores::words;

const KEY: &str = "lock";

quorate::protocol! {
    /// A lock on a majority of Redis servers.
    pub protocol Redlock;
    source "Distributed Locks with Redis, https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/; \
            Kleppmann, How to do distributed locking (2016), \
            https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html";
    timed { tick_ms = 1_000, delay = 0 }

    params {
        /// The number of clients.
        clients = 2 in 1..=9,
        /// The number of servers.
        masters = 3 in 1..=9,
        /// The time to live of the keys, in seconds.
        ttl = 2 in 1..=30,
        /// How many seconds before that a client stops.
        guard = 0 in 0..=30,
    }
    deviations {
        /// Half of the servers are enough, rounded down.
        HalfQuorum breaks mutual_exclusion,
        /// A client counts from when it has the majority.
        FromMajority breaks mutual_exclusion,
        /// All clients use the same token.
        ConstantToken breaks mutual_exclusion,
        /// The keys have no time to live.
        NoTtl breaks keys_freed,
        /// A client gives up when one server fails.
        NeedsAll breaks majority_suffices,
        /// A client still waits for a server whose connection has closed.
        IgnoreClosed breaks attempt_ends,
    }

    enum Msg { Request(Request), Reply(Reply), Closed }
    enum Timer { Want, WorkDone, Store(Expiry) }
    enum Phase { Idle, Asking, Granted, Refused, Done }

    role client: [Client; params.clients] {
        saved starts: u8,
        phase: Phase = Phase::Idle,
        /// What is left of the validity, by this client's clock.
        seconds_left: usize,
        /// While it asks: the servers that have set its key.
        granted: Ids,
        /// While it asks: the servers that have refused, or whose connection has closed.
        refused: Ids,
    }
    role master: [Master; params.masters] { redis: Redis }
    connect client, master => Msg::Closed;

    /// At most one client believes that it has the lock.
    always mutual_exclusion(client) { client.iter().filter(|c| c.has_lock()).count() <= 1 }
    /// Every key can still be removed.
    always_possible keys_freed(master) { !master.iter().any(|m| m.has_key()) }
    /// In the end, a client without a rival has had the lock. That needs a majority that answers in time.
    no_deadlock majority_suffices(client) { client.len() > 1 || client.iter().all(|c| c.phase == Phase::Done) }
    /// In the end, each client has had the lock or has given up. Without a timeout, it waits for a server that is down.
    no_deadlock attempt_ends(client, master) {
        !client.iter().any(|c| c.phase == Phase::Asking) || master.iter().any(|m| !m.is_up())
    }
    /// A client finds the lock taken.
    sometimes contention(client) { client.iter().any(|c| c.phase == Phase::Refused) }
    /// The first client has the lock with no more keys than a majority needs.
    sometimes bare_majority(client, master) {
        client.iter().filter(|c| !matches!(c.phase, Phase::Idle | Phase::Asking)).count() == 1
            && client.iter().any(|c| c.has_lock())
            && master.iter().filter(|m| m.has_key()).count() == master.len() / 2 + 1
    }
    /// A client has the lock after another.
    sometimes handover(client) { client.iter().any(|c| c.phase == Phase::Done) && client.iter().any(|c| c.has_lock()) }

    impl {
        fn hints(params: &Params, _: &Environment) -> Hints {
            Hints::default().off_unless(params.clients == 1, &["majority-suffices"], "-p clients=1")
        }
    }
}

impl Redlock {
    /// The number of servers that a client needs.
    fn quorum(&self) -> usize {
        let half = self.params.masters / 2;
        if self.has(Deviation::HalfQuorum) { half } else { half + 1 }
    }

    /// How many seconds after its request a client may rely on the lock.
    fn validity(&self) -> usize {
        self.params.ttl.saturating_sub(self.params.guard)
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        self.starts += 1;
        cx.set_timer(Timer::Want); // it may want the lock at any moment
    }

    fn on_tick(&mut self, _: &Redlock) {
        self.seconds_left = self.seconds_left.saturating_sub(1);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        if timer == Timer::Want { self.acquire(cx) } else { self.release(Phase::Done, cx) }
    }

    // Step 3: count the servers that have set the key.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if self.phase != Phase::Asking || msg == Msg::Closed && cx.has(Deviation::IgnoreClosed) {
            return;
        }
        if msg == Msg::Reply(Reply::ok()) {
            self.granted.insert(cx.sender());
        } else if !self.granted.contains(cx.sender()) {
            self.refused.insert(cx.sender());
        }

        if self.granted.len() >= cx.quorum() {
            self.hold(cx);
        } else if cx.params.masters - self.refused.len() < cx.quorum()
            || msg == Msg::Closed && cx.has(Deviation::NeedsAll)
        {
            self.release(Phase::Refused, cx);
        }
    }
}

impl Client {
    fn has_lock(&self) -> bool {
        self.phase == Phase::Granted && self.seconds_left > 0
    }

    /// Steps 1 and 2: start the clock, and then ask every server for the same key with the same token.
    fn acquire(&mut self, cx: &mut Cx) {
        self.enter(Phase::Asking);
        self.seconds_left = cx.validity();

        let command = if cx.has(Deviation::NoTtl) {
            words!("SET", KEY, self.token(cx), "NX")
        } else {
            words!("SET", KEY, self.token(cx), "NX", "EX", cx.params.ttl)
        };
        cx.broadcast(cx.master, Msg::Request(Request::Command(command)));
    }

    /// Step 4: the lock is valid only for the time that the requests have left over. The work takes all of it.
    fn hold(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::FromMajority) {
            self.seconds_left = cx.validity();
        }
        if self.seconds_left == 0 {
            return self.release(Phase::Refused, cx);
        }

        self.enter(Phase::Granted);
        let work_ms = 1_000 * self.seconds_left as u64;
        cx.set_timer_ms(Timer::WorkDone, work_ms..=work_ms);
    }

    /// Step 5, and the release after the work: unlock every server. One that has not answered may have set the key too.
    fn release(&mut self, next: Phase, cx: &mut Cx) {
        self.enter(next);
        self.seconds_left = 0;
        cx.broadcast(cx.master, Msg::Request(Request::compare_and_delete(KEY, self.token(cx))));
    }

    /// Drops the answers too. Otherwise each possible majority leaves a different state.
    fn enter(&mut self, phase: Phase) {
        self.phase = phase;
        self.granted = Ids::EMPTY;
        self.refused = Ids::EMPTY;
    }

    /// Stands for a random value.
    fn token(&self, cx: &Cx) -> Word {
        if cx.has(Deviation::ConstantToken) { "locked".into() } else { Word::token(cx.id(), self.starts) }
    }
}

impl Role for Master {
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let effects = match msg {
            Msg::Request(request) => self.redis.serve(cx.sender().into(), &request),
            _ => self.redis.disconnect(cx.sender().into()),
        };
        effects.apply(cx, Msg::Reply, Timer::Store);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        let Timer::Store(expiry) = timer else { return };
        self.redis.expire(&expiry).apply(cx, Msg::Reply, Timer::Store);
    }
}

impl Master {
    fn has_key(&self) -> bool {
        self.redis.exists(KEY)
    }
}
