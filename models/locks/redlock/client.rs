//! A client: the algorithm, step by step.

use std::time::Duration;

use quorate::model::{Deviations, Ids, Role};
use quorate::{Id, Out, Rename};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{Commands, Deviation, LOCK, Msg, Sizes, Storage, Timer};
use crate::locks::fencing::{Write, Written};
use crate::locks::properties::Stance;
use crate::stores::redis::{Answer, Call, Command, Reply, Request, Script, Value};
use crate::stores::ticks;

/// The most ticks between a client's clock check and its write.
const SENDING: u8 = 1;

/// The phase of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Phase {
    /// Has not requested the lock yet.
    Idle,
    /// Waits for the servers' replies.
    Asking {
        /// Which servers have set the key.
        granted: Ids,
        /// The servers that have refused.
        refused: Ids,
    },
    /// Holds the lock until the lease expires on its clock.
    Holding,
    /// Has the lock as before, and waits for the servers' replies to its extension.
    Extending {
        /// The servers that have renewed the key.
        granted: Ids,
        /// The servers that have refused.
        refused: Ids,
    },
    /// Has checked its clock, and sends its write next.
    Sending,
    /// Waits for the resource to acknowledge its write.
    Writing,
    /// Waits for the servers' replies to its release.
    Releasing {
        /// The servers that have replied.
        replied: Ids,
        /// The result of the round.
        end: End,
    },
    /// Has had the lock in its last round and has released it.
    Done,
    /// Did not get the lock in its last round.
    GaveUp,
    /// Crashed in its last round, or was too late.
    Failed,
}

/// The result of a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum End {
    /// It had the lock, and finished its work.
    Done,
    /// It did not get the lock.
    GaveUp,
    /// It had the lock, and was too late to do anything.
    TooLate,
}

/// The state of a client. A crash loses all of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct ClientState {
    /// The current phase.
    pub phase: Phase,
    /// The round that it is in, or has ended if it is idle; from 1, 0 before the first.
    pub round: u8,
    /// The ticks of its clock since its request, capped at the end of the lock's validity.
    ///
    /// Invariant: at the cap whenever it is not needed.
    pub since: u8,
    /// The cap: the time to live minus the guard.
    pub valid: u8,
    /// How often it has extended the lock in this round.
    ///
    /// Invariant: 0 if it has no lock.
    pub extended: u8,
    /// The reading of its clock since it asked for an extension, up to the same bound; 0 while it waits for none.
    pub asked: u8,
}

impl ClientState {
    /// Whether it will ignore every future reply to this call.
    pub(super) fn ignores_replies_to(&self, asked: Call) -> bool {
        let is_over = match self.phase {
            Phase::Asking { .. } => false,
            // The current and later extensions still need their replies.
            Phase::Holding | Phase::Extending { .. } | Phase::Sending | Phase::Writing => {
                (1..2 + self.extended).contains(&asked.attempt)
            }
            Phase::Releasing { .. } => asked.attempt > 0,
            Phase::Idle | Phase::Done | Phase::GaveUp | Phase::Failed => true,
        };
        asked.round < self.round || asked.round == self.round && is_over
    }

    /// Its relation to the lock. It holds the lock until the lease expires on its clock.
    pub fn stance(&self) -> Stance {
        match self.phase {
            Phase::Holding | Phase::Extending { .. } | Phase::Sending | Phase::Writing if self.since < self.valid => {
                Stance::Believes
            }
            Phase::Holding | Phase::Sending | Phase::Idle | Phase::Failed => Stance::Away,
            Phase::Asking { .. } | Phase::Extending { .. } | Phase::Writing | Phase::Releasing { .. } => Stance::Waits,
            Phase::Done => Stance::Done,
            Phase::GaveUp => Stance::GaveUp,
        }
    }

    /// Whether it believes that it holds the lock by an extension.
    pub(super) fn has_extended(&self) -> bool {
        self.extended > 0 && self.stance() == Stance::Believes
    }

    /// The round in which it asks for the lock or has it, whatever its clock says.
    pub fn engaged(&self) -> Option<u8> {
        let engaged = match self.phase {
            Phase::Asking { .. } | Phase::Holding | Phase::Extending { .. } | Phase::Sending | Phase::Writing => true,
            Phase::Idle | Phase::Releasing { .. } | Phase::Done | Phase::GaveUp | Phase::Failed => false,
        };
        engaged.then_some(self.round)
    }

    /// Its clock ticks.
    pub(super) fn tick(&mut self) {
        self.since = (self.since + 1).min(self.valid);
        if matches!(self.phase, Phase::Extending { .. }) {
            self.asked = (self.asked + 1).min(self.valid);
        }
    }
}

/// A client.
#[derive(Clone, Debug)]
pub struct Client {
    pub(super) id: Id,
    pub(super) masters: Vec<Id>,
    pub(super) resource: Id,
    pub(super) sizes: Sizes,
    pub(super) deviations: Deviations<Deviation>,
}

type Output = Out<Commands>;

impl Role for Client {
    type Commands = Commands;
    type State = ClientState;

    /// Starts the client. After a crash, its old keys remain until they expire.
    fn on_start(&self, _: Id, saved: Option<&Storage>, out: &mut Output) -> ClientState {
        let round = if let Some(Storage::Client(round)) = saved { *round } else { 0 };
        let valid = (self.sizes.ttl - self.sizes.guard) as u8;
        let me = ClientState { phase: Phase::Failed, round, since: valid, valid, extended: 0, asked: 0 };
        self.round_over(me, Phase::Failed, out)
    }

    fn on_msg(&self, _: Id, me: &mut ClientState, src: Id, msg: Msg, out: &mut Output) {
        *me = match msg {
            Msg::Answer(answer) => self.answered(*me, src, answer, out).unwrap_or(*me),
            Msg::Written(Written { round, .. }) if me.phase == Phase::Writing && round == me.round => {
                self.release(*me, End::Done, out)
            }
            Msg::Written(_) | Msg::Request(_) | Msg::Write(_) => return,
        };
    }

    fn on_timeout(&self, _: Id, me: &mut ClientState, timer: &Timer, out: &mut Output) {
        *me = match timer {
            Timer::Start => self.begin(*me, out),
            Timer::Work => self.work(*me, out),
            Timer::Send => self.write(*me, out),
            Timer::NoReply => self.waited(*me, out).unwrap_or(*me),
            Timer::Expire(_) => return,
        };
    }
}

impl Client {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    fn answered(&self, me: ClientState, src: Id, answer: Answer, out: &mut Output) -> Option<ClientState> {
        if answer.call != call(&me) || !self.masters.contains(&src) {
            return None;
        }
        match me.phase {
            Phase::Asking { granted, refused } => {
                let (granted, refused) = sorted(granted, refused, src, answer.reply)?;
                let me = ClientState { phase: Phase::Asking { granted, refused }, ..me };
                Some(if self.is_all(granted.union(refused)) { self.counted(me, granted, out) } else { me })
            }
            Phase::Extending { granted, refused } => {
                let (granted, refused) = sorted(granted, refused, src, answer.reply)?;
                let me = ClientState { phase: Phase::Extending { granted, refused }, ..me };
                Some(if self.is_all(granted.union(refused)) { self.extended(me, granted, out) } else { me })
            }
            Phase::Releasing { replied, end } => {
                let replied = replied.with(src);
                let me = ClientState { phase: Phase::Releasing { replied, end }, ..me };
                Some(if self.is_all(replied) { self.released(me, end, out) } else { me })
            }
            Phase::Idle
            | Phase::Holding
            | Phase::Sending
            | Phase::Writing
            | Phase::Done
            | Phase::GaveUp
            | Phase::Failed => None,
        }
    }

    /// Steps 1 and 2: it notes the time, and asks all servers with one new token.
    fn begin(&self, me: ClientState, out: &mut Output) -> ClientState {
        let round = me.round + 1;
        let me =
            ClientState { phase: Phase::Asking { granted: Ids::EMPTY, refused: Ids::EMPTY }, round, since: 0, ..me };
        out.save(Storage::Client(round));
        let key = LOCK;
        let value = self.token(&me);
        let command = if self.sizes.keys_end && !self.breaks(Deviation::NoTtl) {
            Command::SetNxPx { key, value }
        } else {
            Command::SetNx { key, value }
        };
        self.send_to_all(&me, command, out);
        me
    }

    /// Steps 3 and 4: it holds the lock if a majority has set the key within the validity time. Step 5: otherwise it
    /// releases its keys.
    fn counted(&self, me: ClientState, granted: Ids, out: &mut Output) -> ClientState {
        out.cancel_timer(Timer::NoReply);
        let since = if !self.breaks(Deviation::FromMajority) { me.since } else { 0 };
        if granted.len() < self.quorum() || since == me.valid {
            return self.take_back(me, granted, out);
        }
        out.set_timer(Timer::Work, model_timeout());
        ClientState { phase: Phase::Holding, since, ..me }
    }

    /// The request times out, so that a crashed server does not block the client (step 2).
    fn waited(&self, me: ClientState, out: &mut Output) -> Option<ClientState> {
        match me.phase {
            Phase::Asking { granted, .. } => Some(self.counted(me, granted, out)),
            Phase::Extending { granted, .. } => Some(self.extended(me, granted, out)),
            Phase::Releasing { end, .. } => Some(self.released(me, end, out)),
            Phase::Idle
            | Phase::Holding
            | Phase::Sending
            | Phase::Writing
            | Phase::Done
            | Phase::GaveUp
            | Phase::Failed => None,
        }
    }

    /// "Making the algorithm more reliable": a client that needs more time asks all servers to renew its key.
    fn extend(&self, me: ClientState, out: &mut Output) -> ClientState {
        let me = ClientState { phase: Phase::Extending { granted: Ids::EMPTY, refused: Ids::EMPTY }, asked: 0, ..me };
        let key = LOCK;
        let value = self.token(&me);
        let script = if self.sizes.extend_or_set {
            Script::ExpireOrSet { key, value, expires: !self.breaks(Deviation::RestoreWithoutTtl) }
        } else {
            Script::CompareAndExpire { key, value }
        };
        self.send_to_all(&me, Command::Eval(script), out);
        me
    }

    /// The lock is extended if a majority renews the key within the old validity time. The new one counts from the
    /// request. Otherwise the client releases its keys.
    fn extended(&self, me: ClientState, granted: Ids, out: &mut Output) -> ClientState {
        out.cancel_timer(Timer::NoReply);
        let is_extended = granted.len() >= self.quorum() && me.since < me.valid;
        if !is_extended && !self.breaks(Deviation::ExtendUnchecked) {
            return self.release(me, End::TooLate, out);
        }
        out.set_timer(Timer::Work, model_timeout());
        ClientState { phase: Phase::Holding, since: me.asked, extended: me.extended + 1, asked: 0, ..me }
    }

    fn quorum(&self) -> usize {
        let half = self.masters.len() / 2;
        if !self.breaks(Deviation::HalfQuorum) { half + 1 } else { half }
    }

    /// The caller extends the lock, finishes or writes, if the lock is still valid on its clock.
    fn work(&self, me: ClientState, out: &mut Output) -> ClientState {
        if usize::from(me.extended) < self.sizes.extensions && me.since < me.valid {
            return self.extend(me, out);
        }
        if !self.sizes.writes {
            return self.release(me, End::Done, out);
        }
        if me.since == me.valid {
            return self.release(me, End::TooLate, out);
        }
        out.set_timer(Timer::Send, Duration::ZERO..ticks(SENDING).end);
        ClientState { phase: Phase::Sending, ..me }
    }

    /// Writes without a fencing token, and waits for the acknowledgement.
    fn write(&self, me: ClientState, out: &mut Output) -> ClientState {
        let write = Write { round: me.round, again: 0, token: 0, grant: 0 };
        out.send(self.resource, Msg::Write(write));
        ClientState { phase: Phase::Writing, ..me }
    }

    /// Step 5: it has not got the lock, and releases the key on all servers, "even the instances it believed it was not
    /// able to lock".
    fn take_back(&self, me: ClientState, granted: Ids, out: &mut Output) -> ClientState {
        if !self.breaks(Deviation::ReleaseToConfirmedOnly) {
            return self.release(me, End::GaveUp, out);
        }
        let confirmed: Vec<Id> = self.masters.iter().copied().filter(|master| granted.contains(*master)).collect();
        self.release_on(&confirmed, me, End::GaveUp, out)
    }

    /// Releases the key on all servers, including those that have not replied.
    fn release(&self, me: ClientState, end: End, out: &mut Output) -> ClientState {
        self.release_on(&self.masters, me, end, out)
    }

    fn release_on(&self, masters: &[Id], me: ClientState, end: End, out: &mut Output) -> ClientState {
        // It does not wait for servers to which it sent no release.
        let replied = self.masters.iter().copied().filter(|master| !masters.contains(master)).collect();
        let phase = Phase::Releasing { replied, end };
        let me = ClientState { phase, since: me.valid, extended: 0, asked: 0, ..me };
        if self.is_all(replied) {
            return self.released(me, end, out);
        }
        let script = Script::CompareAndDelete { key: LOCK, value: self.token(&me) };
        self.send_to(masters, &me, Command::Eval(script), out);
        me
    }

    fn released(&self, me: ClientState, end: End, out: &mut Output) -> ClientState {
        out.cancel_timer(Timer::NoReply);
        let phase = match end {
            End::Done => Phase::Done,
            End::GaveUp => Phase::GaveUp,
            End::TooLate => Phase::Failed,
        };
        self.round_over(me, phase, out)
    }

    /// Ends a round.
    fn round_over(&self, me: ClientState, phase: Phase, out: &mut Output) -> ClientState {
        let me = ClientState { phase, since: me.valid, ..me };
        if usize::from(me.round) == self.sizes.rounds {
            return me;
        }
        out.set_timer(Timer::Start, model_timeout());
        ClientState { phase: Phase::Idle, ..me }
    }

    fn is_all(&self, replied: Ids) -> bool {
        replied.len() == self.masters.len()
    }

    fn send_to_all(&self, me: &ClientState, command: Command, out: &mut Output) {
        self.send_to(&self.masters, me, command, out);
    }

    fn send_to(&self, masters: &[Id], me: &ClientState, command: Command, out: &mut Output) {
        for master in masters {
            out.send(*master, Msg::Request(Request { call: call(me), command }));
        }
        if self.sizes.impatient {
            out.set_timer(Timer::NoReply, ticks(me.valid));
        }
    }

    /// The value of the key, which identifies its owner.
    fn token(&self, me: &ClientState) -> Value {
        if !self.breaks(Deviation::ConstantToken) {
            Value::Token { client: self.id, round: me.round }
        } else {
            Value::Number(1)
        }
    }
}

/// Adds a reply to the sets of servers that accepted and refused.
fn sorted(granted: Ids, refused: Ids, src: Id, reply: Reply) -> Option<(Ids, Ids)> {
    match reply {
        Reply::Ok | Reply::Number(1) => Some((granted.with(src), refused)),
        Reply::Nil | Reply::Number(_) => Some((granted, refused.with(src))),
        Reply::Value(_) | Reply::PartlyFailed | Reply::NoReplicas => None,
    }
}

/// The attempt distinguishes acquire, extend and release.
fn call(me: &ClientState) -> Call {
    let attempt = match me.phase {
        Phase::Releasing { .. } => 0,
        Phase::Extending { .. } => 2 + me.extended,
        Phase::Idle
        | Phase::Asking { .. }
        | Phase::Holding
        | Phase::Sending
        | Phase::Writing
        | Phase::Done
        | Phase::GaveUp
        | Phase::Failed => 1,
    };
    Call { round: me.round, attempt, connection: 0, step: 0 }
}
