//! Parallel walks, and how their results are combined.
//!
//! Walks are taken in rounds. All walks of a round know what earlier rounds have seen, and nothing of one another.
//! After the round their results are added in the order of their numbers, up to the walk at which the run ends; results
//! of later walks are dropped. So the outcome does not depend on the number of threads.

use std::time::Instant;

use hashbrown::HashSet;
use quorate_system::cancel::{self, Cancelled};
use quorate_system::memory::Meter;
use quorate_system::parallel;
use quorate_system::rng::{PILOTS, WalkRng};
use quorate_system::system::{Explain, FairnessOverride, ObservableKind, PropertySet};
use rustc_hash::FxBuildHasher;

use super::course::{Course, End, PropertyGroups, WalkContext, path};
use super::coverage::Coverage;
use super::estimate::Estimate;
use super::priority::Bound;
use super::settings::{Freshness, Hit, Precision, Progress, Quantity, Simulation, Stopped, WalkSettings, WalkStrategy};
use crate::engine::{Limits, Path};

/// Walks of the first round. Rounds grow with the run: a short run wastes little, and a long one seldom waits for the
/// last walk of a round.
const ROUND_WALKS_MIN: u64 = 16;
const ROUND_WALKS_MAX: u64 = 256;
/// Walks that can continue in a new system do so when their tables have this size. Few later walks would use those entries.
const TABLE_BYTES_MAX: usize = 128 << 20;
/// Uniform walks that measure the expected length of a run.
const PILOT_WALKS: u32 = 16;
/// Violations that are kept with their paths.
pub(super) const VIOLATIONS_MAX: usize = 1_000;
/// Minimum sample size of a precise estimate, because the intervals are large-sample approximations.
const ESTIMATE_WALKS_MIN: u64 = 200;

/// The walks of a simulation: its settings, its limits and what it evaluates.
#[derive(Clone, Copy, Debug)]
pub struct WalkPlan<'a> {
    settings: &'a WalkSettings,
    limits: Limits,
    spare_bytes: u64,
    /// Whether the caller continues in a new system after [`Stopped::Memory`].
    can_continue: bool,
    /// Whether a walk [avoids repeating itself](super::novelty).
    seeks_novelty: bool,
    judged: PropertySet,
    fairness: FairnessOverride,
}

impl<'a> WalkPlan<'a> {
    /// Walks without limits, which evaluate no liveness.
    pub fn new(settings: &'a WalkSettings) -> Self {
        Self {
            settings,
            limits: Limits::default(),
            spare_bytes: 0,
            can_continue: false,
            // The other strategies promise a distribution of the steps, and an estimate needs whole runs.
            seeks_novelty: settings.strategy == WalkStrategy::Mixed && settings.quantities.is_empty(),
            judged: PropertySet::EMPTY,
            fairness: FairnessOverride::default(),
        }
    }

    /// Sets the limits on states and memory. Depth and time are limited by the settings.
    #[must_use]
    pub fn within(self, limits: Limits) -> Self {
        Self { limits, ..self }
    }

    /// Ends the run after the round that fills half of the memory, or makes the tables large. The caller can continue in a
    /// new system. Only the whole limit ends a round early.
    #[must_use]
    pub fn until_half_of_memory(self) -> Self {
        let half = self.limits.memory_bytes.map(|bytes| bytes / 2);
        Self {
            limits: Limits { memory_bytes: half, ..self.limits },
            spare_bytes: half.unwrap_or(0),
            can_continue: true,
            ..self
        }
    }

    /// Also evaluates these liveness properties: where fairness lets a walk stop, and on the loop when it repeats a
    /// state. Deadlock properties among them are also evaluated where only idle steps are left.
    #[must_use]
    pub fn judging(self, properties: PropertySet, fairness: FairnessOverride) -> Self {
        Self { judged: properties, fairness, ..self }
    }

    /// Lets each walk follow its strategy, even where it does nothing new.
    pub(super) fn with_repeated_rounds(self) -> Self {
        Self { seeks_novelty: false, ..self }
    }

    /// Takes the walks.
    ///
    /// # Panics
    /// If the threads cannot be started.
    pub fn take(self, system: &dyn Explain, progress: &dyn Progress) -> Simulation {
        parallel::with_threads(self.settings.threads, || Run::new(system, self).finish(progress))
    }

    /// Repeats walks, to get the paths of findings that are given as property and walk. `None` if a walk lacks its
    /// finding.
    pub(super) fn repeat(self, system: &dyn Explain, findings: &[(usize, u64)]) -> Option<Vec<Hit>> {
        // Even the pilot walks may have been too large for the memory.
        if findings.is_empty() {
            return Some(Vec::new());
        }
        let mut run = Run::new(system, self.within(Limits::default()));
        run.steps_expected = run.measure_length()?;
        let repeat = |&(property_ix, walk): &(usize, u64)| {
            let rng = WalkRng::of(self.settings.seed, walk);
            let course = run.context().walk(rng.clone());
            let (_, length, ending) = course.met.iter().find(|(ix, ..)| *ix == property_ix)?;
            Some(Hit { property_ix, walk, path: path(system, rng, &course.steps[..*length as usize], *ending) })
        };
        findings.iter().map(repeat).collect()
    }
}

struct Run<'a> {
    system: &'a dyn Explain,
    settings: &'a WalkSettings,
    limits: Limits,
    fairness: FairnessOverride,
    memory: Meter,
    spare_bytes: u64,
    can_continue: bool,
    seeks_novelty: bool,
    groups: PropertyGroups,
    started: Instant,
    steps_expected: u32,
    seen: Coverage,
    threads: HashSet<u32, FxBuildHasher>,
    /// New states and local transitions of each walk.
    fresh: Vec<(u32, u32)>,
    /// By quantity: its value in each walk that has one.
    values: Vec<Vec<f64>>,
    result: Simulation,
}

impl<'a> Run<'a> {
    fn new(system: &'a dyn Explain, plan: WalkPlan<'a>) -> Self {
        let WalkPlan { settings, limits, spare_bytes, can_continue, seeks_novelty, judged, fairness } = plan;
        let result = Simulation {
            stopped: Stopped::Count,
            walks: 0,
            walks_at_rest: 0,
            walks_cut: 0,
            walks_repeating: 0,
            steps: 0,
            steps_max: 0,
            actions: Default::default(),
            covered: Default::default(),
            fresh: Freshness::default(),
            met: vec![0; system.properties().len()],
            evaluated: vec![0; system.properties().len()],
            meetings: Vec::new(),
            bound: None,
            estimates: Vec::new(),
            elapsed_us: 0,
        };
        Self {
            system,
            settings,
            limits,
            fairness,
            memory: Meter::start(limits.memory_bytes),
            spare_bytes,
            can_continue,
            seeks_novelty,
            groups: PropertyGroups::of(system, judged),
            started: Instant::now(),
            steps_expected: settings.steps_max,
            seen: Coverage::default(),
            threads: HashSet::default(),
            fresh: Vec::new(),
            values: vec![Vec::new(); settings.quantities.len()],
            result,
        }
    }

    /// The expected length of a run: that of the longest pilot walk, if the strategy needs one. `None` if the memory is full.
    fn measure_length(&self) -> Option<u32> {
        if !matches!(self.settings.strategy, WalkStrategy::Pct { .. } | WalkStrategy::Mixed) {
            return Some(self.settings.steps_max);
        }
        let settings =
            WalkSettings { strategy: WalkStrategy::Uniform, quantities: Vec::new(), ..self.settings.clone() };
        let context = WalkContext { settings: &settings, ..self.context() };
        let pilots =
            parallel::map(0..PILOT_WALKS, |ix| context.walk(WalkRng::of(settings.seed, PILOTS + u64::from(ix))));
        let longest = pilots.iter().map(|course| course.steps.len() as u32).fold(1, u32::max);
        pilots.iter().all(|course| course.end != End::Abandoned).then_some(longest)
    }

    fn context(&self) -> WalkContext<'_> {
        WalkContext {
            system: self.system,
            settings: self.settings,
            groups: self.groups,
            seen: &self.seen,
            steps_expected: self.steps_expected,
            seeks_novelty: self.seeks_novelty,
            fairness: self.fairness,
            memory: &self.memory,
            spare_bytes: self.spare_bytes,
        }
    }

    fn go(&mut self, progress: &dyn Progress) -> Stopped {
        if self.settings.time_max.is_some_and(|time_max| time_max.is_zero()) {
            return Stopped::Time;
        }
        let deadline = cancel::deadline(self.started, self.settings.time_max);
        let stopped = |cancelled| match cancelled {
            Cancelled::Deadline => Stopped::Time,
            Cancelled::Signal => Stopped::Interrupted,
            Cancelled::Memory => Stopped::Memory,
        };
        self.steps_expected = match cancel::within(deadline, || self.measure_length()) {
            Ok(Some(length)) => length,
            Ok(None) => return Stopped::Memory,
            Err(cancelled) => return stopped(cancelled),
        };
        loop {
            let first = self.result.walks;
            let left = self.settings.walks_max.saturating_sub(first);
            let count = left.min((first / 4).clamp(ROUND_WALKS_MIN, ROUND_WALKS_MAX));
            if count == 0 {
                return Stopped::Count;
            }
            let context = self.context();
            let walk = |ix| context.walk(WalkRng::of(self.settings.seed, self.settings.first_walk + ix));
            let round = parallel::map(0..count as usize, |ix| cancel::within(deadline, || walk(first + ix as u64)));
            for course in round {
                let violated = match course {
                    Ok(Course { end: End::Abandoned, .. }) => return Stopped::Memory,
                    Ok(course) => self.record(course),
                    Err(cancelled) => return stopped(cancelled),
                };
                if violated && self.settings.stop_at_violation {
                    return Stopped::Violation;
                }
            }
            progress.tick(self.result.walks, self.result.steps, self.seen.covered());
            if progress.interrupted() {
                return Stopped::Interrupted;
            }
            if self.is_precise() {
                return Stopped::Precision;
            }
            if let Some(limit) = self.limit() {
                return limit;
            }
        }
    }

    /// The limit that was reached, if there is one.
    fn limit(&self) -> Option<Stopped> {
        if self.limits.states.is_some_and(|most| self.seen.covered().states > most) {
            Some(Stopped::States)
        } else if self.memory.is_exhausted() || self.limits.memory_bytes.is_some_and(|most| self.bytes() as u64 > most)
        {
            Some(Stopped::Memory)
        } else if self.settings.time_max.is_some_and(|most| self.started.elapsed() > most) {
            Some(Stopped::Time)
        } else {
            self.should_start_afresh().then_some(Stopped::Memory)
        }
    }

    /// Whether the walks that are left should get empty tables. These must have served enough walks to be worth filling.
    fn should_start_afresh(&self) -> bool {
        let is_midway = (ROUND_WALKS_MAX..self.settings.walks_max).contains(&self.result.walks);
        self.can_continue && is_midway && self.system.internals().usage.table_bytes() > TABLE_BYTES_MAX
    }

    /// A lower bound on the memory used, in bytes.
    fn bytes(&self) -> usize {
        let of_path = |path: &Path| path.states.iter().map(|state| size_of_val(&**state)).sum::<usize>();
        let paths: usize = self.result.meetings.iter().map(|hit| of_path(&hit.path)).sum();
        let values = self.result.walks as usize * size_of::<f64>() * (1 + self.values.len());
        self.system.internals().usage.table_bytes() + self.seen.bytes() + paths + values
    }

    /// Adds the results of a walk, and returns whether it found a violation.
    fn record(&mut self, course: Course) -> bool {
        let walk = self.settings.first_walk + self.result.walks;
        let mut violated = false;
        for &(property_ix, length, ending) in &course.met {
            self.result.met[property_ix] += 1;
            let is_violation = self.groups.is_violation(property_ix);
            violated |= is_violation;
            let is_first = self.result.met[property_ix] == 1;
            if is_first || (is_violation && self.result.meetings.len() < VIOLATIONS_MAX) {
                let rng = WalkRng::of(self.settings.seed, walk);
                let path = path(self.system, rng, &course.steps[..length as usize], ending);
                self.result.meetings.push(Hit { property_ix, walk, path });
            }
        }
        course.evaluated.iter().for_each(|property_ix| self.result.evaluated[property_ix] += 1);
        let result = &mut self.result;
        result.walks += 1;
        result.walks_at_rest += u64::from(course.end == End::AtRest);
        result.walks_cut += u64::from(course.end == End::Cut);
        result.walks_repeating += u64::from(course.end == End::Repeating);
        result.steps += course.steps.len() as u64;
        result.steps_max = result.steps_max.max(course.steps.len() as u32);
        result.actions.iter_mut().zip(course.actions).for_each(|(sum, count)| *sum += count);
        self.values.iter_mut().zip(&course.values).for_each(|(values, value)| values.extend(value));
        self.threads.extend(course.threads);
        // A limit on distinct states is reached only if they are all counted.
        let states_max = self.limits.states.map_or(0, |most| (most as usize).saturating_add(1));
        self.fresh.push(self.seen.absorb(course.seen, self.settings.states_max.max(states_max)));
        violated
    }

    fn estimates(&self) -> Vec<Option<Estimate>> {
        let estimate = |(quantity, values): (&Quantity, &Vec<f64>)| match *quantity {
            Quantity::Property(_) => Estimate::of(values, true),
            Quantity::Observable(ix) => Estimate::of(
                values,
                self.system.report_internals().measures.observables()[ix].kind == ObservableKind::Flag,
            ),
            Quantity::Steps | Quantity::Actions(_) => Estimate::of_count(values),
        };
        self.settings.quantities.iter().zip(&self.values).map(estimate).collect()
    }

    fn is_precise(&self) -> bool {
        let Some(precision) = self.settings.precision else { return false };
        if self.result.walks < ESTIMATE_WALKS_MIN {
            return false;
        }
        let is_precise = |(estimate, values): (Option<Estimate>, &Vec<f64>)| {
            estimate.is_some_and(|estimate| {
                let half_width = estimate.half_width();
                let is_narrow = match precision {
                    Precision::Absolute(most) => half_width <= most,
                    Precision::Relative(most) => half_width <= most * estimate.mean.abs(),
                };
                is_narrow && estimate.runs >= ESTIMATE_WALKS_MIN && estimate.is_settled(values)
            })
        };
        // Skip quantities that no walk can evaluate. They never become precise.
        let mut estimable = self.estimates().into_iter().zip(&self.values).zip(&self.settings.quantities);
        let mut estimable = estimable.by_ref().filter(|(_, quantity)| self.groups.can_estimate(**quantity)).peekable();
        estimable.peek().is_some() && estimable.all(|(estimate, _)| is_precise(estimate))
    }

    fn finish(mut self, progress: &dyn Progress) -> Simulation {
        self.result.stopped = self.go(progress);
        self.result.covered = self.seen.covered();
        let last = &self.fresh[self.fresh.len() - self.fresh.len().div_ceil(4)..];
        self.result.fresh = Freshness {
            walks: last.len() as u64,
            states: last.iter().map(|(states, _)| u64::from(*states)).sum(),
            local_transitions: last.iter().map(|(_, taken)| u64::from(*taken)).sum(),
        };
        if let WalkStrategy::Pct { depth } = &self.settings.strategy {
            self.result.bound = Some(Bound::new(self.threads.len() as u32, self.steps_expected, *depth));
        }
        self.result.estimates = self.estimates();
        self.result.elapsed_us = self.started.elapsed().as_micros() as u64;
        self.result
    }
}
