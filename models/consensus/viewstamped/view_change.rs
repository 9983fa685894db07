//! View changes, section 4.2. Numbers refer to the steps in that section.

use std::collections::{BTreeMap, BTreeSet};

use quorate::{Id, Out};

use super::Deviation;
use super::message::{Msg, Record, View, Vote};
use super::replica::{Replica, ReplicaState, Status};
use super::stored::Commands;

impl Replica {
    /// 1: a replica that notices the need for a view change, by its timer or by a message, advances its view and
    /// notifies the others.
    pub(super) fn begin_view_change(&self, me: &mut ReplicaState, view: View, out: &mut Out<Commands>) {
        me.view = view;
        me.status = Status::ViewChange { starts: BTreeSet::new(), votes: BTreeMap::new() };
        self.save(me, out);
        out.broadcast(&self.peers, &Msg::StartViewChange { view });
        if self.starts_needed() == 0 {
            self.vote(me, out);
        }
    }

    /// The number of StartViewChange messages needed before DoViewChange. Then f + 1 replicas know of the change, so a
    /// recovering replica learns of it.
    fn starts_needed(&self) -> usize {
        if self.breaks(Deviation::NoStartViewChangeWait) { 0 } else { self.f() }
    }

    /// 2: counts a StartViewChange, and sends DoViewChange when there are enough.
    pub(super) fn start_view_change(&self, me: &mut ReplicaState, src: Id, view: View, out: &mut Out<Commands>) {
        if view > me.view {
            self.begin_view_change(me, view, out);
        }
        let Status::ViewChange { starts, .. } = &mut me.status else { return };
        if view != me.view || starts.len() >= self.starts_needed() {
            return;
        }
        starts.insert(src);
        if starts.len() == self.starts_needed() {
            self.vote(me, out);
        }
    }

    /// 2: the replica sends its state to the primary of the new view, which may be itself.
    fn vote(&self, me: &mut ReplicaState, out: &mut Out<Commands>) {
        let view = me.view;
        let vote = Vote { last_normal: me.last_normal, record: me.record.clone() };
        match self.primary_of(view) {
            primary if primary == self.id => self.do_view_change(me, self.id, view, vote, out),
            primary => out.send(primary, Msg::DoViewChange { view, vote }),
        }
    }

    /// 3: the new primary begins the view when it has f + 1 DoViewChange messages.
    pub(super) fn do_view_change(
        &self,
        me: &mut ReplicaState,
        src: Id,
        view: View,
        vote: Vote,
        out: &mut Out<Commands>,
    ) {
        if view > me.view {
            self.begin_view_change(me, view, out);
        }
        let Status::ViewChange { votes, .. } = &mut me.status else { return };
        if view != me.view {
            return;
        }
        votes.insert(src, vote);
        let mut needed = self.f() + 1;
        if self.breaks(Deviation::DoViewChangeF) {
            needed -= 1;
        }
        if votes.len() < needed {
            return;
        }
        let votes: Vec<Vote> = votes.values().cloned().collect();
        self.begin_view(me, &votes, out);
    }

    /// 3 and 4: the view begins with the log of the latest view among the votes, the longest of those; the
    /// commit-number is the greatest, and what is newly committed is executed and answered.
    fn begin_view(&self, me: &mut ReplicaState, votes: &[Vote], out: &mut Out<Commands>) {
        let commit = votes.iter().map(|vote| vote.record.commit).max().unwrap_or(0);
        me.record.log = self.choose(me, votes);
        // With a deviation, the chosen log may lack committed entries.
        self.execute(me, commit.min(me.op()), out);
        me.record.commit = me.record.commit.min(me.op());
        me.status = Status::Normal { prepared: BTreeMap::new() };
        me.last_normal = me.view;
        out.broadcast(&self.peers, &Msg::StartView { view: me.view, record: me.record.clone() });
    }

    fn choose(&self, me: &ReplicaState, votes: &[Vote]) -> Vec<super::Entry> {
        let mut best = votes.iter().max_by_key(|vote| (vote.last_normal, vote.record.log.len()));
        if self.breaks(Deviation::ViewOnly) {
            best = votes.iter().rev().max_by_key(|vote| vote.last_normal);
        }
        if self.breaks(Deviation::LongestLog) {
            best = votes.iter().max_by_key(|vote| vote.record.log.len());
        }
        if self.breaks(Deviation::OwnLog) {
            best = None;
        }
        best.map_or_else(|| me.record.log.clone(), |vote| vote.record.log.clone())
    }

    /// 5: the backups adopt the new primary's log, and acknowledge its uncommitted entries.
    pub(super) fn start_view(
        &self,
        me: &mut ReplicaState,
        src: Id,
        view: View,
        record: Record,
        out: &mut Out<Commands>,
    ) {
        let is_new = view > me.view || view == me.view && !me.is_normal();
        let is_old = view < me.view;
        if !(is_new || is_old && self.breaks(Deviation::OldStartView)) {
            return;
        }
        me.record.log = record.log;
        self.enter(me, view, record.commit, out);
        if !self.breaks(Deviation::NoAckAfterStartView) {
            self.acknowledge(me, src, out);
        }
    }

    /// A backup is normal in a view whose log it has.
    pub(super) fn enter(&self, me: &mut ReplicaState, view: View, commit: usize, out: &mut Out<Commands>) {
        me.view = view;
        me.status = Status::Normal { prepared: BTreeMap::new() };
        me.last_normal = view;
        // With a deviation, the log may have lost committed entries: cap the commit-number.
        me.record.commit = commit.max(me.record.commit).min(me.op());
        self.save(me, out);
    }

    /// Acknowledges the log if it has uncommitted entries.
    pub(super) fn acknowledge(&self, me: &ReplicaState, primary: Id, out: &mut Out<Commands>) {
        if me.op() > me.record.commit {
            out.send(primary, Msg::PrepareOk { view: me.view, op: me.op() });
        }
    }
}
