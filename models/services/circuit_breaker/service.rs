//! The service: it fails and recovers.

use super::{Cx, Health, Msg, Role, Service};

impl Role for Service {
    fn on_start(&mut self, cx: &mut Cx) {
        self.await_change(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Call(number) = msg {
            cx.reply(Msg::Answer { number, is_well: self.health == Health::Well });
        }
    }

    fn on_choice(&mut self, health: Health, cx: &mut Cx) {
        self.health = health;
        self.outages -= usize::from(health == Health::Sick);
        self.await_change(cx);
    }
}

impl Service {
    /// A failing service recovers, and a healthy one may fail.
    fn await_change(&self, cx: &mut Cx) {
        match self.health {
            Health::Sick => cx.choose_for("falls or gets", [Health::Well]),
            Health::Well if self.outages == 0 => {}
            Health::Well => cx.choose_for("falls or gets", [Health::Sick]),
        }
    }
}
