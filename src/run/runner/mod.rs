//! Runs checks. `schedule` decides when each gets how much time and memory, and `pool` has the threads.

mod events;
mod pool;
mod schedule;

use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

pub(crate) use self::events::{EventListener, RunEvent};
use self::pool::Pool;
use self::schedule::{Schedule, Turn};
use super::board::{Board, Job};
use super::census::CensusOf;
use super::checked::{CheckConclusion, CheckResult};
use super::confirm::witnesses::excuse_ruled_out;
use super::growth::Means;
use super::growth::partial::with_partial_results;
use super::interrupt::{Hurry, Interrupt, Until};
use super::memory::memory_share;
use super::remedies::remedies;
use super::restrictions::undecidable;
use super::search::{Hardware, Policy, RunOptions, search_with};
use super::untested::Repetition;
use crate::engine::{Allowance, Limits, Method, Paths, Progress, StopWhen};
use crate::memory::{Ceiling, Usage};
use crate::project::{CheckPlan, ModelOptions};
use crate::spec::{CheckRequest, Profile};
use crate::{cancel, running};

/// Each thread has buffers of its own. So beyond two, a check gets one for each so many bytes of its memory.
const THREAD_BYTES: u64 = 64 << 20;

/// How checks are run. By default they use all cores and three quarters of the free memory, and trace violations.
#[derive(Clone, Copy)]
#[must_use]
pub struct Runner<'a> {
    options: RunOptions,
    policy: Policy,
    /// Whether to look for deviations and assumptions that have no effect.
    finds_unused: bool,
    /// Set for a check without a spec: whether its properties were selected by name.
    requires_tests: Option<bool>,
    /// Shared by concurrent checks that have no limit of their own.
    memory_bytes: Option<u64>,
    deadline: Option<Instant>,
    hardware: Hardware<'a>,
    interrupt: Interrupt<'a>,
    hurry: Option<&'a Hurry>,
}

impl Default for Runner<'_> {
    fn default() -> Self {
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        let options = RunOptions { threads, paths: Paths::Violations, stop_when: None, audit: false };
        let (finds_unused, requires_tests, deadline, hardware, interrupt, hurry) = Default::default();
        Self {
            options,
            policy: Policy::PLAIN,
            finds_unused,
            requires_tests,
            memory_bytes: Some(memory_share()),
            deadline,
            hardware,
            interrupt,
            hurry,
        }
    }
}

impl<'a> Runner<'a> {
    /// Runs checks as `quorate check` does: by their profile, with the search `auto`, and with warnings about what they do not test.
    pub(crate) fn for_plan(plan: &CheckPlan<'_>) -> Self {
        let runner = Self::for_profile(&plan.profile, plan.model.as_ref(), plan.are_properties_named());
        runner.naming_premises(plan.model.is_some() || plan.is_shown_in_full())
    }

    /// `model` is set for a check without a spec.
    pub(crate) fn for_profile(profile: &Profile, model: Option<&ModelOptions>, are_properties_named: bool) -> Self {
        let runner = Self::default().threads(profile.threads).total_time(profile.time_in_all).like_check();
        let Some(model) = model else { return runner.naming_premises(false) };
        let stop_when = if model.keeps_going() { StopWhen::Never } else { StopWhen::Violated };
        Self { requires_tests: Some(are_properties_named), ..runner.stop_when(stop_when) }
    }

    /// Sets the number of threads, if one is given.
    pub fn threads(mut self, threads: Option<impl Into<usize>>) -> Self {
        self.options.threads = threads.map_or(self.options.threads, Into::into).max(1);
        self
    }

    /// Sets the memory that concurrent checks share, if it is given.
    pub fn memory(self, bytes: Option<u64>) -> Self {
        Self { memory_bytes: bytes.or(self.memory_bytes), ..self }
    }

    /// Limits the time of all checks together, from now.
    pub fn total_time(self, time: Option<Duration>) -> Self {
        Self { deadline: time.and_then(|time| Instant::now().checked_add(time)), ..self }
    }

    /// Chooses which findings get a trace.
    pub fn paths(self, paths: Paths) -> Self {
        Self { options: RunOptions { paths, ..self.options }, ..self }
    }

    /// Overrides when a search may stop early.
    pub fn stop_when(self, stop_when: StopWhen) -> Self {
        Self { options: RunOptions { stop_when: Some(stop_when), ..self.options }, ..self }
    }

    /// Whether to audit the protocol's code after each search.
    pub fn audit(self, audit: bool) -> Self {
        Self { options: RunOptions { audit, ..self.options }, ..self }
    }

    /// Gives each check a [census](crate::run::Checked::census), also one that reaches no limit.
    pub fn census_of_all(self) -> Self {
        Self { policy: Policy { census: CensusOf::All, ..self.policy }, ..self }
    }

    /// Searches with `auto`, and warns about what a check does not test.
    pub(crate) fn like_check(self) -> Self {
        let policy = Policy {
            method: Method::Auto,
            census: CensusOf::Limited,
            falsifies: true,
            tries_smaller: true,
            ..Policy::PLAIN
        };
        Self { finds_unused: true, policy, ..self }.naming_premises(true)
    }

    fn naming_premises(self, names_premises: bool) -> Self {
        Self { policy: Policy { names_premises, ..self.policy }, ..self }
    }

    /// Whether a check that stops at a violation continues for a small, fixed amount of work.
    #[cfg(feature = "explorer")]
    pub(crate) fn continuing(self, continues: bool) -> Self {
        Self { policy: Policy { continues, ..self.policy }, ..self }
    }

    /// Ends the run early once `flag` is set.
    pub fn interrupted_by(self, flag: &'a AtomicBool) -> Self {
        Self { interrupt: Interrupt(Some(flag)), ..self }
    }

    /// Allows abandoning a handler that does not return.
    pub(crate) fn hurried_by(self, hurry: Option<&'a Hurry>) -> Self {
        Self { hurry, ..self }
    }

    pub(crate) fn hardware(self, hardware: Hardware<'a>) -> Self {
        Self { hardware, ..self }
    }

    pub(crate) fn interrupt(self) -> Interrupt<'a> {
        self.interrupt
    }

    /// When the total time ends.
    pub(crate) fn deadline(self) -> Option<Instant> {
        self.deadline
    }

    /// The threads, the memory and the disk.
    pub(crate) fn allowance(self) -> Allowance<'a> {
        Allowance { threads: self.options.threads, memory_bytes: self.memory_bytes, disk: self.hardware.disk }
    }

    /// What a growth with this much work may use.
    pub(crate) fn means(&self, work: u64) -> Means<'_> {
        let Self { options, memory_bytes, deadline, .. } = *self;
        Means { work, threads: options.threads, memory_bytes, deadline, interrupt: &self.interrupt }
    }

    /// One of `count` equal parts of the threads and the memory.
    pub(crate) fn divided(self, count: usize) -> Self {
        let count = count.max(1);
        self.threads(Some(self.options.threads / count)).memory(self.memory_bytes.map(|all| all / count as u64))
    }

    /// A check's limits, with the default for memory, and capped by the time left in the run.
    pub(super) fn limits(self, limits: Limits) -> Limits {
        let left = self.deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()));
        let memory_bytes = limits.memory_bytes.or(self.memory_bytes);
        Limits { time: limits.time.into_iter().chain(left).min(), memory_bytes, ..limits }
    }

    /// The memory of a run of these jobs: the largest limit that one of them has.
    fn memory_for(self, jobs: &[Job<'_>]) -> Option<u64> {
        jobs.iter().filter_map(|job| self.limits(job.check.limits).memory_bytes).max()
    }

    /// Limits the memory of these jobs together, and of all searches that follow them, until the result is dropped.
    pub(crate) fn ceiling(self, jobs: &[Job<'_>]) -> Option<Ceiling> {
        Ceiling::new(self.memory_for(jobs))
    }

    fn has_time(self) -> bool {
        self.deadline.is_none_or(|deadline| Instant::now() < deadline)
    }

    /// Runs one check on this thread, which only `progress` can interrupt. A panic fails only this check.
    pub(crate) fn check_one(self, job: &Job<'_>, progress: &dyn Progress) -> CheckResult {
        let Self { mut options, hardware, .. } = self;
        let entry = job.entry;
        if !self.has_time() {
            return CheckResult { check: job.check.clone(), conclusion: CheckConclusion::OutOfTime };
        }
        let check = CheckRequest { limits: self.limits(job.check.limits), ..job.check.clone() };
        if let Some(bytes) = check.limits.memory_bytes {
            options.threads = options.threads.min((bytes / THREAD_BYTES).max(2) as usize);
        }
        let deadline = cancel::deadline(Instant::now(), check.limits.time);
        let run = || {
            let usage = Usage::from_now();
            let mut checked =
                search_with(check.clone(), entry, options, self.policy, job.checkpoints.clone(), hardware, progress);
            let progress = &Until::new(progress, deadline);
            if self.finds_unused {
                let limits = self.limits(check.limits);
                let started = Instant::now();
                let repetition = Repetition { entry, threads: options.threads, limits, hardware, progress };
                if cancel::within(deadline, || repetition.warn_of_unused(&mut checked)).is_err()
                    || progress.interrupted()
                {
                    checked.doubt_deviations();
                }
                if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
                    outcome.remedies = remedies(&checked.check, entry, outcome);
                    outcome.decisions.add_time(started.elapsed());
                }
                checked.apply_hints(entry, job.named);
                if self.policy.names_premises {
                    checked.name_premises_of_progress(entry);
                }
                // At the deadline, the witnesses stay missing.
                let _ = cancel::within(deadline, || excuse_ruled_out(&mut checked, entry, job.named, progress));
                checked.warn_without_property(entry, job.named);
                // A repetition that was stopped finds nothing.
                checked.compare_with_not_tested(!progress.interrupted());
            }
            if let Some(are_named) = self.requires_tests {
                checked.warn_of_unbroken(entry);
                checked.require_tests(are_named);
            }
            if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
                outcome.decisions.raise_peak(usage.peak_bytes());
            }
            checked
        };
        let caught = running::attempt(|| undecidable(&check, entry, job.named).unwrap_or_else(run));
        caught.unwrap_or_else(|panic| CheckResult { check, conclusion: CheckConclusion::of_breakdown(panic) })
    }

    /// Runs the checks, and returns their results in order.
    pub(crate) fn check_all(self, jobs: &[Job<'_>], listen: EventListener<'_>) -> Vec<CheckResult> {
        // Other machines take part in one search at a time.
        let lanes_max = if self.hardware.link.is_some() { 1 } else { self.options.threads };
        let checks = jobs.iter().map(|job| (job.check.size, job.check.limits));
        let schedule = Schedule::new(checks, lanes_max, self.memory_for(jobs));
        let board = &Board::new(jobs, self.interrupt);
        let check = |turn: &Turn| {
            let job = jobs[turn.job_ix].for_turn(turn.limits, turn.is_repeated);
            let runner = self.threads(Some(self.options.threads / turn.lane_count));
            let watcher = board.watch(turn.job_ix, turn.patience);
            if self.policy.tries_smaller {
                with_partial_results(&job, &watcher, || runner.check_one(&job, &watcher))
            } else {
                runner.check_one(&job, &watcher)
            }
        };
        Pool { jobs, board, hurry: self.hurry, deadline: self.deadline, check: &check }.run(schedule, listen)
    }
}
