//! Minimises a counterexample or a witness.
//!
//! The [passes](super::passes) propose shorter runs. This file judges them for a finding that shows at the end of a finite
//! run, and [`stuck`](super::stuck) for a run that never reaches its goal.

use quorate_cluster::cluster::Instance;
use quorate_search::engine::Path;
use quorate_system::system::Explain;

use super::cache::{State, TransitionCache, shows_at_the_end};
use super::order::canonical;
use super::passes::{MINIMISING_WORK, Shrinking, shrink};
use crate::trace::Bounds;

/// Shortens `path` while keeping a finding of the property, and puts it in [`canonical`] order. A liveness
/// counterexample loses its needless faults first, even if it then has more steps.
///
/// It ends after a fixed amount of work, which takes a second or two. So the result is the same on every machine.
///
/// # Panics
/// If `path` is not a path of `system` that leads to a finding.
pub fn minimise(system: &dyn Explain, path: &Path, instance: &Instance, property_ix: usize) -> Path {
    minimise_within(system, path, instance, property_ix, &Bounds::NONE)
}

/// Like [`minimise`], but returns the best result so far when a limit is reached.
///
/// # Panics
/// As [`minimise`].
pub fn minimise_within(
    system: &dyn Explain,
    path: &Path,
    instance: &Instance,
    property_ix: usize,
    bounds: &Bounds<'_>,
) -> Path {
    minimise_for(system, path, instance, property_ix, bounds, MINIMISING_WORK).0
}

/// Like [`minimise_within`], with the work of `work_max` steps of the full search. Also returns the work that it has done.
pub fn minimise_for(
    system: &dyn Explain,
    path: &Path,
    instance: &Instance,
    property_ix: usize,
    bounds: &Bounds<'_>,
    work_max: u64,
) -> (Path, u64) {
    if !shows_at_the_end(system, path, property_ix) {
        return super::stuck::shortened(system, path, property_ix, bounds, work_max);
    }

    let mut cache = TransitionCache::new(system, property_ix);
    let schedule = cache.numbers(path);
    let mut run = FiniteRun { start: path.states[0].clone(), schedule, cache, bounds, work_max };
    run.schedule = run.follow(&run.schedule.clone(), false).expect("the path shows the property");
    shrink(&mut run);

    let small = run.cache.path(&run.start, &run.schedule).expect("the schedule was followed");
    (canonical(system, &small, instance, property_ix), run.cache.work())
}

/// A run whose first finding is at its end.
struct FiniteRun<'a> {
    cache: TransitionCache<'a>,
    start: State,
    schedule: Vec<u32>,
    bounds: &'a Bounds<'a>,
    work_max: u64,
}

impl FiniteRun<'_> {
    /// Replays the enabled steps of `wanted` up to the first finding. `None` if there is no finding.
    fn follow(&mut self, wanted: &[u32], loosely: bool) -> Option<Vec<u32>> {
        let mut here = self.start.clone();
        let mut taken = Vec::new();
        if self.cache.shows(&here) {
            return Some(taken);
        }

        for &number in wanted {
            let transitions = self.cache.transitions(&here);
            let Some(index) = self.cache.index_of(&transitions, number, loosely) else { continue };

            let (action, to) = &transitions[index];
            taken.push(*action);
            if self.cache.shows_after(&here, to) {
                return Some(taken);
            }
            here = to.clone();
        }
        None
    }
}

impl<'a> Shrinking<'a> for FiniteRun<'a> {
    fn cache(&mut self) -> &mut TransitionCache<'a> {
        &mut self.cache
    }

    fn start(&self) -> &State {
        &self.start
    }

    fn schedule(&self) -> &[u32] {
        &self.schedule
    }

    fn is_within_limits(&self) -> bool {
        self.cache.allows(self.work_max, self.bounds)
    }

    fn try_out(&mut self, wanted: &[u32], loosely: bool) -> bool {
        if !self.is_within_limits() {
            return false;
        }

        match self.follow(wanted, loosely) {
            Some(shorter) if shorter.len() < self.schedule.len() => {
                self.schedule = shorter;
                true
            }
            Some(_) | None => false,
        }
    }
}
