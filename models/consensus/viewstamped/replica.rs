//! A replica: its state, and message dispatch.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{Deviations, Role, WriteAhead};
use quorate::{Id, Out, Rename};
use serde::Serialize;
use stateright::actor::model_timeout;

use super::message::{Entry, Msg, Record, Response, Timer, View, Vote};
use super::start::Event;
use super::stored::{Commands, Stored};
use super::{Deviation, Params};

/// A replica and its configuration.
#[derive(Clone, Debug)]
pub struct Replica {
    pub(super) id: Id,
    /// The other replicas.
    pub(super) peers: Vec<Id>,
    pub(super) params: Params,
    pub(super) deviations: Deviations<Deviation>,
}

/// A replica's state (figure 2), all of which a crash destroys.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct ReplicaState {
    /// How often it has started.
    pub incarnation: usize,
    /// The view-number.
    ///
    /// Invariant: it never decreases while the replica is up.
    pub view: View,
    /// Its status.
    pub status: Status,
    /// The log and the commit-number.
    pub record: Record,
    /// The latest view in which its status was normal.
    pub last_normal: View,
}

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

impl ReplicaState {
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

impl Replica {
    pub(super) fn breaks(&self, deviation: Deviation) -> bool {
        self.deviations.has(deviation)
    }

    /// f: the number of replicas that may fail, out of 2f + 1.
    pub(super) fn f(&self) -> usize {
        self.peers.len() / 2
    }

    /// Section 4: the primary of a view is chosen by its number, round robin.
    pub(super) fn primary_of(&self, view: View) -> Id {
        Id::from(view % (self.peers.len() + 1))
    }

    /// Whether it is the primary of a view in which it takes part.
    pub(super) fn leads(&self, me: &ReplicaState) -> bool {
        me.is_normal() && self.primary_of(me.view) == self.id
    }

    /// The initial state.
    fn start(&self, out: &mut Out<Commands>) -> ReplicaState {
        let mut me = ReplicaState {
            incarnation: 0,
            view: 0,
            status: Status::Normal { prepared: BTreeMap::new() },
            record: Record::default(),
            last_normal: 0,
        };
        for event in self.params.start.events(self.id, self.nonce(1)) {
            match event {
                Event::Timeout => self.on_timeout(self.id, &mut me, &Timer::ViewChange, out),
                Event::Restart => me = self.recover(me.incarnation, me.view, &mut Out::new()),
                Event::Receive(src, msg) => self.receive(&mut me, Id::from(src), msg, out),
            }
        }
        self.save(&me, out);
        self.set_timer(&me, out);
        me
    }

    /// The paper keeps no protocol state on disk. The incarnation stands for the source of unique nonces (section 4.3:
    /// a clock, or a counter on disk).
    pub(super) fn save(&self, me: &ReplicaState, out: &mut Out<Commands>) {
        let view = if self.params.durable_view { me.view } else { 0 };
        out.save_before_sending(Stored::Replica { incarnation: me.incarnation, view });
    }

    /// Dispatches a message to its handler.
    fn receive(&self, me: &mut ReplicaState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        if let Msg::RecoveryResponse { nonce, response } = msg {
            return self.recovery_response(me, src, nonce, response, out);
        }
        // Section 4.3: a recovering replica ignores all other messages.
        let is_recovering = matches!(me.status, Status::Recovering { .. });
        if is_recovering && !self.breaks(Deviation::RecoveringParticipates) {
            return;
        }
        match msg {
            Msg::Request { request, reads } => self.request(me, Entry { client: src, request, reads }, out),
            Msg::Prepare { view, op, entry, commit } => self.prepare(me, src, view, op, entry, commit, out),
            Msg::PrepareOk { view, op } => self.prepare_ok(me, src, view, op, out),
            Msg::Commit { view, commit } => self.commit(me, src, view, commit, out),
            Msg::StartViewChange { view } => self.start_view_change(me, src, view, out),
            Msg::DoViewChange { view, vote } => self.do_view_change(me, src, view, vote, out),
            Msg::StartView { view, record } => self.start_view(me, src, view, record, out),
            Msg::Recovery { nonce } => self.recovery(me, src, nonce, out),
            Msg::GetState { view, op } => self.get_state(me, src, view, op, out),
            Msg::NewState { view, after, entries, commit } => {
                self.new_state(me, src, view, after, &entries, commit, out);
            }
            Msg::Reply { .. } | Msg::RecoveryResponse { .. } => {}
        }
    }

    /// Sets the view-change timer, which runs at a backup and during a view change.
    fn set_timer(&self, me: &ReplicaState, out: &mut Out<Commands>) {
        let watches = match me.status {
            Status::Normal { .. } => self.primary_of(me.view) != self.id,
            Status::ViewChange { .. } => true,
            Status::Recovering { .. } => false,
        };
        let others = (self.peers.len() + 1).saturating_sub(self.params.watchers);
        let is_watcher = self.params.watchers == 0 || usize::from(self.id) >= others;
        match watches && is_watcher && me.view + 1 < self.params.views {
            true => out.set_timer(Timer::ViewChange, model_timeout()),
            false => out.cancel_timer(Timer::ViewChange),
        }
    }
}

impl Role for Replica {
    type Commands = Commands;
    type State = ReplicaState;

    fn on_start(&self, _: Id, saved: Option<&Stored>, out: &mut Out<Commands>) -> ReplicaState {
        match saved {
            Some(Stored::Replica { incarnation, view }) => self.recover(*incarnation, *view, out),
            Some(Stored::Client { .. }) | None => self.start(out),
        }
    }

    fn on_msg(&self, _: Id, me: &mut ReplicaState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        self.receive(me, src, msg, out);
        self.set_timer(me, out);
    }

    fn on_timeout(&self, _: Id, me: &mut ReplicaState, timer: &Timer, out: &mut Out<Commands>) {
        if *timer == Timer::ViewChange {
            self.begin_view_change(me, me.view + 1, out);
            self.set_timer(me, out);
        }
    }
}
