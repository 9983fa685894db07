//! Which check runs next, and with how much time and memory.
//!
//! There is one queue. Small checks run side by side, and divide the threads and the memory. Larger ones run alone. A
//! check returns to the queue if its turn was too small, so neither threads nor other checks change its verdict:
//!
//! - If it lacked memory beside others, it runs again alone.
//! - Under a limit on the total time, each check first gets a short turn. Those that need more then get equal shares of
//!   what is left, and finally what the others have not used.
//!
//! A check starts again in each turn, unless it has checkpoints. Suspending it would keep its memory from the others.
//!
//! Within a round, the [history](super::history) sets the order. A small check that turns out to be long can also *pause* after
//! a few seconds, when it has little memory yet. It gives its lane to those that wait, and continues after them.

use std::collections::BTreeSet;
use std::time::Duration;

use quorate_core::engine::Limits;

use super::history::LastResult;
use crate::spec::Size;

/// Checks run side by side only if each gets this much memory.
const LANE_BYTES_MIN: u64 = 64 << 20;
/// One check may pause for each such part of the memory.
const PAUSED_BYTES: u64 = 256 << 20;
/// A first turn is this fraction of an equal share, within these bounds.
const FIRST_TURN_DIVISOR: u32 = 8;
const FIRST_TURN_MIN: Duration = Duration::from_secs(1);
const FIRST_TURN_MAX: Duration = Duration::from_secs(10);
/// A handler that does not return may hold up the queue for this fraction of the time that is left.
const PATIENCE_DIVISOR: u32 = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Round {
    Short,
    EqualShares,
    Rest,
}

/// A check in the queue, which is ordered by these fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Waiting {
    round: Round,
    is_alone: bool,
    /// Those that failed the last time come first, and then the cheap ones.
    has_not_failed: bool,
    last_work: u64,
    job_ix: usize,
    /// The time that was not enough for it.
    spent: Duration,
    is_repeated: bool,
}

/// The waiting checks, with indexes, so that choosing a turn need not scan them.
#[derive(Default)]
struct Queue {
    ordered: BTreeSet<Waiting>,
    /// Those that have had a turn, by the time that was not enough.
    repeated: BTreeSet<(Duration, Waiting)>,
    /// By round, and then by whether they run alone.
    counts: [[usize; 2]; 3],
}

impl Queue {
    fn insert(&mut self, waiting: Waiting) {
        self.ordered.insert(waiting);
        self.counts[waiting.round as usize][usize::from(waiting.is_alone)] += 1;
        if waiting.is_repeated {
            self.repeated.insert((waiting.spent, waiting));
        }
    }

    fn remove(&mut self, waiting: Waiting) {
        self.ordered.remove(&waiting);
        self.counts[waiting.round as usize][usize::from(waiting.is_alone)] -= 1;
        self.repeated.remove(&(waiting.spent, waiting));
    }

    /// Removes the checks that would get no more time than they have had.
    fn remove_too_slow(&mut self, left: Duration) {
        while let Some(&(_, waiting)) = self.repeated.last().filter(|(spent, _)| *spent >= left) {
            self.remove(waiting);
        }
    }

    fn alone_count(&self) -> usize {
        self.counts.iter().map(|[_, alone]| alone).sum()
    }
}

/// One attempt at a check.
#[derive(Clone, Copy, Debug)]
pub(super) struct Turn {
    pub(super) job_ix: usize,
    pub(super) limits: Limits,
    /// How many checks divide the threads and the memory.
    pub(super) lane_count: usize,
    /// After this time, it may be abandoned in a handler that does not return.
    pub(super) patience: Option<Duration>,
    pub(super) is_repeated: bool,
    waiting: Waiting,
    /// Its time, if that is less than the check could have.
    shortened: Option<Duration>,
}

pub(super) struct Schedule {
    /// By job.
    limits: Vec<Limits>,
    lanes_max: usize,
    memory_bytes: Option<u64>,
    queue: Queue,
    running_count: usize,
    /// The paused turns do not count as running.
    paused_count: usize,
    has_paused_any: bool,
    /// That of the running turns.
    lane_count: usize,
}

impl Schedule {
    /// At most `lanes_max` checks run at once, in `memory_bytes` together.
    pub(super) fn new(
        checks: impl Iterator<Item = (Size, Limits, LastResult)>,
        lanes_max: usize,
        memory_bytes: Option<u64>,
    ) -> Self {
        let mut queue = Queue::default();
        let mut limits = Vec::new();
        for (job_ix, (size, own, last)) in checks.enumerate() {
            queue.insert(Waiting {
                round: Round::Short,
                is_alone: size != Size::Small,
                has_not_failed: !last.has_failed,
                last_work: last.work,
                job_ix,
                spent: Duration::ZERO,
                is_repeated: false,
            });
            limits.push(own);
        }

        let lanes_max = (memory_bytes.unwrap_or(u64::MAX) / LANE_BYTES_MIN).clamp(1, lanes_max as u64) as usize;
        Self {
            limits,
            lanes_max,
            memory_bytes,
            queue,
            running_count: 0,
            paused_count: 0,
            has_paused_any: false,
            lane_count: 1,
        }
    }

    /// The turn that can begin now. `left` is the rest of the total time.
    pub(super) fn next(&mut self, left: Option<Duration>) -> Option<Turn> {
        self.queue.remove_too_slow(left.unwrap_or(Duration::MAX));
        let waiting = *self.queue.ordered.first()?;
        let alone_count = self.queue.alone_count();
        let small_count = self.queue.ordered.len() - alone_count;
        if self.running_count + self.paused_count == 0 {
            self.lane_count = if waiting.is_alone { 1 } else { self.lanes_max.min(small_count) };
        } else if waiting.is_alone || !self.has_free_lane() {
            return None;
        }

        // The turns of this round that follow each other in one lane, from this one on.
        let [small_in_round, alone_in_round] = self.queue.counts[waiting.round as usize];
        let turn_count = (alone_in_round + (small_in_round + self.running_count).div_ceil(self.lanes_max)) as u32;
        self.queue.remove(waiting);

        let has_free_lanes = alone_count == 0 && self.running_count + small_count <= self.lane_count;
        let time = left.filter(|_| !has_free_lanes && !self.queue.ordered.is_empty()).and_then(|left| {
            let share = left / turn_count;
            match waiting.round {
                Round::Short => Some((share / FIRST_TURN_DIVISOR).clamp(FIRST_TURN_MIN, FIRST_TURN_MAX).min(left / 2)),
                // With too many checks for the time, it is better to finish some than none.
                Round::EqualShares => Some(share.max(2 * waiting.spent)),
                Round::Rest => None,
            }
        });
        let own = self.limits[waiting.job_ix];
        let whole_time = own.time.into_iter().chain(left).min();
        let shortened = time.filter(|time| Some(*time) < whole_time);
        let lane_bytes = self.memory_bytes.map(|bytes| bytes / self.lane_count as u64);
        let patience = shortened.zip(left).map(|(time, left)| time.max(left / PATIENCE_DIVISOR));
        self.running_count += 1;
        Some(Turn {
            job_ix: waiting.job_ix,
            limits: Limits {
                time: shortened.or(own.time),
                memory_bytes: own.memory_bytes.into_iter().chain(lane_bytes).min(),
                ..own
            },
            lane_count: self.lane_count,
            patience: patience.into_iter().chain(whole_time).min(),
            is_repeated: waiting.is_repeated,
            waiting,
            shortened,
        })
    }

    pub(super) fn has_free_lane(&self) -> bool {
        self.running_count < self.lane_count
    }

    /// Pauses a running turn, if a small check waits for its lane and the memory suffices. Returns whether it has.
    pub(super) fn pause(&mut self) -> bool {
        let is_lane_wanted = self.queue.ordered.first().is_some_and(|first| !first.is_alone) && !self.has_free_lane();
        let has_room = (self.paused_count as u64) < self.memory_bytes.unwrap_or(u64::MAX) / PAUSED_BYTES;

        if is_lane_wanted && has_room {
            self.running_count -= 1;
            self.paused_count += 1;
            self.has_paused_any = true;
        }
        is_lane_wanted && has_room
    }

    /// Counts a paused turn as running again.
    pub(super) fn resume(&mut self) {
        self.paused_count -= 1;
        self.running_count += 1;
    }

    /// Ends a turn for good.
    pub(super) fn close(&mut self) {
        self.running_count -= 1;
    }

    /// Ends a turn that has taken `elapsed`. Returns whether its check is in the queue again.
    pub(super) fn end(&mut self, turn: &Turn, elapsed: Duration, lacked_memory: bool) -> bool {
        self.close();
        let mut waiting = turn.waiting;
        let may_have_shared_memory = turn.lane_count > 1 || self.has_paused_any;
        waiting.is_alone |= lacked_memory && may_have_shared_memory;
        if let Some(spent) = turn.shortened.filter(|time| elapsed >= *time) {
            waiting.round = if waiting.round == Round::Short { Round::EqualShares } else { Round::Rest };
            waiting.spent = spent;
        }
        let is_repeated = waiting != turn.waiting;
        if is_repeated {
            self.queue.insert(Waiting { is_repeated, ..waiting });
        }
        is_repeated
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMORY: u64 = 1 << 30;
    const ENDLESS: u64 = 1 << 20;

    /// Runs checks, each with its size, seconds and bytes, on a simulated clock. Returns which of them finish.
    fn finished(checks: &[(Size, u64, u64)], threads: usize, seconds: Option<u64>) -> Vec<bool> {
        let mut schedule = Schedule::new(
            checks.iter().map(|it| (it.0, Limits::default(), LastResult::default())),
            threads,
            Some(MEMORY),
        );
        let mut finished = vec![false; checks.len()];
        let mut running = Vec::new();
        let mut now = Duration::ZERO;
        loop {
            let left = seconds.map(|seconds| Duration::from_secs(seconds) - now);
            while let Some(turn) = schedule.next(left) {
                let needed = Duration::from_secs(checks[turn.job_ix].1);
                let time = turn.limits.time.or(left).map_or(needed, |time| time.min(needed));
                running.push((now + time, time, time == needed, turn));
            }
            assert!(running.iter().map(|it| threads / it.3.lane_count).sum::<usize>() <= threads);
            assert!(running.iter().map(|it| it.3.limits.memory_bytes.unwrap()).sum::<u64>() <= MEMORY);
            running.sort_by_key(|it| std::cmp::Reverse(it.0));
            let Some((end, time, had_time, turn)) = running.pop() else { return finished };
            now = end;
            let lacked_memory = turn.limits.memory_bytes < Some(checks[turn.job_ix].2);
            finished[turn.job_ix] |= had_time && !lacked_memory;
            schedule.end(&turn, time, lacked_memory);
        }
    }

    #[test]
    fn a_check_gets_all_memory_with_any_number_of_threads() {
        let checks = [MEMORY, 1, MEMORY + 1, MEMORY, 1].map(|bytes| (Size::Small, 1, bytes));
        for threads in [1, 2, 256] {
            assert_eq!(finished(&checks, threads, None), [true, true, false, true, true]);
        }
    }

    /// A schedule of small checks with one lane. Each has whether it failed the last time, and its work.
    fn in_one_lane(lasts: &[(bool, u64)]) -> Schedule {
        let lasts = lasts.iter().map(|&(has_failed, work)| LastResult { has_failed, work });
        Schedule::new(lasts.map(|last| (Size::Small, Limits::default(), last)), 1, Some(MEMORY))
    }

    #[test]
    fn failed_checks_start_first_and_then_the_cheap_ones() {
        let mut schedule = in_one_lane(&[(false, 9), (false, 2), (true, 50), (false, 0), (true, 7)]);
        let mut order = Vec::new();
        while let Some(turn) = schedule.next(None) {
            order.push(turn.job_ix);
            schedule.close();
        }
        assert_eq!(order, [4, 2, 3, 1, 0]);
    }

    #[test]
    fn a_check_that_lacks_memory_beside_a_paused_one_runs_again_alone() {
        let mut schedule = in_one_lane(&[(false, 0); 2]);
        let long = schedule.next(None).unwrap();
        assert!(schedule.pause());

        let other = schedule.next(None).unwrap();
        assert!(!schedule.pause(), "no check waits");
        assert!(schedule.end(&other, Duration::ZERO, true));
        assert!(schedule.next(None).is_none(), "the paused check still has its memory");

        schedule.resume();
        assert!(!schedule.end(&long, Duration::ZERO, false));
        let again = schedule.next(None).unwrap();
        assert_eq!(again.job_ix, other.job_ix);
        assert!(!schedule.end(&again, Duration::ZERO, true));
    }

    #[test]
    fn endless_checks_starve_no_other() {
        for threads in [1, 2, 3, 8] {
            for sizes in 0..32 {
                let seconds = [ENDLESS, 100, ENDLESS, 1, 100];
                let size = |ix: usize| if sizes >> ix & 1 == 1 { Size::Standard } else { Size::Small };
                let checks: Vec<_> = (0..5).map(|ix| (size(ix), seconds[ix], 1)).collect();
                assert_eq!(finished(&checks, threads, Some(600)), seconds.map(|it| it != ENDLESS), "{threads} {sizes}");
            }
        }
    }

    #[test]
    fn first_turns_cost_little_of_the_total_time() {
        assert_eq!(finished(&[(Size::Small, 500, 1), (Size::Small, 5, 1)], 1, Some(600)), [true; 2]);
        assert_eq!(finished(&[(Size::Small, 50, 1); 10], 1, Some(600)), [true; 10]);
    }
}
