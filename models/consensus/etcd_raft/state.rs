//! A server's state, messages and timers.

use std::hash::{Hash, Hasher};

use quorate::Id;
use quorate::model::{Deviations, Ids};
use serde::Serialize;

use super::deviation::Deviation;
use super::log::{Change, Entry, Log};
use super::progress::Progress;
use super::{Guards, Params};

/// A server.
#[derive(Clone, Debug)]
pub struct Server {
    pub(super) id: Id,
    pub(super) params: Params,
    pub(super) guards: Guards,
    pub(super) deviations: Deviations<Deviation>,
}

/// What survives a crash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Durable {
    pub(super) term: usize,
    pub(super) vote: Option<Id>,
    pub(super) commit: usize,
    pub(super) log: Log,
    /// The index of the last change of membership that was applied.
    pub(super) applied: usize,
    /// The configuration after that change.
    pub(super) voters: Ids,
}

/// A server's memory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ServerState {
    pub(super) durable: Durable,
    pub(super) role: Role,
    #[serde(skip_serializing_if = "Contact::is_empty")]
    pub(super) contact: Contact,
}

/// Without `pre_vote` and `check_quorum`, the hash is the one in checkpoints of [`EtcdRaft`](super::EtcdRaft).
impl Hash for ServerState {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (&self.durable, &self.role).hash(hasher);
        if !self.contact.is_empty() {
            self.contact.hash(hasher);
        }
    }
}

/// What `pre_vote` and `check_quorum` remember in one term.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Contact {
    /// Whether a follower has heard from its leader within the election timeout.
    pub(super) has_lease: bool,
    /// The other voters that have answered a leader since its last quorum check.
    pub(super) active: Ids,
    /// How often it has asked for pre-votes.
    pub(super) pre_votes: usize,
}

impl Contact {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// What a server is in its term.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub enum Role {
    /// It answers requests.
    Follower {
        /// Whether it has heard from the leader of its term. It then gives no new vote.
        has_leader: bool,
    },
    /// It asks for votes.
    Candidate {
        /// The servers that voted for it.
        granted: Ids,
        /// The servers that refused.
        rejected: Ids,
    },
    /// It replicates its log.
    Leader {
        /// One for each voter, ordered by id.
        progress: Vec<Progress>,
        /// How often it has sent heartbeats.
        heartbeats: usize,
    },
    /// It asks whether it would win the next term. Its term and its vote are unchanged.
    PreCandidate {
        /// The servers that would vote for it.
        granted: Ids,
        /// The servers that would refuse.
        rejected: Ids,
    },
}

/// A message. The names are etcd's, without the prefix `Msg`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[expect(missing_docs, reason = "the variants describe their fields")]
#[non_exhaustive]
pub enum Msg {
    /// A request for a vote. The candidate's last entry has `index` and `log_term`.
    Vote { term: usize, index: usize, log_term: usize },
    /// A vote, or its refusal.
    VoteResp { term: usize, reject: bool },
    /// The entries after the one with `index` and `log_term`, and the leader's commit index.
    App { term: usize, index: usize, log_term: usize, entries: Vec<Entry>, commit: usize },
    /// The sender has the log up to `index`. With `reject` it lacks that entry, and the last one that may match is at
    /// `hint` and has `log_term`.
    AppResp { term: usize, index: usize, reject: bool, hint: usize, log_term: usize },
    /// The leader is alive, and the receiver may commit up to `commit`.
    Heartbeat { term: usize, commit: usize },
    /// The follower is alive.
    HeartbeatResp { term: usize },
    /// Whether the receiver would grant a [`Vote`](Self::Vote) with these fields. `term` follows the sender's term.
    PreVote { term: usize, index: usize, log_term: usize },
    /// It would, in the `term` of the request. With `reject` it would not, and `term` is its own.
    PreVoteResp { term: usize, reject: bool },
}

/// What may happen to a server at any moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[non_exhaustive]
pub enum Timer {
    /// The election timeout expires.
    Election,
    /// The leader sends heartbeats.
    Beat,
    /// A client proposes an entry.
    Propose,
    /// An administrator adds a server.
    Add(Id),
    /// An administrator removes a server.
    Remove(Id),
    /// The application applies the next committed change of membership.
    Apply,
    /// With `pre_vote`, the election timeout expires.
    PreElection,
    /// The leader checks whether a quorum has answered since the last check.
    CheckQuorum,
    /// A follower has not heard from its leader for the minimum election timeout.
    LeaseEnd,
}

impl Msg {
    pub(super) fn term(&self) -> usize {
        match *self {
            Self::Vote { term, .. }
            | Self::VoteResp { term, .. }
            | Self::App { term, .. }
            | Self::AppResp { term, .. }
            | Self::Heartbeat { term, .. }
            | Self::HeartbeatResp { term }
            | Self::PreVote { term, .. }
            | Self::PreVoteResp { term, .. } => term,
        }
    }
}

impl Durable {
    /// The first change of membership that is committed and not applied, with its index.
    pub(super) fn next_change(&self) -> Option<(usize, Change)> {
        self.log.changes_after(self.applied).first().copied().filter(|(index, _)| *index <= self.commit)
    }

    pub(super) fn quorum(&self) -> usize {
        self.voters.len() / 2 + 1
    }
}

impl ServerState {
    /// The term in which the server leads.
    pub(super) fn leads(&self) -> Option<usize> {
        matches!(self.role, Role::Leader { .. }).then_some(self.durable.term)
    }

    pub(super) fn is_pre_candidate(&self) -> bool {
        matches!(self.role, Role::PreCandidate { .. })
    }

    pub(super) fn become_follower(&mut self, term: usize) {
        if term != self.durable.term {
            (self.durable.term, self.durable.vote) = (term, None);
            self.contact.pre_votes = 0;
        }
        self.take_role(Role::Follower { has_leader: false });
    }

    pub(super) fn take_role(&mut self, role: Role) {
        (self.role, self.contact.has_lease, self.contact.active) = (role, false, Ids::EMPTY);
    }
}

impl Role {
    /// `None` unless this is a leader and `voter` is in its configuration.
    pub(super) fn progress(&mut self, voter: Id) -> Option<&mut Progress> {
        let Self::Leader { progress, .. } = self else { return None };
        progress.iter_mut().find(|progress| progress.voter == voter)
    }
}
