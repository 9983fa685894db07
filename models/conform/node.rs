//! Runs one actor of a model, with its timers and its disk.

use std::borrow::Cow;

use quorate::model::Params;
use quorate::{Actor, Id, Out};
use stateright::actor::Command;

/// The default of each parameter, for the protocol that contains an actor.
pub(super) fn default_params<P: Params>() -> P {
    let values: Vec<_> = P::schema().iter().map(|parameter| parameter.domain.default_value()).collect();
    P::from_values(&values)
}

pub(super) struct Node<A: Actor> {
    id: Id,
    actor: A,
    pub(super) state: A::State,
    pub(super) disk: Option<A::Storage>,
    /// The timers that are set, with the ticks that are left. A timer without a duration fires only on request.
    timers: Vec<(A::Timer, Option<u128>)>,
    /// The messages that it has sent, with their recipients. The caller removes them.
    pub(super) outbox: Vec<(Id, A::Msg)>,
}

impl<A: Actor> Node<A> {
    pub(super) fn start(id: Id, actor: A) -> Self {
        let mut out = Out::new();
        let state = actor.on_start(id, &None, &mut out);
        let mut node = Self { id, actor, state, disk: None, timers: Vec::new(), outbox: Vec::new() };
        node.apply(out);
        node
    }

    /// Crashes, and starts from the disk.
    pub(super) fn restart(&mut self) {
        let mut out = Out::new();
        self.timers.clear();
        self.state = self.actor.on_start(self.id, &self.disk, &mut out);
        self.apply(out);
    }

    pub(super) fn receive(&mut self, src: Id, msg: A::Msg) {
        let mut state = Cow::Borrowed(&self.state);
        let mut out = Out::new();
        self.actor.on_msg(self.id, &mut state, src, msg, &mut out);
        self.state = state.into_owned();
        self.apply(out);
    }

    /// Fires a timer if it is set.
    pub(super) fn fire(&mut self, timer: &A::Timer) {
        let Some(index) = self.timers.iter().position(|(set, _)| set == timer) else { return };
        self.timers.remove(index);
        let mut state = Cow::Borrowed(&self.state);
        let mut out = Out::new();
        self.actor.on_timeout(self.id, &mut state, timer, &mut out);
        self.state = state.into_owned();
        self.apply(out);
    }

    /// Lets ticks pass, then fires the timers that are due. More than one tick is a pause of the node.
    pub(super) fn advance(&mut self, ticks: u8, tick_clock: fn(&mut A::State)) {
        (0..ticks).for_each(|_| tick_clock(&mut self.state));
        for (_, left) in &mut self.timers {
            *left = left.map(|left| left.saturating_sub(ticks.into()));
        }
        while let Some((timer, _)) = self.timers.iter().find(|(_, left)| *left == Some(0)).cloned() {
            self.fire(&timer);
        }
    }

    fn apply(&mut self, out: Out<A>) {
        for command in out {
            match command {
                Command::Send(dst, msg) => self.outbox.push((dst, msg)),
                Command::Save(disk) => self.disk = Some(disk),
                Command::CancelTimer(timer) => self.timers.retain(|(set, _)| *set != timer),
                Command::SetTimer(timer, span) => {
                    self.timers.retain(|(set, _)| *set != timer);
                    self.timers.push((timer, Some(span.end.as_millis()).filter(|ticks| *ticks > 0)));
                }
                Command::ChooseRandom(..) => unreachable!("the models of stores make no random choices"),
            }
        }
    }
}
