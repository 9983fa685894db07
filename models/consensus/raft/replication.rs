//! Replicating the log, sections 5.3 and 5.4.2 (thesis, 3.5 and 3.6.2).

use quorate::Id;

use super::log::{Entry, Position, Term};
use super::message::Msg;
use super::state::{Durable, Server, Status};
use super::{Cx, Deviation, Raft};

impl Server {
    /// Whether the server takes an entry from a client.
    pub(super) fn may_propose(&self, raft: &Raft) -> bool {
        self.takes_writes(raft)
            && self.client_is_free(raft)
            && self.durable.log.requests_of(self.durable.term) < raft.params.requests
    }

    /// Whether the server leads and may extend its log. A transfer suspends that (thesis, 3.10, step 1).
    pub(super) fn takes_writes(&self, raft: &Raft) -> bool {
        self.leads().is_some_and(|term| raft.params.writes_in(term)) && !self.is_transferring()
    }

    /// The leader accepts a client's entry. With `fast_heartbeats`, appending it is a step of its own.
    pub(super) fn propose(&mut self, cx: &Cx) {
        match cx.params.fast_heartbeats {
            true => self.is_dispatching = true,
            false => self.dispatch(cx),
        }
    }

    /// The leader appends the accepted entry to its own log, unless a heartbeat has deposed it in between.
    pub(super) fn dispatch(&mut self, cx: &Cx) {
        self.is_dispatching = false;
        if self.leads().is_none() && !cx.has(Deviation::AppendAfterDeposed) {
            return;
        }
        self.durable.log.push(Entry { term: self.durable.term, leader: cx.id(), config: None });
        self.maybe_commit(cx);
    }

    /// The leader's messages for `peer`: the next entries, or a heartbeat if there are none, or the snapshot if it has
    /// discarded them (section 7).
    fn appends(&self, peer: Id, cx: &Cx) -> Vec<Msg> {
        let Status::Leader { next, .. } = &self.role else { return Vec::new() };
        if !self.replicates_to(peer, cx) {
            return Vec::new();
        }
        // Only a deviation shrinks a leader's log. The leader then continues from its end.
        let next = next[usize::from(peer)].min(self.durable.log.len() + 1);
        if next <= self.durable.snapshot {
            return vec![self.snapshot()];
        }
        let prev = self.durable.log.at(next - 1).expect("the place is not after the end");
        let entries = self.durable.log.slice(next, cx.params.batch);
        let append = |entries| Msg::Append { term: self.durable.term, prev, entries, commit: self.commit };
        let heartbeat = (cx.params.heartbeats && !entries.is_empty()).then(|| append(Vec::new()));
        std::iter::once(append(entries)).chain(heartbeat).collect()
    }

    /// Sends every follower its next entries.
    pub(super) fn broadcast_append(&self, cx: &mut Cx) {
        for peer in cx.peers() {
            self.appends(peer, cx).into_iter().for_each(|append| cx.send(peer, append));
        }
    }

    /// Sends new messages at once. Sending them later would add no runs, because the network may delay them.
    pub(super) fn replicate(&self, before: &Self, cx: &mut Cx) {
        for peer in cx.peers() {
            let sent = before.appends(peer, cx);
            let new = self.appends(peer, cx).into_iter().filter(|append| !sent.contains(append));
            new.for_each(|append| cx.send(peer, append));
        }
    }

    /// Figure 2, AppendEntries, "receiver implementation", 1 to 5; returns the answer.
    pub(super) fn handle_append_entries(
        &mut self,
        term: Term,
        prev: Position,
        entries: &[Entry],
        commit: usize,
        cx: &Cx,
    ) -> Msg {
        if term < self.durable.term {
            if !cx.has(Deviation::AppendNoTermCheck) {
                return Msg::NotAppended { term: self.durable.term, hint: None };
            }
            self.follow_leader(cx);
        }
        // Discarded entries are committed, so they match the leader's.
        let fits = prev.index < self.durable.snapshot || self.durable.log.at(prev.index) == Some(prev);
        if !fits && !cx.has(Deviation::NoPrevCheck) {
            let hint = cx.params.hints.then(|| self.durable.log.possible_match(prev));
            return Msg::NotAppended { term: self.durable.term, hint };
        }
        let old_end = self.durable.log.end();
        Self::write_entries(&mut self.durable, prev.index, entries, cx);
        let is_truncated = self.durable.log.at(old_end.index) != Some(old_end);
        if is_truncated && !cx.has(Deviation::ConfigSurvivesTruncation) {
            self.reload_config(cx);
        }
        self.adopt_later_config(cx);
        let mut last_new = prev.index + entries.len();
        self.commit_to(commit, last_new, cx);
        if cx.has(Deviation::AckLogLength) {
            last_new = self.durable.log.len();
        }
        Msg::Appended { term: self.durable.term, matched: last_new }
    }

    /// Section 5.2: a server that hears from the leader of its term follows it, and keeps its vote.
    pub(super) fn follow_leader(&mut self, cx: &Cx) {
        let is_candidate = matches!(self.role, Status::Candidate { .. });
        if cx.has(Deviation::AppendResetsVote) || is_candidate && cx.has(Deviation::StepDownForgetsVote) {
            self.durable.voted_for = None;
        }
        if matches!(self.role, Status::PreCandidate { .. }) && cx.has(Deviation::PreCandidateForgetsVote) {
            self.durable.voted_for = None;
        }
        // No election follows the last term.
        self.hears_leader = (cx.params.pre_vote || cx.params.sticky) && self.durable.term < cx.params.terms;
        if matches!(self.role, Status::Candidate { .. } | Status::PreCandidate { .. }) {
            self.role = Status::Follower;
        }
    }

    /// Rules 3 and 4: a conflicting entry is removed, with all that follow it. Matching entries stay, because the
    /// message may be old.
    fn write_entries(durable: &mut Durable, prev_index: usize, entries: &[Entry], cx: &Cx) {
        let Durable { log, snapshot, .. } = durable;
        if cx.has(Deviation::TruncateAlways) {
            log.truncate(prev_index);
        }
        for (index, entry) in (prev_index + 1..).zip(entries).filter(|(index, _)| index > snapshot) {
            let conflicts = log.get(index).is_some_and(|old| old.term != entry.term);
            if conflicts && !cx.has(Deviation::KeepConflict) {
                log.truncate(index - 1);
            }
            if log.len() < index {
                log.push(*entry);
            }
        }
    }

    /// Rule 5: the follower adopts the leader's commit index, as far as their logs are known to match.
    fn commit_to(&mut self, commit: usize, last_new: usize, cx: &Cx) {
        let mut known = last_new;
        if cx.has(Deviation::CommitCapLogLength) {
            known = self.durable.log.len();
        }
        let commit = commit.min(known);
        if commit > self.commit || cx.has(Deviation::CommitFollowsBack) {
            self.commit = commit;
        }
    }

    /// A follower has appended.
    pub(super) fn handle_append_accepted(&mut self, term: Term, index: usize, cx: &Cx) {
        if term != self.durable.term && !cx.has(Deviation::StaleAckCounted) {
            return;
        }
        if let Status::Leader { next, matched, .. } = &mut self.role {
            let follower = usize::from(cx.sender());
            // With `stale-ack-counted`, the index may be beyond the leader's log.
            matched[follower] = matched[follower].max(index.min(self.durable.log.len()));
            next[follower] = next[follower].max(matched[follower] + 1);
            self.maybe_commit(cx);
        }
    }

    /// A follower lacks the previous entry. The leader goes back by one, or to the last place that a hint leaves
    /// possible (thesis, 3.5 and 4.2.1). The logs may differ there too, so a hint confirms nothing.
    pub(super) fn handle_append_rejected(&mut self, term: Term, hint: Option<Position>, cx: &Cx) {
        if let Status::Leader { next, matched, .. } = &mut self.role
            && term == self.durable.term
        {
            let follower = usize::from(cx.sender());
            let possible = hint.map(|hint| self.durable.log.possible_match(hint).index);
            if cx.has(Deviation::HintAsMatch) && matched[follower] == 0 {
                matched[follower] = possible.unwrap_or(0);
            }
            let retry = possible.map_or(next[follower] - 1, |index| next[follower].min(index + 1));
            next[follower] = retry.max(matched[follower] + 1);
        }
    }

    /// Section 5.3: an entry is committed when a majority has it, and so are all before it. Section 5.4.2: it must be
    /// of the leader's term, because an older one can be on a majority and still be overwritten (figure 8).
    pub(super) fn maybe_commit(&mut self, cx: &Cx) {
        let Status::Leader { matched, .. } = &self.role else { return };
        let replicated = self.replicated(matched, cx);
        let is_own = self.durable.log.get(replicated).is_some_and(|entry| entry.term == self.durable.term);
        if replicated > self.commit && (is_own || cx.has(Deviation::CommitPreviousTerm)) {
            self.commit = replicated;
            self.step_down_if_removed(cx);
        }
    }
}
