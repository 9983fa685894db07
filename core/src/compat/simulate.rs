//! The released settings of walks. Newer strategies are depths of PCT that no walk can have.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::engine::Limits;
use crate::simulate::{Hit, Precision, Progress, Quantity, Simulation, WalkPlan, WalkSettings, WalkStrategy, Weights};
use crate::system::{Explain, FairnessOverride, PropertySet};

/// The former name of [`Hit`].
#[deprecated(note = "use `Hit`")]
pub type Meeting = Hit;

/// The settings of a simulation.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The seed. A walk is determined by the seed and its number.
    pub seed: u64,
    /// Threads, at least 1. The result does not depend on their number.
    pub threads: usize,
    /// How steps are chosen.
    pub strategy: Strategy,
    /// Step limit of one walk. A longer walk is truncated.
    pub steps_max: u32,
    /// Number of the first walk; those before it are not taken. With [`Coverage`](Strategy::Coverage), which learns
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

impl Default for Settings {
    fn default() -> Self {
        WalkSettings::default().into()
    }
}

/// How steps are chosen.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Strategy {
    /// Every possible step is equally likely.
    Uniform,
    /// First the kind of the action, by weight, then a step of that kind, by the odds that the protocol gives.
    Weighted(Weights),
    /// Probabilistic concurrency testing; [`Bound`](crate::simulate::Bound) gives the probability of finding a bug.
    Pct {
        /// The number of ordering constraints of the bugs to look for; at least 1.
        depth: u32,
    },
    /// Prefers local transitions that were seldom taken.
    Coverage,
}

impl Strategy {
    /// One step of one node, and then what it causes among some of the nodes; and so on. It finds bugs that need
    /// several rounds of a protocol.
    ///
    /// This and [`MIXED`](Self::MIXED) are depths that no walk can have, because a new variant would break programs that
    /// match on a strategy.
    pub const BURSTS: Self = Self::Pct { depth: u32::MAX };
    /// Each walk draws its strategy: bursts for half of them, and otherwise uniform, weighted, or PCT.
    pub const MIXED: Self = Self::Pct { depth: u32::MAX - 1 };

    /// The keyword used in reports.
    pub fn word(&self) -> &'static str {
        WalkStrategy::from(self).word()
    }
}

#[doc(hidden)]
impl From<&Strategy> for WalkStrategy {
    fn from(strategy: &Strategy) -> Self {
        match *strategy {
            Strategy::BURSTS => Self::Bursts,
            Strategy::MIXED => Self::Mixed,
            Strategy::Uniform => Self::Uniform,
            Strategy::Weighted(weights) => Self::Weighted(weights),
            Strategy::Pct { depth } => Self::Pct { depth },
            Strategy::Coverage => Self::Coverage,
        }
    }
}

#[doc(hidden)]
impl From<&Settings> for WalkSettings {
    fn from(settings: &Settings) -> Self {
        Self {
            strategy: (&settings.strategy).into(),
            quantities: settings.quantities.clone(),
            seed: settings.seed,
            threads: settings.threads,
            steps_max: settings.steps_max,
            first_walk: settings.first_walk,
            walks_max: settings.walks_max,
            time_max: settings.time_max,
            stop_at_violation: settings.stop_at_violation,
            walk_on: settings.walk_on,
            precision: settings.precision,
            states_max: settings.states_max,
        }
    }
}

#[doc(hidden)]
impl From<WalkSettings> for Settings {
    fn from(settings: WalkSettings) -> Self {
        Self {
            strategy: match settings.strategy {
                WalkStrategy::Bursts => Strategy::BURSTS,
                WalkStrategy::Mixed => Strategy::MIXED,
                WalkStrategy::Uniform => Strategy::Uniform,
                WalkStrategy::Weighted(weights) => Strategy::Weighted(weights),
                WalkStrategy::Pct { depth } => Strategy::Pct { depth },
                WalkStrategy::Coverage => Strategy::Coverage,
            },
            quantities: settings.quantities,
            seed: settings.seed,
            threads: settings.threads,
            steps_max: settings.steps_max,
            first_walk: settings.first_walk,
            walks_max: settings.walks_max,
            time_max: settings.time_max,
            stop_at_violation: settings.stop_at_violation,
            walk_on: settings.walk_on,
            precision: settings.precision,
            states_max: settings.states_max,
        }
    }
}

/// Takes random walks through `system`.
///
/// A violation that no walk found may still exist, however many walks there were.
///
/// # Panics
/// If the threads cannot be started.
pub fn simulate(system: &dyn Explain, settings: &Settings, progress: &dyn Progress) -> Simulation {
    simulate_within(system, settings, Limits::default(), progress)
}

/// [`simulate`] within the limits on states and memory. Depth and time are limited by `settings`.
#[doc(hidden)]
pub fn simulate_within(
    system: &dyn Explain,
    settings: &Settings,
    limits: Limits,
    progress: &dyn Progress,
) -> Simulation {
    Walks::new(settings).within(limits).take(system, progress)
}

/// A simulation with more options than its [`Settings`] have.
#[derive(Clone, Copy, Debug)]
pub struct Walks<'a> {
    settings: &'a Settings,
    limits: Limits,
    judged: PropertySet,
    fairness: FairnessOverride,
}

impl<'a> Walks<'a> {
    /// The walks of [`simulate`].
    pub fn new(settings: &'a Settings) -> Self {
        Self { settings, limits: Limits::default(), judged: PropertySet::EMPTY, fairness: FairnessOverride::default() }
    }

    /// Sets the limits on states and memory. Depth and time are limited by the settings.
    #[must_use]
    pub fn within(self, limits: Limits) -> Self {
        Self { limits, ..self }
    }

    /// Also evaluates these liveness properties: where fairness lets a walk stop, and on the loop when it repeats a
    /// state. Deadlock properties among them are also evaluated where only idle steps are left.
    #[must_use]
    pub fn judging(self, properties: PropertySet, fairness: FairnessOverride) -> Self {
        Self { judged: properties, fairness, ..self }
    }

    /// Takes the walks.
    ///
    /// # Panics
    /// If the threads cannot be started.
    #[allow(clippy::disallowed_methods, reason = "the caller asks for this search")]
    pub fn take(self, system: &dyn Explain, progress: &dyn Progress) -> Simulation {
        let settings = WalkSettings::from(self.settings);
        WalkPlan::new(&settings).within(self.limits).judging(self.judged, self.fairness).take(system, progress)
    }
}
