//! The settings of a run, and how it starts each of its checks.

use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use quorate_core::engine::{Allowance, Decisions, Limits, Method, Paths, Progress, StopWhen};
use quorate_core::memory::{Ceiling, Usage};
use quorate_core::running;
use quorate_core::settle::Verdicts;

use super::board::Board;
use super::events::EventListener;
use super::history::LastResult;
use super::interrupt::{Hurry, Interrupt};
use super::job::Job;
use super::memory::memory_share;
use super::partial::with_partial_results;
use super::pool::Pool;
use super::schedule::{Schedule, Turn};
use crate::project::{CheckPlan, ModelOptions};
use crate::run::check::{Check, Passes};
use crate::run::result::{CheckConclusion, CheckResult};
use crate::run::search::{Hardware, RunOptions, Search, Tuning};
use crate::run::trial::{Division, RunLimits};
use crate::spec::{CheckRequest, Profile};

/// How checks are run. By default they use all cores and three quarters of the free memory, and trace violations.
#[derive(Clone, Copy)]
#[must_use]
pub struct Runner<'a> {
    options: RunOptions,
    /// The search of a check that names none.
    method: Method,
    tuning: Tuning,
    passes: Passes,
    /// Shared by concurrent checks that have no limit of their own.
    memory_bytes: Option<u64>,
    deadline: Option<Instant>,
    hardware: Hardware<'a>,
    interrupt: Interrupt<'a>,
    hurry: Option<&'a Hurry>,
    division: Division<'a>,
    /// Whether the history of the checks sets their order, and a long one pauses for the others.
    has_quick_first: bool,
}

impl Default for Runner<'_> {
    fn default() -> Self {
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        let options = RunOptions { threads, paths: Paths::Violations, stop_when: None, audit: false };
        Self {
            options,
            method: Method::Full,
            tuning: Tuning::Usual,
            passes: Passes::default(),
            memory_bytes: Some(memory_share()),
            deadline: None,
            hardware: Hardware::default(),
            interrupt: Interrupt::default(),
            hurry: None,
            division: Division::Whole,
            has_quick_first: false,
        }
    }
}

impl<'a> Runner<'a> {
    /// Runs checks as `quorate check` does: by their profile, with the search `auto`, and with warnings about what they do not test.
    pub(crate) fn for_plan(plan: &CheckPlan<'_>) -> Self {
        let mut runner = Self::for_profile(&plan.profile, plan.model.as_ref());
        runner.passes.names_premises |= plan.is_shown_in_full();
        runner
    }

    /// `model` is set for a check without a spec.
    pub fn for_profile(profile: &Profile, model: Option<&ModelOptions>) -> Self {
        let mut runner = Self::default().threads(profile.threads).total_time(profile.time_in_all).like_check();
        runner.passes.names_premises = model.is_some();
        let Some(model) = model else { return runner };

        let stop_when = if model.keeps_going() { StopWhen::Never } else { StopWhen::Violated };
        runner.passes.doubts_unbroken = true;
        runner.stop_when(stop_when)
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

    /// Lets the full search count all states of each check, unless they seem to have no end.
    pub(crate) fn counting(self) -> Self {
        Self { tuning: Tuning::Counting, ..self }
    }

    /// Gives each check a census, also one that reaches no limit.
    pub fn census_of_all(self) -> Self {
        Self { passes: Passes { has_census: true, ..self.passes }, ..self }
    }

    /// Searches with `auto`, and warns about what a check does not test.
    pub(crate) fn like_check(self) -> Self {
        Self {
            method: Method::Auto,
            passes: Passes { explains: true, names_premises: true, ..Passes::default() },
            ..self
        }
    }

    /// Whether a check that stops at a violation continues for a small, fixed amount of work.
    #[cfg(feature = "explorer")]
    pub(crate) fn continuing(self, continues: bool) -> Self {
        Self { passes: Passes { continues, ..self.passes }, ..self }
    }

    /// Starts the checks in the order of their [history](super::history), and lets a long one pause for those that wait.
    #[cfg(feature = "commands")]
    pub(crate) fn quick_results_first(self) -> Self {
        Self { has_quick_first: true, ..self }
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

    /// Makes a comparison, an audit or the deviations one share of their command, or its merge.
    pub(crate) fn dividing(self, division: Division<'a>) -> Self {
        Self { division, ..self }
    }

    pub(crate) fn division(self) -> Division<'a> {
        self.division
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

    /// What the trials of this run may use.
    pub(crate) fn for_trials(&self) -> RunLimits<'_> {
        let Self { options, memory_bytes, deadline, .. } = *self;
        RunLimits { threads: options.threads, memory_bytes, deadline, progress: &self.interrupt }
    }

    /// One of `count` equal parts of the threads and the memory.
    pub(crate) fn divided(self, count: usize) -> Self {
        let count = count.max(1);
        self.threads(Some(self.options.threads / count)).memory(self.memory_bytes.map(|all| all / count as u64))
    }

    /// A check's limits, with the default for memory, and capped by the time left in the run.
    pub(in crate::run) fn limits(self, limits: Limits) -> Limits {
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
    pub fn check_one(self, job: &Job<'_>, progress: &dyn Progress) -> CheckResult {
        self.check_with(job, progress, &drop)
    }

    /// Like [`check_one`](Self::check_one). `on_violation` gets the result so far once a violation has replayed.
    fn check_with(
        self,
        job: &Job<'_>,
        progress: &dyn Progress,
        on_violation: &(dyn Fn(CheckResult) + Sync),
    ) -> CheckResult {
        if !self.has_time() {
            return CheckResult { check: job.check.clone(), conclusion: CheckConclusion::OutOfTime };
        }

        let check = CheckRequest { limits: self.limits(job.check.limits), ..job.check.clone() };
        let search = Search {
            default_method: self.method,
            tuning: self.tuning,
            checkpoints: job.checkpoints.clone(),
            hardware: self.hardware,
            ..Search::new(&check, job.entry, self.options.within_memory(check.limits.memory_bytes), progress)
        };
        let usage = Usage::from_now();
        let ended = running::attempt(|| Check { search, passes: self.passes, named: job.named, on_violation }.run());

        let mut checked =
            ended.unwrap_or_else(|panic| CheckResult { check, conclusion: CheckConclusion::of_breakdown(panic) });
        if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
            outcome.decisions.raise_peak(usage.peak_bytes());
        }
        checked
    }

    /// Runs the checks, and returns their results in order.
    pub(crate) fn check_all(self, jobs: &[Job<'_>], listen: EventListener<'_>) -> Vec<CheckResult> {
        // Other machines take part in one search at a time.
        let lanes_max = if self.hardware.link.is_some() { 1 } else { self.options.threads };
        // Under a limit on the total time, another order would decide other checks. All get a short turn first anyway.
        let has_quick_first = self.has_quick_first && self.deadline.is_none();
        let last = |job: &Job<'_>| if has_quick_first { job.last } else { LastResult::default() };

        let checks = jobs.iter().map(|job| (job.check.size, job.check.limits, last(job)));
        let schedule = Schedule::new(checks, lanes_max, self.memory_for(jobs));
        let board = &Board::new(jobs, self.interrupt);
        let check = |turn: &Turn| {
            let job = jobs[turn.job_ix].for_turn(turn.limits, turn.is_repeated);
            let runner = self.threads(Some(self.options.threads / turn.lane_count));
            let watcher = board.watch(turn.job_ix, turn.patience);
            let run = || runner.check_with(&job, &watcher, &|checked| watcher.keep_violation(checked));

            let mut checked = if self.passes.explains {
                with_partial_results(&job, &watcher, runner.for_trials(), run)
            } else {
                run()
            };
            deduct_pause(&mut checked, watcher.paused_time());
            checked
        };

        let may_pause = has_quick_first && self.hardware.link.is_none();
        Pool { jobs, board, hurry: self.hurry, deadline: self.deadline, may_pause, check: &check }.run(schedule, listen)
    }
}

/// Takes the time in which a check has waited for others out of its result.
fn deduct_pause(checked: &mut CheckResult, pause: Duration) {
    if let CheckConclusion::Searched(outcome) = &mut checked.conclusion
        && !pause.is_zero()
    {
        let mut decisions = Decisions::clone(&outcome.decisions);
        let elapsed_us = &mut decisions.first_mut().statistics.elapsed_us;
        *elapsed_us = elapsed_us.saturating_sub(pause.as_micros() as u64);

        #[expect(clippy::disallowed_methods, reason = "only their time changes")]
        let verdicts = Verdicts::restored(decisions);
        outcome.decisions = verdicts;
    }
}
