//! Replication, heartbeats and changes of membership.

use quorate::{Id, Out};

use super::deviation::Deviation;
use super::log::{Change, Entry};
use super::progress::{Flow, Progress};
use super::state::{Durable, Msg, Role, Server, ServerState};

/// Whether a follower gets a message even if there are no entries for it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IfEmpty {
    Send,
    Skip,
}

impl Server {
    pub(super) fn propose(&self, me: &mut ServerState, change: Option<Change>, out: &mut Out<Self>) {
        me.durable.log.push(Entry { term: me.durable.term, change });
        out.send(self.id, acknowledgement(me.durable.term, me.durable.log.last_index()));
        self.broadcast_append(me, IfEmpty::Send, out);
    }

    fn broadcast_append(&self, me: &mut ServerState, if_empty: IfEmpty, out: &mut Out<Self>) {
        for voter in me.durable.voters.iter() {
            self.send_append(me, voter, if_empty, out);
        }
    }

    fn send_append(&self, me: &mut ServerState, to: Id, if_empty: IfEmpty, out: &mut Out<Self>) {
        let Some(progress) = me.role.progress(to).filter(|one| to != self.id && one.flow != Flow::Paused) else {
            return;
        };
        let Durable { term, commit, ref log, .. } = me.durable;
        let index = progress.next - 1;
        let entries = log.entries_after(index);
        if !entries.is_empty() || if_empty == IfEmpty::Send {
            progress.sent(entries.len(), commit);
            out.send(to, Msg::App { term, index, log_term: log.term(index), entries, commit });
        }
    }

    pub(super) fn handle_acknowledgement(&self, me: &mut ServerState, src: Id, index: usize, out: &mut Out<Self>) {
        let Some(progress) = me.role.progress(src) else { return };
        if !progress.acknowledge(index) {
            return;
        }
        let if_empty = if progress.lacks_commit(me.durable.commit) { IfEmpty::Send } else { IfEmpty::Skip };
        if self.maybe_commit(me) {
            self.broadcast_append(me, IfEmpty::Send, out);
        } else {
            self.send_append(me, src, if_empty, out);
        }
    }

    pub(super) fn handle_rejection(
        &self,
        me: &mut ServerState,
        src: Id,
        index: usize,
        hint: usize,
        out: &mut Out<Self>,
    ) {
        if self.deviations.has(Deviation::RejectionIgnored) {
            return;
        }
        if me.role.progress(src).is_some_and(|progress| progress.reject(index, hint)) {
            self.send_append(me, src, IfEmpty::Send, out);
        }
    }

    /// Commits the last entry that a quorum has, if it is of the leader's term. Returns whether that is new.
    fn maybe_commit(&self, me: &mut ServerState) -> bool {
        let Role::Leader { progress, .. } = &me.role else { return false };
        let quorum = if self.deviations.has(Deviation::CommitWithoutQuorum) { 1 } else { me.durable.quorum() };
        let has_quorum = |index: &usize| progress.iter().filter(|one| one.matched >= *index).count() >= quorum;
        let index = progress.iter().map(|one| one.matched).filter(has_quorum).max().unwrap_or(0);
        let commits = index > me.durable.commit && me.durable.log.term(index) == me.durable.term;
        if commits {
            me.durable.commit = index;
        }
        commits
    }

    /// A heartbeat does not check the follower's log, so it commits only what the follower is known to have.
    pub(super) fn broadcast_heartbeat(&self, me: &mut ServerState, out: &mut Out<Self>) {
        let Role::Leader { progress, heartbeats } = &mut me.role else { return };
        *heartbeats += usize::from(self.params.bounded);
        let Durable { term, commit, .. } = me.durable;
        for follower in progress.iter_mut().filter(|one| one.voter != self.id) {
            let known = if self.deviations.has(Deviation::HeartbeatCommitsAll) { commit } else { follower.matched };
            follower.sent_commit = commit.min(known);
            out.send(follower.voter, Msg::Heartbeat { term, commit: follower.sent_commit });
        }
    }

    /// This is how the leader recovers from lost messages.
    pub(super) fn handle_heartbeat_response(&self, me: &mut ServerState, src: Id, out: &mut Out<Self>) {
        let Some(progress) = me.role.progress(src) else { return };
        if progress.flow == Flow::Paused {
            progress.flow = Flow::Probe;
        }
        if progress.matched < me.durable.log.last_index() || progress.flow == Flow::Probe {
            self.send_append(me, src, IfEmpty::Send, out);
        }
    }

    /// A leader that removes itself stays leader, but accepts no more proposals.
    pub(super) fn apply_change(&self, me: &mut ServerState, out: &mut Out<Self>) {
        let Some((index, change)) = me.durable.next_change() else { return };
        let voters = match change {
            Change::Add(server) => me.durable.voters.with(server),
            Change::Remove(server) => me.durable.voters.iter().filter(|voter| *voter != server).collect(),
        };
        (me.durable.applied, me.durable.voters) = (index, voters);
        if let Change::Add(server) = change {
            self.hear_voter(me, server);
        }
        let Role::Leader { progress, .. } = &mut me.role else { return };
        let last = me.durable.log.last_index();
        let known = |voter| progress.iter().copied().find(|one| one.voter == voter);
        *progress = voters.iter().map(|voter| known(voter).unwrap_or(Progress::new(voter, last))).collect();
        if voters.contains(self.id) {
            let if_empty = if self.maybe_commit(me) { IfEmpty::Send } else { IfEmpty::Skip };
            self.broadcast_append(me, if_empty, out);
        }
    }
}

impl Durable {
    /// Appends the entries of a [`Msg::App`] if the entry before them matches. Returns the reply.
    pub(super) fn maybe_append(&mut self, index: usize, log_term: usize, entries: &[Entry], commit: usize) -> Msg {
        if index < self.commit {
            return acknowledgement(self.term, self.commit);
        }
        if self.log.term(index) != log_term {
            let hint = self.log.last_possible_match(index, log_term);
            return Msg::AppResp { term: self.term, index, reject: true, hint, log_term: self.log.term(hint) };
        }
        self.log.merge(index, entries);
        let last_new = index + entries.len();
        self.commit = self.commit.max(commit.min(last_new));
        acknowledgement(self.term, last_new)
    }
}

pub(super) fn acknowledgement(term: usize, index: usize) -> Msg {
    Msg::AppResp { term, index, reject: false, hint: 0, log_term: 0 }
}
