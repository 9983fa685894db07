//! A candidate: it watches the record, takes it over, and renews it.

use serde::Serialize;

use super::{Connection, Cx, Deviation, Msg, Record, Reply, Request, Role, Stored, Timer};
use crate::locks::clock::ticks;

/// The phase of a candidate. A process that stops leading exits, as Kubernetes controllers do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub enum Phase {
    /// Waits for the lease.
    #[default]
    Standby,
    /// Acts as the leader.
    Leader {
        /// How often it has renewed.
        renewals: usize,
    },
    /// Has concluded that another candidate took its lease.
    Deposed,
    /// Has shut down, missed its deadline, or given up on the store.
    Stopped,
}

/// The state of a candidate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Candidate {
    /// The current phase.
    pub phase: Phase,
    /// The record that it last read or wrote.
    pub observed: Record,
    /// Whether that record has been unchanged for its duration.
    pub expired: bool,
    /// The current connection.
    pub connection: Connection,
    /// The request that waits for a reply.
    pub pending: Option<Request>,
}

impl Candidate {
    pub(super) fn is_leader(&self) -> bool {
        matches!(self.phase, Phase::Leader { .. })
    }

    fn exit(&mut self, phase: Phase, cx: &mut Cx) {
        *self = Self { phase, ..Self::default() };
        for timer in [Timer::Retry, Timer::NoReply, Timer::LeaseExpires, Timer::Deadline] {
            cx.cancel_timer(timer);
        }
    }
}

impl Role for Candidate {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(Stored::Restarts(restarts)) = cx.saved() {
            self.connection.restarts = restarts + 1;
        }
        cx.save(Stored::Restarts(self.connection.restarts));
        cx.set_timer(Timer::Retry);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let (Msg::Reply(connection, reply), Some(request)) = (msg, self.pending) else { return };
        match (request, reply) {
            _ if connection != self.connection => {}
            (Request::Get, Reply::Found(record)) => self.on_found(record, cx),
            (Request::Update(sent), Reply::Updated(record)) if record.version > sent.version => {
                self.on_updated(record, cx);
            }
            (Request::Update(_), Reply::Conflict) => self.on_conflict(cx),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Retry => self.attempt(cx),
            Timer::NoReply => self.on_no_reply(cx),
            Timer::LeaseExpires => self.expired = true,
            Timer::Deadline => self.exit(Phase::Stopped, cx),
        }
    }
}

impl Candidate {
    fn call(&mut self, request: Request, cx: &mut Cx) {
        self.pending = Some(request);
        cx.send(cx.store, Msg::Request(self.connection, request));
        cx.set_timer_ms(Timer::NoReply, ticks(cx.params.timeout));
    }

    fn sleep(&mut self, cx: &mut Cx) {
        self.pending = None;
        cx.cancel_timer(Timer::NoReply);
        cx.set_timer_ms(Timer::Retry, ticks(cx.params.retry));
    }

    /// Rules 1 and 3: a standby reads the record, and a leader renews it.
    fn attempt(&mut self, cx: &mut Cx) {
        match self.phase {
            Phase::Standby => self.call(Request::Get, cx),
            Phase::Leader { renewals } if renewals < cx.params.renewals => self.write(cx),
            Phase::Leader { .. } => self.shut_down(cx),
            Phase::Deposed | Phase::Stopped => {}
        }
    }

    /// Writes its own name into the record, with the version that it knows.
    fn write(&mut self, cx: &mut Cx) {
        let record = Record { holder: Some(cx.id()), duration: own_lease(cx), ..self.observed };
        self.call(Request::Update(record), cx);
    }

    /// Stops leading, and with `release` frees the record.
    fn shut_down(&mut self, cx: &mut Cx) {
        if cx.params.release {
            cx.send(cx.store, Msg::Request(self.connection, Request::Update(Record { holder: None, ..self.observed })));
        }
        if !cx.has(Deviation::ReleaseFirst) {
            self.exit(Phase::Stopped, cx);
        }
    }

    /// Rule 1: it counts a lease from when it first sees a version, which is never earlier than the write.
    fn observe(&mut self, record: Record, cx: &mut Cx) {
        let is_renewed = record.version != self.observed.version && !cx.has(Deviation::IgnoreRenewals);
        if is_renewed || record.holder != self.observed.holder || cx.has(Deviation::RestartOnRead) {
            let duration = if cx.has(Deviation::OwnDuration) { own_lease(cx) } else { record.duration };
            self.expired = false;
            match duration {
                // The first record has no duration.
                0 => cx.set_timer(Timer::LeaseExpires),
                _ => cx.set_timer_ms(Timer::LeaseExpires, ticks(duration.into())),
            }
        }
        self.observed = record;
    }

    /// Rule 2: it writes if the record is free, is its own, or has expired.
    fn on_found(&mut self, record: Record, cx: &mut Cx) {
        self.observe(record, cx);
        if self.expired || record.holder.is_none_or(|holder| holder == cx.id()) {
            self.write(cx);
        } else if self.is_leader() {
            self.exit(Phase::Deposed, cx);
        } else {
            self.sleep(cx);
        }
    }

    /// Rule 4: a successful write makes it the leader until the next deadline.
    fn on_updated(&mut self, record: Record, cx: &mut Cx) {
        let renewals = if let Phase::Leader { renewals } = self.phase { renewals + 1 } else { 0 };
        self.phase = Phase::Leader { renewals };
        self.observed = record;
        self.expired = false;
        cx.cancel_timer(Timer::LeaseExpires);
        if !cx.has(Deviation::NoDeadline) {
            // client-go starts the deadline with the next attempt.
            cx.set_timer_ms(Timer::Deadline, ticks(cx.params.retry + cx.params.deadline + cx.extra_ticks(cx.id())));
        }
        self.sleep(cx);
    }

    /// Rule 3: a leader reads the record, because the conflict can come from its own write.
    fn on_conflict(&mut self, cx: &mut Cx) {
        if !self.is_leader() {
            self.sleep(cx);
        } else if cx.has(Deviation::ConflictIsLoss) {
            self.exit(Phase::Deposed, cx);
        } else {
            self.call(Request::Get, cx);
        }
    }

    /// Reconnects. A leader without reconnections left continues until its deadline.
    fn on_no_reply(&mut self, cx: &mut Cx) {
        self.pending = None;
        if self.connection.timeouts < cx.params.reconnects {
            self.connection.timeouts += 1;
            self.attempt(cx);
        } else if !self.is_leader() {
            self.exit(Phase::Stopped, cx);
        }
    }
}

/// The lease duration with which this candidate is configured.
fn own_lease(cx: &Cx) -> u8 {
    (cx.params.lease + cx.extra_ticks(cx.id())) as u8
}
