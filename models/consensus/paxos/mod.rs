//! Single-decree Paxos: proposers, acceptors and learners agree on one value.
//!
//! How can nodes choose one value, so that the choice is final, although any of them may crash and messages may be lost?
//!
//! A *ballot* is one numbered attempt of a proposer to get a value chosen. A *quorum* is, by default, any majority of
//! the acceptors.
//!
//! A proposer sends Prepare for its ballot to three acceptors. Two promise, and report no vote. So it sends Accept for its
//! own value A. Two acceptors vote for A, which is now chosen. A second proposer prepares a higher ballot. One of any two
//! promises reports the vote for A, so it proposes A as well, instead of its own value B.
//!
//! **Why it works.** Read it backwards. A value is *chosen* when a quorum of acceptors has voted for it in one ballot. So
//! every later ballot must propose that value again. Its proposer first asks a quorum for their latest votes, and takes
//! the value of the latest one. The two quorums share an acceptor, so a chosen value is among the answers. Each answer is
//! also a promise to vote in no earlier ballot, so no earlier ballot can choose a value that the proposer has missed.
//!
//! Runs write a ballot as its round and its proposer: 1.0 is below 1.1, which is below 2.0.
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
//! - The hint that a ballot is overtaken (2.5). It only saves work: here a proposer retries whenever its timer fires.
//! - More promises than a quorum. Another quorum, which contains the latest vote, shows the proposer the same.
//! - Clients. Each proposer has a value of its own, so that a disagreement shows. It keeps that value across a restart.
//!   In the one-file version (`quorate fork --short paxos`) it gets a new value, which a variant that skips phase 1
//!   needs.
//! - Two proposers that outbid each other forever, and the distinguished proposer that prevents it (2.4). A parameter
//!   bounds the ballots, so `terminates` only says that the last ballot, which no proposer outbids, chooses a value. The
//!   protocol `paxos-duel` has the livelock and its cure.
//!
//! | file | what |
//! |---|---|
//! | `deviation` | the mistakes that a check can switch on |
//! | `message` | ballots, values and votes |
//! | `quorums` | which sets of acceptors are quorums |
//! | `proposer` | phases 1a and 2a |
//! | `acceptor` | phases 1b and 2b |
//! | `learner` | learning a chosen value |
//! | `ghost` | what the observer records |
//! | `properties` | the properties |
//!
//! [*Paxos Made Simple*]: https://lamport.azurewebsites.net/pubs/paxos-simple.pdf

mod acceptor;
mod deviation;
mod ghost;
mod learner;
mod message;
mod properties;
mod proposer;
mod quorums;

use quorate::Envelope;
use quorate::model::{Environment, Facts, Hints, Node, Step};

pub use deviation::Deviation;
pub use ghost::{Fact, Ghost};
pub use message::{Ballot, Value, Vote};
pub use proposer::{Phase, Promise};
use quorums::Quorums;

quorate::protocol! {
    /// Single-decree Paxos.
    pub protocol Paxos;
    source "Lamport, Paxos Made Simple (2001), section 2, https://lamport.azurewebsites.net/pubs/paxos-simple.pdf";
    modelled "phases 1a, 1b, 2a, 2b, learning, stable storage of acceptors and proposers, retries with higher ballots, \
              quorums of different sizes for the two phases";
    left_out "the choice of a distinguished proposer, on which progress depends: here the ballots are bounded, and \
              `paxos-duel` shows the livelock; hints that a ballot is overtaken, which only save work";

    params {
        /// Number of acceptors.
        acceptors = 3 in 1..=7,
        /// Number of proposers, each with a value of its own.
        proposers = 2 in 1..=4,
        /// Number of learners.
        learners = 1 in 0..=3,
        /// Number of ballots that start without a crash, assigned to the proposers in turn: with 3 ballots and 2
        /// proposers, the first gets two. A proposer that restarts begins one more.
        ballots = 2 in 1..=12,
        /// Promises that a proposer needs in phase 1; 0 stands for a majority of the acceptors.
        quorum1 = 0 in 0..=7,
        /// Votes that choose a value in phase 2; 0 stands for a majority of the acceptors.
        quorum2 = 0 in 0..=7,
    }
    deviations Deviation;

    let size1: usize = if params.quorum1 == 0 { params.acceptors / 2 + 1 } else { params.quorum1 };
    let size2: usize = if params.quorum2 == 0 { params.acceptors / 2 + 1 } else { params.quorum2 };
    require size1.max(size2) <= params.acceptors,
        "a quorum of {} needs more than the {} acceptors", size1.max(size2), params.acceptors;
    require size1 + size2 > params.acceptors,
        "a quorum of {size1} in phase 1 may miss a quorum of {size2} in phase 2: together they must be more than the \
         {} acceptors; `quorate check paxos --name 'quorums of two and two'` shows why", params.acceptors;
    require params.ballots >= params.proposers,
        "{0} ballots are too few for {1} proposers, which need one each: add `-p ballots={1}`",
        params.ballots, params.proposers;
    let quorums: Quorums = Quorums::of_sizes(size1, size2, deviations);

    /// A message.
    enum Msg {
        /// Phase 1a, proposer to acceptor: asks for a promise to vote in no earlier ballot.
        Prepare {
            /// The proposer's ballot.
            ballot: Ballot,
        },
        /// Phase 1b, acceptor to proposer: the promise.
        Promise {
            /// The promised ballot.
            ballot: Ballot,
            /// The acceptor's latest vote.
            vote: Option<Vote>,
        },
        /// Phase 2a, proposer to acceptor: vote for this.
        Accept(Vote),
        /// Phase 2b, acceptor to learner: the sender's vote.
        Accepted(Vote),
    }

    /// The timer of a proposer: it is time to try again.
    struct Retry;
    /// The only timer.
    type Timer = Retry;

    /// What survives a crash (section 2.5).
    enum Stored {
        /// The state of a proposer.
        Proposer {
            /// The highest round that it has used.
            round: usize,
        },
        /// The whole state of an acceptor.
        Acceptor {
            /// Its promise.
            promised: Option<Ballot>,
            /// Its latest vote.
            vote: Option<Vote>,
        },
    }

    /// A proposer. It wants a value of its own.
    role proposer: [Proposer; params.proposers] {
        /// The ballot that it is trying. Invariant: its round is saved, so that it is never used again.
        ballot: Ballot = protocol.ballot(id, 1),
        /// The phase of the ballot.
        phase: Phase = Phase::Preparing(Vec::new()),
    }
    /// An acceptor. Invariant: it never voted in a ballot above `promised`, and `promised` never decreases.
    role acceptor: [Acceptor; params.acceptors] {
        /// The highest ballot that it promised or voted in: it votes in none below.
        promised: Option<Ballot>,
        /// Its latest vote.
        vote: Option<Vote>,
    }
    /// A learner.
    role learner: [Learner; params.learners] {
        /// The votes that it knows of, each with its acceptor; empty once it has learned.
        votes: BTreeSet<(Vote, Id)>,
        /// The value that it has learned. Invariant: once set, it stays.
        learned: Option<Value>,
    }
    storage Stored;
    tagged;
    // Every request goes to all acceptors. Proposers are not interchangeable, because ballots compare their ids.
    symmetric acceptor, learner;

    history Ghost;
    properties properties::all();

    impl {
        /// Its paper promises progress only if the messages between nodes arrive in the end.
        fn assumes_reliable_links(&self) -> bool {
            true
        }

        fn observe(&self, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
            ghost::observe(step, facts);
        }

        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default()
                .secondary(&["one-value-per-ballot", "promise-respected", "safe-at"])
                .progress_assumes("terminates", "no proposer outbids the last ballot", "quorate check paxos-duel")
        }

        fn is_stale(&self, node: &Node<'_, Member>, message: &Envelope<Msg>) -> bool {
            is_stale(node, &message.msg)
        }
    }

    labels {
        message {
            Msg::Prepare { ballot } => "Prepare {ballot}",
            Msg::Promise { ballot, vote: None } => "Promise {ballot}, no vote yet",
            Msg::Promise { ballot, vote: Some(vote) } =>
                ("Promise {}, voted {} in {}", ballot, vote.value, vote.ballot),
            Msg::Accept(Vote { ballot, value }) => "Accept {value} in {ballot}",
            Msg::Accepted(Vote { ballot, value }) => "Accepted {value} in {ballot}",
        }
        timer {
            Retry => "starts another ballot",
        }
        lane {
            State::Proposer(Proposer { ballot, .. }) => "{ballot}",
            State::Acceptor(Acceptor { promised: Some(promised), vote: Some(vote) }) if vote.ballot < *promised =>
                ("voted {}, promised {}", vote.value, promised.number()),
            State::Acceptor(Acceptor { vote: Some(vote), .. }) => ("voted {}", vote.value),
            State::Acceptor(Acceptor { promised: Some(promised), .. }) => ("promised {}", promised.number()),
            State::Learner(Learner { learned: Some(value), .. }) => "learned {value}",
        }
        note {
            (State::Acceptor(before), State::Acceptor(Acceptor { vote: Some(vote), .. }))
                if before.vote != Some(*vote) =>
                Some(format!("votes for {}", vote.value)),
            (State::Acceptor(before), State::Acceptor(after)) if before != after => Some("promises".to_owned()),
            (State::Proposer(before), State::Proposer(Proposer { phase: Phase::Preparing(promises), .. }))
                if before.phase != Phase::Preparing(promises.clone()) && !promises.is_empty() =>
                Some("counts the promise".to_owned()),
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<Paxos>;

/// Whether `message` can no longer have an effect on `node`, so that the search may drop it.
///
/// These messages are stale: a request below the acceptor's promise, or a repeated Prepare; a promise for a ballot
/// that its proposer has left. They stay stale after a crash, because promises and rounds are saved.
///
/// A vote is never stale, even for a learner that has learned. A learner saves nothing, and counts votes again after
/// a restart.
fn is_stale(node: &Node<'_, Member>, message: &Msg) -> bool {
    let promised = match (node.state, node.storage) {
        (Some(State::Acceptor(Acceptor { promised, .. })), _) | (None, Some(Stored::Acceptor { promised, .. })) => {
            *promised
        }
        _ => None,
    };
    match (message, node.state, node.storage) {
        (Msg::Prepare { ballot }, ..) => Some(*ballot) <= promised,
        (Msg::Accept(vote), ..) => Some(vote.ballot) < promised,
        (Msg::Promise { ballot, .. }, Some(State::Proposer(me)), _) => {
            *ballot < me.ballot || *ballot == me.ballot && me.phase == Phase::Done
        }
        (Msg::Promise { ballot, .. }, None, Some(Stored::Proposer { round })) => ballot.round <= *round,
        _ => false,
    }
}
