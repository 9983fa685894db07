//! The growth of `check --grow`: from one instance to larger ones, and from small ones up to it where it does not hold.
//!
//! Say that five servers with a crash are too many for `progress`, and that the default is three. `agreement` grows from five
//! servers and a crash. `progress` starts again with three servers and no crash, and grows at most to the given instance.

use super::candidate::{Candidate, Origin, Start};
use super::chart::{Growth, Guide, Step};
use super::lanes::grow;
use super::neighbours::{Change, value};
use super::point::Point;
use super::probe::Means;
use crate::cluster::{Entry, HANDLERS_BEHAVE, Instance};
use crate::model::{Budget, Domain, FAULTS, ParamValue, Parameter};
use crate::spec::CheckRequest;

/// How many steps an instance grows, unless the user says otherwise.
pub(crate) const STEPS_DEFAULT: u8 = 3;
/// Smaller instances get at least the work of the growth divided by this.
const SMALLER_DIVISOR: u64 = 4;

/// Receives the candidate that is being searched.
type Observer<'o> = &'o mut dyn FnMut(&Growth<'_>, &Candidate);

/// Grows an origin by at most `steps_max` steps. It is the first origin of the result.
pub(crate) fn grow_outward<'a>(
    origin: Origin<'a>,
    steps_max: u8,
    means: &Means<'_>,
    observer: Observer<'_>,
) -> Growth<'a> {
    let given = Origin { check: origin.check.clone(), properties: origin.properties.clone(), ..origin };
    let mut growth = Growth::default();
    let mut guide = Outward { steps_max: steps_max.into(), observer };
    growth.add(origin, &guide);
    grow(&mut growth, means, &mut guide);

    let work = means.work.saturating_sub(growth.work).max(means.work / SMALLER_DIVISOR);
    grow_up_to(&mut growth, &given, &Means { work, ..*means }, guide.observer);
    growth.mark_invalid();
    growth
}

/// Grows those properties of `target` that hold nowhere yet, from smaller instances up to it.
pub(super) fn grow_up_to<'a>(growth: &mut Growth<'a>, target: &Origin<'a>, means: &Means<'_>, observer: Observer<'_>) {
    let Origin { check, entry, .. } = target;
    let parameters = entry.parameters();
    let mut guide = UpTo { target: Point::of(&check.instance, &parameters), parameters, observer };
    let work_max = growth.work.saturating_add(means.work);
    let mut last = check.instance.clone();

    for floor in [Floor::Default, Floor::Least] {
        let mut properties = target.properties.clone();
        properties.retain(|name| !growth.candidates.iter().any(|it| it.holds(name)));
        if properties.is_empty() || properties == [HANDLERS_BEHAVE] && target.properties.len() > 1 || means.is_cut() {
            return;
        }

        let instance = shrunk(&last, *entry, floor);
        if instance != last {
            last = instance.clone();
            let check = CheckRequest { method: check.method, ..target.check_of(&instance) };
            growth.add(Origin { check, entry: *entry, properties, start: Start::Search }, &guide);
            grow(growth, &Means { work: work_max.saturating_sub(growth.work), ..*means }, &mut guide);
        }
    }
}

/// How far a count is lowered.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Floor {
    Default,
    /// To its least value above 0, which often means "without bound".
    Least,
}

/// An instance without faults, and with each count at its floor if the protocol accepts that.
fn shrunk(instance: &Instance, entry: &dyn Entry, floor: Floor) -> Instance {
    let mut small = instance.clone();
    // An unlimited budget has no counter, and so is often the cheaper one.
    for fault in FAULTS.iter().filter(|fault| fault.total(&instance.environment).bound().is_some()) {
        fault.set_total(&mut small.environment, Budget::NEVER);
    }

    // One count may have to be lowered before another can, so each is tried twice.
    let parameters = entry.parameters();
    for parameter in parameters.iter().chain(&parameters) {
        let Domain::Count { default, bounds } = &parameter.domain else { continue };
        let count = ParamValue::Count(1.max(if floor == Floor::Default { *default } else { *bounds.start() }));
        if count < value(&small, parameter) {
            let mut smaller = small.clone();
            smaller.params.insert(parameter.name.to_owned(), count);
            if entry.shape(&smaller).is_ok() {
                small = smaller;
            }
        }
    }
    small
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

struct UpTo<'o> {
    target: Point,
    parameters: Vec<Parameter>,
    observer: Observer<'o>,
}

impl Guide for UpTo<'_> {
    fn distance(&self, step: &Step<'_>) -> Option<i32> {
        let point = Point::of(step.to, &self.parameters);
        let is_larger = step.change.is_growth() || matches!(step.change, Change::Fault { .. });
        (is_larger && point != self.target && self.target.is_at_least(&point)).then(|| step.change.distance())
    }

    fn waiting(&mut self, growth: &Growth<'_>, candidate: &Candidate) {
        (self.observer)(growth, candidate);
    }
}
