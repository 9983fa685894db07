//! Would the tests notice if a precondition of the argument for soundness were missing from the code?
//!
//! Each precondition is a *guard* that a test can switch off. The test then compares the search with the full one, and
//! expects a wrong proof. For example, without [`Guard::CoveredBudgets`] a state with no crash left can replace the
//! same state with one crash left, and a violation that needs this crash is missed.
//!
//! The terms are those of [the search](super). A *slot* is a node's state without its inbox, a *round* is one search
//! with fixed guesses, and a *pool* is a set of slots that share a *key*. A step is *inner* if it stays in its pool.

/// A precondition without which the search would be unsound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Guard {
    /// A round counts only if the graphs after it confirm its classes of messages.
    ExactClasses,
    /// A state covers another one only if it has at least the budgets of the other.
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
    /// No inbox of a round has a message whose delivery there differs from its images.
    IrregularDeliveries,
    /// The history is renamed with the nodes.
    RenamedHistory,
    /// An exchange maps each step of a node to a step.
    SymmetricSteps,
    /// An exchange maps each step of the history to a step.
    SymmetricRecords,
    /// An exchange changes the result of no condition.
    SymmetricConditions,
    /// A message that was not tried at a slot has a class of its own there.
    UntriedMessages,
    /// The properties of a round read the same of all slots of a pool.
    PoolReadings,
    /// A step that records a fact is not inner.
    PoolFacts,
    /// A step that gives a budget back is not inner.
    PoolRefunds,
    /// A message is merged or dropped only if each slot of the pool allows that.
    PoolClasses,
    /// A state covers another one only if its pools include those of the other.
    CoveredPools,
    /// Slots with one key have images with one key.
    SymmetricKeys,

    // ---- Deadlocks and liveness, with the terms of `ends`
    /// Ends prove liveness only under at least weak fairness.
    WeakFairness,
    /// An end may have the slots that nodes reach by steps that wait.
    WaitingSlots,
    /// The images of a slot get the images of its messages.
    ArrivalImages,
    /// A message may be in flight wherever another one of its class is.
    MergedArrivals,
    /// A timer or a choice that changes only timers and choices is no way out of an end.
    IdleSteps,
    /// A delivery that only causes an answer is no way out of an end.
    IdleDeliveries,
    /// An optional timer is no way out of an end.
    OptionalTimers,
    /// A timer counts as optional if one of its images is.
    SymmetricTimers,
    /// A message may arrive where it is ignored, and is then no longer owed.
    IgnoredArrivals,
    /// A pair may deliver a message that it does not owe.
    FurtherCopies,
    /// On a duplicating network, equal messages are owed once.
    MergedCopies,
    /// The nodes of a pair may crash.
    PairCrashes,
    /// A retransmission is owed only while its sender declares it.
    EndedRetransmission,
    /// One loss removes a message together with its retransmissions.
    LostRetransmission,
    /// The images of a retransmitted message are retransmitted too.
    SymmetricRetransmission,
    /// What is owed in an end may have been lost.
    LostDebts,
    /// A slot is renamed for the pair that stands for its own.
    RenamedSlots,
    /// A pair hears what the other nodes of an end may have sent.
    ThirdNodes,
    /// A bound on the losses of a pair is used only where the other nodes have sent no more.
    WiderBounds,
    /// Slots that a goal can tell apart are different candidates for an end.
    EndReadings,
    /// Ends with different histories are all evaluated.
    EndHistories,
    /// An exchange changes the result of no goal.
    SymmetricGoals,
    /// The goal of a liveness property is evaluated outside of ends too.
    GoalPanics,
    /// A run does not rest in a cycle of several slots.
    RestingRuns,
    /// A run does not rest where an option opens its choice again.
    StayingOptions,
    /// A timer that is set again forever need not fire.
    RenewedTimers,
    /// A message that is sent on a cycle may arrive forever.
    RecurringMessages,
    /// Any message may arrive forever if duplicates have no bound.
    EndlessCopies,
    /// Ends prove liveness only if losses have a bound.
    BoundedLoss,
}

impl Guard {
    /// The guards of the rounds.
    pub const ALL: [Self; 20] = [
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
        Self::UntriedMessages,
        Self::PoolReadings,
        Self::PoolFacts,
        Self::PoolRefunds,
        Self::PoolClasses,
        Self::CoveredPools,
        Self::SymmetricKeys,
    ];

    /// The guards of the proofs of deadlock freedom and liveness.
    pub const OF_ENDS: [Self; 29] = [
        Self::WeakFairness,
        Self::WaitingSlots,
        Self::ArrivalImages,
        Self::MergedArrivals,
        Self::IdleSteps,
        Self::IdleDeliveries,
        Self::OptionalTimers,
        Self::SymmetricTimers,
        Self::IgnoredArrivals,
        Self::FurtherCopies,
        Self::MergedCopies,
        Self::PairCrashes,
        Self::EndedRetransmission,
        Self::LostRetransmission,
        Self::SymmetricRetransmission,
        Self::LostDebts,
        Self::RenamedSlots,
        Self::ThirdNodes,
        Self::WiderBounds,
        Self::EndReadings,
        Self::EndHistories,
        Self::SymmetricGoals,
        Self::GoalPanics,
        Self::RestingRuns,
        Self::StayingOptions,
        Self::RenewedTimers,
        Self::RecurringMessages,
        Self::EndlessCopies,
        Self::BoundedLoss,
    ];
}
