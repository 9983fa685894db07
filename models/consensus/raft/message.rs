//! The messages between servers.

use quorate::Rename;
use serde::Serialize;

use super::log::{Entry, Log, Position, Term};
use super::state::is_default;

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Rename)]
pub enum Msg {
    /// A candidate asks for a vote (section 5.2).
    RequestVote {
        /// The candidate's term.
        term: Term,
        /// The end of its log.
        end: Position,
        /// Whether the previous leader asked it to campaign (thesis, 4.2.3).
        #[serde(skip_serializing_if = "is_default")]
        by_transfer: bool,
    },
    /// A granted vote.
    Vote {
        /// The voter's term.
        term: Term,
    },
    /// A server asks whether it would get a vote (thesis, 9.6).
    RequestPreVote {
        /// The term of the planned election: one more than the sender's.
        term: Term,
        /// The end of its log.
        end: Position,
    },
    /// A granted pre-vote.
    PreVote {
        /// The term of the request.
        term: Term,
    },
    /// The request had an old term. Other refusals are not sent.
    Behind {
        /// The sender's term.
        term: Term,
    },
    /// AppendEntries (section 5.3). Without entries it is a heartbeat.
    Append {
        /// The leader's term.
        term: Term,
        /// The position before the entries.
        prev: Position,
        /// The entries.
        entries: Vec<Entry>,
        /// The leader's commit index.
        commit: usize,
    },
    /// A snapshot, for a follower that needs entries which the leader has discarded (section 7).
    InstallSnapshot {
        /// The leader's term.
        term: Term,
        /// The entries that the snapshot covers.
        snapshot: Log,
    },
    /// The follower has appended the entries or installed the snapshot.
    Appended {
        /// The follower's term.
        term: Term,
        /// The index up to which the follower's log is the leader's.
        matched: usize,
    },
    /// The leader checks that it still leads before it answers a read (thesis, 6.4).
    Confirm {
        /// The leader's term.
        term: Term,
    },
    /// The follower confirms the leader.
    Confirmed {
        /// The follower's term.
        term: Term,
    },
    /// The follower lacks the previous entry, or the leader's term is over.
    NotAppended {
        /// The follower's term.
        term: Term,
        /// With `hints`: the last position at which the follower's log may agree with the leader's.
        #[serde(skip_serializing_if = "is_default")]
        hint: Option<Position>,
    },
    /// A heartbeat that asks for a lease (thesis, 6.4.1).
    RequestLease {
        /// The leader's term.
        term: Term,
        /// The number of the request.
        round: usize,
    },
    /// The follower has restarted its election timeout.
    LeaseAck {
        /// The follower's term.
        term: Term,
        /// The number of the request.
        round: usize,
    },
    /// A follower asks for a read index (thesis, 6.4).
    RequestReadIndex {
        /// The follower's term.
        term: Term,
    },
    /// The confirmed index for a follower's read.
    ReadIndex {
        /// The leader's term.
        term: Term,
        /// The read index.
        index: usize,
    },
    /// The leader asks its successor to campaign (thesis, 3.10).
    TimeoutNow {
        /// The leader's term.
        term: Term,
    },
}

impl Msg {
    /// Whether it is a request of the leader of `term`, which restarts a follower's election timeout.
    pub(super) fn is_leader_request(&self, term: Term) -> bool {
        self.term_of_sender() == Some(term)
            && matches!(
                self,
                Self::Append { .. } | Self::InstallSnapshot { .. } | Self::Confirm { .. } | Self::RequestLease { .. }
            )
    }

    /// Whether it is a follower's answer in `term`.
    pub(super) fn is_follower_answer(&self, term: Term) -> bool {
        self.term_of_sender() == Some(term)
            && matches!(
                self,
                Self::Appended { .. } | Self::NotAppended { .. } | Self::Confirmed { .. } | Self::LeaseAck { .. }
            )
    }

    /// Whether it is an append without entries.
    pub(super) fn is_heartbeat(&self) -> bool {
        matches!(self, Self::Append { entries, .. } if entries.is_empty())
    }

    /// The sender's current term. Pre-vote messages carry a future term instead.
    pub fn term_of_sender(&self) -> Option<Term> {
        match *self {
            Self::RequestVote { term, .. }
            | Self::Vote { term }
            | Self::Behind { term }
            | Self::Append { term, .. }
            | Self::InstallSnapshot { term, .. }
            | Self::Appended { term, .. }
            | Self::NotAppended { term, .. }
            | Self::RequestLease { term, .. }
            | Self::LeaseAck { term, .. }
            | Self::RequestReadIndex { term }
            | Self::ReadIndex { term, .. }
            | Self::TimeoutNow { term }
            | Self::Confirm { term }
            | Self::Confirmed { term } => Some(term),
            Self::RequestPreVote { .. } | Self::PreVote { .. } => None,
        }
    }
}
