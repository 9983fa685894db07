//! Would the tests notice if the decoupled search lacked one of the conditions that make it sound?
//!
//! Each such condition is a [`Guard`]. A test switches one off, and expects a random model on which the search then
//! disagrees with the full search. Without [`Guard::Echoes`], for example, a request of client A that makes the server
//! notify client B counts as a step of A alone. B never gets the notification, and the states after it are missing.
//!
//! A *leaf* is a client, and the *centre* is all servers. A *part* is the state of a leaf with its messages. A *member*
//! of a set is a part with its *cost*, the faults that lead to it. Outside of tests, all guards are on.

use quorate_system::system::PruningRule;

/// A condition without which the search would be unsound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Guard {
    /// A node joins the centre if a leaf sends to it, or a timer waits for it.
    Conflicts,
    /// A step that reaches another leaf is a branch, even if the centre stays as it is.
    Echoes,
    /// A set keeps a part with each of its costs, unless another of them is lower in every budget or equal.
    Costs,
    /// A state covers another one only if it has the budgets for its costlier members.
    CoveredCosts,
    /// A tick drops the members in which something must happen before time passes.
    Overdue,
    /// A wait that may last forever makes its timeout free.
    EndlessWaits,
    /// Fairness does not require a timer to fire if it may be set again.
    Renewals,
    /// A run may stay forever in states in which time cannot pass.
    Stalls,
    /// A `leads-to` property still needs its goal after its trigger has become false again.
    Lapses,
    /// An exchange of leaves maps each step to a step.
    SymmetricSteps,
    /// An exchange of leaves changes the result of no condition.
    SymmetricConditions,
    /// An exchange of leaves changes the result of no assumption.
    SymmetricAssumptions,
    /// The centre has what the assumptions read of each leaf.
    AssumedReadings,
    /// The effect of a step on another leaf is reused only for parts that look the same to the assumptions.
    AssumedEchoes,
    /// Deadlocks and liveness are declined if a partition need not end.
    EndingDelays,
    /// An exchange of two nodes of the centre is verified like one of leaves.
    SymmetricHubs,
    /// The way to a goal has only steps that a run can rely on.
    CertainWays,
    /// A rule for the messages that a state may lack.
    Pruning(PruningRule),
}

impl Guard {
    /// Every guard.
    pub const ALL: [Self; 24] = [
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
        Self::SymmetricHubs,
        Self::CertainWays,
        Self::Pruning(PruningRule::Orphans),
        Self::Pruning(PruningRule::AbandoningEchoes),
        Self::Pruning(PruningRule::OwnCalls),
        Self::Pruning(PruningRule::PromptAnswers),
        Self::Pruning(PruningRule::LastingCrashes),
        Self::Pruning(PruningRule::UnnoticedLosses),
        Self::Pruning(PruningRule::NamedRestarts),
    ];
}
