//! A client: it sets the key, and optionally waits for replicas.

use quorate::model::{Deviations, Role};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{Commands, Deviation, LOCK, Msg, Timer};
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
pub struct ClientState {
    /// The current phase.
    pub phase: Phase,
    /// The round that it is in, or has ended if it is idle; from 1, 0 before the first.
    pub round: u8,
    /// The primary, as far as it knows.
    pub primary: Id,
}

impl ClientState {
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

/// A client.
#[derive(Clone, Debug)]
pub struct Client {
    pub(super) id: Id,
    pub(super) primary: Id,
    pub(super) wait: usize,
    pub(super) rounds: usize,
    pub(super) deviations: Deviations<Deviation>,
}

type Output = Out<Commands>;

impl Role for Client {
    type Commands = Commands;
    type State = ClientState;

    fn on_start(&self, _: Id, _: Option<&u8>, out: &mut Output) -> ClientState {
        out.set_timer(Timer::Start, model_timeout());
        ClientState { phase: Phase::Idle, round: 0, primary: self.primary }
    }

    fn on_msg(&self, _: Id, me: &mut ClientState, src: Id, msg: Msg, out: &mut Output) {
        *me = match (me.phase, msg) {
            (_, Msg::Serving) => self.reconnect(ClientState { primary: src, ..*me }, out),
            _ if src != me.primary => return,
            (Phase::Asking, Msg::Answer(Answer { call, reply })) if call == asked(me) => match reply {
                Reply::Ok => self.granted(*me, out),
                _ => self.round_over(*me, Phase::GaveUp, out),
            },
            (Phase::Confirming, Msg::Waited { call, replicas }) if call == asked(me) => {
                self.confirmed(*me, replicas, out)
            }
            (Phase::Releasing { had }, Msg::Answer(Answer { call, .. })) if call == released(me) => {
                self.round_over(*me, if had { Phase::Done } else { Phase::GaveUp }, out)
            }
            _ => return,
        };
    }

    fn on_timeout(&self, _: Id, me: &mut ClientState, timer: &Timer, out: &mut Output) {
        match timer {
            Timer::Start => {
                (me.phase, me.round) = (Phase::Asking, me.round + 1);
                let command = Command::SetNxPx { key: LOCK, value: self.token(me) };
                out.send(me.primary, Msg::Request(Request { call: asked(me), command }));
            }
            Timer::Work => *me = self.release(*me, true, out),
            Timer::WaitOver { .. } | Timer::Lags(_) | Timer::Suspect | Timer::PollOver => {}
        }
    }
}

impl Client {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// The primary has set the key. Only `WAIT` on the same connection shows whether replicas have it.
    fn granted(&self, me: ClientState, out: &mut Output) -> ClientState {
        let replicas = self.wanted(&me);
        if replicas == 0 {
            return Self::hold(me, out);
        }
        let same_connection = !self.breaks(Deviation::WaitElsewhere);
        out.send(me.primary, Msg::Wait { call: asked(&me), replicas, same_connection });
        ClientState { phase: Phase::Confirming, ..me }
    }

    /// Holds the lock if enough replicas have the key. Otherwise releases it, because a failed `WAIT` undoes nothing.
    fn confirmed(&self, me: ClientState, replicas: usize, out: &mut Output) -> ClientState {
        if replicas >= self.wanted(&me) || self.breaks(Deviation::IgnoreWait) {
            return Self::hold(me, out);
        }
        self.release(me, false, out)
    }

    /// A promoted primary has no replicas to wait for.
    fn wanted(&self, me: &ClientState) -> usize {
        if me.primary == self.primary { self.wait } else { 0 }
    }

    fn hold(me: ClientState, out: &mut Output) -> ClientState {
        out.set_timer(Timer::Work, model_timeout());
        ClientState { phase: Phase::Holding, ..me }
    }

    fn release(&self, me: ClientState, had: bool, out: &mut Output) -> ClientState {
        let command = Command::Eval(Script::CompareAndDelete { key: LOCK, value: self.token(&me) });
        out.send(me.primary, Msg::Request(Request { call: released(&me), command }));
        ClientState { phase: Phase::Releasing { had }, ..me }
    }

    /// Switches to a new primary. A holder keeps the lock. A client with an open request does not know its result, and
    /// releases the key at the new primary.
    fn reconnect(&self, me: ClientState, out: &mut Output) -> ClientState {
        match me.phase {
            Phase::Asking | Phase::Confirming => self.release(me, false, out),
            Phase::Releasing { had } => self.release(me, had, out),
            Phase::Idle | Phase::Holding | Phase::Done | Phase::GaveUp => me,
        }
    }

    /// Ends a round.
    fn round_over(&self, me: ClientState, phase: Phase, out: &mut Output) -> ClientState {
        if usize::from(me.round) == self.rounds {
            return ClientState { phase, ..me };
        }
        out.set_timer(Timer::Start, model_timeout());
        ClientState { phase: Phase::Idle, ..me }
    }

    /// The value of the key, which identifies its owner.
    fn token(&self, me: &ClientState) -> Value {
        Value::Token { client: self.id, round: me.round }
    }
}

/// The id of the command that acquires the lock.
fn asked(me: &ClientState) -> Call {
    Call { round: me.round, attempt: 1, connection: 0, step: 0 }
}

/// The id of the command that releases it.
fn released(me: &ClientState) -> Call {
    Call { round: me.round, attempt: 0, connection: 0, step: 0 }
}
