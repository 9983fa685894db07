//! A lease with fencing: a lock that ends by the clock, and a resource that refuses a former holder.
//!
//! Why it works. The server counts a lease from its grant, and the client from its request, which is earlier. So the
//! client stops first, if `guard` covers the difference of their clocks. A server that restarts waits for one whole
//! lease, because it may have granted one. No clock helps a client that pauses just before its write. So the server
//! numbers its grants, each write carries that *fencing token*, and the resource refuses a token below the last. That
//! needs no clock at all, but both must save their tokens.
//!
//! Each holder reads a number from the resource, and writes the next. The read carries the token too. Otherwise a
//! former holder could still write between the read and the write of the next.
//!
//! Not modelled: renewing or releasing a lease, and repeating a lost read or write. Requests have no numbers: a client
//! has one at a time, on a connection. A variant that asks again after a timeout must number them.
//!
//! ```text
//! quorate check lease-lock -p clients=4 --property mutual-exclusion --property no-stale-write
//! quorate check lease-lock --pauses '{total=1,of=["client"]}'  # violates no-late-write
//! ```

/// How long a client waits after a refusal.
const RETRY_MS: u64 = 2_000;
/// The longest time from a client's look at its clock to its write, unless it pauses.
const WRITE_MS: u64 = 1_000;

quorate::protocol! {
    /// A lease with fencing tokens.
    pub protocol LeaseLock;
    source "Gray and Cheriton, Leases (1989), 2 and 5, https://doi.org/10.1145/74850.74870; \
            Kleppmann, How to do distributed locking (2016), \
            https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html";
    timed { tick_ms = 1_000, delay = 1 }

    params {
        /// The number of clients.
        clients = 2 in 1..=9,
        /// The length of a lease, in seconds.
        lease = 3 in 1..=30,
        /// How many seconds before its end a client stops.
        guard = 2 in 0..=30,
    }
    deviations {
        /// A client counts its lease from the answer.
        FromReply breaks mutual_exclusion,
        /// A server that restarts grants the lock at once.
        GrantAtOnce breaks mutual_exclusion,
        /// A client writes without a look at its clock.
        Unchecked breaks no_late_write,
        /// The resource accepts every write.
        NoFencing breaks no_stale_write,
        /// A read does not raise the resource's token.
        UnfencedRead breaks no_lost_update,
        /// A server that restarts counts from 1 again.
        TokenNotSaved breaks distinct_tokens,
        /// A resource that restarts forgets the last token.
        FenceNotSaved breaks no_stale_write,
        /// A client still waits for its answer when the connection has closed.
        IgnoreClosed breaks all_granted,
    }

    /// The number of a grant, from 1.
    type Token = u8;
    enum Msg { Acquire, Granted(Token), Refused, Read(Token), Value(Token, u8), Write(Token, u8), Closed }
    enum Timer { LeaseEnds, Retry, WorkDone, Write }
    enum Phase { Asking, Refused, Granted }

    role client: [Client; params.clients] {
        phase: Phase = Phase::Asking,
        token: Option<Token>,
        has_read: bool,
        /// What it has read, until it writes or gives up.
        value: u8,
        /// What is left of the lease, by this client's clock.
        seconds_left: usize,
    }
    role server: Server {
        /// The token of the last grant.
        saved token: Token,
        is_taken: bool,
    }
    role resource: Resource {
        /// The token of the last read or write.
        saved token: Token,
        saved value: u8,
        /// How many writes it has accepted, and the last of them, whose copies do not count. Both are for properties.
        saved writes: u8,
        saved last_write: Option<(Id, Token, u8)>,
    }
    connect client, server => Msg::Closed;

    /// At most one client believes that it has the lock.
    always mutual_exclusion(client) { client.iter().filter(|c| c.has_lock()).count() <= 1 }
    /// No two clients get the same token, so the resource can tell their writes apart.
    always distinct_tokens(client) { pairs(client.iter().filter_map(|c| c.token)).all(|(a, b)| a != b) }
    /// The resource accepts no write after another client has got a newer grant.
    always_step no_late_write(resource, client) -> Option<Evidence> {
        let (writer, token, _) = resource.after.last_write.filter(|_| resource.after.writes != resource.before.writes)?;
        let newer = client.iter().filter_map(|c| c.after.token).find(|other| *other > token)?;
        Some(Evidence::new(format!("{writer:?} writes with token {token}, and a client has token {newer}")))
    }
    /// The resource's token never falls, even in a crash. So it accepts no write after one with a newer grant.
    always_step no_stale_write(resource) { resource.after.token >= resource.before.token }
    /// Each accepted write builds on the one before. This says nothing about tokens, so it also tests them.
    always no_lost_update(resource) { resource.value == resource.writes }
    /// In the end, the lock is free.
    eventually_always lease_ends(server) { !server.is_taken }
    /// In the end, every client that is up has got a lease. It may have had no time to use it.
    eventually_always all_granted(client) { client.iter().all(|c| c.token.is_some() || !c.is_up()) }
    /// A client finds the lock taken.
    sometimes contention(client) { client.iter().any(|c| c.phase == Phase::Refused) }
    /// A second holder writes.
    sometimes handover(resource) { resource.writes >= 2 }
}

impl LeaseLock {
    fn lease_ms(&self) -> u64 {
        1_000 * self.params.lease as u64
    }

    /// How many seconds after its request a client may rely on the lease.
    fn validity(&self) -> usize {
        self.params.lease.saturating_sub(self.params.guard)
    }
}

impl Role for Server {
    fn on_start(&mut self, cx: &mut Cx) {
        // Recovery. The server saves no holder, so it waits until any earlier lease must have ended.
        if self.token > 0 && !cx.has(Deviation::GrantAtOnce) {
            self.begin_lease(cx);
        }
        if cx.has(Deviation::TokenNotSaved) {
            self.token = 0;
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Acquire if self.is_taken => cx.reply(Msg::Refused),
            Msg::Acquire => {
                self.begin_lease(cx);
                self.token += 1;
                cx.reply(Msg::Granted(self.token));
            }
            // A closed connection ends no lease: its holder may still be working.
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, _: &mut Cx) {
        if timer == Timer::LeaseEnds {
            self.is_taken = false;
        }
    }
}

impl Server {
    fn begin_lease(&mut self, cx: &mut Cx) {
        self.is_taken = true;
        cx.set_timer_ms(Timer::LeaseEnds, cx.lease_ms()..=cx.lease_ms());
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        self.acquire(cx);
    }

    fn on_tick(&mut self, _: &LeaseLock) {
        self.seconds_left = self.seconds_left.saturating_sub(1);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match (self.phase, msg) {
            (Phase::Asking, Msg::Granted(token)) => {
                self.phase = Phase::Granted;
                self.token = Some(token);
                if cx.has(Deviation::FromReply) {
                    self.seconds_left = cx.validity();
                }
                self.has_read = false;
                cx.send(cx.resource, Msg::Read(token));
            }
            (Phase::Granted, Msg::Value(token, value)) if self.token == Some(token) && !self.has_read => {
                self.has_read = true;
                self.value = value;
                cx.set_timer_ms(Timer::WorkDone, 0..=cx.lease_ms());
            }
            // Without an answer the lease may be granted or not. If it is, it ends unused.
            (Phase::Asking, Msg::Closed) if !cx.has(Deviation::IgnoreClosed) => self.acquire(cx),
            (Phase::Asking, Msg::Refused) => {
                self.phase = Phase::Refused;
                self.seconds_left = 0;
                cx.set_timer_ms(Timer::Retry, RETRY_MS..=RETRY_MS);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match (timer, self.token) {
            (Timer::Retry, _) => self.acquire(cx),
            // The look at the clock and the write are two steps, and a pause can come between them.
            (Timer::WorkDone, _) if self.has_lock() || cx.has(Deviation::Unchecked) => {
                cx.set_timer_ms(Timer::Write, 0..=WRITE_MS);
            }
            (Timer::WorkDone, _) => self.value = 0,
            (Timer::Write, Some(token)) => cx.send(cx.resource, Msg::Write(token, std::mem::take(&mut self.value) + 1)),
            _ => {}
        }
    }
}

impl Client {
    fn has_lock(&self) -> bool {
        self.phase == Phase::Granted && self.seconds_left > 0
    }

    /// Starts the clock with the request, because the client cannot know how long the answer takes.
    fn acquire(&mut self, cx: &mut Cx) {
        self.phase = Phase::Asking;
        self.seconds_left = cx.validity();
        cx.send(cx.server, Msg::Acquire);
    }
}

impl Role for Resource {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.has(Deviation::FenceNotSaved) {
            self.token = 0;
        }
    }

    // The test and the write are one step.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Read(token) if token >= self.token => {
                if !cx.has(Deviation::UnfencedRead) {
                    self.token = token;
                }
                cx.reply(Msg::Value(token, self.value));
            }
            Msg::Write(token, value) if token >= self.token || cx.has(Deviation::NoFencing) => {
                self.token = token;
                self.value = value;
                let write = (cx.sender(), token, value);
                if self.last_write.replace(write) != Some(write) {
                    self.writes += 1;
                }
            }
            _ => {}
        }
    }
}
