//! A replica: its status, and the rule for each message.

use std::collections::{BTreeMap, BTreeSet};

use quorate::{Id, Rename};
use serde::Serialize;

use super::start::Event;
use super::{Cx, Deviation, Entry, Msg, Replica, Response, Role, Stored, Timer, View, Viewstamped, Vote};

/// The status of a replica.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Status {
    /// It takes part in the view.
    Normal {
        /// The highest op-number that each backup has acknowledged; empty unless the replica is the primary.
        prepared: BTreeMap<Id, usize>,
    },
    /// It changes to the view.
    ViewChange {
        /// The senders of StartViewChange, until there are enough.
        starts: BTreeSet<Id>,
        /// The DoViewChange messages, including its own. Empty unless the replica is the new primary.
        votes: BTreeMap<Id, Vote>,
    },
    /// It has lost its state.
    Recovering {
        /// The view in which it was, as far as its disk knows; 0 without a disk.
        known: View,
        /// The latest answer of each other replica.
        responses: BTreeMap<Id, Response>,
    },
}

impl Replica {
    /// Whether its status is normal.
    pub fn is_normal(&self) -> bool {
        matches!(self.status, Status::Normal { .. })
    }

    /// The view that is on disk, if it is kept there.
    pub fn view_on_disk(&self) -> View {
        match self.status {
            Status::Recovering { known, .. } => known,
            Status::Normal { .. } | Status::ViewChange { .. } => self.view,
        }
    }

    /// The op-number.
    pub fn op(&self) -> usize {
        self.record.log.len()
    }

    /// The number of writes up to an op-number, which is the result of that request.
    pub fn writes_up_to(&self, op: usize) -> usize {
        self.record.log.iter().take(op).filter(|entry| !entry.reads).count()
    }

    /// The op-number of a request that the log has. The client-table is derived from the log. A client has one open
    /// request, so the log holds all its requests that this replica knows.
    pub fn op_of(&self, entry: Entry) -> Option<usize> {
        self.record.log.iter().position(|other| *other == entry).map(|ix| ix + 1)
    }
}

impl Role for Replica {
    fn on_start(&mut self, cx: &mut Cx) {
        match cx.saved() {
            Some(Stored::Replica { incarnation, view }) => self.recover(*incarnation, *view, cx),
            Some(Stored::Client { .. }) | None => self.start(cx),
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        self.receive(cx.sender(), msg, cx);
        self.set_timer(cx);
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx) {
        if timer == Timer::ViewChange {
            self.begin_view_change(self.view + 1, cx);
            self.set_timer(cx);
        }
    }
}

impl Replica {
    /// Whether it is the primary of a view in which it takes part.
    pub(super) fn leads(&self, cx: &Cx) -> bool {
        self.is_normal() && cx.primary_of(self.view) == cx.id()
    }

    /// The first start: replays the events that lead to the state in which the run starts.
    fn start(&mut self, cx: &mut Cx) {
        for event in cx.params.start.events(cx.id(), cx.nonce(1)) {
            match event {
                Event::Timeout => self.on_timer(Timer::ViewChange, cx),
                Event::Restart => *self = Self::restarted(self.incarnation, self.view),
                Event::Receive(src, msg) => self.receive(Id::from(src), msg, cx),
            }
        }
        self.save(cx);
        self.set_timer(cx);
    }

    /// The paper keeps no protocol state on disk. The incarnation stands for the source of unique nonces (section 4.3:
    /// a clock, or a counter on disk).
    pub(super) fn save(&self, cx: &mut Cx) {
        let view = if cx.params.durable_view { self.view_on_disk() } else { 0 };
        cx.save_before_sending(Stored::Replica { incarnation: self.incarnation, view });
    }

    /// Dispatches a message to its handler.
    fn receive(&mut self, src: Id, msg: Msg, cx: &mut Cx) {
        if let Msg::RecoveryResponse { nonce, response } = msg {
            return self.recovery_response(src, nonce, response, cx);
        }
        // Section 4.3: a recovering replica ignores all other messages.
        let is_recovering = matches!(self.status, Status::Recovering { .. });
        if is_recovering && !cx.has(Deviation::RecoveringParticipates) {
            return;
        }
        match msg {
            Msg::Request { request, reads } => self.request(Entry { client: src, request, reads }, cx),
            Msg::Prepare { view, op, entry, commit } => self.prepare(src, view, op, entry, commit, cx),
            Msg::PrepareOk { view, op } => self.prepare_ok(src, view, op, cx),
            Msg::Commit { view, commit } => self.commit(src, view, commit, cx),
            Msg::StartViewChange { view } => self.start_view_change(src, view, cx),
            Msg::DoViewChange { view, vote } => self.do_view_change(src, view, vote, cx),
            Msg::StartView { view, record } => self.start_view(src, view, record, cx),
            Msg::Recovery { nonce } => self.recovery(src, nonce, cx),
            Msg::GetState { view, op } => self.get_state(src, view, op, cx),
            Msg::NewState { view, after, entries, commit } => {
                self.new_state(src, view, after, &entries, commit, cx);
            }
            Msg::Reply { .. } | Msg::RecoveryResponse { .. } => {}
        }
    }

    /// Sets the view-change timer, which runs at a backup and during a view change.
    fn set_timer(&self, cx: &mut Cx) {
        let watches = match self.status {
            Status::Normal { .. } => cx.primary_of(self.view) != cx.id(),
            Status::ViewChange { .. } => true,
            Status::Recovering { .. } => false,
        };
        let others = cx.params.replicas.saturating_sub(cx.params.watchers);
        let is_watcher = cx.params.watchers == 0 || usize::from(cx.id()) >= others;
        match watches && is_watcher && self.view + 1 < cx.params.views {
            true => cx.set_timer(Timer::ViewChange),
            false => cx.cancel_timer(Timer::ViewChange),
        }
    }
}

impl Viewstamped {
    /// Section 4: the primary of a view is chosen by its number, round robin.
    pub(super) fn primary_of(&self, view: View) -> Id {
        Id::from(view % self.params.replicas)
    }
}
