//! The conditions that the argument for soundness uses. Tests switch each off, to show that they notice.

/// A condition without which the search would be unsound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Guard {
    /// A round counts only if the graphs after it confirm its classes of messages.
    ExactClasses,
    /// A state covers another one only if it has at least its budgets.
    CoveredBudgets,
    /// A fault waits only if no condition sees it.
    SeenFaults,
    /// A step that gives a budget back does not wait.
    Refunds,
    /// A round records the facts that any of its properties reads.
    GroupFacts,
    /// A round sees the changes of a node that any of its properties reads.
    GroupReadings,
    /// The classes of messages are renamed for the images of the slot at which they were learned.
    RenamedClasses,
    /// A message whose delivery differs from its images is neither merged nor dropped.
    IrregularClasses,
    /// No inbox of a round has such a message.
    IrregularDeliveries,
    /// The history is renamed with the nodes.
    RenamedHistory,
    /// An exchange maps each step of a node to a step.
    SymmetricSteps,
    /// An exchange maps each step of the history to a step.
    SymmetricRecords,
    /// An exchange changes the result of no condition.
    SymmetricConditions,
}

impl Guard {
    /// Every guard.
    pub const ALL: [Self; 13] = [
        Self::ExactClasses,
        Self::CoveredBudgets,
        Self::SeenFaults,
        Self::Refunds,
        Self::GroupFacts,
        Self::GroupReadings,
        Self::RenamedClasses,
        Self::IrregularClasses,
        Self::IrregularDeliveries,
        Self::RenamedHistory,
        Self::SymmetricSteps,
        Self::SymmetricRecords,
        Self::SymmetricConditions,
    ];
}
