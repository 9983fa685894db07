//! Runs the turns of a schedule, each on a thread. It pauses those that hold up others, and abandons those that are stuck in a handler.

use std::collections::{BTreeMap, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use quorate_core::engine::{Statistics, StopReason};
use quorate_core::exit::Exit;
use quorate_core::memory::Usage;

use super::board::Board;
use super::events::{EventListener, Results};
use super::interrupt::Hurry;
use super::job::Job;
use super::schedule::{Schedule, Turn};
use crate::run::check::abandoned;
use crate::run::result::{CheckConclusion, CheckResult};
use crate::run::trial::WORK_UNIT;

/// The interval between tick events.
const TICK: Duration = Duration::from_millis(100);
/// How long to wait for interrupted searches before printing a note.
const PATIENCE: Duration = Duration::from_secs(1);

/// A check runs for at least this long before it pauses for others.
const BEFORE_PAUSE_MIN: Duration = Duration::from_secs(2);
/// It also gets this much for each unit of work that it has needed the last time. That is enough on a slow machine too.
const BEFORE_PAUSE_PER_UNIT: Duration = Duration::from_secs(3);

/// The turns that have paused, and those that will.
#[derive(Default)]
struct Pauses {
    /// By job: from when on its turn counts as long.
    due: BTreeMap<usize, Instant>,
    /// In the order in which they continue.
    paused: VecDeque<Paused>,
}

#[derive(Clone, Copy)]
struct Paused {
    job_ix: usize,
    /// Whether its search has a limit on states, as a hunt has.
    is_bounded: bool,
}

impl Pauses {
    /// Pauses the long turns for which other checks wait.
    fn pause_long_turns(&mut self, jobs: &[Job<'_>], schedule: &mut Schedule, board: &Board<'_>) {
        let now = Instant::now();
        while let Some(ix) = self.due.iter().find(|(_, due)| **due <= now).map(|(ix, _)| *ix)
            && schedule.pause()
        {
            self.due.remove(&ix);
            self.enqueue(Paused { job_ix: ix, is_bounded: jobs[ix].check.limits.states.is_some() });
            board.set_paused(ix, true);
        }
    }

    /// A turn that continues runs to its end, and nothing says how long a proof takes. So the bounded ones go first.
    fn enqueue(&mut self, turn: Paused) {
        let position = self.paused.partition_point(|earlier| earlier.is_bounded || !turn.is_bounded);
        self.paused.insert(position, turn);
    }

    /// Gives the lanes that no waiting check has taken to the paused turns.
    fn resume_in_free_lanes(&mut self, schedule: &mut Schedule, board: &Board<'_>) {
        while schedule.has_free_lane()
            && let Some(turn) = self.paused.pop_front()
        {
            schedule.resume();
            board.set_paused(turn.job_ix, false);
        }
    }

    /// Forgets a turn that has ended. It may have ended before it noticed its pause, or at a signal.
    fn forget(&mut self, job_ix: usize, schedule: &mut Schedule) {
        self.due.remove(&job_ix);
        if let Some(position) = self.paused.iter().position(|turn| turn.job_ix == job_ix) {
            self.paused.remove(position);
            schedule.resume();
        }
    }
}

#[derive(Clone, Copy)]
pub(super) struct Pool<'a> {
    pub(super) jobs: &'a [Job<'a>],
    pub(super) board: &'a Board<'a>,
    pub(super) hurry: Option<&'a Hurry>,
    pub(super) deadline: Option<Instant>,
    pub(super) may_pause: bool,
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
        let mut pauses = Pauses::default();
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
                    pauses.due.extend(self.start_of_pause(&turn).map(|due| (turn.job_ix, due)));
                    scope.spawn(move || {
                        drop(sender.send((turn.job_ix, catch_unwind(AssertUnwindSafe(|| self.take(&turn))))));
                    });
                }
                pauses.resume_in_free_lanes(&mut schedule, board);
                if running.is_empty() {
                    break;
                }
                if let Ok((ix, taken)) = receiver.recv_timeout(TICK) {
                    let (checked, elapsed, lacked_memory) = taken.unwrap_or_else(|panic| resume_unwind(panic));
                    // An abandoned check may return after all.
                    let Some(turn) = running.remove(&ix) else { continue };
                    pauses.forget(ix, &mut schedule);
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
                pauses.pause_long_turns(self.jobs, &mut schedule, board);
                let is_asked = board.is_interrupted() && self.hurry.is_some();
                if is_asked && asked_to_end.get_or_insert_with(Instant::now).elapsed() >= PATIENCE {
                    board.note_waiting();
                }
                for (ix, statistics, sentence) in self.overdue(&running) {
                    running.remove(&ix);
                    pauses.forget(ix, &mut schedule);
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

    /// When a turn that starts now may pause. `None` if a pause could change its result: it would count against a limit on
    /// time, and real programs have timeouts.
    fn start_of_pause(self, turn: &Turn) -> Option<Instant> {
        let job = &self.jobs[turn.job_ix];
        if !self.may_pause || turn.limits.time.is_some() || job.check.programs.is_some() {
            return None;
        }

        let expected = BEFORE_PAUSE_PER_UNIT.saturating_mul((job.last.work / WORK_UNIT).try_into().ok()?);
        Instant::now().checked_add(expected.saturating_add(BEFORE_PAUSE_MIN))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_paused_hunt_continues_before_the_paused_proofs() {
        let mut pauses = Pauses::default();
        for (job_ix, is_bounded) in [false, false, true, false, true].into_iter().enumerate() {
            pauses.enqueue(Paused { job_ix, is_bounded });
        }
        assert_eq!(Vec::from_iter(pauses.paused.iter().map(|turn| turn.job_ix)), [2, 4, 0, 1, 3]);
    }
}
