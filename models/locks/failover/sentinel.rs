//! The sentinel: it suspects the primary, polls the offsets of the replicas, and promotes one.

use std::collections::BTreeMap;

use quorate::model::Role;
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::{Commands, Msg, Timer};

/// The state of the sentinel.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum SentinelState {
    /// Monitors the primary.
    Watching,
    /// Suspects the primary, and collects the offsets of the replicas.
    Polling(BTreeMap<Id, u32>),
    /// Has promoted this one.
    Promoted(Id),
}

/// The sentinel.
#[derive(Clone, Debug)]
pub struct Sentinel {
    pub(super) replicas: Vec<Id>,
    /// Whether it promotes the first replica that replies.
    pub(super) any: bool,
    /// Whether it ever suspects the primary.
    pub(super) suspects: bool,
    /// Whether the first replica has a better priority than the others.
    pub(super) prefers: bool,
    /// Whether it waits for the replies of all replicas.
    pub(super) reaches_all: bool,
}

impl Role for Sentinel {
    type Commands = Commands;
    type State = SentinelState;

    fn on_start(&self, _: Id, _: Option<&u8>, out: &mut Out<Commands>) -> SentinelState {
        if self.suspects {
            out.set_timer(Timer::Suspect, model_timeout());
        }
        SentinelState::Watching
    }

    fn on_timeout(&self, _: Id, me: &mut SentinelState, timer: &Timer, out: &mut Out<Commands>) {
        match timer {
            // The sentinel cannot distinguish a primary that is down from one that is unreachable.
            Timer::Suspect => {
                out.broadcast(&self.replicas, &Msg::Poll);
                *me = SentinelState::Polling(BTreeMap::new());
            }
            Timer::PollOver => self.promote(me, out),
            _ => {}
        }
    }

    /// Collects the offsets of the replicas.
    fn on_msg(&self, _: Id, me: &mut SentinelState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        let (SentinelState::Polling(offsets), Msg::Offset(offset)) = (&mut *me, msg) else { return };
        offsets.insert(src, offset);
        if offsets.len() < self.replicas.len() && !self.any {
            if !self.reaches_all {
                out.set_timer(Timer::PollOver, model_timeout());
            }
            return;
        }
        if !self.reaches_all {
            out.cancel_timer(Timer::PollOver);
        }
        self.promote(me, out);
    }
}

impl Sentinel {
    /// `sentinelSelectSlave`: of the replicas that replied, the best priority wins, and then the greatest offset.
    fn promote(&self, me: &mut SentinelState, out: &mut Out<Commands>) {
        let SentinelState::Polling(offsets) = me else { return };
        let is_preferred = |id: &Id| self.prefers && self.replicas.first() == Some(id);
        if let Some((&best, _)) = offsets.iter().max_by_key(|(id, offset)| (is_preferred(id), **offset)) {
            out.send(best, Msg::Promote);
            *me = SentinelState::Promoted(best);
        }
    }
}
