//! Single-decree Paxos: proposers, acceptors and learners agree on one value.
//!
//! **Source.** Leslie Lamport, [*Paxos Made Simple*] (2001), section 2; quorums of different sizes for the two phases
//! from Howard, Malkhi, Spiegelman, *Flexible Paxos* (2016).
//!
//! **Modelled.** Phases 1 and 2 with their two halves (a: what the proposer sends, b: what the acceptor does), learning
//! from the acceptors' votes, the stable storage of acceptors and proposers, retries with a higher ballot. A proposer
//! sends to all acceptors: a message that never arrives covers the case that it was not sent.
//!
//! # Not modelled
//!
//! - The moment between a write to the disk and the message that depends on it (section 2.5). A crash in that moment
//!   looks like a crash after which the message gets lost. The network may delay any message forever, so no run is
//!   missing.
//! - The choice of a distinguished proposer (2.4) and the hint that a ballot is overtaken (2.5). Both only save work:
//!   here a proposer retries whenever its timer fires.
//! - More promises than a quorum. Another quorum, which contains the latest vote, shows the proposer the same.
//! - Clients. Each proposer has a value of its own, so that a disagreement shows.
//! - Two proposers that outbid each other forever (2.4). A parameter bounds the ballots that timers start, so that
//!   every run ends, and `terminates` says that the last ballot, which no proposer outbids, chooses a value: the
//!   purpose of a distinguished proposer. A cycle would need ballots that are renamed by their order in all members and
//!   messages at once, and messages of overtaken ballots that are forgotten. The test
//!   `duelling_proposers_never_choose_and_never_choose_twice` has such a model, with acceptors that act as one; it
//!   finds a run without end that strong fairness does not forbid.
//!
//! | file | what |
//! |---|---|
//! | `deviation` | the mistakes that a check can switch on |
//! | `message` | ballots, values, votes and the four messages |
//! | `stored` | what survives a crash |
//! | `proposer` | phases 1a and 2a |
//! | `acceptor` | phases 1b and 2b |
//! | `learner` | learning a chosen value |
//! | `member` | the three roles as one actor |
//! | `ghost` | what the observer records |
//! | `properties` | the properties |
//!
//! [*Paxos Made Simple*]: https://lamport.azurewebsites.net/pubs/paxos-simple.pdf

mod acceptor;
mod deviation;
mod ghost;
mod learner;
mod member;
mod message;
mod properties;
mod proposer;
mod stored;

use quorate::Envelope;
use quorate::model::{Deviations, Facts, Node, Property, Protocol, ProtocolInfo, Reductions, Roster, Step, Symmetry};
use stateright::actor::Id;

use acceptor::Acceptor;
pub use deviation::Deviation;
pub use ghost::{Fact, Ghost};
use learner::Learner;
pub use learner::LearnerState;
pub use member::{Member, State};
pub use message::{Ballot, Msg, Retry, Value, Vote};
use proposer::Proposer;
pub use proposer::{Phase, Promise, ProposerState};
pub use stored::{AcceptorState, Commands, Stored};

quorate::params! {
    /// The size of the cluster, and the number of ballots.
    pub struct Params {
        /// Number of acceptors.
        pub acceptors: usize = 3, in 1..=7;
        /// Number of proposers, each with a value of its own.
        pub proposers: usize = 2, in 1..=4;
        /// Number of learners.
        pub learners: usize = 1, in 0..=3;
        /// Number of ballots that start without a crash, assigned to the proposers in turn: with 3 ballots and 2
        /// proposers, the first gets two. A proposer that restarts begins one more.
        pub ballots: usize = 2, in 1..=12;
        /// Promises that a proposer needs in phase 1; 0 stands for a majority of the acceptors.
        pub quorum1: usize = 0, in 0..=7;
        /// Votes that choose a value in phase 2; 0 stands for a majority of the acceptors.
        pub quorum2: usize = 0, in 0..=7;
    }
}

/// Single-decree Paxos with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct Paxos {
    params: Params,
    deviations: Deviations<Deviation>,
    quorum1: usize,
    quorum2: usize,
}

impl Paxos {
    fn proposer_ids(&self) -> Vec<Id> {
        Id::vec_from(0..self.params.proposers)
    }

    fn acceptor_ids(&self) -> Vec<Id> {
        Id::vec_from((0..self.params.acceptors).map(|n| self.params.proposers + n))
    }

    fn learner_ids(&self) -> Vec<Id> {
        Id::vec_from((0..self.params.learners).map(|n| self.params.proposers + self.params.acceptors + n))
    }

    fn proposer(&self, proposer: Id) -> Member {
        Member::Proposer(Proposer {
            value: Value::of(proposer),
            acceptors: self.acceptor_ids(),
            quorum1: self.quorum1,
            proposer_count: self.params.proposers,
            ballot_count: self.params.ballots,
            deviations: self.deviations,
        })
    }

    fn acceptor(&self) -> Member {
        Member::Acceptor(Acceptor {
            proposers: self.proposer_ids(),
            learners: self.learner_ids(),
            deviations: self.deviations,
        })
    }

    fn learner(&self) -> Member {
        Member::Learner(Learner { quorum2: self.quorum2, deviations: self.deviations })
    }
}

impl Protocol for Paxos {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "paxos",
        title: "Single-decree Paxos",
        source: "Lamport, Paxos Made Simple (2001), section 2, https://lamport.azurewebsites.net/pubs/paxos-simple.pdf",
        modelled: "phases 1a, 1b, 2a, 2b, learning, stable storage of acceptors and proposers, retries with higher \
                   ballots, quorums of different sizes for the two phases",
        left_out: "the choice of a distinguished proposer and hints that a ballot is overtaken, which only save work: \
                   a proposer retries whenever its timer fires",
    };

    const REDUCTIONS: Reductions = Reductions::SYMMETRY.and(Reductions::STALE_MESSAGES);

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = Ghost;

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        let majority = params.acceptors / 2 + 1;
        let or_majority = |quorum: usize| if quorum == 0 { majority } else { quorum };
        let (mut quorum1, mut quorum2) = (or_majority(params.quorum1), or_majority(params.quorum2));
        if quorum1.max(quorum2) > params.acceptors {
            return Err(format!(
                "a quorum of {} needs more than the {} acceptors",
                quorum1.max(quorum2),
                params.acceptors
            ));
        }
        if quorum1 + quorum2 <= params.acceptors {
            return Err(format!(
                "a quorum of {quorum1} in phase 1 may miss a quorum of {quorum2} in phase 2: \
                 together they must be more than the {} acceptors",
                params.acceptors
            ));
        }
        if params.ballots < params.proposers {
            return Err(format!("{} ballots are too few for {} proposers", params.ballots, params.proposers));
        }
        if deviations.has(Deviation::MinorityQuorum) {
            (quorum1, quorum2) = (quorum1 - 1, quorum2 - 1);
        }
        if deviations.has(Deviation::MinorityQ1) {
            quorum1 -= 1;
        }
        if deviations.has(Deviation::MinorityQ2) {
            quorum2 -= 1;
        }
        Ok(Self { params, deviations, quorum1, quorum2 })
    }

    fn roster(&self) -> Roster<Member> {
        Roster::new()
            .role("proposer", self.proposer_ids().into_iter().map(|id| self.proposer(id)))
            .role("acceptor", self.acceptor_ids().into_iter().map(|_| self.acceptor()))
            .role("learner", self.learner_ids().into_iter().map(|_| self.learner()))
    }

    fn history(&self) -> Ghost {
        Ghost::default()
    }

    fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
        ghost::observe(step, facts);
    }

    fn reads_fact(name: &str, fact: &Fact) -> bool {
        properties::reads_fact(name, fact)
    }

    /// Acceptors are interchangeable, since every request goes to all of them. Proposers are not: ballots compare their
    /// ids.
    fn symmetry(&self) -> Option<Symmetry<Self>> {
        Some(Symmetry::of_roles(&self.roster(), &["acceptor", "learner"]))
    }

    /// These messages are stale: a request below the acceptor's promise, or a repeated Prepare; a promise for a ballot
    /// that its proposer has left; a vote for a learner that has learned. All but the last stay stale after a crash.
    fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
        let saved = |stored: &Stored| match stored {
            Stored::Acceptor(me) => Some(State::Acceptor(me.clone())),
            Stored::Proposer { .. } => None,
        };
        let state = node.state.cloned().or_else(|| node.storage.and_then(saved));
        match (&message.msg, state, node.storage) {
            (Msg::Prepare { ballot }, Some(State::Acceptor(me)), _) => Some(*ballot) <= me.promised,
            (Msg::Accept(vote), Some(State::Acceptor(me)), _) => Some(vote.ballot) < me.promised,
            (Msg::Promise { ballot, .. }, Some(State::Proposer(me)), _) => {
                *ballot < me.ballot || *ballot == me.ballot && me.phase == Phase::Done
            }
            (Msg::Promise { ballot, .. }, None, Some(Stored::Proposer { round })) => ballot.round <= *round,
            (Msg::Accepted(_), Some(State::Learner(me)), _) => me.learned.is_some(),
            _ => false,
        }
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
        message {
            Msg::Prepare { ballot } => "Prepare {ballot}",
            Msg::Promise { ballot, vote: None } => ("Promise ballot {}, no vote yet", ballot.round),
            Msg::Promise { ballot, vote: Some(vote) } =>
                ("Promise ballot {}, voted {} in {}", ballot.round, vote.value, vote.ballot),
            Msg::Accept(Vote { ballot, value }) => "Accept {value} in {ballot}",
            Msg::Accepted(Vote { ballot, value }) => "Accepted {value} in {ballot}",
        }
        timer {
            Retry => "starts another ballot",
        }
        note {
            (State::Acceptor(before), State::Acceptor(AcceptorState { vote: Some(vote), .. }))
                if before.vote != Some(*vote) =>
                Some(format!("votes for {}", vote.value)),
            (State::Acceptor(before), State::Acceptor(after)) if before != after => Some("promises".to_owned()),
            (State::Proposer(before), State::Proposer(ProposerState { phase: Phase::Preparing(promises), .. }))
                if before.phase != Phase::Preparing(promises.clone()) && !promises.is_empty() =>
                Some("counts the promise".to_owned()),
        }
    }
}
