//! Which sets of acceptors are quorums. Proposers, learners and properties all ask here.

use quorate::Id;
use quorate::model::Deviations;

use super::deviation::Deviation;

/// The quorums of the two phases. Paxos is safe if each quorum of phase 1 has an acceptor in common with each of phase 2.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Quorums {
    phase1: usize,
    phase2: usize,
}

impl Quorums {
    /// Any `phase1` acceptors are a quorum of phase 1, and any `phase2` of phase 2. A deviation lowers these sizes.
    pub(super) fn of_sizes(phase1: usize, phase2: usize, deviations: Deviations<Deviation>) -> Self {
        let fewer = |own| usize::from(deviations.has(Deviation::MinorityQuorum)) + usize::from(deviations.has(own));
        Self {
            phase1: phase1.saturating_sub(fewer(Deviation::MinorityQ1)),
            phase2: phase2.saturating_sub(fewer(Deviation::MinorityQ2)),
        }
    }

    /// Phase 1: whether the promises of these acceptors allow a proposal.
    pub(super) fn allows_proposal(self, promised: &[Id]) -> bool {
        promised.len() >= self.phase1
    }

    /// Phase 2: whether the votes of these acceptors in one ballot choose a value.
    pub(super) fn chooses(self, voters: &[Id]) -> bool {
        voters.len() >= self.phase2
    }
}
