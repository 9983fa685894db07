//! The elections of etcd: is the ordinary log of these servers a run of Raft?
//!
//! **Source.** [etcd-io/raft](https://github.com/etcd-io/raft), `raft.go`, and the logs of etcd 3.4.
//!
//! A server logs each change of its term or role and each vote, but nothing about replication. So this model has only
//! terms and votes, and one step for each such line. [`etcd_raft`](super::etcd_raft) has the log of entries, and needs
//! the library's trace logger.
//!
//! The network duplicates, so one message stands for many. A server announces each term that it enters, which stands
//! for all its later messages in that term. A request for a vote in a later term thus arrives twice: first as that
//! announcement, and then as the request.
//!
//! # Not modelled
//!
//! - Entries. A server may grant any vote that its term allows, and a candidate may give up at any time, as it does
//!   after a majority of refusals. These are more runs than etcd has, so election safety carries over.
//! - The lease with which check-quorum lets a server ignore requests. Any message may stay unanswered here.
//! - Changes of membership, and learners.

mod server;

use quorate::Id;
use quorate::model::{Facts, LogInvariant, Property, Step};
use quorate::system::Evidence;
use serde::Serialize;

pub use self::server::{Durable, Msg, Server, ServerState, Timer};

quorate::protocol! {
    /// The elections of etcd.
    pub protocol EtcdElection;
    source "https://github.com/etcd-io/raft: raft.go; the logs of etcd 3.4";
    modelled "terms, votes, pre-votes, check-quorum, transfer of leadership, restarts";
    left_out "entries, so any vote that the term allows may be granted; the lease of check-quorum, which only \
              suppresses votes; changes of membership; learners";

    /// The size of the cluster, the options, and the bounds.
    #[non_exhaustive]
    params {
        /// Number of servers.
        servers = 3 in 1..=9,
        /// Whether `elections` bounds the runs. Turn it off to check a log; a full search then never ends.
        bounded = true,
        /// Number of terms with elections. The first is term 2.
        elections = 1 in 1..=8,
        /// Whether a server collects pre-votes before it starts an election: etcd's `--pre-vote`.
        pre_vote = false,
        /// Whether a leader may step down because it has not heard from a majority.
        check_quorum = true,
        /// Whether a leader may ask a follower to start an election without pre-votes, as it does when it is stopped.
        transfer = false,
    }

    /// Mistakes of a server.
    #[non_exhaustive]
    deviations {
        /// It votes for several candidates in one term.
        VoteMany breaks election_safety,
    }

    role server: [Server; params.servers] = Server { params: params.clone(), deviations };
    network Duplicating;
    history History;
    properties all_properties();

    labels {
        message {
            Msg::Term { term } => "any message of term {term}",
            Msg::PreVote { term } => "MsgPreVote term {term}",
            Msg::PreVoteResp { term } => "MsgPreVoteResp term {term}",
            Msg::Vote { term } => "MsgVote term {term}",
            Msg::VoteResp { term } => "MsgVoteResp term {term}",
            Msg::Heartbeat { term } => "MsgHeartbeat term {term}",
        }
        timer {
            Timer::PreCampaign => "asks for pre-votes",
            Timer::Campaign => "starts an election",
            Timer::GiveUp => "a majority has refused",
            Timer::NoQuorum => "has not heard from a majority",
        }
        action { Timer::PreCampaign | Timer::Campaign }
    }

    impl {
        const LOG_INVARIANTS: &'static [LogInvariant] =
            &[LogInvariant::one_node("election-safety", "role", "Leader", "durable.term")];

        fn observe(&self, step: &Step<'_, Server>, facts: &mut Facts<(usize, Id)>) {
            let [before, after] = [step.before, step.after].map(|state| state.and_then(ServerState::leads));
            facts.extend(after.filter(|_| after != before).map(|term| (term, step.node)));
        }
    }
}

/// The terms and leaders of all elections that were won, sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct History(Vec<(usize, Id)>);

impl quorate::model::History for History {
    type Fact = (usize, Id);

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, election: &(usize, Id)) {
        if let Err(place) = self.0.binary_search(election) {
            self.0.insert(place, *election);
        }
    }
}

fn all_properties() -> Vec<Property<EtcdElection>> {
    vec![
        Property::always("election-safety", "No term has two leaders").by_history(two_leaders),
        Property::sometimes("elected", "A server becomes leader").by_history(elected),
    ]
}

fn two_leaders(_: &EtcdElection, history: &History) -> Option<Evidence> {
    let pair = history.0.windows(2).find(|pair| pair[0].0 == pair[1].0)?;
    Some(Evidence::new(format!("{:?} and {:?} are both elected in term {}", pair[0].1, pair[1].1, pair[0].0)))
}

fn elected(_: &EtcdElection, history: &History) -> Option<Evidence> {
    history.0.first().map(|(term, leader)| Evidence::new(format!("{leader:?} is elected in term {term}")))
}
