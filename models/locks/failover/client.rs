//! A client: it sets the key, and optionally waits for replicas.

use quorate::Id;
use serde::Serialize;

use super::{Cx, Deviation, LOCK, Msg, Role, Timer};
use crate::locks::properties::Stance;
use crate::stores::redis::{Answer, Call, Command, Reply, Request, Script, Value};

/// The phase of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Phase {
    /// Has not requested the lock yet.
    Idle,
    /// Waits for the reply to its `SET`.
    Asking,
    /// Has set the key, and waits for replicas to have it.
    Confirming,
    /// Believes that it has the lock.
    Holding,
    /// Waits for the reply to its release.
    Releasing {
        /// Whether it had the lock.
        had: bool,
    },
    /// Has had the lock in its last round and has released it.
    Done,
    /// Did not get the lock in its last round.
    GaveUp,
}

/// The state of a client. A crash loses all of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Client {
    /// The current phase.
    pub phase: Phase,
    /// The round that it is in, or has ended if it is idle; from 1, 0 before the first.
    pub round: u8,
    /// The primary, as far as it knows.
    pub primary: Id,
}

impl Client {
    /// Its relation to the lock.
    pub fn stance(&self) -> Stance {
        match self.phase {
            Phase::Idle => Stance::Away,
            Phase::Asking | Phase::Confirming | Phase::Releasing { .. } => Stance::Waits,
            Phase::Holding => Stance::Believes,
            Phase::Done => Stance::Done,
            Phase::GaveUp => Stance::GaveUp,
        }
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        cx.set_timer(Timer::Start);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let src = cx.sender();
        match (self.phase, msg) {
            (_, Msg::Serving) => {
                self.primary = src;
                self.reconnect(cx);
            }
            _ if src != self.primary => {}
            (Phase::Asking, Msg::Answer(Answer { call, reply })) if call == asked(self) => match reply {
                Reply::Ok => self.granted(cx),
                _ => self.round_over(Phase::GaveUp, cx),
            },
            (Phase::Confirming, Msg::Waited { call, replicas }) if call == asked(self) => self.confirmed(replicas, cx),
            (Phase::Releasing { had }, Msg::Answer(Answer { call, .. })) if call == released(self) => {
                self.round_over(if had { Phase::Done } else { Phase::GaveUp }, cx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Start => {
                self.phase = Phase::Asking;
                self.round += 1;
                let command = Command::SetNxPx { key: LOCK, value: self.token(cx) };
                cx.send(self.primary, Msg::Request(Request { call: asked(self), command }));
            }
            Timer::Work => self.release(true, cx),
            Timer::WaitOver { .. } | Timer::Lags(_) | Timer::Suspect | Timer::PollOver => {}
        }
    }
}

impl Client {
    /// The primary has set the key. Only `WAIT` on the same connection shows whether replicas have it.
    fn granted(&mut self, cx: &mut Cx) {
        let replicas = self.wanted(cx);
        if replicas == 0 {
            return self.hold(cx);
        }
        let same_connection = !cx.has(Deviation::WaitElsewhere);
        cx.send(self.primary, Msg::Wait { call: asked(self), replicas, same_connection });
        self.phase = Phase::Confirming;
    }

    /// Holds the lock if enough replicas have the key. Otherwise releases it, because a failed `WAIT` undoes nothing.
    fn confirmed(&mut self, replicas: usize, cx: &mut Cx) {
        if replicas >= self.wanted(cx) || cx.has(Deviation::IgnoreWait) {
            return self.hold(cx);
        }
        self.release(false, cx);
    }

    /// A promoted primary has no replicas to wait for.
    fn wanted(&self, cx: &Cx) -> usize {
        if self.primary == cx.primary { cx.params.wait } else { 0 }
    }

    fn hold(&mut self, cx: &mut Cx) {
        cx.set_timer(Timer::Work);
        self.phase = Phase::Holding;
    }

    fn release(&mut self, had: bool, cx: &mut Cx) {
        let command = Command::Eval(Script::CompareAndDelete { key: LOCK, value: self.token(cx) });
        cx.send(self.primary, Msg::Request(Request { call: released(self), command }));
        self.phase = Phase::Releasing { had };
    }

    /// Switches to a new primary. A holder keeps the lock. A client with an open request does not know its result, and
    /// releases the key at the new primary.
    fn reconnect(&mut self, cx: &mut Cx) {
        match self.phase {
            Phase::Asking | Phase::Confirming => self.release(false, cx),
            Phase::Releasing { had } => self.release(had, cx),
            Phase::Idle | Phase::Holding | Phase::Done | Phase::GaveUp => {}
        }
    }

    /// Ends a round.
    fn round_over(&mut self, phase: Phase, cx: &mut Cx) {
        if usize::from(self.round) == cx.params.rounds {
            self.phase = phase;
            return;
        }
        cx.set_timer(Timer::Start);
        self.phase = Phase::Idle;
    }

    /// The value of the key, which identifies its owner.
    fn token(&self, cx: &Cx) -> Value {
        Value::Token { client: cx.id(), round: self.round }
    }
}

/// The id of the command that acquires the lock.
fn asked(me: &Client) -> Call {
    Call { round: me.round, attempt: 1, connection: 0, step: 0 }
}

/// The id of the command that releases it.
fn released(me: &Client) -> Call {
    Call { round: me.round, attempt: 0, connection: 0, step: 0 }
}
