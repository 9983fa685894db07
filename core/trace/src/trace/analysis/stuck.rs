//! Minimises a run that never reaches its goal: a lasso, a stop, a trap or a deadlock.
//!
//! Say that a walk of 72 steps refreshes three caches again and again, has a timeout, and ends with a stale entry:
//!
//! 1. The cheap [passes](super::passes) remove the refreshes that do not matter. Fairness does not require them.
//! 2. Each fault that is left is removed, if the run can be continued to a counterexample without it.
//! 3. All passes shorten the result, here to 11 steps. They add no fault.
//!
//! Fewer faults count before fewer steps. A shortest run often crashes a node only because that is quicker than letting
//! it finish. A [`Follower`] judges each candidate, so the result is a fair run that violates the property.

use quorate_search::engine::{Ending, Path, is_standstill};
use quorate_system::running::{attempt, quietly};
use quorate_system::system::{Action, Explain, PropertyKind};

use super::cache::{State, TransitionCache};
use super::follower::{Course, Follower};
use super::passes::{MINIMISING_WORK, Shrinking, remove_groups, shrink};
use super::sequel::Sequel;
use crate::trace::Bounds;

/// How often a run without a fault is continued in another way.
const CONTINUATIONS: u64 = 24;
/// The steps that a continuation may add.
pub(super) const ADDED_STEPS_MAX: usize = 150;

/// A counterexample with fewer faults or fewer steps, if one is found. `is_own_fault` recognises the faults that the model
/// injects itself. It takes the work of a second or two at most.
pub fn without_needless_faults(
    system: &dyn Explain,
    path: &Path,
    property_ix: usize,
    is_own_fault: &dyn Fn(&Action) -> bool,
    bounds: &Bounds<'_>,
) -> Option<Path> {
    if !is_stuck(system, path, property_ix) {
        return None;
    }

    let follower = Follower::new(system, path, property_ix, is_own_fault, bounds, MINIMISING_WORK);
    let (best, _) = StuckRun::minimised(follower, path, |run| {
        remove_groups(run);
        run.remove_faults();

        // A run that has lost nothing so far is probably a shortest one, and the other passes are expensive.
        if run.best != *path {
            shrink(run);
        }
    });
    let best = until_standstill(system, best, property_ix);
    (best != *path).then_some(best)
}

/// Continues the path to a deadlock until its tasks have come to a stop. Removing steps may have left them on their way.
fn until_standstill(system: &dyn Explain, path: Path, property_ix: usize) -> Path {
    let is_deadlock = system.properties()[property_ix].kind == PropertyKind::NoDeadlock;
    let is_early = is_deadlock && path.states.last().is_some_and(|state| !is_standstill(system, state));
    let sequel = if is_early { Sequel::of(system, &path) } else { None };

    sequel.map_or(path, |sequel| sequel.path)
}

/// Removes needless faults and steps, with at most this much work. Also returns the work that it has done.
pub(super) fn shortened(
    system: &dyn Explain,
    path: &Path,
    property_ix: usize,
    bounds: &Bounds<'_>,
    work_max: u64,
) -> (Path, u64) {
    if !is_stuck(system, path, property_ix) {
        return (path.clone(), 0);
    }

    let follower = Follower::new(system, path, property_ix, &|_| false, bounds, work_max);
    StuckRun::minimised(follower, path, |run| {
        remove_groups(run);
        run.remove_faults();
        shrink(run);
    })
}

fn is_stuck(system: &dyn Explain, path: &Path, property_ix: usize) -> bool {
    path.ending != Ending::Found || system.properties()[property_ix].kind == PropertyKind::NoDeadlock
}

/// The best counterexample so far.
struct StuckRun<'a> {
    follower: Follower<'a>,
    best: Path,
    /// The actions of `best`.
    schedule: Vec<u32>,
    /// The positions of its faults.
    faults: Vec<usize>,
}

impl<'a> StuckRun<'a> {
    /// Returns the best run after the `passes`, and their work. The model may fail in a state that the search has not seen.
    /// The best run until then is still valid.
    fn minimised(mut follower: Follower<'a>, path: &Path, passes: impl FnOnce(&mut Self)) -> (Path, u64) {
        let schedule = follower.cache.numbers(path);
        let faults = follower.faults(path);
        let mut run = Self { follower, best: path.clone(), schedule, faults };

        let _ = quietly(|| attempt(|| passes(&mut run)));
        (run.best, run.follower.cache.work())
    }

    /// Removes faults for as long as that succeeds. Most attempts fail, so they get only half of the work that is left.
    fn remove_faults(&mut self) {
        let work_max = self.follower.work_max;
        self.follower.work_max = work_max.min(self.follower.cache.work().midpoint(work_max));

        while self.remove_some_faults() {}
        self.follower.work_max = work_max;
    }

    fn remove_some_faults(&mut self) -> bool {
        let faults = self.faults.clone();
        let Some(faults_max) = faults.len().checked_sub(1) else { return false };
        let steps_max = self.schedule.len() + ADDED_STEPS_MAX;

        // A timeout is no fault if it follows a crash or a loss. So each fault is tried before the earlier ones.
        for (rank, &at) in faults.iter().enumerate().skip(1) {
            for &to in faults[..rank].iter().rev().chain(&[0]) {
                let mut wanted = self.schedule.clone();
                wanted[to..=at].rotate_right(1);
                if self.adopt(&wanted, Course::Random { seed: 0 }, faults_max, steps_max) {
                    return true;
                }
            }
        }

        // One fault may only undo another, so all are also removed together.
        let random = (0..CONTINUATIONS).map(|seed| Course::Random { seed });
        for course in [Course::Direct { loosely: true }].into_iter().chain(random) {
            for removed in faults.chunks(1).chain((faults_max > 0).then_some(&faults[..])) {
                let kept = self.schedule.iter().enumerate().filter(|(at, _)| !removed.contains(at));
                let wanted = Vec::from_iter(kept.map(|(_, number)| *number));
                if self.adopt(&wanted, course, faults_max, steps_max) {
                    return true;
                }
            }
        }
        false
    }

    /// Takes the run that follows `wanted` as the best one, if it is a counterexample within these limits.
    fn adopt(&mut self, wanted: &[u32], course: Course, faults_max: usize, steps_max: usize) -> bool {
        let Some(path) = self.follower.follow(wanted, course, steps_max) else { return false };
        let faults = self.follower.faults(&path);
        if faults.len() > faults_max {
            return false;
        }

        self.schedule = self.follower.cache.numbers(&path);
        self.faults = faults;
        self.best = path;
        true
    }
}

impl<'a> Shrinking<'a> for StuckRun<'a> {
    fn cache(&mut self) -> &mut TransitionCache<'a> {
        &mut self.follower.cache
    }

    fn start(&self) -> &State {
        &self.best.states[0]
    }

    fn schedule(&self) -> &[u32] {
        &self.schedule
    }

    fn is_within_limits(&self) -> bool {
        self.follower.is_within_limits()
    }

    fn try_out(&mut self, wanted: &[u32], loosely: bool) -> bool {
        let Some(steps_max) = self.schedule.len().checked_sub(1) else { return false };
        let course = Course::Direct { loosely };
        if self.adopt(wanted, course, self.faults.len(), steps_max) {
            return true;
        }

        // After another stem, the loop may close only in its second round.
        let Ending::Loop { from, .. } = self.best.ending else { return false };
        self.adopt(&[wanted, &self.schedule[from..]].concat(), course, self.faults.len(), steps_max)
    }
}
