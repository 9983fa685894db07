//! The proposer: phases 1a and 2a.

use quorate::model::{Deviations, Renaming, Role};
use quorate::{Id, Out, Rename};
use serde::{Deserialize, Serialize};
use stateright::actor::model_timeout;

use super::deviation::Deviation;
use super::message::{Ballot, Msg, Retry, Value, Vote};
use super::quorums::Quorums;
use super::stored::{Commands, Stored};

/// A proposer and its configuration.
#[derive(Clone, Debug)]
pub struct Proposer {
    /// The value that its client wants.
    pub(super) value: Value,
    /// All acceptors.
    pub(super) acceptors: &'static [Id],
    /// Which of them are a quorum.
    pub(super) quorums: Quorums,
    /// The number of proposers that share the ballots.
    pub(super) proposer_count: usize,
    /// The total number of ballots.
    pub(super) ballot_count: usize,
    /// The active deviations.
    pub(super) deviations: Deviations<Deviation>,
}

/// A proposer's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Rename)]
pub struct ProposerState {
    /// The ballot that it is trying.
    ///
    /// Invariant: its round is in the proposer's storage, so that it is never used again.
    pub ballot: Ballot,
    /// The phase of the ballot.
    pub phase: Phase,
}

/// The phase of a ballot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Phase {
    /// The proposer waits for promises. Holds those received, sorted by acceptor.
    ///
    /// Invariant: fewer than a quorum, of different acceptors, each for the current ballot.
    Preparing(Vec<Promise>),
    /// It has asked for votes, or has given up. What follows is between acceptors and learners.
    Done,
}

/// An acceptor's promise, as the proposer keeps it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Rename)]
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

impl Proposer {
    /// Phase 1a (section 2.2): a proposer selects a new ballot and asks the acceptors to promise it.
    ///
    /// Section 2.5: it remembers in stable storage the highest number that it tried to use.
    fn phase_1a(&self, id: Id, round: usize, out: &mut Out<Commands>) -> ProposerState {
        if !self.deviations.has(Deviation::ProposerRestartSameBallot) {
            out.save(Stored::Proposer { round });
        }
        if self.has_ballot_after(id, round) && !self.deviations.has(Deviation::NoRetry) {
            out.set_timer(Retry, model_timeout());
        }
        let ballot = self.ballot(id, round);
        out.broadcast(self.acceptors, &Msg::Prepare { ballot });
        ProposerState { ballot, phase: Phase::Preparing(Vec::new()) }
    }

    /// Phase 2a (section 2.2): on promises of a quorum of acceptors, the proposer asks them to vote for the value
    /// of the latest vote among the promises, or for its own where there is none.
    fn phase_2a(
        &self,
        me: &mut ProposerState,
        acceptor: Id,
        ballot: Ballot,
        vote: Option<Vote>,
        out: &mut Out<Commands>,
    ) {
        let Phase::Preparing(promises) = &mut me.phase else { return };
        if ballot != me.ballot && !self.deviations.has(Deviation::StalePromisesCounted) {
            return;
        }
        let known = promises.iter().any(|promise| promise.acceptor == acceptor);
        if known && !self.deviations.has(Deviation::CountDuplicates) {
            return;
        }
        promises.push(Promise { acceptor, vote });
        promises.sort();
        let promised: Vec<Id> = promises.iter().map(|promise| promise.acceptor).collect();
        if !self.quorums.allows_proposal(&promised) {
            return;
        }
        let value = self.mistaken_value(promises).unwrap_or_else(|| self.value_to_propose(promises));
        out.broadcast(self.acceptors, &Msg::Accept(Vote { ballot: me.ballot, value }));
        me.phase = Phase::Done;
    }

    /// Section 2.1, P2c: the value that is safe to propose after a quorum of promises.
    fn value_to_propose(&self, promises: &[Promise]) -> Value {
        let reported = || promises.iter().filter_map(|promise| promise.vote);
        let binding = reported().max_by_key(|vote| vote.ballot);
        binding.map_or(self.value, |vote| vote.value)
    }

    /// The value that a deviation proposes in its place, if one does.
    fn mistaken_value(&self, promises: &[Promise]) -> Option<Value> {
        let votes = || promises.iter().filter_map(|promise| promise.vote);
        let picked = if self.deviations.has(Deviation::IgnoreAccepted) {
            None
        } else if self.deviations.has(Deviation::MajorityValue) {
            votes().max_by_key(|vote| votes().filter(|other| other.value == vote.value).count())
        } else if self.deviations.has(Deviation::PickAny) {
            votes().next()
        } else if self.deviations.has(Deviation::PickLowest) {
            votes().min_by_key(|vote| vote.ballot)
        } else {
            return None;
        };
        Some(picked.map_or(self.value, |vote| vote.value))
    }

    /// The ballot of this proposer in `round`.
    fn ballot(&self, id: Id, round: usize) -> Ballot {
        let proposer = if self.deviations.has(Deviation::DupBallots) { Id::from(0) } else { id };
        Ballot { round, proposer }
    }

    /// Whether a ballot after that of `round` was assigned to this proposer.
    fn has_ballot_after(&self, id: Id, round: usize) -> bool {
        round * self.proposer_count + usize::from(id) < self.ballot_count
    }
}

impl Role for Proposer {
    type Commands = Commands;
    type State = ProposerState;

    /// Starts with round 1, or after a restart with the round after the last one saved.
    fn on_start(&self, id: Id, saved: Option<&Stored>, out: &mut Out<Commands>) -> ProposerState {
        let last_round = if let Some(Stored::Proposer { round }) = saved { Some(*round) } else { None };
        let round = last_round.unwrap_or(0) + 1;
        if last_round.is_some() && self.deviations.has(Deviation::NoRetry) {
            return ProposerState { ballot: self.ballot(id, round), phase: Phase::Done };
        }
        self.phase_1a(id, round, out)
    }

    fn on_msg(&self, _: Id, me: &mut ProposerState, src: Id, msg: Msg, out: &mut Out<Commands>) {
        if let Msg::Promise { ballot, vote } = msg {
            self.phase_2a(me, src, ballot, vote, out);
        }
    }

    /// Section 2.5: a proposer may abandon its ballot at any time and begin a higher one.
    fn on_timeout(&self, id: Id, me: &mut ProposerState, Retry: &Retry, out: &mut Out<Commands>) {
        *me = self.phase_1a(id, me.ballot.round + 1, out);
    }
}
