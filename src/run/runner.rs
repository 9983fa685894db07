//! Runs checks: small ones in parallel with a thread each, large ones one after the other with all threads.
//!
//! Under a limit on the total time, waiting checks overtake long ones on a further thread. Stopping the long ones instead
//! would lose their work, and they may still end in time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::Scope;
use std::time::{Duration, Instant};

use super::board::{Board, Job};
use super::census::CensusOf;
use super::checked::{CheckConclusion, CheckResult};
use super::confirm::witnesses::excuse_ruled_out;
use super::interrupt::{Hurry, Interrupt, Until};
use super::memory::memory_share;
use super::restrictions::undecidable;
use super::search::{self, Hardware, Policy, RunOptions, search_with};
use super::untested::Repetition;
use crate::engine::{Allowance, Limits, Method, Paths, Progress, Statistics, StopReason, StopWhen};
use crate::project::{CheckPlan, ModelOptions};
use crate::spec::{CheckRequest, Profile, Size};
use crate::{cancel, running};

/// The interval between tick events.
const TICK: Duration = Duration::from_millis(100);

/// How long to wait for interrupted searches before printing a note.
const PATIENCE: Duration = Duration::from_secs(1);

/// Checks are overtaken when none has ended for one part in so many of the time that is left.
const OVERTAKING_DIVISOR: u32 = 5;

/// What a [`Runner`] reports while it runs.
#[derive(Clone, Copy)]
pub(crate) enum RunEvent<'a> {
    /// Time has passed.
    Tick,
    /// A remark for the user.
    Note(&'a str),
    /// A check has ended just now.
    Ended(&'a CheckResult),
    /// The same once more, in the order of the jobs.
    Finished(&'a CheckResult),
    /// All checks have ended, some of them in a handler that does not return. The run cannot return either, so the
    /// listener must end the process. Only the command line abandons checks.
    Abandoned(&'a [CheckResult]),
}

/// Receives the updates of a run, on the thread that started it.
pub(crate) type EventListener<'l> = &'l mut dyn FnMut(RunEvent<'_>, &Board<'_>);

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
        Self::for_profile(&plan.profile, plan.model.as_ref(), plan.are_properties_named())
    }

    /// `model` is set for a check without a spec.
    pub(crate) fn for_profile(profile: &Profile, model: Option<&ModelOptions>, are_properties_named: bool) -> Self {
        let runner = Self::default().threads(profile.threads).total_time(profile.time_in_all);
        let policy = Policy { method: Method::Auto, census: CensusOf::Limited, falsifies: true };
        let runner = Self { finds_unused: true, policy, ..runner };
        let Some(model) = model else { return runner };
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

    /// Also asks whether the invariants that hold could fail.
    #[cfg(feature = "explorer")]
    pub(crate) fn falsifying(self) -> Self {
        Self { policy: Policy { falsifies: true, ..self.policy }, ..self }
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

    /// The threads, the memory and the disk.
    pub(crate) fn allowance(self) -> Allowance<'a> {
        Allowance { threads: self.options.threads, memory_bytes: self.memory_bytes, disk: self.hardware.disk }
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

    fn has_time(self) -> bool {
        self.deadline.is_none_or(|deadline| Instant::now() < deadline)
    }

    /// Runs one check on this thread, which only `progress` can interrupt. A panic fails only this check.
    pub(crate) fn check_one(self, job: &Job<'_>, progress: &dyn Progress) -> CheckResult {
        let (Self { options, hardware, .. }, entry) = (self, job.entry);
        if !self.has_time() {
            return CheckResult { check: job.check.clone(), conclusion: CheckConclusion::OutOfTime };
        }
        let check = CheckRequest { limits: self.limits(job.check.limits), ..job.check.clone() };
        let deadline = cancel::deadline(Instant::now(), check.limits.time);
        let run = || {
            let mut checked =
                search_with(check.clone(), entry, options, self.policy, job.checkpoints.clone(), hardware, progress);
            let progress = &Until::new(progress, deadline);
            if self.finds_unused {
                let (limits, started) = (self.limits(check.limits), Instant::now());
                let repetition = Repetition { entry, threads: options.threads, limits, hardware, progress };
                if cancel::within(deadline, || repetition.warn_of_unused(&mut checked)).is_err()
                    || progress.interrupted()
                {
                    checked.doubt_deviations();
                }
                if let CheckConclusion::Searched(outcome) = &mut checked.conclusion {
                    outcome.decisions.first_mut().statistics.elapsed_us += started.elapsed().as_micros() as u64;
                }
                checked.apply_hints(entry, job.named);
                // At the deadline, the witnesses stay missing.
                let _ = cancel::within(deadline, || excuse_ruled_out(&mut checked, entry, job.named, progress));
                checked.warn_without_property(entry, job.named);
                // A repetition that was stopped finds nothing.
                checked.compare_with_not_tested(!progress.interrupted());
            }
            self.requires_tests.into_iter().for_each(|are_named| checked.require_tests(are_named));
            checked
        };
        let caught = running::attempt(|| undecidable(&check, entry, job.named).unwrap_or_else(run));
        caught.unwrap_or_else(|panic| CheckResult { check, conclusion: CheckConclusion::of_breakdown(panic) })
    }

    /// Runs the checks, and returns their results in order.
    pub(crate) fn check_all(self, jobs: &[Job<'_>], listen: EventListener<'_>) -> Vec<CheckResult> {
        let (small, large): (Vec<usize>, Vec<usize>) =
            (0..jobs.len()).partition(|ix| jobs[*ix].check.size == Size::Small);
        let beside = if self.hardware.link.is_some() { 1 } else { self.options.threads.min(small.len()) };
        let board = &Board::new(jobs, self.interrupt);
        let groups = [(small, beside), (large, 1)].map(|(job_ixs, workers)| Group {
            runner: self.divided(workers),
            jobs,
            board,
            job_ixs,
            next: AtomicUsize::new(0),
            overtaken: Mutex::default(),
            workers,
        });
        let mut results = Results { board, listen, ordered: Vec::new(), early: BTreeMap::new() };
        std::thread::scope(|scope| {
            if groups.iter().fold(0, |abandoned, group| abandoned + group.run(scope, &mut results)) > 0 {
                (results.listen)(RunEvent::Abandoned(&results.ordered), board);
            }
        });
        results.ordered
    }

    /// The checks to abandon, with their statistics and why they did not finish.
    fn overdue(self, board: &Board<'_>, running: &BTreeSet<usize>) -> Vec<(usize, Statistics, Option<String>)> {
        let stuck = board.stuck();
        let Some(hurry) = self.hurry else { return Vec::new() };
        if hurry.is_asked() {
            let sentence =
                |ix: usize| stuck.iter().find(|stuck| stuck.check_ix == ix).map(|stuck| stuck.sentence.clone());
            return running.iter().filter_map(|ix| Some((*ix, board.last(*ix)?, sentence(*ix)))).collect();
        }
        let over = stuck.into_iter().filter(|stuck| stuck.is_over && running.contains(&stuck.check_ix));
        over.map(|stuck| (stuck.check_ix, stuck.statistics, Some(stuck.sentence))).collect()
    }
}

/// Passes results on in the order of the jobs.
struct Results<'a, 'l> {
    board: &'a Board<'a>,
    listen: EventListener<'l>,
    ordered: Vec<CheckResult>,
    /// Results that wait for an earlier one.
    early: BTreeMap<usize, CheckResult>,
}

impl Results<'_, '_> {
    fn tick(&mut self) {
        self.board.take_notes().iter().for_each(|note| (self.listen)(RunEvent::Note(note), self.board));
        (self.listen)(RunEvent::Tick, self.board);
    }

    fn add(&mut self, ix: usize, checked: CheckResult) {
        self.board.ended.fetch_add(1, Ordering::Relaxed);
        self.tick();
        (self.listen)(RunEvent::Ended(&checked), self.board);
        self.early.insert(ix, checked);
        while let Some(checked) = self.early.remove(&self.ordered.len()) {
            (self.listen)(RunEvent::Finished(&checked), self.board);
            self.ordered.push(checked);
        }
    }
}

/// Checks that run in parallel.
struct Group<'a> {
    runner: Runner<'a>,
    jobs: &'a [Job<'a>],
    board: &'a Board<'a>,
    job_ixs: Vec<usize>,
    /// The index of the next job.
    next: AtomicUsize,
    /// The jobs whose worker has been replaced, and ends with them.
    overtaken: Mutex<BTreeSet<usize>>,
    workers: usize,
}

impl Group<'_> {
    /// Returns the number of checks that were abandoned.
    fn run<'scope>(&'scope self, scope: &'scope Scope<'scope, '_>, results: &mut Results<'_, '_>) -> usize {
        let (board, (sender, receiver)) = (self.board, channel());
        let worker = || {
            let sender = sender.clone();
            scope.spawn(move || self.work(&sender))
        };
        let mut workers: Vec<_> = (0..self.workers).map(|_| worker()).collect();
        let mut running: BTreeSet<usize> = self.job_ixs.iter().copied().collect();
        let (mut abandoned, mut asked_to_end) = (0, None);
        let mut advanced = Instant::now();
        while !running.is_empty() {
            let at_work = workers.iter().filter(|worker| !worker.is_finished()).count();
            match receiver.recv_timeout(TICK) {
                Ok((ix, checked)) => {
                    if running.remove(&ix) {
                        results.add(ix, checked);
                    }
                    advanced = Instant::now();
                    continue;
                }
                // A worker has panicked, which the scope passes on.
                Err(_) if at_work <= abandoned => break,
                Err(_) => results.tick(),
            }
            if self.overtake(&running, advanced) {
                workers.push(worker());
                advanced = Instant::now();
            }
            let is_asked = board.is_interrupted() && self.runner.hurry.is_some();
            if is_asked && asked_to_end.get_or_insert_with(Instant::now).elapsed() >= PATIENCE {
                board.note_waiting();
            }
            for (ix, statistics, sentence) in self.runner.overdue(board, &running) {
                running.remove(&ix);
                abandoned += 1;
                let Job { check, entry, .. } = &self.jobs[ix];
                let cut = if board.is_interrupted() { StopReason::Interrupted } else { StopReason::Time };
                results.add(ix, search::abandoned(check.clone(), *entry, statistics, cut, sentence));
                workers.push(worker());
            }
        }
        abandoned
    }

    /// Whether to start another worker. `open` has the jobs without a result, and none has ended since `advanced`.
    fn overtake(&self, open: &BTreeSet<usize>, advanced: Instant) -> bool {
        // Other machines take part in one search at a time.
        let Some(deadline) = self.runner.deadline.filter(|_| self.runner.hardware.link.is_none()) else { return false };
        let started_count = self.next.load(Ordering::Relaxed);
        let patience = deadline.saturating_duration_since(advanced) / OVERTAKING_DIVISOR;
        if started_count >= self.job_ixs.len() || advanced.elapsed() < patience || !self.runner.has_time() {
            return false;
        }
        self.job_ixs[..started_count].iter().any(|ix| open.contains(ix) && self.overtaken().insert(*ix))
    }

    fn overtaken(&self) -> MutexGuard<'_, BTreeSet<usize>> {
        self.overtaken.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn work(&self, done: &Sender<(usize, CheckResult)>) {
        while let Some(&ix) = self.job_ixs.get(self.next.fetch_add(1, Ordering::Relaxed)) {
            let job = &self.jobs[ix];
            let checked = self.runner.check_one(job, &self.board.watch(ix, self.runner.limits(job.check.limits).time));
            // The receiver is gone if the check was abandoned.
            let _ = done.send((ix, checked));
            if self.overtaken().contains(&ix) {
                return;
            }
        }
    }
}
