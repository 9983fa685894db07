//! The proposer: phases 1a and 2a.

use quorate::model::Renaming;
use quorate::{Id, Rename};
use serde::Serialize;

use super::{Ballot, Cx, Deviation, Msg, Paxos, Proposer, Retry, Role, Stored, Value, Vote};

/// The phase of a ballot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Phase {
    /// The proposer waits for promises. Holds those received, sorted by acceptor.
    ///
    /// Invariant: fewer than a quorum, of different acceptors, each for the current ballot.
    Preparing(Vec<Promise>),
    /// It has asked for votes, or has given up. What follows is between acceptors and learners.
    Done,
}

/// An acceptor's promise, as the proposer keeps it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub struct Promise {
    /// The acceptor that promised.
    pub acceptor: Id,
    /// Its latest vote.
    pub vote: Option<Vote>,
}

impl Rename for Phase {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        match self {
            Self::Preparing(promises) => {
                let mut promises = promises.rename(names);
                promises.sort();
                Self::Preparing(promises)
            }
            Self::Done => Self::Done,
        }
    }
}

impl Role for Proposer {
    /// Starts with round 1, or after a restart with the round after the last one saved.
    fn on_start(&mut self, cx: &mut Cx) {
        match cx.saved() {
            Some(Stored::Proposer { round }) if cx.has(Deviation::NoRetry) => {
                *self = Self { ballot: cx.ballot(cx.id(), round + 1), phase: Phase::Done };
            }
            Some(Stored::Proposer { round }) => self.phase_1a(round + 1, cx),
            _ => self.phase_1a(1, cx),
        }
    }

    fn on_msg(&mut self, msg: Msg, cx: &mut Cx) {
        if let Msg::Promise { ballot, vote } = msg {
            self.phase_2a(ballot, vote, cx);
        }
    }

    /// Section 2.5: a proposer may abandon its ballot at any time and begin a higher one.
    fn on_timer(&mut self, _: Retry, cx: &mut Cx) {
        self.phase_1a(self.ballot.round + 1, cx);
    }
}

impl Proposer {
    /// Phase 1a (section 2.2): a proposer selects a new ballot and asks the acceptors to promise it.
    ///
    /// Section 2.5: it remembers in stable storage the highest number that it tried to use. Otherwise it could
    /// use a ballot again after a restart, and propose a second value in it.
    fn phase_1a(&mut self, round: usize, cx: &mut Cx) {
        if !cx.has(Deviation::ProposerRestartSameBallot) {
            cx.save(Stored::Proposer { round });
        }
        if cx.has_ballot_after(cx.id(), round) && !cx.has(Deviation::NoRetry) {
            cx.set_timer(Retry);
        }
        let ballot = cx.ballot(cx.id(), round);
        cx.broadcast(cx.acceptor, Msg::Prepare { ballot });
        *self = Self { ballot, phase: Phase::Preparing(Vec::new()) };
    }

    /// Phase 2a (section 2.2): on promises of a quorum of acceptors, the proposer asks them to vote for the value
    /// of the latest vote among the promises, or for its own where there is none.
    fn phase_2a(&mut self, ballot: Ballot, vote: Option<Vote>, cx: &mut Cx) {
        let Phase::Preparing(promises) = &mut self.phase else { return };
        if ballot != self.ballot && !cx.has(Deviation::StalePromisesCounted) {
            return;
        }
        let acceptor = cx.sender();
        let known = promises.iter().any(|promise| promise.acceptor == acceptor);
        if known && !cx.has(Deviation::CountDuplicates) {
            return;
        }
        promises.push(Promise { acceptor, vote });
        promises.sort();
        let promised: Vec<Id> = promises.iter().map(|promise| promise.acceptor).collect();
        if !cx.quorums.allows_proposal(&promised) {
            return;
        }
        let value = Self::mistaken_value(promises, cx).unwrap_or_else(|| Self::value_to_propose(promises, cx));
        cx.broadcast(cx.acceptor, Msg::Accept(Vote { ballot: self.ballot, value }));
        self.phase = Phase::Done;
    }

    /// The value that is safe to propose after a quorum of promises: that of the vote in the highest ballot, or the
    /// proposer's own if no vote is reported (section 2.1, condition P2c).
    fn value_to_propose(promises: &[Promise], cx: &Cx) -> Value {
        let reported = || promises.iter().filter_map(|promise| promise.vote);
        let binding = reported().max_by_key(|vote| vote.ballot);
        binding.map_or(Value::of(cx.id()), |vote| vote.value)
    }

    /// The value that a deviation proposes in its place, if one does.
    fn mistaken_value(promises: &[Promise], cx: &Cx) -> Option<Value> {
        let votes = || promises.iter().filter_map(|promise| promise.vote);
        let picked = if cx.has(Deviation::IgnoreAccepted) {
            None
        } else if cx.has(Deviation::MajorityValue) {
            votes().max_by_key(|vote| votes().filter(|other| other.value == vote.value).count())
        } else if cx.has(Deviation::PickAny) {
            votes().next()
        } else if cx.has(Deviation::PickLowest) {
            votes().min_by_key(|vote| vote.ballot)
        } else {
            return None;
        };
        Some(picked.map_or(Value::of(cx.id()), |vote| vote.value))
    }
}

impl Paxos {
    /// The ballot of proposer `id` in `round`.
    pub(super) fn ballot(&self, id: Id, round: usize) -> Ballot {
        let proposer = if self.has(Deviation::DupBallots) { Id::from(0) } else { id };
        Ballot { round, proposer }
    }

    /// Whether a ballot after that of `round` was assigned to proposer `id`. The proposers get the `ballots` in turn:
    /// with 3 ballots and 2 proposers, proposer 0 has rounds 1 and 2, and proposer 1 has only round 1.
    fn has_ballot_after(&self, id: Id, round: usize) -> bool {
        round * self.params.proposers + usize::from(id) < self.params.ballots
    }
}
