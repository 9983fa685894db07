//! Raft as etcd's library implements it: is this log of a real cluster a run of the protocol?
//!
//! **Source.** [etcd-io/raft](https://github.com/etcd-io/raft) at commit 195edd6: `raft.go` and `tracker/progress.go`.
//!
//! The model sends exactly the messages that the library sends, so `quorate trace check` can compare them one by one.
//! It is separate from [`raft`](super::raft), which follows the paper, because nearly every rule differs:
//!
//! - A change of membership takes effect when it is *applied*, not when it is appended.
//! - A server sends its vote and its acknowledgements to itself, and counts them when they arrive.
//! - A leader probes a follower with one message at a time, and then sends entries without waiting for replies.
//! - Heartbeats are messages of their own. Refusals are sent, with a hint where the logs may match.
//! - A term begins with an empty entry, and the first configuration is in the log.
//!
//! # Not modelled
//!
//! - A crash between a save and the messages that depend on it. It equals a crash after which the messages get lost.
//! - Writes that complete after their step. A server counts its own vote or entry only when its message to itself
//!   arrives, which covers the delay. A leader that sends an entry and then loses it in a crash is checked only in
//!   [`raft`](super::raft), with `parallel_write`.
//! - A restart with an earlier commit index or configuration. Here both are saved in the step that changes them. The
//!   library requires no sync when only the commit index changes (`MustSync`), so it has runs that are not checked.
//! - Applying the entries of clients. They count as applied when they are committed. A delay would only postpone
//!   changes of membership, which may wait for any time here.
//! - Proposals that a follower forwards, or that have several entries. The leader can append the same entries one by
//!   one. A refused change of membership becomes an empty entry in the library, which acts like an entry of a client.
//! - Limits on messages in flight, and reports of unreachable peers. They change only when entries are sent, and how
//!   many at once.
//! - Snapshots, pre-votes, check-quorum, learners, joint configurations, reads and transfer of leadership.
//!   [`raft`](super::raft) has them as the thesis describes them; [`etcd_election`](super::etcd_election) has etcd's
//!   pre-votes and check-quorum.
//!
//! | file | contains |
//! |---|---|
//! | `properties` | the properties, and the history that they read |
//! | `server` | which event runs which rule; timers |
//! | `election`, `replication` | the rules |
//! | `state` | a server's state, messages and timers |
//! | `progress` | what a leader knows about a follower |
//! | `log` | the log |

mod election;
mod log;
mod progress;
mod properties;
mod replication;
mod server;
mod state;

use quorate::Id;
use quorate::model::{Deviations, Facts, LogInvariant, Property, Protocol, ProtocolInfo, Roster, Step};

pub use self::log::{Change, Entry, Log};
pub use self::progress::Progress;
pub use self::properties::History;
pub use self::state::{Durable, Msg, Role, Server, ServerState, Timer};

quorate::params! {
    /// The size of the cluster, and the bounds.
    pub struct Params {
        /// Number of servers.
        pub servers: usize = 3, in 1..=32;
        /// How many servers, from the first on, are in the first configuration; 0 for all.
        pub members: usize = 0, in 0..=32;
        /// Whether the parameters below bound the runs. Turn it off to check a log; a full search then never ends.
        pub bounded: bool = true;
        /// How many servers, from the first on, have an election timer.
        pub candidates: usize = 1, in 1..=32;
        /// Number of terms with elections. The first is term 2.
        pub elections: usize = 1, in 1..=8;
        /// Number of entries that each leader accepts from clients.
        pub requests: usize = 0, in 0..=8;
        /// Number of changes of membership that each leader proposes.
        pub changes: usize = 0, in 0..=8;
        /// How often each leader sends heartbeats.
        pub heartbeats: usize = 0, in 0..=8;
    }
}

quorate::deviations! {
    /// Mistakes of a server.
    pub enum Deviation {
        /// It votes for several candidates in one term.
        VoteMany = "vote-many" breaks "election-safety";
        /// It votes for a candidate whose log is behind its own.
        NoLogCheck = "no-log-check" breaks "leader-completeness";
        /// A leader commits an entry that one server has acknowledged.
        CommitWithoutQuorum = "commit-without-quorum" breaks "leader-completeness";
        /// A heartbeat carries the leader's commit index, even if the follower lacks these entries.
        HeartbeatCommitsAll = "heartbeat-commits-all" breaks "commit-in-log";
        /// A leader proposes a change of membership before it has applied the previous one.
        TwoChanges = "two-changes" breaks "one-change-at-a-time";
    }
}

/// etcd's Raft with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct EtcdRaft {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl Protocol for EtcdRaft {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "etcd-raft",
        title: "Raft as etcd implements it",
        source: "https://github.com/etcd-io/raft at commit 195edd6: raft.go and tracker/progress.go",
        modelled: "bootstrap, elections, probing and pipelined replication, heartbeats, adding and removing one voter \
                   at a time, restarts",
        left_out: "snapshots, pre-votes, check-quorum, learners, joint configurations, reads, transfer of leadership, \
                   limits on the size and number of messages in flight, reports of unreachable peers, proposals of \
                   several entries, changes that change nothing, writes that complete after their step",
    };

    const LOG_INVARIANTS: &'static [LogInvariant] =
        &[LogInvariant::one_node("election-safety", "role", "Leader", "durable.term")];

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Server;
    type History = History;

    fn new(mut params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        if params.members > params.servers {
            return Err(format!("{} members are more than the {} servers", params.members, params.servers));
        }
        if params.members == 0 {
            params.members = params.servers;
        }
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Server> {
        let server = |ix| Server { id: Id::from(ix), params: self.params.clone(), deviations: self.deviations };
        Roster::new().role("server", (0..self.params.servers).map(server))
    }

    fn history(&self) -> History {
        History::default()
    }

    fn observe(&self, step: &Step<'_, Server>, facts: &mut Facts<(usize, Id)>) {
        let [before, after] = [step.before, step.after].map(|state| state.and_then(ServerState::leads));
        facts.extend(after.filter(|_| after != before).map(|term| (term, step.node)));
    }

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
        message {
            Msg::Vote { term, index, log_term } => "MsgVote term {term}, log ends at {index} in term {log_term}",
            Msg::VoteResp { term, reject: false } => "MsgVoteResp term {term}, granted",
            Msg::VoteResp { term, reject: true } => "MsgVoteResp term {term}, rejected",
            Msg::App { term, index, entries, commit, .. } =>
                ("MsgApp term {term}, {} after {index}, commit {commit}", entries.len()),
            Msg::AppResp { term, index, reject: false, .. } => "MsgAppResp term {term}, up to {index}",
            Msg::AppResp { term, index, hint, .. } => "MsgAppResp term {term}, lacks {index}, hint {hint}",
            Msg::Heartbeat { term, commit } => "MsgHeartbeat term {term}, commit {commit}",
            Msg::HeartbeatResp { term } => "MsgHeartbeatResp term {term}",
        }
        timer {
            Timer::Election => "election timeout",
            Timer::Beat => "sends heartbeats",
            Timer::Propose => "a client proposes an entry",
            Timer::Add(server) => "add the voter {server:?}",
            Timer::Remove(server) => "remove the voter {server:?}",
            Timer::Apply => "applies a change of membership",
        }
    }
}
