//! The sentinel: it suspects the primary, polls the offsets of the replicas, and promotes one.

use std::collections::BTreeMap;

use quorate::Id;
use serde::Serialize;

use super::{Cx, Deviation, Msg, Role, Timer};

/// The state of the sentinel.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Sentinel {
    /// Monitors the primary.
    Watching,
    /// Suspects the primary, and collects the offsets of the replicas.
    Polling(BTreeMap<Id, u32>),
    /// Has promoted this one.
    Promoted(Id),
}

impl Role for Sentinel {
    fn on_start(&mut self, cx: &mut Cx) {
        if cx.params.suspects {
            cx.set_timer(Timer::Suspect);
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        match timer {
            // The sentinel cannot distinguish a primary that is down from one that is unreachable.
            Timer::Suspect => {
                cx.broadcast(cx.replica, Msg::Poll);
                *self = Sentinel::Polling(BTreeMap::new());
            }
            Timer::PollOver => self.promote(cx),
            _ => {}
        }
    }

    /// Collects the offsets of the replicas.
    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        let (Sentinel::Polling(offsets), Msg::Offset(offset)) = (&mut *self, msg) else { return };
        offsets.insert(cx.sender(), offset);
        if offsets.len() < cx.replica.len() && !cx.has(Deviation::PromoteAny) {
            if !cx.params.reaches_all {
                cx.set_timer(Timer::PollOver);
            }
            return;
        }
        if !cx.params.reaches_all {
            cx.cancel_timer(Timer::PollOver);
        }
        self.promote(cx);
    }
}

impl Sentinel {
    /// `sentinelSelectSlave`: of the replicas that replied, the best priority wins, and then the greatest offset.
    fn promote(&mut self, cx: &mut Cx) {
        let Sentinel::Polling(offsets) = self else { return };
        let is_preferred = |id: &Id| cx.params.prefers && cx.replica.first() == Some(id);
        if let Some((&best, _)) = offsets.iter().max_by_key(|(id, offset)| (is_preferred(id), **offset)) {
            cx.send(best, Msg::Promote);
            *self = Sentinel::Promoted(best);
        }
    }
}
