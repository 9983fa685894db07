//! Leader election by a lease record, as Kubernetes clients do it.
//!
//! How can candidates elect a leader with a store that has compare-and-set, but no expiry? The leader keeps rewriting a
//! record. A candidate that sees the same version for a whole lease, say 15 seconds, takes over. The leader stops after
//! 12 seconds without a successful write, so it has stopped by then. No node compares timestamps of different clocks.
//!
//! **Source.** The package [`leaderelection`] of client-go. DynamoDB lock clients renew in the same way.
//!
//! **Rules.**
//!
//! 1. A candidate reads the record every `retry` ticks. A new version restarts its timer, with the record's duration.
//! 2. It writes if the record is free, is its own, or has expired. The write compares the version and changes it.
//! 3. The leader renews with the version that it knows. After a conflict it reads the record: the conflict can come
//!    from its own write, whose reply was lost.
//! 4. The leader stops `retry + deadline` ticks after the reply to its last successful write.
//!
//! The election needs timed mode: in asynchronous time a lease can expire at any moment.
//!
//! # Not modelled
//!
//! These details of client-go differ, so the smallest safe durations here are not those of client-go.
//!
//! - Its release is a read and a write, and after a missed deadline it comes before the work is cancelled. Here a leader
//!   stops and releases in one step, so the verdicts do not cover `ReleaseOnCancel`.
//! - Its leader works until the deadline even if it has read another holder. Here it stops at once.
//! - It tests for expiry with the time before its read, and compares records instead of versions.
//! - Its first renewal is immediate, it reads after a write has timed out, and it requires `deadline > 1.2 * retry`.
//!
//! [`leaderelection`]: https://pkg.go.dev/k8s.io/client-go/tools/leaderelection

mod candidate;
mod member;
mod message;
mod properties;
mod store;

use quorate::Id;
use quorate::model::{Deviations, Property, Protocol, ProtocolInfo, Roster};

pub use candidate::{Candidate, CandidateState, Phase};
pub use member::{Member, State};
pub use message::{Connection, Msg, Record, Reply, Request, Stored, Timer};
pub use store::Store;

quorate::params! {
    /// The parameters.
    #[non_exhaustive]
    pub struct Params {
        /// Number of candidates.
        pub candidates: usize = 2, in 1..=4;
        /// The duration of a lease in ticks (`LeaseDuration`).
        pub lease: usize = 5, in 1..=20;
        /// How many ticks a leader tries to renew before it stops (`RenewDeadline`).
        pub deadline: usize = 2, in 1..=20;
        /// The ticks between attempts (`RetryPeriod`).
        pub retry: usize = 1, in 1..=20;
        /// By how many ticks the first candidate's lease and deadline are longer, as during a configuration change.
        pub longer: usize = 0, in 0..=20;
        /// After how many ticks a request times out.
        pub timeout: usize = 1, in 1..=20;
        /// How often a candidate reconnects after a timeout. After that it sends no more requests.
        pub reconnects: usize = 1, in 0..=4;
        /// How often a leader renews before it shuts down. This bounds the versions.
        pub renewals: usize = 2, in 1..=10;
        /// Whether a leader frees the record when it shuts down (`ReleaseOnCancel`).
        pub release: bool = false;
    }
}

quorate::deviations! {
    /// Mistakes of a candidate or the store.
    #[non_exhaustive]
    pub enum Deviation {
        /// A candidate waits for its own lease duration instead of the one in the record.
        OwnDuration = "own-duration" breaks "one-leader";
        /// A write does not compare the version.
        BlindWrite = "blind-write" breaks "one-leader";
        /// Only a new holder restarts a candidate's timer. A renewal does not.
        IgnoreRenewals = "ignore-renewals" breaks "one-leader";
        /// A leader that cannot renew continues to lead.
        NoDeadline = "no-deadline" breaks "one-leader";
        /// A leader frees the record before its work has stopped.
        ReleaseFirst = "release-first" breaks "one-leader";
        /// A leader treats a version conflict as the loss of its lease.
        ConflictIsLoss = "conflict-is-loss" breaks "no-false-loss";
        /// Every read restarts a candidate's timer, even if the record is unchanged.
        RestartOnRead = "restart-on-read" breaks "succession";
    }
}

/// An election with these parameters and deviations.
#[derive(Clone, Debug)]
pub struct LeaseElection {
    params: Params,
    deviations: Deviations<Deviation>,
}

impl LeaseElection {
    fn candidate(&self, ix: usize) -> Member {
        let Self { mut params, deviations } = self.clone();
        if ix == 0 {
            params.lease += params.longer;
            params.deadline += params.longer;
        }
        Member::Candidate(Candidate { id: Id::from(ix), store: Id::from(params.candidates), params, deviations })
    }
}

impl Protocol for LeaseElection {
    const CARD: ProtocolInfo = ProtocolInfo {
        name: "lease-election",
        title: "Leader election by a lease record (Kubernetes)",
        source: "Kubernetes client-go, package tools/leaderelection",
        modelled: "a versioned record, renewal by compare-and-set, expiry on each candidate's clock, the renew \
                   deadline, different lease durations, release at shutdown, timeouts and restarts",
        left_out: "the store's replication; jitter; the record's timestamps, which only show that it has changed; the \
                   leader's work, which needs fencing as in lease-lock",
    };

    type Params = Params;
    type Deviation = Deviation;
    type Actor = Member;
    type History = ();

    fn new(params: Params, deviations: Deviations<Deviation>) -> Result<Self, String> {
        let Params { deadline, lease, .. } = params;
        if deadline >= lease {
            return Err(format!("`deadline` is {deadline}, but must be less than `lease`, which is {lease}"));
        }
        Ok(Self { params, deviations })
    }

    fn roster(&self) -> Roster<Member> {
        Roster::new()
            .role("candidate", (0..self.params.candidates).map(|ix| self.candidate(ix)))
            .role("store", [Member::Store(Store { deviations: self.deviations })])
    }

    fn history(&self) {}

    fn properties() -> Vec<Property<Self>> {
        properties::all()
    }

    quorate::labels! {
        message {
            Msg::Request(_, Request::Get) => "get the lease",
            Msg::Request(_, Request::Update(record)) => "update to {record}",
            Msg::Reply(_, Reply::Found(record)) => "found {record}",
            Msg::Reply(_, Reply::Updated(record)) => "updated to {record}",
            Msg::Reply(_, Reply::Conflict) => "conflict",
        }
        timer {
            Timer::Retry => "tries to acquire or renew",
            Timer::NoReply => "its request times out",
            Timer::LeaseExpires => "the record is unchanged for a whole lease",
            Timer::Deadline => "the renew deadline passes",
        }
        note {
            (State::Candidate(before), State::Candidate(after)) => Some(match (&before.phase, &after.phase) {
                (Phase::Leader { .. }, Phase::Leader { .. }) => String::new(),
                (_, Phase::Leader { .. }) => "becomes the leader".to_owned(),
                (Phase::Leader { .. }, _) => "gives up the leadership".to_owned(),
                _ => String::new(),
            }),
        }
    }
}
