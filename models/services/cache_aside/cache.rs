//! The cache: its entry, and which fills it accepts.

use std::collections::BTreeSet;

use quorate::model::{Deviations, WriteAhead};
use quorate::{Id, Out};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::message::{Call, Commands, Msg, Saved, Timer};
use super::{Deviation, Fill};

/// The cache's state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct CacheState {
    /// The entry.
    pub entry: Option<usize>,
    /// The version that the last delete was for, or 0.
    pub floor: usize,
    /// The tokens issued since the last delete.
    pub tokens: BTreeSet<usize>,
    /// The next token. Invariant: no token is issued twice, even after a crash.
    pub next: usize,
}

/// The cache.
#[derive(Clone, Debug)]
pub struct Cache {
    pub(super) fill: Fill,
    pub(super) expires: bool,
    pub(super) deviations: Deviations<Deviation>,
}

impl Cache {
    fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    pub(super) fn start(next: Option<usize>) -> CacheState {
        CacheState { next: next.unwrap_or_default(), ..CacheState::default() }
    }

    pub(super) fn receive(&self, me: &mut CacheState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        match msg {
            Msg::Get(call) => self.get(me, src, call, out),
            Msg::Fill { version, token } => self.fill(me, version, token, out),
            Msg::Delete { call, version } => {
                self.delete(me, version, out);
                out.send(src, Msg::Seen(call));
            }
            Msg::Set { call, version } => {
                self.put(me, version, out);
                out.send(src, Msg::Seen(call));
            }
            Msg::Hit { .. }
            | Msg::Miss { .. }
            | Msg::Seen(_)
            | Msg::Query(_)
            | Msg::Row { .. }
            | Msg::Write(_)
            | Msg::Written { .. } => {}
        }
    }

    /// Section 3.2.1: a miss gives a token.
    fn get(&self, me: &mut CacheState, src: Id, call: Call, out: &mut Out<Commands>) {
        if let Some(version) = me.entry {
            out.send(src, Msg::Hit { call, version });
            return;
        }
        out.send(src, Msg::Miss { call, token: me.next });
        if self.fill == Fill::Lease {
            me.tokens.insert(me.next);
            me.next += 1;
            out.save_before_sending(Saved::Next(me.next));
        }
    }

    fn fill(&self, me: &mut CacheState, version: usize, token: usize, out: &mut Out<Commands>) {
        let is_taken = match self.fill {
            Fill::Plain => true,
            Fill::Lease => me.tokens.remove(&token) || self.breaks(Deviation::IgnoreToken),
            Fill::Versioned => version >= me.floor && Some(version) >= me.entry,
        };
        if is_taken {
            self.put(me, version, out);
        }
    }

    fn put(&self, me: &mut CacheState, version: usize, out: &mut Out<Commands>) {
        me.entry = Some(version);
        self.begin_to_expire(out);
    }

    /// Section 3.2.1: a delete voids all tokens of the key.
    fn delete(&self, me: &mut CacheState, version: usize, out: &mut Out<Commands>) {
        me.entry = None;
        if !self.breaks(Deviation::KeepTokens) {
            me.tokens.clear();
        }
        if self.fill == Fill::Versioned && !self.breaks(Deviation::ForgetVersion) {
            me.floor = me.floor.max(version);
            self.begin_to_expire(out);
        }
    }

    fn begin_to_expire(&self, out: &mut Out<Commands>) {
        if self.expires {
            out.set_timer(Timer::Expire, model_timeout());
        }
    }

    /// Drops all state of the key.
    pub(super) fn expire(me: &CacheState) -> CacheState {
        Self::start(Some(me.next))
    }
}
