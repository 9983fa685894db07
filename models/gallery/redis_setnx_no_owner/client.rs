//! A caller with its client library.

use quorate::model::Role;
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{Commands, LOCK, Msg, Sizes, Storage, Timer};
use crate::stores::redis::{Call, Command, Reply, Request, Value};

/// The phase of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Phase {
    /// Has not requested the lock yet.
    Idle,
    /// In `get_lock`, waits for the reply to `SETNX`.
    Acquiring,
    /// In `get_lock`, between two tries.
    Sleeping,
    /// Believes that it has the lock, and works.
    Critical,
    /// In `release_lock`, waits for the reply to `DEL`.
    Releasing,
    /// Has had the lock in its last round and has released it.
    Done,
    /// Did not get the lock in its last round, or crashed in it.
    Skipped,
    /// Failed with `NameError: name 'time' is not defined`.
    Raised,
}

/// A client. All of it is volatile.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ClientState {
    /// Its phase.
    pub phase: Phase,
    /// The round that it is in, or has ended if it is idle; from 1, 0 before the first. It stays 1 where rounds have no
    /// end.
    pub round: u8,
    /// The current or last try of `get_lock` in this round, from 1; 0 before the first round. It
    /// stays 1 where tries have no end.
    pub attempt: u8,
    /// How often it may still send a command again.
    pub resends_left: u8,
}

impl ClientState {
    /// The call whose answer it accepts.
    pub(super) fn call(self, sizes: &Sizes) -> Call {
        let attempt = if self.phase == Phase::Acquiring { self.attempt } else { 0 };
        let connection = sizes.resends as u8 - self.resends_left;
        Call { round: self.round, attempt, connection, step: 0 }
    }
}

/// A caller with its client library.
#[derive(Clone, Debug)]
pub struct Client {
    pub(super) store: Id,
    pub(super) sizes: Sizes,
}

impl Client {
    /// `get_lock(resource)`: the first try.
    fn get_lock(&self, me: ClientState, out: &mut Out<Commands>) -> ClientState {
        let round = if self.sizes.rounds == 0 { 1 } else { me.round + 1 };
        out.save(Storage::Client(round));
        self.ask(ClientState { phase: Phase::Acquiring, round, attempt: 1, ..me }, out)
    }

    /// Returns True if `SETNX` has set the key.
    fn setnx_answered(&self, me: ClientState, set: bool, out: &mut Out<Commands>) -> ClientState {
        let me = self.answered(me, out);
        if set {
            out.set_timer(Timer::Leave, model_timeout());
            return ClientState { phase: Phase::Critical, ..me };
        }
        self.taken(me, out)
    }

    /// Sleeps before the next try, and returns False after the last one.
    fn taken(&self, me: ClientState, out: &mut Out<Commands>) -> ClientState {
        let tries_left = self.sizes.tries == 0 || usize::from(me.attempt) < self.sizes.tries;
        match (tries_left, self.sizes.verbatim, self.sizes.disciplined) {
            (true, true, _) => ClientState { phase: Phase::Raised, attempt: 0, ..me },
            (true, false, _) => {
                out.set_timer(Timer::Wake, model_timeout());
                ClientState { phase: Phase::Sleeping, ..me }
            }
            (false, _, true) => self.round_over(ClientState { phase: Phase::Skipped, ..me }, out),
            (false, _, false) => self.release_lock(me, out),
        }
    }

    /// The next try.
    fn wake(&self, me: ClientState, out: &mut Out<Commands>) -> ClientState {
        let attempt = if self.sizes.tries == 0 { 1 } else { me.attempt + 1 };
        self.ask(ClientState { phase: Phase::Acquiring, attempt, ..me }, out)
    }

    /// `release_lock(resource)`: deletes the key, whichever client has set it.
    fn release_lock(&self, me: ClientState, out: &mut Out<Commands>) -> ClientState {
        self.ask(ClientState { phase: Phase::Releasing, ..me }, out)
    }

    /// `DEL` is answered; the number of keys that it removed is ignored.
    fn del_answered(&self, me: ClientState, out: &mut Out<Commands>) -> ClientState {
        let me = self.answered(me, out);
        self.round_over(ClientState { phase: Phase::Done, ..me }, out)
    }

    /// The reply does not come: the library reconnects and sends the same command again.
    fn ask_again(&self, me: ClientState, out: &mut Out<Commands>) -> ClientState {
        self.ask(ClientState { resends_left: me.resends_left - 1, ..me }, out)
    }

    /// Ends a round in the phase that `me` has, if it was the last.
    fn round_over(&self, me: ClientState, out: &mut Out<Commands>) -> ClientState {
        if self.sizes.rounds > 0 && usize::from(me.round) == self.sizes.rounds {
            return me;
        }
        out.set_timer(Timer::Start, model_timeout());
        ClientState { phase: Phase::Idle, ..me }
    }

    /// Sends the command of the phase that `me` has.
    fn ask(&self, me: ClientState, out: &mut Out<Commands>) -> ClientState {
        let command = match me.phase {
            Phase::Acquiring => Command::SetNx { key: LOCK, value: Value::Number(1) },
            Phase::Releasing => Command::Del { key: LOCK },
            other => unreachable!("a client that is {other:?} asks nothing"),
        };
        out.send(self.store, Msg::Request(Request { call: me.call(&self.sizes), command }));
        if me.resends_left > 0 {
            out.set_timer(Timer::NoReply, model_timeout());
        }
        me
    }

    /// The reply has arrived.
    fn answered(&self, me: ClientState, out: &mut Out<Commands>) -> ClientState {
        out.cancel_timer(Timer::NoReply);
        me
    }
}

impl Role for Client {
    type Commands = Commands;
    type State = ClientState;

    /// A process that crashed has lost its phase.
    fn on_start(&self, _: Id, saved: Option<&Storage>, out: &mut Out<Commands>) -> ClientState {
        let round = if let Some(Storage::Client(begun)) = saved { *begun } else { 0 };
        let resends_left = self.sizes.resends as u8;
        self.round_over(ClientState { phase: Phase::Skipped, round, attempt: 0, resends_left }, out)
    }

    fn on_msg(&self, _: Id, me: &mut ClientState, _: Id, msg: Msg, out: &mut Out<Commands>) {
        if let Msg::Answer(answer) = msg
            && answer.call == me.call(&self.sizes)
        {
            match (me.phase, answer.reply) {
                (Phase::Acquiring, Reply::Number(set)) => *me = self.setnx_answered(*me, set == 1, out),
                (Phase::Releasing, Reply::Number(_)) => *me = self.del_answered(*me, out),
                _ => {}
            }
        }
    }

    fn on_timeout(&self, _: Id, me: &mut ClientState, timer: &Timer, out: &mut Out<Commands>) {
        *me = match timer {
            Timer::Start => self.get_lock(*me, out),
            Timer::Wake => self.wake(*me, out),
            Timer::Leave => self.release_lock(*me, out),
            Timer::NoReply => self.ask_again(*me, out),
            Timer::Expire(_) => *me,
        };
    }
}
