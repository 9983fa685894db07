//! The conditions that the argument for soundness uses. Tests switch each off, to show that they notice.

/// A condition without which the search would be unsound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Guard {
    /// A node joins the centre if a leaf sends to it, or a timer waits for it.
    Conflicts,
    /// A step that reaches another leaf is a branch, even if the centre stays as it is.
    Echoes,
    /// A part stays in a set with each cost that no other one undercuts.
    Costs,
    /// A state covers another one only if it has the budgets for its costlier members.
    CoveredCosts,
    /// A tick drops the members that are overdue.
    Overdue,
    /// A wait that may last forever makes its timeout free.
    EndlessWaits,
    /// A timer that may be set again is not owed.
    Renewals,
    /// A run may stay forever in states in which time cannot pass.
    Stalls,
    /// A request that is withdrawn still needs its goal.
    Lapses,
    /// An exchange of leaves maps each step to a step.
    SymmetricSteps,
    /// An exchange of leaves changes the result of no condition.
    SymmetricConditions,
    /// An exchange of leaves changes the result of no assumption.
    SymmetricAssumptions,
    /// The centre has what the assumptions read of each leaf.
    AssumedReadings,
    /// Leaves share an echo only if they look the same to the assumptions.
    AssumedEchoes,
    /// Deadlocks and liveness are declined if a partition need not end.
    EndingDelays,
}

impl Guard {
    /// Every guard.
    pub const ALL: [Self; 15] = [
        Self::Conflicts,
        Self::Echoes,
        Self::Costs,
        Self::CoveredCosts,
        Self::Overdue,
        Self::EndlessWaits,
        Self::Renewals,
        Self::Stalls,
        Self::Lapses,
        Self::SymmetricSteps,
        Self::SymmetricConditions,
        Self::SymmetricAssumptions,
        Self::AssumedReadings,
        Self::AssumedEchoes,
        Self::EndingDelays,
    ];
}
