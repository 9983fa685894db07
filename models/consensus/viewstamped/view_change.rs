//! View changes, section 4.2. Numbers refer to the steps in that section.

use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;

use super::{Cx, Deviation, Log, Msg, Record, Replica, Status, View, Viewstamped, Vote};

impl Replica {
    /// 1: a replica that notices the need for a view change, by its timer or by a message, advances its view and
    /// notifies the others.
    pub(super) fn begin_view_change(&mut self, view: View, cx: &mut Cx) {
        self.view = view;
        self.status = Status::ViewChange { starts: BTreeSet::new(), votes: BTreeMap::new() };
        self.save(cx);
        cx.broadcast(cx.peers(), Msg::StartViewChange { view });
        if cx.starts_needed() == 0 {
            self.vote(cx);
        }
    }

    /// 2: counts a StartViewChange, and sends DoViewChange when there are enough.
    pub(super) fn start_view_change(&mut self, src: Id, view: View, cx: &mut Cx) {
        if view > self.view {
            self.begin_view_change(view, cx);
        }
        let Status::ViewChange { starts, .. } = &mut self.status else { return };
        if view != self.view || starts.len() >= cx.starts_needed() {
            return;
        }
        starts.insert(src);
        if starts.len() == cx.starts_needed() {
            self.vote(cx);
        }
    }

    /// 2: the replica sends its state to the primary of the new view, which may be itself.
    fn vote(&mut self, cx: &mut Cx) {
        let view = self.view;
        let vote = Vote { last_normal: self.last_normal, record: self.record.clone() };
        match cx.primary_of(view) {
            primary if primary == cx.id() => self.do_view_change(cx.id(), view, vote, cx),
            primary => cx.send(primary, Msg::DoViewChange { view, vote }),
        }
    }

    /// 3: the new primary begins the view when it has f + 1 DoViewChange messages.
    pub(super) fn do_view_change(&mut self, src: Id, view: View, vote: Vote, cx: &mut Cx) {
        if view > self.view {
            self.begin_view_change(view, cx);
        }
        let Status::ViewChange { votes, .. } = &mut self.status else { return };
        if view != self.view {
            return;
        }
        votes.insert(src, vote);
        let mut needed = cx.f + 1;
        if cx.has(Deviation::DoViewChangeF) {
            needed -= 1;
        }
        if votes.len() < needed {
            return;
        }
        let votes: Vec<Vote> = votes.values().cloned().collect();
        self.begin_view(&votes, cx);
    }

    /// 3 and 4: the view begins with the log of the latest view among the votes, the longest of those; the
    /// commit-number is the greatest, and what is newly committed is executed and answered.
    fn begin_view(&mut self, votes: &[Vote], cx: &mut Cx) {
        let commit = votes.iter().map(|vote| vote.record.commit).max().unwrap_or(0);
        self.record.log = self.best_log(votes, cx);
        // With a deviation, the chosen log may lack committed entries.
        self.execute(commit.min(self.op()), cx);
        self.record.commit = self.record.commit.min(self.op());
        self.status = Status::Normal { prepared: BTreeMap::new() };
        self.last_normal = self.view;
        cx.broadcast(cx.peers(), Msg::StartView { view: self.view, record: self.record.clone() });
    }

    /// 3: the log with which the new view begins.
    fn best_log(&self, votes: &[Vote], cx: &Cx) -> Log {
        let mut best = votes.iter().max_by_key(|vote| (vote.last_normal, vote.record.log.len()));
        if cx.has(Deviation::ViewOnly) {
            best = votes.iter().rev().max_by_key(|vote| vote.last_normal);
        }
        if cx.has(Deviation::LongestLog) {
            best = votes.iter().max_by_key(|vote| vote.record.log.len());
        }
        if cx.has(Deviation::OwnLog) {
            best = None;
        }
        best.map_or_else(|| self.record.log.clone(), |vote| vote.record.log.clone())
    }

    /// 5: the backups adopt the new primary's log, and acknowledge its uncommitted entries.
    pub(super) fn start_view(&mut self, src: Id, view: View, record: Record, cx: &mut Cx) {
        let is_new = view > self.view || view == self.view && !self.is_normal();
        let is_old = view < self.view;
        if !(is_new || is_old && cx.has(Deviation::OldStartView)) {
            return;
        }
        self.record.log = record.log;
        self.enter(view, record.commit, cx);
        if !cx.has(Deviation::NoAckAfterStartView) {
            self.acknowledge(src, cx);
        }
    }

    /// A backup is normal in a view whose log it has.
    pub(super) fn enter(&mut self, view: View, commit: usize, cx: &mut Cx) {
        self.view = view;
        self.status = Status::Normal { prepared: BTreeMap::new() };
        self.last_normal = view;
        // With a deviation, the log may have lost committed entries: cap the commit-number.
        self.record.commit = commit.max(self.record.commit).min(self.op());
        self.save(cx);
    }

    /// Acknowledges the log if it has uncommitted entries.
    pub(super) fn acknowledge(&self, primary: Id, cx: &mut Cx) {
        if self.op() > self.record.commit {
            cx.send(primary, Msg::PrepareOk { view: self.view, op: self.op() });
        }
    }
}

impl Viewstamped {
    /// The number of StartViewChange messages needed before DoViewChange. Then f + 1 replicas know of the change, so a
    /// recovering replica learns of it.
    fn starts_needed(&self) -> usize {
        if self.has(Deviation::NoStartViewChangeWait) { 0 } else { self.f }
    }
}
