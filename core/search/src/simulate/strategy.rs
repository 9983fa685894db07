//! How a step is chosen.

use quorate_system::rng::WalkRng;
use quorate_system::system::{Label, StepKind, Successors};

use super::burst::Bursting;
use super::coverage::Coverage;
use super::priority::Priorities;
use super::settings::{WalkStrategy, Weights};

/// The choices of one walk.
pub(super) enum Chooser<'a> {
    Uniform,
    Weighted(Weights),
    Priority(Priorities),
    /// What earlier rounds have seen.
    Coverage(&'a Coverage),
    Bursts(Bursting),
}

impl<'a> Chooser<'a> {
    /// `steps` is the expected length of a run.
    pub(super) fn new(strategy: &'a WalkStrategy, steps: u32, seen: &'a Coverage, rng: &mut WalkRng) -> Self {
        match strategy {
            WalkStrategy::Bursts => Self::Bursts(Bursting::default()),
            WalkStrategy::Mixed => match rng.below(6) {
                0 => Self::Uniform,
                1 => Self::Weighted(Weights::default()),
                2 => Self::Priority(Priorities::new(2 + rng.below(3) as u32, steps, rng)),
                _ => Self::Bursts(Bursting::default()),
            },
            WalkStrategy::Uniform => Self::Uniform,
            WalkStrategy::Weighted(weights) => Self::Weighted(*weights),
            WalkStrategy::Pct { depth } => Self::Priority(Priorities::new(*depth, steps, rng)),
            WalkStrategy::Coverage => Self::Coverage(seen),
        }
    }

    /// Decides whether a run ends when only faults are enabled. Otherwise it takes one.
    ///
    /// Half of the runs end, or more under the weighted strategy. There the weight of ending is a tenth of a delivery's
    /// (the default weight of a fault), or the total of the enabled faults if that is greater. So a rare fault stays
    /// rare, and no run continues forever on faults alone.
    pub(super) fn ends_at_rest(&self, successors: &Successors, labels: &[Label], rng: &mut WalkRng) -> bool {
        let odds = match self {
            Self::Weighted(weights) => {
                let faults: f64 = classes(weights, successors, labels).iter().sum();
                let end = (weights.0[StepKind::Deliver.basic_ix()] / 10.0).max(faults);
                if faults > 0.0 { end / (end + faults) } else { 1.0 }
            }
            Self::Uniform | Self::Priority(_) | Self::Coverage(_) | Self::Bursts(_) => 0.5,
        };
        rng.unit() < odds
    }

    /// The index of the step to take as step number `step`, from 1; `None` if no step has a weight.
    /// `own` is what this walk has taken itself.
    pub(super) fn choose(
        &mut self,
        step: usize,
        successors: &Successors,
        labels: &[Label],
        own: &Coverage,
        rng: &mut WalkRng,
    ) -> Option<usize> {
        if labels.is_empty() {
            return None;
        }
        match self {
            Self::Uniform => Some(rng.below(labels.len())),
            Self::Weighted(weights) => {
                // Steps without weight never happen: where the others are faults, the run is at rest.
                let has_own = successors.iter().any(|successor| !successor.kind.is_fault());
                let classes = classes(weights, successors, labels);
                let moves = StepKind::BASIC.iter().any(|kind| !kind.is_fault() && classes[kind.basic_ix()] > 0.0);
                if has_own && !moves && self.ends_at_rest(successors, labels, rng) {
                    return None;
                }
                weighted(&classes, successors, labels, rng)
            }
            Self::Bursts(bursting) => Some(bursting.choose(successors, labels, rng)),
            Self::Priority(priorities) => Some(priorities.choose(step, labels, rng)),
            Self::Coverage(seen) => {
                let times = |label: &Label| seen.times_taken(label.local) + own.times_taken(label.local);
                let rare: Vec<f64> = labels.iter().map(|label| 1.0 / (1.0 + times(label) as f64)).collect();
                rng.weighted(&rare)
            }
        }
    }
}

/// The weight of each kind of action that is possible, and 0 for the others.
fn classes(weights: &Weights, successors: &Successors, labels: &[Label]) -> [f64; StepKind::BASIC.len()] {
    let mut classes = [0.0; StepKind::BASIC.len()];
    for (successor, label) in successors.iter().zip(labels) {
        if label.weight > 0.0 {
            classes[successor.kind.basic_ix()] = weights.0[successor.kind.basic_ix()];
        }
    }
    classes
}

/// The kind first: how often a fault occurs does not depend on how many messages are in flight.
fn weighted(classes: &[f64], successors: &Successors, labels: &[Label], rng: &mut WalkRng) -> Option<usize> {
    let kinds: Vec<StepKind> = successors.iter().map(|successor| successor.kind).collect();
    let class = rng.weighted(classes)?;
    let of_class = |(kind, label): (&StepKind, &Label)| if kind.basic_ix() == class { label.weight } else { 0.0 };
    let odds: Vec<f64> = kinds.iter().zip(labels).map(of_class).collect();
    rng.weighted(&odds)
}
