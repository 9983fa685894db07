//! The extensions of deployed implementations, and the step that shows each of them at work.

use quorate::Rename;
use quorate::model::{Cause, Step};
use serde::Serialize;

use super::message::Msg;
use super::state::{FollowerRead, Status, Timer};
use super::{Member, Params, Raft, State};

/// An extension, named after its parameter. Each variant describes the step that counts for `extensions-used`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
#[non_exhaustive]
pub enum Extension {
    /// A candidate learns a later term from a refusal.
    Refusals,
    /// A leader goes back by several entries at once.
    Hints,
    /// A leader steps down at its check.
    CheckQuorum,
    /// A leader is elected after the first term, although followers wait before they vote.
    Sticky,
    /// A leader holds a lease. If there are reads, it accepts one under the lease.
    Leases,
    /// A follower answers a read with at least one entry.
    FollowerReads,
    /// The target of a transfer is elected.
    Transfer,
    /// A server outside the configuration appends an entry.
    Learners,
    /// A server's copy of the configuration changes.
    StoredConfig,
    /// A heartbeat deposes a leader that has accepted an entry and not yet appended it.
    FastHeartbeats,
}

impl Extension {
    /// The extensions that are on. With one term `sticky` only permits leases, so it does not count.
    pub(super) fn enabled(params: &Params) -> impl Iterator<Item = Self> {
        let all = [
            (Self::Refusals, params.refusals),
            (Self::Hints, params.hints),
            (Self::CheckQuorum, params.check_quorum),
            (Self::Sticky, params.sticky && params.terms > 1),
            (Self::Leases, params.leases > 0),
            (Self::FollowerReads, params.follower_reads),
            (Self::Transfer, params.transfer),
            (Self::Learners, params.learners),
            (Self::StoredConfig, params.stored_config),
            (Self::FastHeartbeats, params.fast_heartbeats),
        ];
        all.into_iter().filter_map(|(extension, is_on)| is_on.then_some(extension))
    }

    /// Whether this step shows the extension at work.
    pub(super) fn acts_in(self, raft: &Raft, step: &Step<'_, Member>) -> bool {
        let (Some(before), Some(after)) = (step.before.map(State::server), step.after.map(State::server)) else {
            return false;
        };
        let is_elected = before.leads().is_none() && after.leads().is_some();
        let is_deposed = before.leads().is_some() && after.leads().is_none();
        match self {
            Self::Refusals => {
                let gives_up = matches!((&before.role, &after.role), (Status::Candidate { .. }, Status::Follower));
                gives_up && matches!(step.cause, Cause::Deliver { msg: Msg::Behind { .. }, .. })
            }
            Self::Hints => match (&before.role, &after.role) {
                (Status::Leader { next: old, .. }, Status::Leader { next: new, .. }) => {
                    old.iter().zip(new).any(|(old, new)| new + 1 < *old)
                }
                _ => false,
            },
            Self::CheckQuorum => is_deposed && matches!(step.cause, Cause::Timeout(Timer::CheckQuorum)),
            Self::Sticky => is_elected && after.durable.term > 1,
            Self::Leases if raft.params.reads || raft.params.follower_reads => {
                let has_read = |role: &Status| matches!(role, Status::Leader { read: Some(_), .. });
                before.holds_lease(step.node, raft) && !has_read(&before.role) && has_read(&after.role)
            }
            Self::Leases => !before.holds_lease(step.node, raft) && after.holds_lease(step.node, raft),
            Self::FollowerReads => {
                before.has_open_follower_read() && after.follower_read == Some(FollowerRead::Closed) && after.commit > 0
            }
            Self::Transfer => is_elected && matches!(before.role, Status::Candidate { by_transfer: true, .. }),
            Self::Learners => before.is_outside(step.node, raft) && after.durable.log.len() > before.durable.log.len(),
            Self::StoredConfig => before.config != after.config,
            Self::FastHeartbeats => is_deposed && after.is_dispatching,
        }
    }
}
