//! Normal operation, section 4.1. Numbers refer to the steps in that section.

use quorate::{Id, Out};

use super::Deviation;
use super::message::{Entry, Msg, View};
use super::replica::{Replica, ReplicaState, Status};
use super::stored::Commands;

impl Replica {
    /// 2 and 3: the primary appends a new request and sends Prepare. For an executed request it repeats the reply.
    pub(super) fn request(&self, me: &mut ReplicaState, entry: Entry, out: &mut Out<Commands>) {
        if !self.leads(me) {
            return;
        }
        if entry.reads && self.breaks(Deviation::LocalRead) {
            return self.reply(me, entry, me.record.commit, out);
        }
        let known = me.op_of(entry).filter(|_| !self.breaks(Deviation::NoClientTable));
        if let Some(op) = known {
            if op <= me.record.commit {
                self.reply(me, entry, op, out);
            }
            return;
        }
        me.record.log.push(entry);
        let view = me.view;
        let op = me.op();
        let commit = me.record.commit;
        out.broadcast(&self.peers, &Msg::Prepare { view, op, entry, commit });
        if self.breaks(Deviation::ReplyEarly) {
            self.reply(me, entry, op, out);
        }
        self.advance(me, out);
    }

    /// 4: a backup appends a request when it has all earlier ones, and acknowledges it. An early message waits, or
    /// triggers a state transfer.
    #[expect(clippy::too_many_arguments, reason = "the message has four fields")]
    pub(super) fn prepare(
        &self,
        me: &mut ReplicaState,
        src: Id,
        view: View,
        op: usize,
        entry: Entry,
        commit: usize,
        out: &mut Out<Commands>,
    ) {
        if view > me.view {
            return self.fall_behind(me, src, view, out);
        }
        if view < me.view || !me.is_normal() {
            return;
        }
        let has_earlier = op <= me.op() + 1;
        if !has_earlier && !self.breaks(Deviation::PrepareWithGap) {
            return self.ask_for_more(me, src, out);
        }
        if op > me.op() {
            me.record.log.push(entry);
            out.send(src, Msg::PrepareOk { view, op });
        }
        self.learn_commit(me, commit);
    }

    /// 5: a backup is prepared up to an op-number.
    pub(super) fn prepare_ok(&self, me: &mut ReplicaState, src: Id, view: View, op: usize, out: &mut Out<Commands>) {
        if view != me.view || !self.leads(me) {
            return;
        }
        if let Status::Normal { prepared } = &mut me.status {
            let up_to = prepared.entry(src).or_insert(op);
            *up_to = op.max(*up_to);
        }
        self.advance(me, out);
    }

    /// 5 and 6: a request is committed when f backups have prepared it. The primary executes it, replies, and notifies
    /// the backups at once, since the message may be delayed anyway.
    fn advance(&self, me: &mut ReplicaState, out: &mut Out<Commands>) {
        let Status::Normal { prepared } = &me.status else { return };
        let mut needed = self.f();
        if self.breaks(Deviation::CommitEarly) {
            needed -= 1;
        }
        let is_prepared = |op: &usize| prepared.values().filter(|up_to| *up_to >= op).count() >= needed;
        let known = me.record.commit;
        if let Some(commit) = (known + 1..=me.op()).rev().find(is_prepared) {
            self.execute(me, commit, out);
            out.broadcast(&self.peers, &Msg::Commit { view: me.view, commit });
        }
    }

    /// A primary executes all requests up to an op-number and answers their clients.
    pub(super) fn execute(&self, me: &mut ReplicaState, commit: usize, out: &mut Out<Commands>) {
        for op in me.record.commit + 1..=commit {
            let entry = me.record.log[op - 1];
            self.reply(me, entry, op, out);
        }
        me.record.commit = commit.max(me.record.commit);
    }

    /// Replies with the result as of an op-number.
    fn reply(&self, me: &ReplicaState, entry: Entry, op: usize, out: &mut Out<Commands>) {
        out.send(entry.client, Msg::Reply { request: entry.request, answer: me.writes_up_to(op) });
    }

    /// 6 and 7: a backup learns what is committed.
    pub(super) fn commit(&self, me: &mut ReplicaState, src: Id, view: View, commit: usize, out: &mut Out<Commands>) {
        if view > me.view {
            return self.fall_behind(me, src, view, out);
        }
        if view < me.view || !me.is_normal() {
            return;
        }
        if commit > me.op() {
            self.ask_for_more(me, src, out);
        }
        self.learn_commit(me, commit);
    }

    /// 7: executes the committed requests that are in its log.
    fn learn_commit(&self, me: &mut ReplicaState, commit: usize) {
        me.record.commit = commit.min(me.op()).max(me.record.commit);
    }
}
