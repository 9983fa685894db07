//! A server's memory, its stable storage and its timers.
//!
//! The fields of an extension keep their default while it is off, and traces then omit them.

use quorate::model::Renaming;
use quorate::{Id, Rename};
use serde::Serialize;

use super::config::{Config, Members};
use super::log::{Log, Term};

/// Whether a trace omits the field.
pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// What must be on stable storage before a message that depends on it is sent (figure 2, "persistent state").
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Rename)]
pub struct Durable {
    /// The latest term that it has seen.
    ///
    /// Invariant: it never falls, not even by a crash.
    pub term: Term,
    /// The candidate that has its vote in this term.
    pub voted_for: Option<Id>,
    /// The log.
    pub log: Log,
    /// Up to which index the log is discarded; a snapshot has what was there.
    ///
    /// Invariant: all up to there is committed.
    pub snapshot: usize,
    /// With `stored_config`: the latest committed configuration and its index, unless that is the initial one.
    #[serde(skip_serializing_if = "is_default")]
    pub config: Option<(usize, Config)>,
}

/// A server's memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Rename)]
pub struct Server {
    /// What survives a crash.
    pub durable: Durable,
    /// The greatest index that it knows to be committed; after a restart that of its snapshot.
    ///
    /// Invariant: it never falls while the server is up.
    pub commit: usize,
    /// Whether it has heard from a leader since its last election timeout. Only with `pre_vote` or `sticky`.
    pub hears_leader: bool,
    /// What it is in its term.
    pub role: Status,
    /// The leader of its term. Recorded only where `sticky` or `follower_reads` needs it.
    #[serde(skip_serializing_if = "is_default")]
    pub leader: Option<Id>,
    /// With `stored_config`: the configuration in use and its index, unless that is the initial one.
    #[serde(skip_serializing_if = "is_default")]
    pub config: Option<(usize, Config)>,
    /// The read that it has taken as a follower in its term.
    #[serde(skip_serializing_if = "is_default")]
    pub follower_read: Option<FollowerRead>,
    /// With `fast_heartbeats`: whether it has accepted a client's entry and not yet appended it.
    #[serde(skip_serializing_if = "is_default")]
    pub is_dispatching: bool,
}

/// What a server is in its term.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub enum Status {
    /// It answers requests.
    #[default]
    Follower,
    /// It asks for pre-votes.
    PreCandidate {
        /// The servers that granted one, including itself, sorted.
        grants: Vec<Id>,
    },
    /// It asks for votes.
    Candidate {
        /// The servers that voted for it, including itself, sorted.
        votes: Vec<Id>,
        /// Whether the previous leader asked it to campaign.
        #[serde(skip_serializing_if = "is_default")]
        by_transfer: bool,
    },
    /// It accepts entries and replicates them.
    Leader {
        /// The index of the next entry to send to each server.
        ///
        /// Invariant: greater than what is known to match.
        next: Vec<usize>,
        /// The index up to which each server's log is known to match, indexed by server. With `parallel_write`, the
        /// leader's own element says how much of its log is on its disk.
        matched: Vec<usize>,
        /// The read that it has taken in its term.
        read: Option<Read>,
        /// With `check_quorum`: the servers that have answered since the last check.
        #[serde(skip_serializing_if = "is_default")]
        active: Members,
        /// Its latest request for a lease.
        #[serde(skip_serializing_if = "is_default")]
        lease: Lease,
        /// The transfer of leadership that it has begun in its term.
        #[serde(skip_serializing_if = "is_default")]
        transfer: Option<Transfer>,
    },
}

/// A read that a leader has taken from a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Read {
    /// The read index: what the leader knew to be committed when it took the read.
    pub index: usize,
    /// The servers that confirmed the leader between the request and the answer, including itself, sorted.
    pub confirmed: Vec<Id>,
    /// Whether the leader has answered with the entries up to the index.
    pub is_answered: bool,
    /// The follower that asked for the index; `None` if the leader took the read itself.
    #[serde(skip_serializing_if = "is_default")]
    pub follower: Option<Id>,
}

/// A read that a follower has taken from a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum FollowerRead {
    /// The follower has asked this leader for the read index.
    Asked(Id),
    /// It waits until it has committed up to this index.
    Waiting(usize),
    /// It has answered, or restarted. It takes no further read in this term, so the term identifies a read.
    Closed,
}

/// A leader's request for a lease. The lease is valid while a quorum has acknowledged it and ticks are left.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Lease {
    /// The number of the request in its term, from 1.
    pub round: usize,
    /// The other servers that have acknowledged it.
    pub acks: Members,
    /// The remaining ticks of the leader's clock.
    pub ticks_left: usize,
}

/// The stage of a transfer of leadership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Transfer {
    /// The leader waits until this target has its whole log.
    CatchingUp(Id),
    /// It has sent `TimeoutNow` to this target.
    Sent(Id),
    /// It has given up, and takes entries again.
    Aborted,
}

/// What may happen to a server at any moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Timer {
    /// The election timeout expires. A server that cannot campaign only forgets its leader.
    Election,
    /// A client proposes an entry.
    Request,
    /// An administrator requests these members.
    Change(Members),
    /// The leader leaves a joint configuration.
    LeaveJoint,
    /// The server takes a snapshot.
    Compact,
    /// A client wants to read from the leader.
    Read,
    /// The server repeats its unanswered requests.
    Resend,
    /// The leader's disk has written all of its log.
    Write,
    /// With `sticky`: the minimum election timeout has passed since the server heard a leader.
    Silence,
    /// The leader checks that a quorum has answered it.
    CheckQuorum,
    /// The leader asks for a lease.
    Lease,
    /// A client wants to read from a follower.
    FollowerRead,
    /// An administrator requests this server as the leader.
    Transfer(Id),
    /// A transfer has taken too long.
    AbortTransfer,
    /// The main thread appends the entry that it has accepted.
    Dispatch,
}

/// Lists of servers stay sorted, and lists indexed by server are permuted.
impl Rename for Status {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        match self {
            Self::Follower => Self::Follower,
            Self::PreCandidate { grants } => Self::PreCandidate { grants: in_order(grants, names) },
            Self::Candidate { votes, by_transfer } => {
                Self::Candidate { votes: in_order(votes, names), by_transfer: *by_transfer }
            }
            Self::Leader { next, matched, read, active, lease, transfer } => Self::Leader {
                next: names.places(next),
                matched: names.places(matched),
                read: read.as_ref().map(|read| Read {
                    confirmed: in_order(&read.confirmed, names),
                    follower: read.follower.rename(names),
                    ..read.clone()
                }),
                active: active.rename(names),
                lease: lease.rename(names),
                transfer: transfer.rename(names),
            },
        }
    }
}

fn in_order(servers: &Vec<Id>, names: &Renaming<'_>) -> Vec<Id> {
    let mut servers = servers.rename(names);
    servers.sort_unstable();
    servers
}

impl Server {
    /// The term in which it leads.
    pub fn leads(&self) -> Option<Term> {
        matches!(self.role, Status::Leader { .. }).then_some(self.durable.term)
    }

    /// Whether it leads and is transferring its leadership.
    pub fn is_transferring(&self) -> bool {
        matches!(self.role, Status::Leader { transfer: Some(Transfer::CatchingUp(_) | Transfer::Sent(_)), .. })
    }

    /// Whether it has taken a read as a follower and has not answered it.
    pub fn has_open_follower_read(&self) -> bool {
        matches!(self.follower_read, Some(FollowerRead::Asked(_) | FollowerRead::Waiting(_)))
    }

    /// Begins `term` without a vote. A follower's read fails when its term ends.
    pub(super) fn enter_term(&mut self, term: Term) {
        self.durable.term = term;
        self.durable.voted_for = None;
        self.leader = None;
        self.follower_read = None;
    }

    /// Whether it leads and has taken a read that it has not answered.
    pub fn waits_to_read(&self) -> bool {
        matches!(&self.role, Status::Leader { read: Some(read), .. } if !read.is_answered)
    }
}

impl Status {
    /// The role of a newly elected leader.
    pub(super) fn elected(servers: usize, log_len: usize) -> Self {
        Self::leader(vec![log_len + 1; servers], vec![0; servers])
    }

    /// The role of a leader that has only replicated so far.
    pub(super) fn leader(next: Vec<usize>, matched: Vec<usize>) -> Self {
        Self::Leader { next, matched, read: None, active: Members::default(), lease: Lease::default(), transfer: None }
    }

    /// Notes how much of the log of `server`, if it leads, is on its disk.
    pub(super) fn has_written(&mut self, server: Id, log_len: usize) {
        if let Self::Leader { matched, .. } = self {
            matched[usize::from(server)] = log_len;
        }
    }
}
