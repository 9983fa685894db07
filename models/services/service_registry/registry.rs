//! Instances of a service, and the registry.

use quorate::Id;

use super::{Cx, Deviation, Instance, Msg, Registry, Role, Timer, set_timer_after};

impl Instance {
    fn beat(message: Msg, cx: &mut Cx) {
        cx.send(cx.registry, message);
        set_timer_after(cx.params.beat, Timer::Beat, cx);
    }
}

impl Role for Instance {
    fn on_start(&mut self, cx: &mut Cx) {
        Self::beat(Msg::Register, cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if msg == Msg::Call {
            cx.reply(Msg::Answer);
        }
    }

    fn on_timer(&mut self, _: Timer, cx: &mut Cx) {
        Self::beat(Msg::Heartbeat, cx);
    }
}

impl Registry {
    /// Starts or renews the lease of an entry.
    fn lease(instance: Id, cx: &mut Cx) {
        if !cx.has(Deviation::NoLease) {
            set_timer_after(cx.params.lease, Timer::Expire(instance), cx);
        }
    }

    /// Any heartbeat registers: the registry may have lost the entry, or expired it wrongly.
    fn hear(&mut self, instance: Id, is_first: bool, cx: &mut Cx) {
        let is_listed = self.listed.contains(&instance);
        if !is_listed && !is_first && cx.has(Deviation::RegisterOnce) {
            return;
        }
        if !is_listed || !cx.has(Deviation::NotRenewed) {
            Self::lease(instance, cx);
        }
        self.listed.insert(instance);
        self.save(cx);
    }

    fn save(&self, cx: &mut Cx) {
        if cx.params.durable {
            cx.save(self.listed.clone());
        }
    }
}

impl Role for Registry {
    /// Entries on disk get a lease of full length: the registry does not know how long it was down.
    fn on_start(&mut self, cx: &mut Cx) {
        self.listed = cx.saved().cloned().unwrap_or_default();
        if !cx.has(Deviation::LeasesForgotten) {
            self.listed.iter().for_each(|instance| Self::lease(*instance, cx));
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Lookup => cx.reply(Msg::List(self.listed.clone())),
            Msg::Register | Msg::Heartbeat => self.hear(cx.sender(), msg == Msg::Register, cx),
            Msg::List(_) | Msg::Call | Msg::Answer => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        if let Timer::Expire(instance) = timer {
            self.listed.remove(&instance);
            self.save(cx);
        }
    }
}
