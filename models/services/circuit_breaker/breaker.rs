//! The caller: its breaker, and its calls in progress.

use serde::Serialize;

use super::{Caller, Cx, Deviation, Msg, Role, Timer};

/// A breaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Breaker {
    /// Calls go through.
    Closed {
        /// How many have failed in succession.
        failures: usize,
    },
    /// No call goes through.
    Open,
    /// One probe call goes through.
    HalfOpen,
}

/// A call in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Call {
    /// Whether it is the probe.
    pub is_probe: bool,
}

impl Caller {
    /// The number of probes in progress.
    pub fn probes(&self) -> usize {
        self.calls.values().filter(|call| call.is_probe).count()
    }

    /// The kind of call that the breaker allows now, if any.
    fn may_call(&self, cx: &Cx) -> Option<Call> {
        match self.breaker {
            Breaker::Closed { .. } => Some(Call { is_probe: false }),
            Breaker::Open => cx.has(Deviation::CallWhileOpen).then_some(Call { is_probe: false }),
            Breaker::HalfOpen => {
                let is_free = self.probes() == 0 || cx.has(Deviation::TwoProbes);
                is_free.then_some(Call { is_probe: true })
            }
        }
    }

    /// Tries to make a call. If the breaker forbids it, it fails at once and is tried again later.
    fn call(&mut self, number: usize, cx: &mut Cx) {
        match self.may_call(cx) {
            Some(call) => {
                self.calls.insert(number, call);
                cx.send(cx.service, Msg::Call(number));
            }
            None => cx.set_timer(Timer::Call(number)),
        }
    }

    /// A reply counts if the breaker is closed, or if it answers the probe.
    fn answered(&mut self, number: usize, is_well: bool, cx: &mut Cx) {
        let Some(call) = self.calls.remove(&number) else { return };
        cx.set_timer(Timer::Call(number));
        match (self.breaker, is_well) {
            (Breaker::Closed { .. }, true) => self.breaker = Breaker::Closed { failures: 0 },
            (Breaker::Closed { failures }, false) => self.fail(failures + 1, cx),
            (Breaker::HalfOpen, true) if call.is_probe || cx.has(Deviation::LateCloses) => {
                self.breaker = Breaker::Closed { failures: 0 };
            }
            (Breaker::HalfOpen, false) if call.is_probe => self.open(cx),
            (Breaker::HalfOpen | Breaker::Open, _) => {}
        }
    }

    /// Opens the breaker when the failures reach the threshold.
    fn fail(&mut self, failures: usize, cx: &mut Cx) {
        if failures >= cx.params.threshold && !cx.has(Deviation::NeverOpens) {
            self.open(cx);
        } else {
            self.breaker = Breaker::Closed { failures: failures.min(cx.params.threshold) };
        }
    }

    /// Stops all calls, until a timer allows a probe.
    fn open(&mut self, cx: &mut Cx) {
        let is_again = self.breaker == Breaker::HalfOpen;
        self.breaker = Breaker::Open;
        let is_forgotten = is_again && cx.has(Deviation::ForgetProbe);
        if !is_forgotten && !cx.has(Deviation::NeverHalfOpen) {
            cx.set_timer(Timer::HalfOpen);
        }
    }
}

impl Role for Caller {
    fn on_start(&mut self, cx: &mut Cx) {
        (0..cx.params.calls).for_each(|number| cx.set_timer(Timer::Call(number)));
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Answer { number, is_well } = msg {
            self.answered(number, is_well, cx);
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Call(number) => self.call(number, cx),
            Timer::HalfOpen => self.breaker = Breaker::HalfOpen,
        }
    }
}
