//! The settings of a simulation, and its result.

use std::time::Duration;

use quorate_system::system::StepKind;
use serde::{Deserialize, Serialize};

use super::estimate::Estimate;
use super::priority::Bound;
use crate::engine::Path;

/// The settings of a simulation.
#[derive(Clone, Debug)]
pub struct WalkSettings {
    /// The seed. A walk is determined by the seed and its number.
    pub seed: u64,
    /// Threads, at least 1. The result does not depend on their number.
    pub threads: usize,
    /// How steps are chosen.
    pub strategy: WalkStrategy,
    /// Step limit of one walk. A longer walk is truncated.
    pub steps_max: u32,
    /// Number of the first walk; those before it are not taken. With [`Coverage`](WalkStrategy::Coverage), which learns
    /// from earlier walks, it is then a different walk.
    pub first_walk: u64,
    /// Maximum number of walks.
    pub walks_max: u64,
    /// Time limit. The number of walks then depends on the machine, but each walk stays the same.
    pub time_max: Option<Duration>,
    /// Whether the run ends with the first violation. Otherwise only the walk that found it ends.
    pub stop_at_violation: bool,
    /// Whether a walk continues after a violation: for estimates, which need complete runs.
    pub walk_on: bool,
    /// The quantities to estimate.
    pub quantities: Vec<Quantity>,
    /// Ends the run when the intervals of all estimates are as narrow as this.
    pub precision: Option<Precision>,
    /// Maximum number of distinct states stored for the coverage count.
    pub states_max: usize,
}

impl Default for WalkSettings {
    fn default() -> Self {
        Self {
            seed: 0,
            threads: std::thread::available_parallelism().map_or(1, usize::from),
            strategy: WalkStrategy::Uniform,
            steps_max: 1_000,
            first_walk: 0,
            walks_max: 10_000,
            time_max: None,
            stop_at_violation: true,
            walk_on: false,
            quantities: Vec::new(),
            precision: None,
            states_max: 2_000_000,
        }
    }
}

/// How steps are chosen.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum WalkStrategy {
    /// Every possible step is equally likely.
    Uniform,
    /// First the kind of the action, by weight, then a step of that kind, by the odds that the protocol gives.
    Weighted(Weights),
    /// Probabilistic concurrency testing; [`Bound`] gives the probability of finding a bug.
    Pct {
        /// The number of ordering constraints of the bugs to look for; at least 1.
        depth: u32,
    },
    /// Prefers local transitions that were seldom taken.
    Coverage,
    /// One step of one node, and then what it causes among some of the nodes; and so on. It finds bugs that need
    /// several rounds of a protocol.
    Bursts,
    /// Each walk draws its strategy: bursts for half of them, and otherwise uniform, weighted, or PCT. Unless it
    /// estimates something, a walk that only repeats a round takes another step, or ends.
    Mixed,
}

impl WalkStrategy {
    /// The keyword used in reports.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Bursts => "bursts",
            Self::Mixed => "mixed",
            Self::Uniform => "uniform",
            Self::Weighted(_) => "weighted",
            Self::Pct { .. } => "pct",
            Self::Coverage => "coverage",
        }
    }
}

/// The relative probability of each enabled kind of action. With the default weights, if a delivery and a crash are
/// enabled, the crash is chosen 1 time in 11, however many messages are in flight.
///
/// If only faults are enabled, the run either ends or takes one. The weight of ending is a tenth of a delivery's, or
/// the total of the enabled faults if that is greater. With the default weights half of the runs end there. With a
/// crash weight of 0.000001, one in a million crashes there.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Weights(pub [f64; StepKind::BASIC.len()]);

impl Default for Weights {
    /// Mostly steps of the protocol, and a fault now and then.
    fn default() -> Self {
        Self(StepKind::BASIC.map(|kind| match kind {
            StepKind::Deliver | StepKind::Choose => 10.0,
            StepKind::Timeout | StepKind::Restart | StepKind::Resume | StepKind::Heal | StepKind::Tick => 2.0,
            _ => 1.0,
        }))
    }
}

/// A quantity of a run that can be estimated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quantity {
    /// How many steps it has.
    Steps,
    /// How many of them are of one kind.
    Actions(StepKind),
    /// An observable of the protocol, by its index.
    Observable(usize),
    /// Whether a property, by its index, is violated, or reached if it is a witness.
    Property(usize),
}

/// The required half-width of a confidence interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Precision {
    /// In the unit of the quantity.
    Absolute(f64),
    /// As a fraction of the mean.
    Relative(f64),
}

/// Why a simulation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stopped {
    /// It took [`WalkSettings::walks_max`] walks.
    Count,
    /// The limit on time was reached.
    Time,
    /// The limit on distinct states was reached.
    States,
    /// The limit on memory was reached.
    Memory,
    /// A walk found a violation.
    Violation,
    /// The estimates were as precise as required.
    Precision,
    /// It was interrupted.
    Interrupted,
}

/// A violation, or a witness, that a walk found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hit {
    /// Which property, by its index.
    pub property_ix: usize,
    /// The number of the walk, from 0.
    pub walk: u64,
    /// The path to it.
    pub path: Path,
}

/// What was covered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Covered {
    /// Distinct states.
    pub states: u64,
    /// Whether `states` is a lower bound: not all states could be stored, or several processes took the walks.
    pub states_are_more: bool,
    /// Distinct local transitions: node, its local state, and the event.
    pub local_transitions: u64,
}

/// How much the last walks added.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Freshness {
    /// How many walks these are: the last quarter.
    pub walks: u64,
    /// States that no earlier walk had seen.
    pub states: u64,
    /// Local transitions that no earlier walk had taken.
    pub local_transitions: u64,
}

/// The result of a simulation.
#[derive(Clone, Debug)]
pub struct Simulation {
    /// Why it ended.
    pub stopped: Stopped,
    /// How many walks were taken.
    pub walks: u64,
    /// Walks that ended with only faults enabled.
    pub walks_at_rest: u64,
    /// Walks that were truncated at [`WalkSettings::steps_max`].
    pub walks_cut: u64,
    /// Walks that were ended because they did nothing new any more.
    pub walks_repeating: u64,
    /// Steps of all walks together.
    pub steps: u64,
    /// Steps of the longest walk.
    pub steps_max: u32,
    /// Steps, indexed like [`StepKind::BASIC`].
    pub actions: [u64; StepKind::BASIC.len()],
    /// What was covered.
    pub covered: Covered,
    /// How much the last walks added.
    pub fresh: Freshness,
    /// Number of walks with a finding, indexed by property.
    pub met: Vec<u64>,
    /// Number of walks that evaluated each property. A truncated walk does not evaluate deadlock properties. Liveness
    /// is evaluated [on request](super::WalkPlan::judging), by a walk that comes to rest or repeats a state.
    pub evaluated: Vec<u64>,
    /// The findings in walk order: the first of each property, and further violations up to a limit.
    pub meetings: Vec<Hit>,
    /// The bound of probabilistic concurrency testing, if that is the strategy.
    pub bound: Option<Bound>,
    /// Indexed like [`WalkSettings::quantities`]. `None` if no walk has a value, as for a property that was never
    /// evaluated.
    pub estimates: Vec<Option<Estimate>>,
    /// Microseconds from start to end.
    pub elapsed_us: u64,
}

impl Simulation {
    /// The first finding of a property.
    pub fn first(&self, property_ix: usize) -> Option<&Hit> {
        self.meetings.iter().find(|hit| hit.property_ix == property_ix)
    }
}

/// Follows a simulation while it runs, and may interrupt it.
pub trait Progress: Sync {
    /// Called after each round.
    fn tick(&self, walks: u64, steps: u64, covered: Covered);

    /// Whether to end the run now.
    fn interrupted(&self) -> bool {
        false
    }
}

impl Progress for crate::engine::Silent {
    fn tick(&self, _: u64, _: u64, _: Covered) {}
}
