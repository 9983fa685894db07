//! Elections and pre-votes.

use quorate::model::Ids;
use quorate::{Id, Out};

use super::deviation::Deviation;
use super::progress::Progress;
use super::state::{Msg, Role, Server, ServerState};

impl Server {
    pub(super) fn campaign(&self, me: &mut ServerState, out: &mut Out<Self>) {
        me.become_follower(me.durable.term + 1);
        me.durable.vote = Some(self.id);
        me.take_role(Role::Candidate { granted: Ids::EMPTY, rejected: Ids::EMPTY });
        let term = me.durable.term;
        let (log_term, index) = me.durable.log.last();
        out.send(self.id, Msg::VoteResp { term, reject: false });
        self.ask_voters(me, &Msg::Vote { term, index, log_term }, out);
    }

    /// Nothing is saved, so a server that cannot win leaves every term as it is.
    pub(super) fn pre_campaign(&self, me: &mut ServerState, out: &mut Out<Self>) {
        me.take_role(Role::PreCandidate { granted: Ids::EMPTY, rejected: Ids::EMPTY });
        me.contact.pre_votes += usize::from(self.params.bounded);
        let term = me.durable.term + 1;
        let (log_term, index) = me.durable.log.last();
        out.send(self.id, Msg::PreVoteResp { term, reject: false });
        self.ask_voters(me, &Msg::PreVote { term, index, log_term }, out);
    }

    fn ask_voters(&self, me: &ServerState, request: &Msg, out: &mut Out<Self>) {
        for voter in me.durable.voters.iter().filter(|voter| *voter != self.id) {
            out.send(voter, request.clone());
        }
    }

    /// `last` is the term and the index of the candidate's last entry.
    pub(super) fn handle_vote(&self, me: &mut ServerState, candidate: Id, last: (usize, usize), out: &mut Out<Self>) {
        let grants = self.can_vote(me, candidate) && self.is_up_to_date(me, last);
        if grants {
            me.durable.vote = Some(candidate);
            // A vote resets the election timeout.
            if me.role == (Role::Follower { has_leader: true }) {
                self.hear_leader(me);
            }
        }
        out.send(candidate, Msg::VoteResp { term: me.durable.term, reject: !grants });
    }

    /// A server may grant many pre-votes for one term, because it promises nothing.
    pub(super) fn answer_pre_vote(&self, me: &ServerState, candidate: Id, term: usize, last: (usize, usize)) -> Msg {
        let own = me.durable.term;
        let grants = (term > own || term == own && self.can_vote(me, candidate)) && self.is_up_to_date(me, last);
        Msg::PreVoteResp { term: if grants { term } else { own }, reject: !grants }
    }

    fn can_vote(&self, me: &ServerState, candidate: Id) -> bool {
        let has_no_leader = matches!(me.role, Role::Follower { has_leader: false } | Role::PreCandidate { .. });
        let is_free = me.durable.vote.is_none() && has_no_leader;
        is_free || me.durable.vote == Some(candidate) || self.deviations.has(Deviation::VoteMany)
    }

    fn is_up_to_date(&self, me: &ServerState, last: (usize, usize)) -> bool {
        last >= me.durable.log.last() || self.deviations.has(Deviation::NoLogCheck)
    }

    /// Counts the first answer of each voter.
    pub(super) fn poll(&self, me: &mut ServerState, voter: Id, answer: &Msg, out: &mut Out<Self>) {
        let ((Role::Candidate { granted, rejected }, &Msg::VoteResp { reject, .. })
        | (Role::PreCandidate { granted, rejected }, &Msg::PreVoteResp { reject, .. })) = (&mut me.role, answer)
        else {
            return;
        };
        if granted.union(*rejected).contains(voter) {
            return;
        }
        if reject {
            *rejected = rejected.with(voter);
        } else {
            *granted = granted.with(voter);
        }
        if granted.len() >= me.durable.quorum() {
            match answer {
                Msg::PreVoteResp { .. } => self.campaign(me, out),
                _ => self.become_leader(me, out),
            }
        } else if rejected.len() + me.durable.quorum() > me.durable.voters.len() {
            me.become_follower(me.durable.term);
        }
    }

    fn become_leader(&self, me: &mut ServerState, out: &mut Out<Self>) {
        let last = me.durable.log.last_index();
        let progress = me.durable.voters.iter().map(|voter| Progress::new(voter, last + 1)).collect();
        me.role = Role::Leader { progress, heartbeats: 0 };
        if let Some(own) = me.role.progress(self.id) {
            own.acknowledge(last);
        }
        self.propose(me, None, out);
    }
}
