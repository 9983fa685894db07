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
mod properties;
mod store;

use quorate::model::{Environment, Hints};

pub use candidate::{Candidate, Phase};

quorate::protocol! {
    /// Leader election by a lease record (Kubernetes).
    pub protocol LeaseElection;
    source "Kubernetes client-go, package tools/leaderelection";
    modelled "a versioned record, renewal by compare-and-set, expiry on each candidate's clock, the renew deadline, \
              different lease durations, release at shutdown, timeouts and restarts";
    left_out "the store's replication; jitter; the record's timestamps, which only show that it has changed; the \
              leader's work, which needs fencing as in lease-lock";

    #[non_exhaustive]
    params {
        /// Number of candidates.
        candidates = 2 in 1..=4,
        /// The duration of a lease in ticks (`LeaseDuration`).
        lease = 5 in 1..=20,
        /// How many ticks a leader tries to renew before it stops (`RenewDeadline`).
        deadline = 2 in 1..=20,
        /// The ticks between attempts (`RetryPeriod`).
        retry = 1 in 1..=20,
        /// By how many ticks the first candidate's lease and deadline are longer, as during a configuration change.
        longer = 0 in 0..=20,
        /// After how many ticks a request times out.
        timeout = 1 in 1..=20,
        /// How often a candidate reconnects after a timeout. After that it sends no more requests.
        reconnects = 1 in 0..=4,
        /// How often a leader renews before it shuts down. This bounds the versions.
        renewals = 2 in 1..=10,
        /// Whether a leader frees the record when it shuts down (`ReleaseOnCancel`).
        release = false,
    }

    /// Mistakes of a candidate or the store.
    #[non_exhaustive]
    deviations {
        /// A candidate waits for its own lease duration instead of the one in the record.
        OwnDuration breaks one_leader,
        /// A write does not compare the version.
        BlindWrite breaks one_leader,
        /// Only a new holder restarts a candidate's timer. A renewal does not.
        IgnoreRenewals breaks one_leader,
        /// A leader that cannot renew continues to lead.
        NoDeadline breaks one_leader,
        /// A leader frees the record before its work has stopped.
        ReleaseFirst breaks one_leader,
        /// A leader treats a version conflict as the loss of its lease.
        ConflictIsLoss breaks no_false_loss,
        /// Every read restarts a candidate's timer, even if the record is unchanged.
        RestartOnRead breaks succession,
    }

    require params.deadline < params.lease,
        "`deadline` is {}, but must be less than `lease`, which is {}", params.deadline, params.lease;

    /// The lease record.
    #[derive(Copy, Default)]
    struct Record {
        /// The holder; `None` if the lease is free.
        pub holder: Option<Id>,
        /// The holder's lease duration in ticks.
        pub duration: u8,
        /// The number of writes so far (`resourceVersion`).
        pub version: usize,
    }

    /// A candidate's connection. It carries one request at a time, and a timeout or a crash closes it.
    #[derive(Copy, Default)]
    struct Connection {
        /// How often the candidate has restarted.
        pub restarts: usize,
        /// How many requests have timed out since then.
        pub timeouts: usize,
    }

    /// A request to the store.
    #[derive(Copy)]
    enum Request {
        /// Reads the record.
        Get,
        /// Replaces the record if it still has the given version.
        Update(Record),
    }

    /// A reply of the store.
    #[derive(Copy)]
    enum Reply {
        /// The current record.
        Found(Record),
        /// The written record, with its new version.
        Updated(Record),
        /// The record has another version.
        Conflict,
    }

    /// A message.
    #[derive(Copy)]
    enum Msg {
        /// To the store.
        Request(Connection, Request),
        /// To a candidate.
        Reply(Connection, Reply),
    }

    /// The timers of a candidate.
    enum Timer {
        /// The next attempt is due.
        Retry,
        /// A request times out.
        NoReply,
        /// The record has been unchanged for a whole lease.
        LeaseExpires,
        /// The leader has not renewed in time.
        Deadline,
    }

    /// The state that survives a crash.
    #[derive(Copy)]
    enum Stored {
        /// How often a candidate has restarted. It keeps the model's connection ids unique.
        Restarts(usize),
        /// The store's record.
        Record(Record),
    }

    /// The API server. It has no clock, and never expires the record.
    type Store = Record;

    role candidate: [Candidate; params.candidates] from Candidate::default();
    role store: Store from Record::default();
    storage Stored;
    tagged;
    asymmetric;
    properties properties::all();

    labels {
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

    impl {
        fn hints(_: &Self::Params, _: &Environment) -> Hints {
            Hints::default().violated_by_default(
                "the check is untimed, so a lease can expire before its leader notices",
                Some("--timing '{mode=\"timed\",delay=0}'"),
            )
        }
    }
}

impl LeaseElection {
    /// By how many ticks the lease and the deadline of this candidate exceed the parameters.
    fn extra_ticks(&self, candidate: Id) -> usize {
        if candidate == self.candidate[0] { self.params.longer } else { 0 }
    }
}

impl std::fmt::Display for Record {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.holder {
            Some(holder) => write!(f, "holder {holder:?}, version {}", self.version),
            None => write!(f, "no holder, version {}", self.version),
        }
    }
}

/// The stateright actor of each node.
pub type Member = quorate::short::Member<LeaseElection>;
