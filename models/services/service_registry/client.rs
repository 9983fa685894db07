//! The client: it has a list, calls an instance of it, and another if that does not answer.

use std::collections::BTreeSet;

use quorate::Id;

use super::{Client, Cx, Deviation, Msg, Role, Timer, set_timer_after};

impl Client {
    /// What is chosen from the list.
    const CALLS: &'static str = "calls";

    /// Polls the registry, since its list may be out of date.
    fn look_up(cx: &mut Cx) {
        cx.send(cx.registry, Msg::Lookup);
        set_timer_after(cx.params.refresh, Timer::Refresh, cx);
    }

    /// A list takes the place of the one before.
    fn hear(&mut self, listed: BTreeSet<Id>, cx: &mut Cx) {
        if !self.is_answered {
            self.list = listed;
            self.choose(cx);
        }
    }

    /// Any instance of the list will do.
    fn choose(&self, cx: &mut Cx) {
        if self.calls.is_none() {
            cx.choose_for(Self::CALLS, self.list.iter().copied());
        }
    }

    /// After a timeout, removes the instance from its list until the next refresh.
    fn give_up(&mut self, cx: &mut Cx) {
        if let Some(instance) = self.calls.take() {
            self.list.remove(&instance);
        }
        self.choose(cx);
    }

    /// Handles a reply from any instance.
    fn answered(&mut self, cx: &mut Cx) {
        *self = Self { list: BTreeSet::new(), calls: None, is_answered: true };
        cx.cancel_timer(Timer::Refresh);
        cx.cancel_timer(Timer::GiveUp);
        cx.choose_for(Self::CALLS, []);
    }
}

impl Role for Client {
    fn on_start(&mut self, cx: &mut Cx) {
        Self::look_up(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::List(listed) => self.hear(listed, cx),
            Msg::Answer => self.answered(cx),
            Msg::Register | Msg::Heartbeat | Msg::Lookup | Msg::Call => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Refresh => Self::look_up(cx),
            Timer::GiveUp => self.give_up(cx),
            Timer::Beat | Timer::Expire(_) => {}
        }
    }

    /// Calls an instance.
    fn on_choice(&mut self, instance: Id, cx: &mut Cx) {
        self.calls = Some(instance);
        cx.send(instance, Msg::Call);
        if !cx.has(Deviation::NeverGiveUp) {
            set_timer_after(cx.params.patience, Timer::GiveUp, cx);
        }
    }
}
