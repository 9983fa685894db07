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
//! Two *guards* keep a server that has lost contact from deposing a working leader. With `pre_vote`, it raises its term
//! only after a quorum has said that it would win. With `check_quorum`, servers that hear a leader ignore it.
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
//! - Snapshots, learners, joint configurations, reads and transfer of leadership. [`raft`](super::raft) has them as the
//!   thesis describes them.
//! - Durations. A lease may end, and a leader may check its quorum, at any moment.
//!
//! | file | contains |
//! |---|---|
//! | `guarded`, `unguarded` | the protocol; the same without the guards, with fewer messages and timers |
//! | `deviation` | the mistakes that a check can switch on |
//! | `properties`, `effects` | the properties, and the history that they read; what the guards have done |
//! | `server` | which event runs which rule; timers |
//! | `election`, `replication`, `contact` | the rules |
//! | `state` | a server's state, messages and timers |
//! | `progress` | what a leader knows about a follower |
//! | `log` | the log |

mod contact;
mod deviation;
mod effects;
mod election;
pub mod guarded;
mod log;
mod progress;
mod properties;
mod replication;
mod server;
mod state;
mod unguarded;

pub use self::guarded::GuardedEtcdRaft;
pub use self::log::{Change, Entry, Log};
pub use self::progress::Progress;
pub use self::properties::History;
pub use self::state::{Durable, ServerState};
pub use self::unguarded::{EtcdRaft, Msg, Role, Server, Timer};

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

quorate::params! {
    /// The options of the library that keep a server which has lost contact from deposing a working leader.
    struct Guards {
        /// Whether a server collects pre-votes before it starts an election: `Config.PreVote`.
        pre_vote: bool = false;
        /// How often each server asks for pre-votes in one term, if the runs are bounded.
        pre_votes: usize = 1, in 1..=8;
        /// Whether a leader without a quorum steps down, and a server that has a leader ignores candidates:
        /// `Config.CheckQuorum`.
        check_quorum: bool = false;
    }
}

impl Guards {
    fn is_any_on(&self) -> bool {
        self.pre_vote || self.check_quorum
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
