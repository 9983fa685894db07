//! How does one search of a growth keep to its work?
//!
//! A *probe* is a check of some properties of one instance, with an *allowance* of work. Say that it is 8,000,000 steps. The
//! searches report their work as they go, and the first report beyond that sum interrupts them. A probe has one thread, so
//! that happens at the same state on every machine.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use crate::cluster::Entry;
use crate::engine::{Paths, Progress, Statistics, StopWhen};
use crate::project::SelectedProperties;
use crate::run::checked::{CheckConclusion, CheckResult};
use crate::run::search::{Hardware, Policy, RunOptions, search_with};
use crate::running;
use crate::spec::CheckRequest;

/// What `--work 1` stands for, in steps of the full search: about a second of one core.
pub(crate) const WORK_UNIT: u64 = 5_000_000;
/// The work of a growth, unless the user sets it.
pub(crate) const WORK_DEFAULT: u64 = 60 * WORK_UNIT;
/// The work of building a system, which no search reports.
const BUILD_WORK: u64 = WORK_UNIT / 100;

/// What a growth may use.
#[derive(Clone, Copy)]
pub(crate) struct Means<'a> {
    /// In steps of the full search. A probe passes its part only up to its next report.
    pub(crate) work: u64,
    pub(crate) threads: usize,
    pub(crate) memory_bytes: Option<u64>,
    pub(crate) deadline: Option<Instant>,
    /// It is asked only whether the growth is interrupted.
    pub(crate) interrupt: &'a dyn Progress,
}

impl Means<'_> {
    /// Whether the user or the clock has ended the growth.
    pub(crate) fn is_cut(&self) -> bool {
        self.interrupt.interrupted() || self.deadline.is_some_and(|deadline| deadline <= Instant::now())
    }
}

pub(super) struct Probe<'a> {
    /// It selects the properties and the search.
    pub(super) check: CheckRequest,
    pub(super) entry: &'a dyn Entry,
    pub(super) allowance: u64,
}

pub(super) struct ProbeResult {
    pub(super) checked: CheckResult,
    pub(super) work: u64,
    /// Whether it has used up its allowance.
    pub(super) lacks_work: bool,
}

impl Probe<'_> {
    /// Searches until the first violation, the end of the allowance, or until the result `is_unwanted`.
    pub(super) fn run(self, means: &Means<'_>, is_unwanted: &(dyn Fn() -> bool + Sync)) -> ProbeResult {
        let Self { mut check, entry, allowance } = self;
        let time_left = means.deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()));
        check.limits.time = check.limits.time.into_iter().chain(time_left).min();
        check.limits.memory_bytes = check.limits.memory_bytes.or(means.memory_bytes);

        let selected = SelectedProperties::of_check(entry, &check);
        let options =
            RunOptions { threads: 1, paths: Paths::Violations, stop_when: Some(StopWhen::Violated), audit: false };
        let policy = Policy { is_bare: true, ..Policy::PLAIN };
        let meter = WorkMeter { work: AtomicU64::new(0), allowance, is_unwanted };

        let mut checked = running::attempt(|| {
            search_with(check.clone(), &selected, options, policy, None, Hardware::default(), &meter)
        })
        .unwrap_or_else(|panic| CheckResult { check, conclusion: CheckConclusion::of_breakdown(panic) });
        checked.apply_hints(entry, &[]);

        let work = meter.work.into_inner();
        ProbeResult { checked, work: work + BUILD_WORK, lacks_work: work > allowance }
    }
}

struct WorkMeter<'a> {
    work: AtomicU64,
    allowance: u64,
    is_unwanted: &'a (dyn Fn() -> bool + Sync),
}

impl Progress for WorkMeter<'_> {
    fn tick(&self, _: &Statistics, _: u64) {}

    fn worked(&self, work: u64) {
        self.work.fetch_add(work, Ordering::Relaxed);
    }

    fn interrupted(&self) -> bool {
        self.work.load(Ordering::Relaxed) > self.allowance || (self.is_unwanted)()
    }
}
