//! Observing a running search.

use serde::{Deserialize, Serialize};

use super::exploration::{Statistics, StopReason};
use super::method::Method;

/// How far a search is in its current level, summed over all its processes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Frontier {
    /// The states of the level that have been expanded.
    pub expanded: u64,
    /// The states that are known to be in the next level. A search on disk knows them only when the level ends.
    pub next: u64,
    /// Bytes of states and tables in memory.
    pub memory_bytes: u64,
    /// Bytes of states on disk.
    pub disk_bytes: u64,
}

impl Frontier {
    pub(super) fn add(&mut self, other: Self) {
        self.expanded += other.expanded;
        self.next += other.next;
        self.memory_bytes += other.memory_bytes;
        self.disk_bytes += other.disk_bytes;
    }
}

/// What a check is doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Phase {
    /// Visiting states, breadth first.
    #[default]
    Search,
    /// A [reduction](super::Method::is_reduction). Its statistics count the states of its current round.
    Proving,
    /// [Walks](super::Method::Walks). Their statistics count only steps.
    Walks,
    /// Verifying the reductions.
    Confirming,
    /// Testing the observation of real nodes.
    Twins,
    /// Looking for deadlocks in which idle steps are still possible, or messages were missed.
    Deadlocks,
    /// Looking for fair runs and traps.
    Liveness,
    /// The second search, in which ignored messages are gone.
    MissedMessages,
    /// Computing counterexamples and their causes.
    Explaining,
}

impl Phase {
    /// The words for a progress line.
    pub const fn words(self) -> &'static str {
        match self {
            Self::Search => "searching",
            Self::Proving => "trying a proof",
            Self::Walks => "walking",
            Self::Confirming => "confirming reductions",
            Self::Twins => "comparing twins",
            Self::Deadlocks => "checking deadlocks",
            Self::Liveness => "checking liveness",
            Self::MissedMessages => "checking missed messages",
            Self::Explaining => "explaining",
        }
    }
}

/// What a reduction is doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stage {
    /// Finding the steps of single nodes.
    Learning,
    /// Visiting states.
    #[default]
    Searching,
    /// Comparing the model's code with its images under symmetry.
    Verifying,
    /// Looking for deadlocks, traps and fair runs in a finished graph.
    Liveness,
}

/// The progress of a reduction, or of walks.
#[derive(Clone, Debug)]
pub struct Activity {
    pub method: Method,
    pub stage: Stage,
    /// The counts of its current round. Walks count only steps.
    pub statistics: Statistics,
    /// The states that wait. For a scenario, the lines that no run has matched yet.
    pub queued: u64,
}

/// Observes a running search, and can interrupt it.
pub trait Progress: Sync {
    /// Called many times a second. `queued` states are still to be expanded at depth `depth`.
    fn tick(&self, statistics: &Statistics, queued: u64);

    /// Called before [`tick`](Self::tick) while a level is expanded.
    fn frontier(&self, frontier: Frontier) {
        let _ = frontier;
    }

    /// Called when a phase begins. A check begins with [`Phase::Search`], without a call.
    fn phase(&self, phase: Phase) {
        let _ = phase;
    }

    /// Like [`tick`](Self::tick), for the searches other than the full one. Several may run at once.
    fn activity(&self, activity: Activity) {
        self.phase(match activity.method {
            Method::Walks => Phase::Walks,
            method if method.is_reduction() => Phase::Proving,
            _ => Phase::Search,
        });
        self.tick(&activity.statistics, activity.queued);
    }

    /// Called when a reduction or the walks have done this much more work, in steps of the full search.
    fn worked(&self, work: u64) {
        let _ = work;
    }

    /// Called before a check searches, with the names of the properties that it tries to prove.
    fn claims(&self, names: Vec<String>) {
        drop(names);
    }

    /// Called when a search has proved the properties with these names, and the check may continue for others.
    fn proved(&self, names: &[String]) {
        let _ = names;
    }

    /// Called while the copies of a message pile up in the full search.
    fn found_pile(&self) {}

    /// Reports a message for the user.
    fn note(&self, sentence: String) {
        drop(sentence);
    }

    /// Called when a search has a run against this property, before that run is confirmed, shortened and explained.
    fn found_violation(&self, name: &str) {
        let _ = name;
    }

    /// Whether the search should stop now.
    fn interrupted(&self) -> bool {
        false
    }

    /// Whether the caller has asked for the paths of witnesses since the search began with [`Paths::Violations`](super::Paths).
    fn awaits_witnesses(&self) -> bool {
        false
    }

    /// A limit of the caller's that ends the full search, without the level that it is computing.
    fn reached_limit(&self) -> Option<StopReason> {
        None
    }
}

/// Ignores all progress.
#[derive(Clone, Copy, Debug)]
pub struct Silent;

impl Progress for Silent {
    fn tick(&self, _: &Statistics, _: u64) {}
}
