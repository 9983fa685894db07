//! Which of the possible transition systems of a model does a search or a run belong to?
//!
//! For example, a property holds for each of three servers. A check builds one system for each server, and a
//! counterexample replays only in the system in which it was found. So the trace records `subject: 2`.

use serde::{Deserialize, Serialize};

/// How the checker turns a model into a transition system. Users do not choose any of this: the checker does, and a
/// stored run keeps it for the replay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Interpretation {
    /// How far a search looks for the answer that a timer waits for. A check raises this where its verdicts depend on it.
    pub look_ahead: LookAhead,
    /// The bound on abandoned calls, if a check has raised it. It applies only to a model that sets none.
    pub late: Option<u32>,
    /// Whether to omit the losses that happen while a node has no resend left.
    pub no_late_losses: bool,
    /// Which of the steps that crashes and connections allow are in the system.
    pub breadth: Breadth,
    /// Which nodes have crashed within their first start, and where, by its number among those that a cluster lists. With
    /// 0, every node has finished its start.
    pub interrupted_starts: u32,
    /// The index in its role of the node that each property for several nodes is about. A check tries each.
    pub subject: usize,
    /// Whose rules apply. It is set where a stored file fits only a former edition, and in what is derived from that file.
    pub edition: Edition,
    /// Whether the model is a design without nodes, which has no network, faults or time.
    pub no_nodes: bool,
}

/// How many of the real steps a system has. Each has all runs of those before it.
///
/// The further steps multiply the states, and keep some reductions out. So a check begins without them, and adds them
/// only for the properties that can notice them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Breadth {
    /// Steps are atomic, and a crash loses no message, unless the check states otherwise.
    #[default]
    First,
    /// A crash may also come before a save or a fact that is not the first effect of its step. Stores have all their
    /// races, such as stale reads.
    LateEffects,
    /// A crash may also prevent sends and lose messages, and a request may outlive its connection.
    All,
}

/// How much of the earlier versions a check imitates. Those before 0.6 concern only the Python library.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Edition {
    /// Nothing.
    #[default]
    Current,
    /// Version 0.10: the Python library has the rules of the stores.
    FormerStores,
    /// Version 0.9: the answers of a quorum are sorted, a task that is held may fail unnoticed, and each call of an action
    /// has its own fairness.
    FormerOrders,
    /// Version 0.7: a session has its whole timeout after its connection, a key outlives its deadline in a pause, and a
    /// resend to a node that stays down counts as lost.
    FormerSessions,
    /// Version 0.6: nothing is counted down, so a store forgets its deadlines in a crash.
    FormerDeadlines,
    /// Version 0.5: no read replaces another, and a session may get the name of one that is still held.
    FormerCalls,
    /// Version 0.4: tasks, calls and sessions are also numbered in the order of their start.
    /// A write of SQL locks its rows in one step, with a warning.
    FormerNames,
    /// It also follows the rules that were corrected since. This is for counts, and never for verdicts.
    FormerRules,
}

impl Edition {
    /// Those in which a stored run or checkpoint may have been written, latest first.
    pub const OF_RELEASES: [Self; 6] = [
        Self::FormerStores,
        Self::FormerOrders,
        Self::FormerSessions,
        Self::FormerDeadlines,
        Self::FormerCalls,
        Self::FormerNames,
    ];
}

/// How thoroughly a cluster looks for the timeouts that need no budget.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LookAhead {
    /// An answer counts as possible if many states are ahead.
    #[default]
    Near,
    /// It visits all states ahead.
    Whole,
    /// A timer also fires on a fair loop on which its answer never comes.
    Loops,
}
