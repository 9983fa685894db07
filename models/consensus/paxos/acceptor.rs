//! The acceptor: phases 1b and 2b.

use super::{Acceptor, Ballot, Cx, Deviation, Msg, Role, Stored, Vote};

impl Role for Acceptor {
    fn on_start(&mut self, cx: &mut Cx) {
        if let Some(&Stored::Acceptor { promised, vote }) = cx.saved() {
            *self = Self { promised, vote };
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        match msg {
            Msg::Prepare { ballot } => self.phase_1b(ballot, cx),
            Msg::Accept(vote) => self.phase_2b(vote, cx),
            Msg::Promise { .. } | Msg::Accepted(_) => {}
        }
    }
}

impl Acceptor {
    /// Phase 1b (section 2.2): asked for a ballot higher than any that it has promised, an acceptor promises to vote in
    /// no lower one, and reports its latest vote.
    fn phase_1b(&mut self, ballot: Ballot, cx: &mut Cx) {
        let is_new = Some(ballot) > self.promised;
        if !(is_new || Some(ballot) == self.promised && cx.has(Deviation::PromiseGeq)) {
            return;
        }
        if !cx.has(Deviation::PromiseNotRecorded) {
            self.promised = Some(ballot);
        }
        let mut vote = self.vote.filter(|_| !cx.has(Deviation::PromiseOmitsValue));
        if vote.is_none() && cx.has(Deviation::BlankVote) {
            vote = Some(Vote::blank());
        }
        self.save(cx);
        if cx.has(Deviation::PromiseToAll) {
            cx.broadcast(cx.proposer, Msg::Promise { ballot, vote });
        } else {
            cx.reply(Msg::Promise { ballot, vote });
        }
    }

    /// Phase 2b (section 2.2): asked for a vote, an acceptor gives it unless it has promised a higher ballot.
    ///
    /// A vote also promises its ballot. Otherwise a late Accept of an earlier ballot could overwrite the vote, and the
    /// acceptor would no longer report a value that may be chosen.
    fn phase_2b(&mut self, vote: Vote, cx: &mut Cx) {
        let mut floor = self.promised;
        if cx.has(Deviation::AcceptGtAcceptedOnly) {
            floor = self.vote.map(|last| last.ballot);
        }
        if Some(vote.ballot) < floor && !cx.has(Deviation::AcceptNoCheck) {
            return;
        }
        if !cx.has(Deviation::AcceptNoBump) {
            self.promised = self.promised.max(Some(vote.ballot));
        }
        self.vote = Some(vote);
        self.save(cx);
        cx.broadcast(cx.learner, Msg::Accepted(vote));
    }

    /// Section 2.5: the promise and the vote go to stable storage before the answer is sent.
    fn save(&self, cx: &mut Cx) {
        let promised = self.promised.filter(|_| !cx.has(Deviation::ForgetPromise));
        let vote = self.vote.filter(|_| !cx.has(Deviation::ForgetAccepted));
        if !cx.has(Deviation::ForgetAll) {
            cx.save(Stored::Acceptor { promised, vote });
        }
    }
}
