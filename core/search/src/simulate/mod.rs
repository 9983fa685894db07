//! Simulation by random walks.
//!
//! A [`WalkPlan`] takes random walks through the states of a system, for systems that are too large to be searched
//! completely. It reports the violations and witnesses that the walks found, how much they covered and whether they
//! still find new states, and on request it estimates quantities of a run. **It never reports that a property holds.**
//!
//! Walk `i` of seed `s` is always the same walk. It has its own stream of random numbers (`rng`), the order of
//! transitions does not depend on when they were first seen, and a walk learns only from earlier *rounds*, never from
//! concurrent walks. So the same seed and version give the same report, byte for byte, for any number of threads. A run
//! that stops at the first violation reports that of the lowest-numbered walk.
//!
//! A walk is *at rest* if only faults are enabled. It ends there, or takes a fault and continues, since a crash may
//! make other steps possible again: some bugs need a late one. How often it continues depends on the strategy;
//! [`Weights`] has the rule.
//!
//! | file | contains |
//! |---|---|
//! | `settings` | the settings of a simulation, and its result |
//! | `strategy` | how a step is chosen: uniform, weighted, by priority, by coverage |
//! | `priority` | PCT, and its bound |
//! | `burst` | walks in bursts |
//! | `course` | a single walk |
//! | `novelty` | whether it only repeats a round |
//! | `endless` | deadlocks and liveness on a walk |
//! | `coverage` | the states and local transitions that were seen |
//! | `rounds` | parallel walks, and how their results are combined |
//! | `tally` | walks in several processes, and how their results are combined |
//! | `estimate` | mean, quantiles and probability, with intervals |

mod burst;
mod course;
mod coverage;
mod endless;
mod estimate;
mod novelty;
mod priority;
mod rounds;
mod settings;
mod strategy;
pub mod tally;
#[cfg(test)]
mod tests;

pub use burst::Burst;
pub use endless::Endless;
pub use estimate::{Estimate, Interval, Quantile};
pub use priority::Bound;
pub use quorate_system::rng::WalkRng;
pub use rounds::WalkPlan;
pub use settings::{
    Covered, Freshness, Hit, Precision, Progress, Quantity, Simulation, Stopped, WalkSettings, WalkStrategy, Weights,
};
