//! The two phases, in all slots at once (*Paxos Made Simple*, sections 2.2 and 3).

use std::collections::BTreeMap;

use quorate::model::Gather;

use super::{Ballot, Command, Cx, Deviation, Msg, Proposer, Replica, Request, Slot, Status, Timer, Vote, Votes};

impl Replica {
    /// Phase 1a: a replica that wants to lead begins a ballot, for all slots. Its own promise is on disk before it asks
    /// the others: so it never begins a ballot twice.
    pub(super) fn lead(&mut self, cx: &mut Cx) {
        let ballot = Ballot::next(cx.id(), self.durable.promised);
        self.durable.promised = Some(ballot);
        self.proposer = cx.params.separate_acceptor.then(|| Proposer { ballot, asked: Votes::new() });
        self.role = Status::Preparing { promises: [(cx.id(), self.report(cx))].gather() };
        cx.broadcast(cx.peers(), Msg::Prepare(ballot));
        self.begin(cx);
    }

    /// Phase 1b: a replica promises a ballot higher than any that it promised, and reports its votes. It repeats the
    /// report on request until it has voted in the ballot, which shows that the leader has enough promises.
    pub(super) fn prepare(&mut self, ballot: Ballot, cx: &mut Cx) {
        if self.durable.is_past(ballot) {
            return;
        }
        if Some(ballot) > self.durable.promised {
            self.promise_to(ballot, cx);
        }
        cx.reply(Msg::Promise { ballot, votes: self.report(cx) });
    }

    /// Promises the ballot of another replica and steps down. A separate proposer is not informed, and continues.
    fn promise_to(&mut self, ballot: Ballot, cx: &Cx) {
        self.durable.promised = Some(ballot);
        if !cx.params.separate_acceptor {
            self.role = Status::Follower;
        }
    }

    /// Its votes in all slots, since the new leader may know none of them.
    fn report(&self, cx: &Cx) -> Votes {
        let is_told = |slot: Slot| slot > self.executed.len() || !cx.has(Deviation::ReportOpenOnly);
        let told = self.durable.votes.iter().filter(|(slot, _)| is_told(**slot)).map(|(slot, vote)| (*slot, *vote));
        let next = self.durable.votes.last_key_value().map_or(1, |(slot, _)| slot + 1);
        told.chain(cx.has(Deviation::BlankReport).then(|| (next, Vote::blank()))).gather()
    }

    /// Handles a promise.
    pub(super) fn promise(&mut self, ballot: Ballot, votes: Votes, cx: &mut Cx) {
        let is_own = self.ballot() == Some(ballot);
        if let Status::Preparing { promises } = &mut self.role
            && is_own
        {
            promises.insert(cx.sender(), votes);
            self.begin(cx);
        }
    }

    /// With a quorum of promises, the leader proposes a command in each slot up to the last reported one: that of the
    /// latest vote, or a no-op if there is none. Later slots are free for new requests.
    fn begin(&mut self, cx: &mut Cx) {
        let Status::Preparing { promises } = &self.role else { return };
        if promises.len() < cx.quorum {
            return;
        }
        let mut latest = Votes::new();
        for (slot, vote) in promises.values().flatten() {
            let known = latest.entry(*slot).or_insert(*vote);
            *known = *vote.max(known);
        }
        if cx.has(Deviation::IgnoreReports) {
            latest.clear();
        }
        let last = latest.last_key_value().map_or(0, |(slot, _)| *slot);
        self.role = Status::Leading { carried: last, voters: BTreeMap::new() };
        for slot in 1..=last {
            let vote = latest.get(&slot).filter(|_| !cx.has(Deviation::NoOpOverVote));
            match vote {
                Some(vote) => self.ask_for_votes(slot, vote.command, cx),
                None if cx.has(Deviation::LeaveHoles) => {}
                None => self.ask_for_votes(slot, Command::NoOp, cx),
            }
        }
    }

    /// The leader assigns the next slot to a new request, and repeats the reply to an executed one. If it also carried
    /// the request over from an earlier ballot, the request gets two slots, and `effects` skips the second.
    pub(super) fn request(&mut self, request: Request, cx: &mut Cx) {
        let (Status::Leading { carried, .. }, Some(ballot)) = (&self.role, self.ballot()) else { return };
        if request.reads && cx.has(Deviation::LocalRead) {
            return self.reply(request, self.executed.len(), cx);
        }
        let command = Command::Request(request);
        if let Some(ix) = self.executed.iter().position(|done| *done == command) {
            return self.reply(request, ix + 1, cx);
        }
        let new = || self.asked().iter().filter(|(slot, vote)| *slot > carried && vote.ballot == ballot);
        if new().all(|(_, vote)| vote.command != command) {
            let slot = new().map(|(slot, _)| *slot).max().unwrap_or(*carried) + 1;
            if cx.params.has_slot(slot) {
                self.ask_for_votes(slot, command, cx);
            }
        }
    }

    /// Phase 2a: the leader votes first, or asks its own acceptor as well.
    fn ask_for_votes(&mut self, slot: Slot, command: Command, cx: &mut Cx) {
        let ballot = self.ballot();
        let (Status::Leading { voters, .. }, Some(ballot)) = (&mut self.role, ballot) else { return };
        let vote = Vote { ballot, command };
        let has_voted = match &mut self.proposer {
            None => {
                self.durable.votes.insert(slot, vote);
                true
            }
            Some(proposer) => {
                proposer.asked.insert(slot, vote);
                cx.send(cx.id(), Msg::Accept(slot, vote));
                cx.has(Deviation::CountOwnVoteEarly)
            }
        };
        voters.insert(slot, has_voted.then_some(cx.id()).into_iter().gather());
        cx.broadcast(cx.peers(), Msg::Accept(slot, vote));
        self.advance(cx);
    }

    /// Resends the Prepare, or the Accepts that have no quorum yet.
    pub(super) fn ask_again(&self, cx: &mut Cx) {
        let Some(ballot) = self.ballot() else { return };
        match &self.role {
            Status::Follower => {}
            Status::Preparing { .. } => cx.broadcast(cx.peers(), Msg::Prepare(ballot)),
            Status::Leading { voters, .. } => {
                let quorum = cx.quorum;
                let open = voters.iter().filter(|(_, voters)| voters.len() < quorum);
                for (slot, vote) in open.filter_map(|(slot, _)| Some((slot, self.asked().get(slot)?))) {
                    if self.proposer.is_some() {
                        cx.send(cx.id(), Msg::Accept(*slot, *vote));
                    }
                    cx.broadcast(cx.peers(), Msg::Accept(*slot, *vote));
                }
            }
        }
        cx.set_timer(Timer::Resend);
    }

    /// Phase 2b: a replica votes unless it has promised a higher ballot.
    pub(super) fn accept(&mut self, slot: Slot, vote: Vote, cx: &mut Cx) {
        let is_allowed = Some(vote.ballot) >= self.durable.promised;
        if !is_allowed && !cx.has(Deviation::AcceptNoCheck) {
            return;
        }
        if Some(vote.ballot) > self.durable.promised {
            self.promise_to(vote.ballot, cx);
        }
        self.durable.votes.insert(slot, vote);
        cx.reply(Msg::Accepted(slot, vote.ballot));
    }

    /// Handles a vote. Duplicates are ignored.
    pub(super) fn accepted(&mut self, slot: Slot, ballot: Ballot, cx: &mut Cx) {
        let is_own = self.ballot() == Some(ballot);
        if let Status::Leading { voters, .. } = &mut self.role
            && is_own
            && let Some(voters) = voters.get_mut(&slot)
            && voters.insert(cx.sender())
        {
            self.advance(cx);
        }
    }
}
