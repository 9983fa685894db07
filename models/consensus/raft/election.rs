//! Electing a leader: section 5.2 (thesis, 3.4), the restriction of 5.4.1 (3.6.1), and pre-votes (thesis, 9.6).

use super::log::{Position, Term};
use super::message::Msg;
use super::server::insert_sorted;
use super::state::{Server, Status};
use super::{Cx, Deviation, Raft};

impl Server {
    /// Whether the server may start another election.
    pub(super) fn may_campaign(&self, cx: &Cx) -> bool {
        let has_term = self.leads().is_none() && self.durable.term < cx.params.terms;
        has_term && cx.params.campaigns(cx.id()) && !self.is_outside(cx.id(), cx)
    }

    /// The server starts an election, or first asks for pre-votes.
    pub(super) fn on_election_timeout(&mut self, cx: &mut Cx) {
        self.forget_leader();
        if !self.may_campaign(cx) {
            return;
        }
        if !cx.params.pre_vote {
            return self.campaign(false, cx);
        }
        self.role = Status::PreCandidate { grants: vec![cx.id()] };
        self.request_pre_votes(cx);
        self.maybe_campaign(cx);
    }

    pub(super) fn request_pre_votes(&self, cx: &mut Cx) {
        let request = Msg::RequestPreVote { term: self.durable.term + 1, end: self.durable.log.end() };
        self.broadcast(request, cx);
    }

    /// Thesis, 9.6: a server grants a pre-vote for a later term and an up-to-date log, unless it hears from a leader. A
    /// sender with an old term must learn the current one, or it could ask forever.
    pub(super) fn handle_pre_vote_request(&self, term: Term, end: Position, cx: &mut Cx) {
        if term <= self.durable.term {
            if !cx.has(Deviation::PreVoteSilentToLate) {
                cx.reply(Msg::Behind { term: self.durable.term });
            }
            return;
        }
        if self.hears_other_leader(cx.sender(), cx) && !cx.has(Deviation::PreVoteIgnoresLeader) {
            return;
        }
        if cx.is_up_to_date(end, self.durable.log.end()) {
            cx.reply(Msg::PreVote { term });
        }
    }

    /// Counts a granted pre-vote.
    pub(super) fn handle_pre_vote(&mut self, term: Term, cx: &mut Cx) {
        if let Status::PreCandidate { grants } = &mut self.role
            && term == self.durable.term + 1
        {
            insert_sorted(grants, cx.sender());
            self.maybe_campaign(cx);
        }
    }

    fn maybe_campaign(&mut self, cx: &mut Cx) {
        if matches!(&self.role, Status::PreCandidate { grants } if self.is_quorum(grants, cx)) {
            self.campaign(false, cx);
        }
    }

    /// Section 5.2: a candidate begins a term, votes for itself and asks the others for their votes.
    pub(super) fn campaign(&mut self, by_transfer: bool, cx: &mut Cx) {
        self.enter_term(self.durable.term + 1);
        self.durable.voted_for = Some(cx.id());
        self.role = Status::Candidate { votes: vec![cx.id()], by_transfer };
        self.request_votes(cx);
        self.maybe_become_leader(cx);
    }

    pub(super) fn request_votes(&self, cx: &mut Cx) {
        let by_transfer = matches!(self.role, Status::Candidate { by_transfer: true, .. });
        self.broadcast(Msg::RequestVote { term: self.durable.term, end: self.durable.log.end(), by_transfer }, cx);
    }

    /// Whether the server drops a candidate's request without adopting its term. It does so while it hears another
    /// leader, except in a transfer (thesis, 4.2.3). Its own configuration is no reason: it may be outdated (4.1).
    pub(super) fn ignores(&self, msg: &Msg, cx: &Cx) -> bool {
        let disrupts = match msg {
            Msg::RequestVote { by_transfer, .. } => {
                cx.params.sticky && !by_transfer && self.hears_other_leader(cx.sender(), cx)
            }
            Msg::RequestPreVote { .. } => false,
            _ => return false,
        };
        let abstains = cx.has(Deviation::LearnerNoVote) && !self.config(cx).contains(cx.id());
        disrupts && !cx.has(Deviation::VoteIgnoresLeader) || abstains
    }

    /// Section 5.2: one vote in each term, first come, first served. Section 5.4.1: only for an up-to-date log.
    pub(super) fn handle_vote_request(&mut self, term: Term, end: Position, cx: &mut Cx) {
        let candidate = cx.sender();
        let reply_term = if cx.has(Deviation::ReplyWithTermAsked) { term } else { self.durable.term };
        if term < self.durable.term && !cx.has(Deviation::VoteNoTermCheck) {
            if cx.params.refusals {
                cx.reply(Msg::Behind { term: reply_term });
            }
            return;
        }
        let is_free = self.durable.voted_for.is_none_or(|voted_for| voted_for == candidate);
        if !is_free && !cx.has(Deviation::VoteMany) {
            return;
        }
        if !cx.is_up_to_date(end, self.durable.log.end()) {
            return;
        }
        self.durable.voted_for = Some(candidate);
        cx.reply(Msg::Vote { term: reply_term });
    }

    /// A candidate counts the votes of its term, each server once.
    pub(super) fn handle_vote(&mut self, term: Term, cx: &Cx) {
        if term != self.durable.term && !cx.has(Deviation::StaleVoteCounted) {
            return;
        }
        if let Status::Candidate { votes, .. } = &mut self.role {
            match cx.has(Deviation::CountVoteMessages) {
                false => insert_sorted(votes, cx.sender()),
                true => votes.push(cx.sender()),
            }
            self.maybe_become_leader(cx);
        }
    }

    /// A majority of the configuration makes a leader, which knows nothing of the others' logs yet (figure 2, "volatile
    /// state on leaders").
    fn maybe_become_leader(&mut self, cx: &Cx) {
        if matches!(&self.role, Status::Candidate { votes, .. } if self.is_quorum(votes, cx)) {
            self.role = Status::elected(cx.params.servers, self.durable.log.len());
            if cx.params.parallel_write {
                // All that it had as a candidate is on its disk.
                self.role.has_written(cx.id(), self.durable.log.len());
            }
        }
    }
}

impl Raft {
    /// Section 5.4.1: of two logs the one whose last entry has the later term is more up-to-date; of those that end
    /// in the same term, the longer one.
    fn is_up_to_date(&self, theirs: Position, mine: Position) -> bool {
        let mut is_up_to_date = theirs >= mine;
        if self.has(Deviation::LogCheckLengthOnly) {
            is_up_to_date = theirs.index >= mine.index;
        }
        if self.has(Deviation::LogCheckTermOnly) {
            is_up_to_date = theirs.term >= mine.term;
        }
        if self.has(Deviation::LogCheckBoth) {
            is_up_to_date = theirs.term >= mine.term && theirs.index >= mine.index;
        }
        is_up_to_date || self.has(Deviation::NoLogCheck)
    }
}
