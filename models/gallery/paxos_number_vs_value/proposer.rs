//! `Proposer`.

use quorate::model::Role;
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::message::{Commands, Exception, Method, Msg, Object, Timer};

/// `Proposer`, and the calls that it receives.
#[derive(Clone, Debug)]
pub struct Proposer {
    pub(super) value: Object,
    pub(super) acceptors: Vec<Id>,
    pub(super) attempts: usize,
    pub(super) calls_lost: usize,
    pub(super) acceptors_learn: bool,
}

/// Its attributes and its phase.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ProposerState {
    /// `next_propose_number`.
    pub next_propose_number: i8,
    /// How many calls it has made.
    pub calls: usize,
    /// How many more of its calls may return None.
    pub calls_to_lose: usize,
    /// Its phase.
    pub frame: Frame,
}

/// The phase of a proposer.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Frame {
    /// Calls `promise` of each acceptor; the results so far, `None` where none came.
    Prepare(Vec<Option<Object>>),
    /// In the list comprehension that calls `accept`.
    Accept(Vec<Option<Object>>),
    /// All its calls of `propose` have returned, and it has decided nothing.
    Returned,
    /// It has reached `learn`, which exists (R2).
    Decided,
    /// `propose` has raised.
    Raised(Exception),
}

impl Role for Proposer {
    type Commands = Commands;
    type State = ProposerState;

    /// The start, and the first call of `propose`.
    fn on_start(&self, _: Id, _: Option<&()>, out: &mut Out<Commands>) -> ProposerState {
        let mut me = ProposerState {
            next_propose_number: 0,
            calls: 0,
            calls_to_lose: self.calls_lost,
            frame: Frame::Prepare(Vec::new()),
        };
        self.propose(&mut me, out);
        me
    }

    /// A call has returned or raised.
    fn on_msg(&self, _: Id, me: &mut ProposerState, _: Id, msg: Msg, out: &mut Out<Commands>) {
        let Msg::Return(call, outcome) = msg else { return };
        if call != me.calls {
            return;
        }
        out.cancel_timer(Timer);
        match outcome {
            Ok(object) => self.goes_on(me, Some(object), out),
            Err(exception) => me.frame = Frame::Raised(exception),
        }
    }

    /// A call has returned None.
    fn on_timeout(&self, _: Id, me: &mut ProposerState, Timer: &Timer, out: &mut Out<Commands>) {
        me.calls_to_lose -= 1;
        self.goes_on(me, None, out);
    }
}

impl Proposer {
    /// `propose`, up to its first call.
    fn propose(&self, me: &mut ProposerState, out: &mut Out<Commands>) {
        me.next_propose_number += 1;
        me.frame = Frame::Prepare(Vec::new());
        self.call_next(me, 0, out);
    }

    /// `propose_number`.
    fn propose_number(me: &ProposerState) -> i8 {
        me.next_propose_number - 1
    }

    /// The next call of a list comprehension that has made `made` calls.
    fn call_next(&self, me: &mut ProposerState, made: usize, out: &mut Out<Commands>) {
        let number = Self::propose_number(me);
        let method = match &me.frame {
            Frame::Prepare(_) => Method::Promise(number, self.value),
            Frame::Accept(_) => Method::Accept(number, self.value),
            Frame::Returned | Frame::Decided | Frame::Raised(_) => return,
        };
        me.calls += 1;
        out.send(self.acceptors[made], Msg::Call(me.calls, method));
        if me.calls_to_lose > 0 {
            out.set_timer(Timer, model_timeout());
        }
    }

    /// The list comprehension continues with the next acceptor, or `propose` with its next line.
    fn goes_on(&self, me: &mut ProposerState, result: Option<Object>, out: &mut Out<Commands>) {
        let number = Self::propose_number(me);
        let made = match &mut me.frame {
            Frame::Prepare(results) | Frame::Accept(results) => {
                results.push(result);
                results.len()
            }
            Frame::Returned | Frame::Decided | Frame::Raised(_) => return,
        };
        if made < self.acceptors.len() {
            return self.call_next(me, made, out);
        }
        match &me.frame {
            Frame::Prepare(results) if self.majority_of(results, |result| result >= Object::Int(number)) => {
                me.frame = Frame::Accept(Vec::new());
                self.call_next(me, 0, out);
            }
            Frame::Accept(results) if self.majority_of(results, |result| result == self.value) => {
                me.frame = if self.acceptors_learn { Frame::Decided } else { Frame::Raised(Exception::AttributeError) };
            }
            Frame::Prepare(_) | Frame::Accept(_) => self.returns(me, out),
            Frame::Returned | Frame::Decided | Frame::Raised(_) => {}
        }
    }

    /// Whether more than half of the acceptors gave such a result. The proposer in a result is always this one.
    fn majority_of(&self, results: &[Option<Object>], counts: impl Fn(Object) -> bool) -> bool {
        results.iter().flatten().filter(|result| counts(**result)).count() > self.acceptors.len() / 2
    }

    /// `propose` returns without a decision; it may be called again.
    fn returns(&self, me: &mut ProposerState, out: &mut Out<Commands>) {
        if Self::propose_number(me) + 1 < i8::try_from(self.attempts).expect("attempts are few") {
            self.propose(me, out);
        } else {
            me.frame = Frame::Returned;
        }
    }
}
