//! The monitor: it suspects the primary, and puts the most advanced server in its place.

use std::collections::BTreeMap;

use quorate::Id;

use super::{Cx, Deviation, Mode, Monitor, Msg, Position, Role, Timer};

impl Role for Monitor {
    fn on_start(&mut self, cx: &mut Cx) {
        self.watch(cx);
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Report { epoch, position } = msg {
            self.report(epoch, position, cx);
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            Timer::Suspect => self.suspect(cx),
            Timer::Again => self.repeat(cx),
            Timer::FallBack => {}
        }
    }
}

impl Monitor {
    /// The primary may seem to be down at any moment.
    fn watch(&self, cx: &mut Cx) {
        if self.epoch <= cx.params.failovers {
            cx.set_timer(Timer::Suspect);
        }
    }

    /// Begins a new epoch. A server that learns of it ignores earlier primaries.
    fn suspect(&mut self, cx: &mut Cx) {
        *self = Self { epoch: self.epoch + 1, reports: BTreeMap::new(), has_promoted: false };
        self.watch(cx);
        self.repeat(cx);
    }

    /// Asks the servers until enough have answered, and then repeats the promotion to the server that it has chosen.
    /// That server may have crashed meanwhile and be a backup again.
    fn repeat(&self, cx: &mut Cx) {
        let epoch = self.epoch;
        match self.best(cx).filter(|_| self.has_promoted) {
            Some(best) => cx.send(best, Msg::Promote { epoch }),
            None => cx.broadcast(cx.server, Msg::Inquire { epoch }),
        }
        if !cx.has(Deviation::SendOnce) {
            cx.set_timer(Timer::Again);
        }
    }

    /// The most advanced of the servers that have answered.
    fn best(&self, cx: &Cx) -> Option<Id> {
        let rank = |(id, at): &(&Id, &Position)| {
            let epoch = if cx.has(Deviation::PromoteLongest) { 0 } else { at.epoch };
            (epoch, at.length, std::cmp::Reverse(**id))
        };
        self.reports.iter().max_by_key(rank).map(|(best, _)| *best)
    }

    /// The most advanced is promoted as soon as enough have answered. No epoch has two primaries.
    fn report(&mut self, epoch: usize, position: Position, cx: &mut Cx) {
        if epoch != self.epoch || self.has_promoted && !cx.has(Deviation::PromoteAgain) {
            return;
        }
        self.reports.insert(cx.sender(), position);
        if let Some(best) = self.best(cx).filter(|_| self.reports.len() >= Self::needed(cx)) {
            self.has_promoted = true;
            cx.send(best, Msg::Promote { epoch });
        }
    }

    /// How many must answer, so that one of them has every write that was answered. What no backup has may be lost.
    fn needed(cx: &Cx) -> usize {
        let all = cx.server.len();
        match cx.params.mode {
            _ if cx.has(Deviation::PromoteAny) => 1,
            Mode::Asynchronous | Mode::SemiSynchronous => (all - 1).max(1),
            Mode::Synchronous => 1,
        }
    }
}
