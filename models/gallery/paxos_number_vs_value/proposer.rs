//! `Proposer`.

use serde::Serialize;

use super::{Cx, Exception, Method, Msg, Object, Proposer, Role, Timer};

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
    /// The start, and the first call of `propose`.
    fn on_start(&mut self, cx: &mut Cx) {
        self.propose(cx);
    }

    /// A call has returned or raised.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let Msg::Return(call, outcome) = msg else { return };
        if call != self.calls {
            return;
        }
        cx.cancel_timer(Timer);
        match outcome {
            Ok(object) => self.resume(Some(object), cx),
            Err(exception) => self.frame = Frame::Raised(exception),
        }
    }

    /// A call has returned None.
    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        self.calls_to_lose -= 1;
        self.resume(None, cx);
    }
}

impl Proposer {
    /// `propose`, up to its first call.
    fn propose(&mut self, cx: &mut Cx) {
        self.next_propose_number += 1;
        self.frame = Frame::Prepare(Vec::new());
        self.call_next(0, cx);
    }

    /// `propose_number`.
    fn propose_number(&self) -> i8 {
        self.next_propose_number - 1
    }

    /// The next call of a list comprehension that has made `made` calls.
    fn call_next(&mut self, made: usize, cx: &mut Cx) {
        let number = self.propose_number();
        let method = match &self.frame {
            Frame::Prepare(_) => Method::Promise(number, cx.value(cx.index())),
            Frame::Accept(_) => Method::Accept(number, cx.value(cx.index())),
            Frame::Returned | Frame::Decided | Frame::Raised(_) => return,
        };
        self.calls += 1;
        cx.send(cx.acceptor[made], Msg::Call(self.calls, method));
        if self.calls_to_lose > 0 {
            cx.set_timer(Timer);
        }
    }

    /// The list comprehension continues with the next acceptor, or `propose` with its next line.
    fn resume(&mut self, result: Option<Object>, cx: &mut Cx) {
        let number = self.propose_number();
        let made = match &mut self.frame {
            Frame::Prepare(results) | Frame::Accept(results) => {
                results.push(result);
                results.len()
            }
            Frame::Returned | Frame::Decided | Frame::Raised(_) => return,
        };
        if made < cx.acceptor.len() {
            return self.call_next(made, cx);
        }
        match &self.frame {
            Frame::Prepare(results) if Self::majority_of(results, |result| result >= Object::Int(number), cx) => {
                self.frame = Frame::Accept(Vec::new());
                self.call_next(0, cx);
            }
            Frame::Accept(results) if Self::majority_of(results, |result| result == cx.value(cx.index()), cx) => {
                self.frame =
                    if cx.params.acceptors_learn { Frame::Decided } else { Frame::Raised(Exception::AttributeError) };
            }
            Frame::Prepare(_) | Frame::Accept(_) => self.returns(cx),
            Frame::Returned | Frame::Decided | Frame::Raised(_) => {}
        }
    }

    /// Whether more than half of the acceptors gave such a result. The proposer in a result is always this one.
    fn majority_of(results: &[Option<Object>], counts: impl Fn(Object) -> bool, cx: &Cx) -> bool {
        results.iter().flatten().filter(|result| counts(**result)).count() > cx.acceptor.len() / 2
    }

    /// `propose` returns without a decision; it may be called again.
    fn returns(&mut self, cx: &mut Cx) {
        if self.propose_number() + 1 < i8::try_from(cx.params.attempts).expect("attempts are few") {
            self.propose(cx);
        } else {
            self.frame = Frame::Returned;
        }
    }
}
