//! What does a search guess when it leaves out the calls that no node awaits?
//!
//! It first guesses that no call needs its name. Say that a server then holds a client's request, and answers it later.
//! That refutes `Unnamed([client, server])`, and the next round keeps the names between these two roles.
//! `cluster::pruning` has the rule, and the argument for it.

/// The guesses of one round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pruning {
    /// Pairs of nodes between whose roles nothing is pruned.
    pub named_links: Vec<[usize; 2]>,
    /// Whether equal abandoned requests are counted. Otherwise two stand for any larger number, which only a star supports.
    pub counts_orphans: bool,
    /// Only tests switch a rule off.
    pub disabled_rule: Option<PruningRule>,
}

impl Pruning {
    /// With all guesses.
    pub fn first(disabled_rule: Option<PruningRule>) -> Self {
        Self { named_links: Vec::new(), counts_orphans: true, disabled_rule }
    }
}

/// A guess about the calls from one node to another. Each is verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PruningGuess {
    /// None of them needs its tag.
    Unnamed([usize; 2]),
    /// Only few abandoned requests are in flight together.
    FewOrphans([usize; 2]),
}

/// What pruning has done in a round.
#[derive(Clone, Copy, Debug, Default)]
pub struct Pruned {
    /// How often it has changed the state of a node, or the messages between two.
    pub change_count: u64,
    /// Whether it has allowed steps that the real system may lack.
    pub has_further_runs: bool,
    /// The guess that is wrong, if one is. The round is then void.
    pub refuted: Option<PruningGuess>,
}

impl Pruned {
    /// Whether a run of the round may differ from every real one.
    pub fn has_changed_runs(self) -> bool {
        self.change_count > 0 || self.has_further_runs
    }
}

/// A rule without which pruning would be unsound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PruningRule {
    /// The request of an abandoned call stays in flight.
    Orphans,
    /// A hub that abandons a call reaches the leaf that it has called.
    AbandoningEchoes,
    /// An echo changes a part only for the calls of its own hub.
    OwnCalls,
    /// Each request is answered in the step that takes it.
    PromptAnswers,
    /// Messages to a node that is down are dropped only if it cannot restart.
    LastingCrashes,
    /// A message that is dropped could be lost, and a node can notice that.
    UnnoticedLosses,
    /// A node counts its restarts while some of its calls keep their names.
    NamedRestarts,
}
