//! The settings of a search, and the parts of its result.

use std::fmt;
use std::time::Duration;

use quorate_system::system::{Fairness, FairnessOverride, PropertyKind, PropertySet, StepKind, Word};
use serde::{Deserialize, Serialize};

/// The settings of a search.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Threads that expand and insert; at least 1. Verdicts, counts and lengths do not depend on it.
    pub threads: usize,
    /// The limits of the search.
    pub limits: Limits,
    /// When the search may end before it has seen everything.
    pub stop_when: StopWhen,
    /// The properties that need a verdict. The search may leave the others undecided.
    pub wanted: PropertySet,
    /// Which findings get a path.
    pub paths: Paths,
    /// Overrides the fairness that the properties declare.
    pub fairness: FairnessOverride,
    /// Whether the system must cache every call, even those that never recur. An
    /// [audit](quorate_system::system::Survey::audit) needs this.
    pub remember_all: bool,
}

impl Default for Settings {
    fn default() -> Self {
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        Self {
            threads,
            limits: Limits::default(),
            stop_when: StopWhen::Never,
            wanted: PropertySet::ALL,
            paths: Paths::Violations,
            fairness: FairnessOverride::default(),
            remember_all: false,
        }
    }
}

/// The limits of a search. A search stopped by one never reports that a property holds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// Maximum number of distinct states.
    pub states: Option<u64>,
    /// Maximum number of steps from an initial state.
    pub depth: Option<u32>,
    /// Time limit.
    pub time: Option<Duration>,
    /// The maximum number of bytes of states and tables. On Linux it also limits how much the process may grow.
    pub memory_bytes: Option<u64>,
}

/// When a search may stop early. It finishes the current level first, so that counts and lengths are reproducible.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopWhen {
    /// Visit every state.
    Never,
    /// Some property is violated.
    Violated,
    /// Each of these properties has a finding.
    AllFound(PropertySet),
}

/// Which findings get a path. Computing one takes about as long as the search took to reach the finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Paths {
    /// None. Levels are dropped once they are expanded, unless deadlocks, liveness or timed mode need them.
    None,
    /// Violations only.
    Violations,
    /// Violations and witnesses.
    All,
}

impl Paths {
    /// Whether a finding of this kind of property gets a path.
    pub fn include(self, kind: PropertyKind) -> bool {
        self == Self::All || self == Self::Violations && !kind.is_witness()
    }
}

/// How a search ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// Every reachable state was seen.
    Complete,
    /// Its stop condition held.
    Stopped,
    /// A limit stopped it.
    Cut(StopReason),
}

/// Why a search left a property undecided.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum StopReason {
    /// The limit on distinct states.
    States,
    /// The limit on depth.
    Depth,
    /// The limit on time.
    Time,
    /// The limit on memory.
    Memory,
    /// It was interrupted.
    Interrupted,
    /// It stopped early at another violation.
    Stopped,
    /// A reduction does not preserve the property.
    Reduced,
    /// The search proves nothing: a reduction is unsound, or there is no initial state.
    Refused,
}

impl StopReason {
    /// The keyword used in reports.
    pub const fn word(self) -> &'static str {
        match self {
            Self::States => "states",
            Self::Depth => "depth",
            Self::Time => "time",
            Self::Memory => "memory",
            Self::Interrupted => "interrupted",
            Self::Stopped => "stopped",
            Self::Reduced => "reduced",
            Self::Refused => "refused",
        }
    }
}

impl fmt::Display for StopReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::States => "the limit on states was reached",
            Self::Depth => "the limit on depth was reached",
            Self::Time => "the limit on time was reached",
            Self::Memory => "the limit on memory was reached",
            Self::Interrupted => "the run was interrupted",
            Self::Stopped => "the run stopped at a violation",
            Self::Reduced => "this search or its reductions omit runs that matter to it",
            Self::Refused => "the search proves nothing",
        })
    }
}

/// The answer for one property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Verdict {
    /// The property holds.
    Holds,
    /// The property is violated. The finding has a shortest counterexample.
    Violated,
    /// The witness was reached; the finding has the shortest path to it.
    Reachable,
    /// The witness is unreachable.
    Unreachable,
    /// Unknown, with the reason.
    Undecided(StopReason),
}

impl Verdict {
    /// The keyword used in specs and reports.
    pub fn word(self) -> &'static str {
        match self {
            Self::Holds => "holds",
            Self::Violated => "violated",
            Self::Reachable => "reachable",
            Self::Unreachable => "unreachable",
            Self::Undecided(_) => "undecided",
        }
    }
}

/// A violation or a witness.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The length of the shortest path. For a lasso, the stem plus the loop.
    pub depth: u32,
    /// A shortest path or lasso, if [`Settings::paths`] requests it. It is the lexicographically smallest by actions,
    /// so it is the same for any number of threads.
    pub path: Option<Path>,
}

/// A path through the state space.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Path {
    /// The states, one more than there are steps.
    pub states: Vec<Box<[Word]>>,
    /// The index, among the successors of each state but the last, of the step to the next.
    pub steps: Vec<usize>,
    /// How the path ends.
    pub ending: Ending,
}

/// How a path demonstrates its finding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Ending {
    /// The finding is in the last state or step.
    #[default]
    Found,
    /// The last state equals state `from`. The steps from there repeat forever, and the run is fair.
    Loop {
        /// Index of the state where the loop begins and ends.
        from: usize,
        /// The assumed fairness.
        fairness: Fairness,
    },
    /// Fairness requires no step in the last state, so the run may stay there forever.
    Stop {
        /// The assumed fairness.
        fairness: Fairness,
    },
    /// The goal is unreachable from the last state.
    Trap,
}

/// The counts of a search.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Statistics {
    /// Distinct states seen.
    pub distinct: u64,
    /// Transitions taken, those to known states included.
    pub generated: u64,
    /// Steps to the farthest state seen.
    pub depth: u32,
    /// Distinct states by their distance from an initial state.
    pub widths: Vec<u64>,
    /// Transitions, indexed like [`StepKind::BASIC`].
    pub actions: [u64; StepKind::BASIC.len()],
    /// Steps that an assumption ruled out, indexed like [`StepKind::BASIC`].
    pub ruled_out: [u64; StepKind::BASIC.len()],
    /// Microseconds spent on liveness, included in the total.
    pub graph_us: u64,
    /// Peak bytes of states and interning tables.
    pub peak_bytes: u64,
    /// Microseconds from start to end.
    pub elapsed_us: u64,
}

/// The steps that [`Statistics::actions`] counts together with those of another kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subtotals {
    failed_saves: u64,
    power_failures: u64,
    early_timeouts: u64,
}

impl Subtotals {
    pub(super) fn add(&mut self, kind: StepKind, count: u64) {
        match kind {
            StepKind::FailSave => self.failed_saves += count,
            StepKind::PowerFailure => self.power_failures += count,
            StepKind::EarlyTimeout => self.early_timeouts += count,
            _ => {}
        }
    }

    /// Whether there are no such steps.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The number of steps of each kind, in the order of reports. `statistics` are those of the same search.
    pub fn by_kind(self, statistics: &Statistics) -> Vec<(StepKind, u64)> {
        let parts = [
            (StepKind::FailSave, self.failed_saves),
            (StepKind::PowerFailure, self.power_failures),
            (StepKind::EarlyTimeout, self.early_timeouts),
        ];
        let split = |(kind, total): (StepKind, u64)| {
            let part = parts.into_iter().find(|(part, _)| part.basic() == kind);
            let rest = total.saturating_sub(part.map_or(0, |(_, count)| count));
            std::iter::once((kind, rest)).chain(part)
        };
        StepKind::BASIC.into_iter().zip(statistics.actions).flat_map(split).collect()
    }
}

/// The resources that a search used. Unlike [`Statistics`], they vary with threads and scheduling.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Effort {
    /// Peak bytes of the visited set.
    pub set_bytes: u64,
    /// Peak bytes of the levels: the unexpanded ones, or all if paths are needed.
    pub level_bytes: u64,
    /// Peak bytes of states waiting for insertion.
    pub round_bytes: u64,
    /// Peak bytes of the interning tables.
    pub table_bytes: u64,
    /// Calls into the model's code. All other steps were cached.
    pub calls: u64,
}

impl Effort {
    /// The bytes of all parts together.
    pub(super) fn bytes(&self) -> u64 {
        self.set_bytes + self.level_bytes + self.round_bytes + self.table_bytes
    }

    /// Raises the peaks to the sizes of `now`.
    pub(super) fn raise(&mut self, now: &Self) {
        self.set_bytes = self.set_bytes.max(now.set_bytes);
        self.level_bytes = self.level_bytes.max(now.level_bytes);
        self.round_bytes = self.round_bytes.max(now.round_bytes);
        self.table_bytes = self.table_bytes.max(now.table_bytes);
    }
}
