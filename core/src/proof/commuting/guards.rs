//! The conditions that the argument for soundness uses. Tests switch each off, to show that they notice.

/// A condition without which the search would be unsound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Guard {
    /// A round counts only if its answers are those of the final graphs.
    Confirmation,
    /// Each cycle has a state that is fully expanded.
    Cycles,
    /// A key keeps every finding of an invariant or a witness.
    Harmless,
    /// No step of a reduced state changes what a watched property reads.
    Watched,
    /// No step of a reduced state records a fact.
    Facts,
    /// A fair component in which a goal's readings change proves nothing, unless the property is watched.
    SettledReadings,
    /// While a crash is left, a message may come alive again.
    Revival,
    /// A message is dead only if its answers are.
    LiveAnswers,
    /// The answers to a dead message are steps of the graph.
    LearnedAnswers,
    /// A message that is ignored now, and may have an effect later, ends the isolation of its receiver.
    IgnoredThreats,
    /// No event commutes at a node that may crash.
    Crashes,
    /// On a duplicating network, a delivery does not commute with another send of its message.
    Resends,
    /// Both sides of a diamond send the same messages.
    SameSends,
    /// The skipped side of a diamond is not the only one that changes what a goal reads.
    SkippedChange,
    /// The skipped side of a diamond is not the only one that disables a timer or a choice.
    SkippedRelease,
    /// The skipped side of a diamond is part of the graph.
    LearnedSides,
    /// An exchange of members maps each step to a step.
    SymmetricSteps,
    /// An exchange of members changes the result of no condition.
    SymmetricConditions,
    /// Fairness follows an instance through the exchanges of an edge.
    RenamedInstances,
    /// Liveness is declined if an unordered network duplicates without a bound.
    BoundedDuplicates,
    /// A delivery that differs from its image refutes the exchange, if some run may take it.
    IrregularDeliveries,
    /// An exchange of members renames the history too.
    RenamedHistory,
    /// An exchange of members changes the result of no assumption.
    SymmetricAssumptions,
    /// No step of a reduced state changes what an assumption reads of its node.
    AssumedReadings,
    /// Fairness does not ask for a step that an assumption blocks.
    BlockedInstances,
    /// A key changes no reading of a property that also reads the history.
    OtherHistories,
    /// Steps that set a timer again are ignored only if every run ends.
    EndingRuns,
    /// Deadlocks and liveness are declined if a pause or a partition need not end.
    EndingDelays,
    /// With assumptions, a step that adds an option to an open choice does not commute.
    UnblockedChoices,
    /// No diamond closes over a delivery that differs from its image, since the image of the diamond may be open.
    IrregularDiamonds,
    /// A message may put a timer off forever if it can be sent again and again before that timer fires.
    RecurringMessages,
}

impl Guard {
    /// Every guard.
    pub const ALL: [Self; 31] = [
        Self::Confirmation,
        Self::Cycles,
        Self::Harmless,
        Self::Watched,
        Self::Facts,
        Self::SettledReadings,
        Self::Revival,
        Self::LiveAnswers,
        Self::LearnedAnswers,
        Self::IgnoredThreats,
        Self::Crashes,
        Self::Resends,
        Self::SameSends,
        Self::SkippedChange,
        Self::SkippedRelease,
        Self::LearnedSides,
        Self::SymmetricSteps,
        Self::SymmetricConditions,
        Self::RenamedInstances,
        Self::BoundedDuplicates,
        Self::IrregularDeliveries,
        Self::RenamedHistory,
        Self::SymmetricAssumptions,
        Self::AssumedReadings,
        Self::BlockedInstances,
        Self::OtherHistories,
        Self::EndingRuns,
        Self::EndingDelays,
        Self::UnblockedChoices,
        Self::IrregularDiamonds,
        Self::RecurringMessages,
    ];
}

/// What tests may change about the search.
#[derive(Clone, Copy, Debug)]
pub struct Tuning {
    /// The guard that is switched off.
    pub without: Option<Guard>,
    /// The steps of one batch of walks. Walks learn all of a small protocol, which leaves nothing to the rounds.
    pub batch_steps: usize,
}

impl Default for Tuning {
    fn default() -> Self {
        Self { without: None, batch_steps: 2_000 }
    }
}

impl Tuning {
    #[inline]
    pub(super) fn lacks(self, guard: Guard) -> bool {
        self.without == Some(guard)
    }
}
