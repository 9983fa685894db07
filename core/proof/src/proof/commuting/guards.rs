//! Which conditions does the argument for soundness use, and does the code need each of them?
//!
//! A *guard* is one such condition. The code that enforces it first asks whether a test has switched it off. For each
//! guard, a test then expects a protocol on which the search disagrees with the full one. So no guard is superfluous,
//! and the comparison with the full search is able to notice the loss of each.
//!
//! For example, with `Tuning { without: Some(Guard::Cycles), .. }` two nodes that ping each other forever can keep the
//! search from ever trying the timer of a third node. An invariant that this timer breaks is then wrongly cleared.
//!
//! | term | meaning |
//! |---|---|
//! | graph | the known steps of one node. Its vertices are the states of the node without its inbox |
//! | round | one pass of the search, with the answers that the graphs give at that time |
//! | reduced state | a state that is expanded by only some of its steps |
//! | key | a step of a reduced state that is no fault, and may be added to a run |
//! | reading | what one property or the assumptions read of one node |
//! | watched | said of a property for which each change of a reading is kept in its order |
//! | fact | what a step adds to the history |
//! | dead | said of a message that can never change a node again, and is dropped |
//! | isolated | said of a node to which no message that adds a step can be sent while it stands still |
//! | diamond | the two orders of two events at one node. The search takes one side, and skips the other |
//! | exchange, image | the swap of two members of a role, and what it makes of a value |
//! | instance | the unit to which fairness applies: a message, a timer, a restart or a choice |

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
    /// While a node may still crash, a message is dead only if it also is after a crash and a restart.
    Revival,
    /// A message is dead only if the replies to it are dead too.
    LiveAnswers,
    /// The step that replies to a dead message is part of the graph.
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
    /// A cycle of a node that sets a running timer again is disregarded only if every run ends.
    EndingRuns,
    /// Deadlocks and liveness are declined if a pause or a partition need not end.
    EndingDelays,
    /// With assumptions, a step that adds an option to an open choice does not commute.
    UnblockedChoices,
    /// No diamond closes over a delivery that differs from its image, since the image of the diamond may be open.
    IrregularDiamonds,
    /// A message may put a timer off forever if it can be sent again and again before that timer fires.
    RecurringMessages,
    /// Under fairness, an option does not commute if other options of its choice can be taken instead of it forever.
    AvoidedOptions,
}

impl Guard {
    /// Every guard.
    pub const ALL: [Self; 32] = [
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
        Self::AvoidedOptions,
    ];
}

/// What tests may change about the search.
#[derive(Clone, Copy, Debug)]
pub struct Tuning {
    /// The guard that is switched off. It is `None` outside of tests.
    pub without: Option<Guard>,
    /// The number of steps in one batch of random walks. Tests lower it, because walks would learn all of a small
    /// protocol, and leave nothing for the rounds to learn.
    pub batch_steps: usize,
}

impl Default for Tuning {
    fn default() -> Self {
        Self { without: None, batch_steps: 2_000 }
    }
}

impl Tuning {
    /// Returns whether this guard is switched off.
    #[inline]
    pub(super) fn lacks(self, guard: Guard) -> bool {
        self.without == Some(guard)
    }
}
