//! How do random walks use their share of the work?
//!
//! Most walks are [`Bursts`] on the steps of nodes. The others are [mixed walks](WalkStrategy::Mixed) of the whole
//! system, which are slower but have every fault, time, and every kind of property. Each kind is a *series*. It walks in
//! a *subsystem*, a system with only the open properties, and takes whole *batches* while it has credit.
//!
//! Take a share of 60,000 steps of the full search, beside other searches. The bursts get 50,000, and take batches of
//! 16, 16, 32, 64, ... walks. The mixed walks get 10,000, and begin with 2 walks. If these have 200 steps each, they cost
//! 80,002. So that series is in debt, and pauses until later shares have paid for them.
//!
//! Walks are numbered, and their findings count only after a batch, shortest first. So the result does not depend on
//! threads. Walks prove nothing, and each finding is [confirmed](Task::confirm) before it counts.

use std::ops::Range;

use parking_lot::Mutex;
use quorate_proof::proof::Reduction;
use quorate_proof::proof::reduced::{Bursts, Cache, Reduced};
use quorate_search::engine::{
    Activity, Attempt, Decisions, Ended, Method, Path, Phase, Silent, Stage, Statistics, StopReason,
};
use quorate_search::simulate::{WalkPlan, WalkSettings, WalkStrategy};
use quorate_system::parallel;
use quorate_system::running;
use quorate_system::sort::Arrange;
use quorate_system::system::PropertySet;

use super::subsystem::PropertySubsystem;
use super::task::{ConfirmedPaths, Task};

/// The walks of a full batch of bursts.
const BURSTS_PER_BATCH: u64 = 1 << 8;
/// The walks of a full batch of mixed walks.
const MIXED_PER_BATCH: u64 = 1 << 5;
/// Beside other searches the first batch is smaller by this factor, because a full one takes seconds in Python.
const FIRST_BATCH_DIVISOR: u64 = 16;
/// The length of the longest mixed walk.
const MIXED_STEPS_MAX: u32 = 200;
/// The work of a step of a mixed walk, in steps of the full search.
const MIXED_STEP_WORK: u64 = 200;
/// The work of a step of a burst, in steps of the full search.
const BURST_STEP_WORK: u64 = 3;
/// With so many nodes, what a condition reads of them hardly recurs in a burst. About every other step then calls it.
const MANY_NODES: usize = 10;
/// A new node state costs about this many calls of the model.
const VALUE_CALLS: u64 = 4;
/// Where bursts apply, mixed walks get the work divided by this.
const MIXED_DIVISOR: u64 = 6;
/// Walks fill tables without end, so they start again with empty ones at this size, or at an eighth of the memory.
const TABLE_BYTES_MAX: u64 = 512 << 20;
/// The bytes of tables for each node state. Bursts estimate their size so, because that does not depend on threads.
const VALUE_BYTES: u64 = 2 << 10;
/// The steps of walks alone, if there is no limit on states or time.
const STEPS_BY_DEFAULT: u64 = 20_000_000;
/// The first share of walks alone.
const ALONE_FIRST_WORK: u64 = 1 << 18;
/// How often the share of walks alone doubles.
const ALONE_DOUBLINGS_MAX: u32 = 8;

/// Looks for the findings of a check by walks alone.
pub(super) fn explore(task: &Task<'_>) -> Decisions {
    task.progress().phase(Phase::Walks);
    let mut walking = Walking::alone(task);

    let limits = task.settings().limits;
    let steps_max = match (limits.states, limits.time) {
        (Some(steps), _) => steps,
        (None, Some(_)) => u64::MAX,
        (None, None) => STEPS_BY_DEFAULT,
    };
    let ended = parallel::with_threads(task.settings().threads, || walking.work_to_the_end(steps_max));

    let attempt = walking.attempt().filter(|_| ended != Ended::Stopped);
    let mut decisions = walking.result(ended, task.all_properties());
    decisions.add_attempts(Vec::from_iter(attempt));
    decisions
}

/// The walks of a check.
pub(super) struct Walking<'a> {
    task: &'a Task<'a>,
    /// The properties that bursts can evaluate, which are the properties that the reduced search can decide.
    burst_properties: PropertySet,
    bursts: WalkSeries,
    mixed: WalkSeries,
    found: ConfirmedPaths,
    /// `generated` counts the walks and the steps of both series.
    statistics: Statistics,
    /// Once set, no more walks are taken.
    is_stopped: bool,
    /// The size at which a series drops its tables, unless the limit on memory demands less.
    table_bytes_max: u64,
    /// The message of the panic that has stopped the walks.
    panic: Option<String>,
    /// The first batch of each series is a full one divided by this.
    first_batch_divisor: u64,
}

impl<'a> Walking<'a> {
    /// Walks that share the work with other searches.
    pub(super) fn beside(task: &'a Task<'a>) -> Self {
        Self { first_batch_divisor: FIRST_BATCH_DIVISOR, ..Self::alone(task) }
    }

    /// Walks that are the only search of the check.
    fn alone(task: &'a Task<'a>) -> Self {
        Self {
            task,
            burst_properties: task.decidable(&Reduced).unwrap_or_default().without(Reduced.only_proves(task.system())),
            bursts: WalkSeries::default(),
            mixed: WalkSeries::default(),
            found: ConfirmedPaths::default(),
            statistics: Statistics::default(),
            is_stopped: false,
            table_bytes_max: TABLE_BYTES_MAX,
            panic: None,
            first_batch_divisor: 1,
        }
    }

    /// The properties with a confirmed finding.
    pub(super) fn found(&self) -> PropertySet {
        self.found.properties()
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.is_stopped
    }

    /// Keeps the tables of the walks small from now on.
    pub(super) fn save_memory(&mut self) {
        self.table_bytes_max = TABLE_BYTES_MAX / 8;
    }

    /// Ends the walks, and frees their memory. Their findings and counts stay.
    pub(super) fn stop(&mut self) {
        for series in [&mut self.bursts, &mut self.mixed] {
            *series = WalkSeries { walk_count: series.walk_count, ..WalkSeries::default() };
        }
        self.is_stopped = true;
    }

    /// Spends a share of work on findings of the `wanted` properties. A panic of the protocol stops the walks.
    pub(super) fn work(&mut self, work: u64, wanted: PropertySet) {
        let task = self.task;
        let outcome = task.in_time(|| running::caught(|| self.walk(work, wanted)));

        // If a limit has cancelled the walks, the caller notices that limit itself.
        if let Ok(Err(panic)) = outcome {
            self.panic = Some(panic);
            self.stop();
        }
    }

    /// Works in growing shares, until the findings suffice, a limit is reached, or the protocol panics.
    fn work_to_the_end(&mut self, steps_max: u64) -> Ended {
        let task = self.task;
        let mut doublings = 0;

        loop {
            self.work(ALONE_FIRST_WORK << doublings, task.all_properties());
            doublings = ALONE_DOUBLINGS_MAX.min(doublings + 1);

            let time = task.check_time();
            if task.has_found_enough(self.found()) || self.found() == task.all_properties() {
                return Ended::Stopped;
            }
            if let Err(reason) = time {
                return Ended::Cut(reason);
            }
            if self.is_stopped {
                return Ended::Cut(StopReason::Refused);
            }
            if self.statistics.generated >= steps_max {
                return Ended::Cut(StopReason::States);
            }
        }
    }

    /// Credits the work to the two series, and lets each walk until it must pause. A series keeps its subsystem for the
    /// next batch only while the tables have room.
    fn walk(&mut self, work: u64, wanted: PropertySet) {
        let mixed_work = if self.burst_properties.is_empty() { work } else { work / MIXED_DIVISOR };
        self.bursts.credit += (work - mixed_work) as i64;
        self.mixed.credit += mixed_work as i64;

        while let Some(open) = self.next_targets(wanted.intersection(self.burst_properties), self.bursts.credit) {
            let subsystem = self.bursts.take_subsystem(self.task, open, Method::Reduced);
            let has_room = self.walk_in_bursts(&subsystem, wanted);
            self.bursts.subsystem = has_room.then_some((subsystem, open));
        }

        while let Some(open) = self.next_targets(wanted, self.mixed.credit) {
            let subsystem = self.mixed.take_subsystem(self.task, open, Method::Walks);
            self.walk_mixed(&subsystem, open);

            let bytes = subsystem.system().internals().usage.table_bytes();
            self.note_bytes(bytes);
            self.mixed.subsystem = self.has_room(0, bytes).then_some((subsystem, open));
        }
    }

    /// The `wanted` properties that have no finding yet. Returns `None` if a series with this credit must pause: no such
    /// property or no credit is left, a limit is reached, or the check has found enough.
    fn next_targets(&self, wanted: PropertySet, credit: i64) -> Option<PropertySet> {
        let open = wanted.without(self.found());
        let has_steps_left = self.task.settings().limits.states.is_none_or(|limit| self.statistics.generated < limit);
        let check_continues =
            has_steps_left && self.task.check_time().is_ok() && !self.task.has_found_enough(self.found());

        (credit > 0 && !self.is_stopped && check_continues && !open.is_empty()).then_some(open)
    }

    /// Records the size of the tables of a series in the peak of memory.
    fn note_bytes(&mut self, bytes: usize) {
        self.statistics.peak_bytes = self.statistics.peak_bytes.max(bytes as u64);
    }

    /// Whether tables with this many node states and histories, and this many bytes, may grow further. The bytes may be
    /// twice the limit, so that in bursts the count usually decides, which does not depend on threads.
    fn has_room(&self, value_count: u64, bytes: usize) -> bool {
        let limit = match self.task.settings().limits.memory_bytes {
            Some(memory_bytes) => self.table_bytes_max.min(memory_bytes / 8),
            None => self.table_bytes_max,
        };
        value_count * VALUE_BYTES <= limit && bytes as u64 <= 2 * limit
    }

    /// Takes batches of bursts until they must pause or have found something. Returns whether the subsystem's tables have
    /// room for more.
    fn walk_in_bursts(&mut self, subsystem: &PropertySubsystem, wanted: PropertySet) -> bool {
        let system = subsystem.system();
        let nodes = system.internals().views.nodes().expect("the whole system has nodes");

        self.bursts.caches.resize_with(parallel::thread_count(), Cache::default);
        let lanes: Vec<_> =
            self.bursts.caches.drain(..).map(|cache| Mutex::new(Bursts::new(system, &*nodes, cache))).collect();

        let found_before = self.found();
        let open = subsystem.own(wanted.intersection(self.burst_properties).without(found_before));
        while self.found() == found_before && self.next_targets(wanted, self.bursts.credit).is_some() {
            let values_before = nodes.value_count();
            let first_walk = self.bursts.walk_count;
            let walk_count = self.bursts.next_batch_size(BURSTS_PER_BATCH, self.first_batch_divisor);

            let batch = take_bursts(&lanes, first_walk..first_walk + walk_count, open);
            let steps: u64 = batch.iter().map(|lane| lane.steps).sum();
            let bytes = system.internals().usage.table_bytes() + batch.iter().map(|lane| lane.bytes).sum::<usize>();
            self.confirm_bursts(subsystem, &batch);

            let has_slow_conditions = nodes.node_count() >= MANY_NODES && system.internals().work.condition_work() > 0;
            let step_work = if has_slow_conditions { nodes.call_work() / 2 } else { BURST_STEP_WORK };
            let new_values_work = (nodes.value_count() - values_before) * VALUE_CALLS * nodes.call_work();
            let work = steps * step_work + new_values_work;
            self.bursts.spend(walk_count, work);
            self.count_batch(walk_count, steps, work);

            self.note_bytes(bytes);
            if !self.has_room(nodes.value_count(), bytes) {
                return false;
            }
        }

        self.bursts.caches = lanes.into_iter().map(|lane| lane.into_inner().into_cache()).collect();
        true
    }

    /// Confirms the findings of a batch of bursts, shortest first. The order does not depend on the number of lanes.
    fn confirm_bursts(&mut self, subsystem: &PropertySubsystem, batch: &[LaneOutcome]) {
        let mut findings: Vec<_> = batch.iter().flat_map(|lane| &lane.findings).collect();
        findings.arrange_by_key(|finding| (finding.path.steps.len(), finding.walk_number, finding.own_ix));

        for finding in findings {
            self.confirm_if_new(subsystem, finding.own_ix, &finding.path);
        }
    }

    /// Records a finding if it is real, and its property has none yet. `own_ix` is an index of the subsystem.
    fn confirm_if_new(&mut self, subsystem: &PropertySubsystem, own_ix: usize, path: &Path) {
        if !subsystem.own(self.found()).contains(own_ix) {
            self.task.confirm(subsystem, own_ix, path, &mut self.found);
        }
    }

    /// Takes one batch of mixed walks, and confirms its findings of the `open` properties, shortest first.
    fn walk_mixed(&mut self, subsystem: &PropertySubsystem, open: PropertySet) {
        let system = subsystem.system();
        let walk_count = self.mixed.next_batch_size(MIXED_PER_BATCH, self.first_batch_divisor);
        let code_work_before = system.internals().work.code_work();

        let settings = WalkSettings {
            threads: self.task.settings().threads,
            strategy: WalkStrategy::Mixed,
            steps_max: MIXED_STEPS_MAX,
            first_walk: self.mixed.walk_count,
            walks_max: walk_count,
            stop_at_violation: false,
            states_max: 0,
            ..WalkSettings::default()
        };
        let own = subsystem.own(open);
        #[allow(clippy::disallowed_methods, reason = "these walks are part of the search")]
        let mut walked = WalkPlan::new(&settings).judging(own, self.task.settings().fairness).take(system, &Silent);

        walked.meetings.arrange_by_key(|hit| hit.path.steps.len());
        for hit in walked.meetings.iter().filter(|hit| own.contains(hit.property_ix)) {
            self.confirm_if_new(subsystem, hit.property_ix, &hit.path);
        }

        // The work of a step already includes calls of compiled code, so the calls count only if they cost more.
        let code_work = system.internals().work.code_work() - code_work_before;
        let work = (walked.steps * MIXED_STEP_WORK).max(code_work);
        self.mixed.spend(walk_count, work);
        self.count_batch(walk_count, walked.steps, work);
    }

    /// Counts a batch, and reports the progress. A walk counts as one more step, so that walks without steps end too.
    fn count_batch(&mut self, walk_count: u64, steps: u64, work: u64) {
        self.statistics.generated += walk_count + steps;
        self.task.progress().worked(walk_count + work);

        let statistics = self.statistics.clone();
        self.task.show_activity(Activity { method: Method::Walks, stage: Stage::Searching, statistics, queued: 0 });
    }

    /// What the walks have tried for the properties without a finding. `None` if no walk was taken, and none panicked.
    pub(super) fn attempt(&self) -> Option<Attempt> {
        if let Some(panic) = &self.panic {
            return Some(Attempt::GaveUp { search: Method::Walks, reason: format!("the protocol panics: {panic}") });
        }

        let general_walks = self.mixed.walk_count;
        let walks = self.bursts.walk_count + general_walks;
        (walks > 0).then_some(Attempt::Walked { walks, general_walks })
    }

    /// The result of the walks for the `decided` properties.
    pub(super) fn result(self, ended: Ended, decided: PropertySet) -> Decisions {
        self.task.result(Method::Walks, ended, self.statistics, decided, &self.found)
    }
}

/// The walks of one kind.
#[derive(Default)]
struct WalkSeries {
    /// The subsystem of the last batch, and the properties that it was built for.
    subsystem: Option<(PropertySubsystem, PropertySet)>,
    /// For bursts, indexed by thread: tables that are valid only for that subsystem.
    caches: Vec<Cache>,
    /// The walks so far, and so the number of the next one.
    walk_count: u64,
    /// The work that is left of its shares. It is negative while the series is in debt.
    credit: i64,
}

impl WalkSeries {
    /// Takes the subsystem of the last batch if it was built for the `open` properties, and otherwise builds a new one.
    /// A property that is no longer open may need facts of the history, which would only slow the walks.
    fn take_subsystem(&mut self, task: &Task<'_>, open: PropertySet, method: Method) -> PropertySubsystem {
        if let Some((subsystem, built_for)) = self.subsystem.take()
            && built_for == open
        {
            return subsystem;
        }

        self.caches.clear();
        task.subsystem(open, method)
    }

    /// The walks of the next batch: as many as all earlier batches had, between the first size and `full_size`.
    fn next_batch_size(&self, full_size: u64, first_batch_divisor: u64) -> u64 {
        self.walk_count.clamp(full_size / first_batch_divisor, full_size)
    }

    /// Pays for a batch. Each walk costs one more step, so that walks without steps use up the credit too.
    fn spend(&mut self, walk_count: u64, work: u64) {
        self.walk_count += walk_count;
        self.credit -= (walk_count + work) as i64;
    }
}

/// What one *lane*, the bursts of one thread, has done in a batch.
struct LaneOutcome {
    steps: u64,
    findings: Vec<BurstFinding>,
    /// The size of the lane's tables after the batch.
    bytes: usize,
}

/// A finding of a burst, which is not yet confirmed.
struct BurstFinding {
    walk_number: u64,
    /// The index of the property in the subsystem.
    own_ix: usize,
    path: Path,
}

/// Takes the bursts with these numbers in parallel. Of `n` lanes, each takes every `n`th number, so each burst is taken
/// once. `open` has the indices of the subsystem.
fn take_bursts(lanes: &[Mutex<Bursts<'_>>], numbers: Range<u64>, open: PropertySet) -> Vec<LaneOutcome> {
    parallel::map(lanes.iter().enumerate(), |(lane_ix, lane)| {
        let mut bursts = lane.lock();
        let mut steps = 0;
        let mut findings = Vec::new();

        for walk_number in (numbers.start + lane_ix as u64..numbers.end).step_by(lanes.len()) {
            let (step_count, paths) = bursts.walk(walk_number, open);
            steps += step_count;
            findings.extend(paths.into_iter().map(|(own_ix, path)| BurstFinding { walk_number, own_ix, path }));
        }
        LaneOutcome { steps, findings, bytes: bursts.bytes() }
    })
}
