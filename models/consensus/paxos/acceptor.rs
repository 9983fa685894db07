//! The acceptor: phases 1b and 2b.

use quorate::model::{Deviations, Role};
use quorate::{Id, Out};

use super::deviation::Deviation;
use super::message::{Ballot, Msg, Vote};
use super::stored::{AcceptorState, Commands, Stored};

/// An acceptor and its configuration.
#[derive(Clone, Debug)]
pub struct Acceptor {
    /// All proposers.
    pub(super) proposers: &'static [Id],
    /// The learners to which it sends its votes.
    pub(super) learners: &'static [Id],
    /// The active deviations.
    pub(super) deviations: Deviations<Deviation>,
}

impl Acceptor {
    /// Phase 1b (section 2.2): asked for a ballot higher than any that it has promised, an acceptor promises to vote in
    /// no lower one, and reports its latest vote.
    fn phase_1b(&self, me: &mut AcceptorState, proposer: Id, ballot: Ballot, out: &mut Out<Commands>) {
        let is_new = Some(ballot) > me.promised;
        if !(is_new || Some(ballot) == me.promised && self.deviations.has(Deviation::PromiseGeq)) {
            return;
        }
        if !self.deviations.has(Deviation::PromiseNotRecorded) {
            me.promised = Some(ballot);
        }
        let mut vote = me.vote.filter(|_| !self.deviations.has(Deviation::PromiseOmitsValue));
        if vote.is_none() && self.deviations.has(Deviation::BlankVote) {
            vote = Some(Vote::blank());
        }
        self.save(me, out);
        let asked = [proposer];
        let receivers: &[Id] = if self.deviations.has(Deviation::PromiseToAll) { self.proposers } else { &asked };
        out.broadcast(receivers, &Msg::Promise { ballot, vote });
    }

    /// Phase 2b (section 2.2): asked for a vote, an acceptor gives it unless it has promised a higher ballot.
    fn phase_2b(&self, me: &mut AcceptorState, vote: Vote, out: &mut Out<Commands>) {
        let mut floor = me.promised;
        if self.deviations.has(Deviation::AcceptGtAcceptedOnly) {
            floor = me.vote.map(|last| last.ballot);
        }
        if Some(vote.ballot) < floor && !self.deviations.has(Deviation::AcceptNoCheck) {
            return;
        }
        if !self.deviations.has(Deviation::AcceptNoBump) {
            me.promised = me.promised.max(Some(vote.ballot));
        }
        me.vote = Some(vote);
        self.save(me, out);
        out.broadcast(self.learners, &Msg::Accepted(vote));
    }

    /// Section 2.5: the promise and the vote go to stable storage before the answer is sent.
    fn save(&self, me: &AcceptorState, out: &mut Out<Commands>) {
        let promised = me.promised.filter(|_| !self.deviations.has(Deviation::ForgetPromise));
        let vote = me.vote.filter(|_| !self.deviations.has(Deviation::ForgetAccepted));
        if !self.deviations.has(Deviation::ForgetAll) {
            out.save(Stored::Acceptor(AcceptorState { promised, vote }));
        }
    }
}

impl Role for Acceptor {
    type Commands = Commands;
    type State = AcceptorState;

    fn on_start(&self, _: Id, saved: Option<&Stored>, _: &mut Out<Commands>) -> AcceptorState {
        if let Some(Stored::Acceptor(saved)) = saved { saved.clone() } else { AcceptorState::default() }
    }

    fn on_msg(&self, _: Id, me: &mut AcceptorState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        match msg {
            Msg::Prepare { ballot } => self.phase_1b(me, src, ballot, out),
            Msg::Accept(vote) => self.phase_2b(me, vote, out),
            Msg::Promise { .. } | Msg::Accepted(_) => {}
        }
    }
}
