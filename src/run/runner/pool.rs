//! Runs the turns of a schedule, each on a thread, and abandons those that are stuck in a handler.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use super::board::Board;
use super::events::{EventListener, Results};
use super::interrupt::Hurry;
use super::job::Job;
use super::schedule::{Schedule, Turn};
use crate::engine::{Statistics, StopReason};
use crate::exit::Exit;
use crate::memory::Usage;
use crate::run::check::abandoned;
use crate::run::result::{CheckConclusion, CheckResult};

/// The interval between tick events.
const TICK: Duration = Duration::from_millis(100);
/// How long to wait for interrupted searches before printing a note.
const PATIENCE: Duration = Duration::from_secs(1);

#[derive(Clone, Copy)]
pub(super) struct Pool<'a> {
    pub(super) jobs: &'a [Job<'a>],
    pub(super) board: &'a Board<'a>,
    pub(super) hurry: Option<&'a Hurry>,
    pub(super) deadline: Option<Instant>,
    pub(super) check: &'a (dyn Fn(&Turn) -> CheckResult + Sync),
}

impl Pool<'_> {
    /// Returns the results in the order of the jobs.
    pub(super) fn run(self, mut schedule: Schedule, listen: EventListener<'_>) -> Vec<CheckResult> {
        let board = self.board;
        let mut results = Results::new(board, listen);
        let (sender, receiver) = channel();
        // Both are by job. A check that waits for another turn may never get one, so its last result is kept.
        let mut running = BTreeMap::new();
        let mut provisional = BTreeMap::new();
        let mut has_abandoned = false;
        let mut asked_to_end = None;
        std::thread::scope(|scope| {
            loop {
                while let Some(turn) = schedule.next(self.time_left()) {
                    // A thread for each of thousands of checks would outlast the limit by seconds.
                    if !turn.is_repeated && self.time_left() == Some(Duration::ZERO) {
                        let check = self.jobs[turn.job_ix].check.clone();
                        let checked = CheckResult { check, conclusion: CheckConclusion::OutOfTime };
                        schedule.close();
                        results.announce(&checked);
                        results.add(turn.job_ix, checked);
                        continue;
                    }

                    let sender = sender.clone();
                    running.insert(turn.job_ix, turn);
                    scope.spawn(move || {
                        drop(sender.send((turn.job_ix, catch_unwind(AssertUnwindSafe(|| self.take(&turn))))));
                    });
                }
                if running.is_empty() {
                    break;
                }
                if let Ok((ix, taken)) = receiver.recv_timeout(TICK) {
                    let (checked, elapsed, lacked_memory) = taken.unwrap_or_else(|panic| resume_unwind(panic));
                    // An abandoned check may return after all.
                    let Some(turn) = running.remove(&ix) else { continue };
                    let is_repeated = schedule.end(&turn, elapsed, lacked_memory);
                    if !provisional.get(&ix).is_some_and(has_failed) && (!is_repeated || has_failed(&checked)) {
                        results.announce(&checked);
                    }
                    let checked = better(checked, provisional.remove(&ix));
                    if is_repeated {
                        provisional.insert(ix, checked);
                    } else {
                        results.add(ix, checked);
                    }
                    continue;
                }
                results.tick();
                let is_asked = board.is_interrupted() && self.hurry.is_some();
                if is_asked && asked_to_end.get_or_insert_with(Instant::now).elapsed() >= PATIENCE {
                    board.note_waiting();
                }
                for (ix, statistics, sentence) in self.overdue(&running) {
                    running.remove(&ix);
                    schedule.close();
                    has_abandoned = true;
                    let Job { check, entry, .. } = &self.jobs[ix];
                    let cut = if board.is_interrupted() { StopReason::Interrupted } else { StopReason::Time };
                    let checked = board
                        .replayed(ix)
                        .unwrap_or_else(|| abandoned(check.clone(), *entry, statistics, cut, sentence));
                    results.add(ix, better(checked, provisional.remove(&ix)));
                }
            }
            provisional.into_iter().for_each(|(ix, checked)| results.add(ix, checked));
            results.finish(has_abandoned)
        })
    }

    fn time_left(self) -> Option<Duration> {
        self.deadline.map(|deadline| deadline.saturating_duration_since(Instant::now()))
    }

    /// The result of a turn, its time, and whether more memory might change the result.
    fn take(self, turn: &Turn) -> (CheckResult, Duration, bool) {
        let started = Instant::now();
        let usage = Usage::from_now();
        let mut checked = (self.check)(turn);
        let lacked_memory = usage.was_short() || checked.outcome().is_some_and(|it| it.is_cut_by(StopReason::Memory));
        // Reports and their commands have the limits that the user has given.
        let own = self.jobs[turn.job_ix].check.limits;
        checked.check.limits.time = own.time;
        checked.check.limits.memory_bytes = own.memory_bytes.or(checked.check.limits.memory_bytes);
        (checked, started.elapsed(), lacked_memory)
    }

    /// The checks to abandon, with their statistics and why they did not finish.
    fn overdue(self, running: &BTreeMap<usize, Turn>) -> Vec<(usize, Statistics, Option<String>)> {
        let stuck = self.board.stuck();
        let Some(hurry) = self.hurry else { return Vec::new() };
        if hurry.is_asked() {
            let sentence =
                |ix: usize| stuck.iter().find(|stuck| stuck.check_ix == ix).map(|stuck| stuck.sentence.clone());
            return running.keys().filter_map(|ix| Some((*ix, self.board.last(*ix)?, sentence(*ix)))).collect();
        }
        let over = stuck.into_iter().filter(|stuck| stuck.is_over && running.contains_key(&stuck.check_ix));
        over.map(|stuck| (stuck.check_ix, stuck.statistics, Some(stuck.sentence))).collect()
    }
}

fn has_failed(checked: &CheckResult) -> bool {
    checked.exit() == Exit::Differs
}

/// The result of the last turn, unless that has ended before it found the failure of an earlier one.
fn better(last: CheckResult, earlier: Option<CheckResult>) -> CheckResult {
    let is_unfinished = matches!(last.exit(), Exit::Undecided | Exit::Interrupted);
    earlier.filter(|earlier| is_unfinished && has_failed(earlier)).unwrap_or(last)
}
