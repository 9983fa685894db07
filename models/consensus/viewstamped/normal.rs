//! Normal operation, section 4.1. Numbers refer to the steps in that section.

use quorate::Id;

use super::{Cx, Deviation, Entry, Msg, Replica, Status, View};

impl Replica {
    /// 2 and 3: the primary appends a new request and sends Prepare. For an executed request it repeats the reply.
    pub(super) fn request(&mut self, entry: Entry, cx: &mut Cx) {
        if !self.leads(cx) {
            return;
        }
        if entry.reads && cx.has(Deviation::LocalRead) {
            return self.reply(entry, self.record.commit, cx);
        }
        let known = self.op_of(entry).filter(|_| !cx.has(Deviation::NoClientTable));
        if let Some(op) = known {
            if op <= self.record.commit {
                self.reply(entry, op, cx);
            }
            return;
        }
        self.record.log.push(entry);
        let view = self.view;
        let op = self.op();
        let commit = self.record.commit;
        cx.broadcast(cx.peers(), Msg::Prepare { view, op, entry, commit });
        if cx.has(Deviation::ReplyEarly) {
            self.reply(entry, op, cx);
        }
        self.advance(cx);
    }

    /// 4: a backup appends a request when it has all earlier ones, and acknowledges it. An early message waits, or
    /// triggers a state transfer.
    pub(super) fn prepare(&mut self, src: Id, view: View, op: usize, entry: Entry, commit: usize, cx: &mut Cx) {
        if view > self.view {
            return self.fall_behind(src, view, cx);
        }
        if view < self.view || !self.is_normal() {
            return;
        }
        let has_earlier = op <= self.op() + 1;
        if !has_earlier && !cx.has(Deviation::PrepareWithGap) {
            return self.ask_for_more(src, cx);
        }
        if op > self.op() {
            self.record.log.push(entry);
            cx.send(src, Msg::PrepareOk { view, op });
        }
        self.learn_commit(commit);
    }

    /// 5: a backup is prepared up to an op-number.
    pub(super) fn prepare_ok(&mut self, src: Id, view: View, op: usize, cx: &mut Cx) {
        if view != self.view || !self.leads(cx) {
            return;
        }
        if let Status::Normal { prepared } = &mut self.status {
            let up_to = prepared.entry(src).or_insert(op);
            *up_to = op.max(*up_to);
        }
        self.advance(cx);
    }

    /// 5 and 6: a request is committed when f backups have prepared it. The primary executes it, replies, and notifies
    /// the backups at once, since the message may be delayed anyway.
    fn advance(&mut self, cx: &mut Cx) {
        let Status::Normal { prepared } = &self.status else { return };
        let mut needed = cx.f;
        if cx.has(Deviation::CommitEarly) {
            needed -= 1;
        }
        let is_prepared = |op: &usize| prepared.values().filter(|up_to| *up_to >= op).count() >= needed;
        let known = self.record.commit;
        if let Some(commit) = (known + 1..=self.op()).rev().find(is_prepared) {
            self.execute(commit, cx);
            cx.broadcast(cx.peers(), Msg::Commit { view: self.view, commit });
        }
    }

    /// A primary executes all requests up to an op-number and answers their clients.
    pub(super) fn execute(&mut self, commit: usize, cx: &mut Cx) {
        for op in self.record.commit + 1..=commit {
            let entry = self.record.log[op - 1];
            self.reply(entry, op, cx);
        }
        self.record.commit = commit.max(self.record.commit);
    }

    /// Replies with the result as of an op-number.
    fn reply(&self, entry: Entry, op: usize, cx: &mut Cx) {
        cx.send(entry.client, Msg::Reply { request: entry.request, answer: self.writes_up_to(op) });
    }

    /// 6 and 7: a backup learns what is committed.
    pub(super) fn commit(&mut self, src: Id, view: View, commit: usize, cx: &mut Cx) {
        if view > self.view {
            return self.fall_behind(src, view, cx);
        }
        if view < self.view || !self.is_normal() {
            return;
        }
        if commit > self.op() {
            self.ask_for_more(src, cx);
        }
        self.learn_commit(commit);
    }

    /// 7: executes the committed requests that are in its log.
    fn learn_commit(&mut self, commit: usize) {
        self.record.commit = commit.min(self.op()).max(self.record.commit);
    }
}
