//! The growth of `check --grow`: from one instance to larger ones, and from small ones up to it where it does not hold.
//!
//! Say that five servers with a crash are too many for `progress`, and that the default is three. `agreement` grows from five
//! servers and a crash. `progress` starts again with three servers and no crash, and grows at most to the given instance.

use super::candidate::Candidate;
use super::origin::Origin;
use super::scheduler::{Growth, Guide, Split, Step};
use super::smaller::{Observer, WITHOUT_FAULTS, grow_up_to};
use super::workers::grow;
use crate::run::trial::{Division, RunLimits};

/// How many steps an instance grows, unless the user says otherwise.
pub(crate) const STEPS_DEFAULT: u8 = 3;
/// Smaller instances get at least the work of the growth divided by this.
const SMALLER_DIVISOR: u64 = 4;

/// Grows an origin by at most `steps_max` steps. It is the first origin of the result.
pub(crate) fn grow_outward<'a>(
    origin: &Origin<'a>,
    steps_max: u8,
    work: u64,
    run: RunLimits<'_>,
    division: Division<'a>,
    observer: Observer<'_>,
) -> Growth<'a> {
    let mut growth = Growth::divided(division, Split::Steps);
    let mut guide = Outward { steps_max: steps_max.into(), observer };
    growth.add(origin.clone(), &guide);
    grow(&mut growth, work, run, &mut guide);

    let smaller_work = work.saturating_sub(growth.work).max(work / SMALLER_DIVISOR);
    grow_up_to(&mut growth, origin, &WITHOUT_FAULTS, smaller_work, run, guide.observer);
    growth.describe_unsearched(work, run);
    growth
}

struct Outward<'o> {
    steps_max: usize,
    observer: Observer<'o>,
}

impl Guide for Outward<'_> {
    fn distance(&self, step: &Step<'_>) -> Option<i32> {
        // A reader first wants to know what each setting does alone.
        let is_combined = step.earlier.iter().any(|earlier| earlier.axis() != step.change.axis());
        let delay = if step.earlier.is_empty() { 0 } else { 3 + i32::from(is_combined) };
        (step.earlier.len() < self.steps_max && step.change.is_growth()).then(|| step.change.distance() + delay)
    }

    fn waiting(&mut self, growth: &Growth<'_>, candidate: &Candidate) {
        (self.observer)(growth, candidate);
    }
}
