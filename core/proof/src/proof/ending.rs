//! How does a real run become a counterexample to a deadlock or liveness property?
//!
//! A reduction finds that a client may wait forever, and its run to that state replays. What follows need not replay: say
//! that the real system still has answers in flight which the reduction has dropped. So the run continues by real steps,
//! until it ends or repeats a state.

use quorate_search::endless::settled_under;
use quorate_search::engine::Path;
use quorate_system::system::{
    Explain, FairInstance, FairInstances, FairnessOverride, PropertySet, Successors, Word, fair_instances,
};
use rustc_hash::FxHashMap;

/// A run continues for at most so many steps in search of its ending.
const ENDING_STEPS_MAX: usize = 2_000;
/// It also gives up after it has returned to an earlier state so many times.
const LOOPS_MAX: usize = 8;

/// Continues a real run until it is a counterexample to a deadlock or liveness property: it ends in a deadlock, a trap
/// or a fair loop without the goal. Returns `None` if it finds no such ending within its limits.
///
/// The [choice of steps](choose_step) is only a guess. Whether the run is a counterexample is decided by [`settled_under`],
/// at the start, in each state that repeats, and where only faults and optional steps remain.
pub(super) fn with_ending(
    system: &dyn Explain,
    mut path: Path,
    property_ix: usize,
    fairness: FairnessOverride,
) -> Option<Path> {
    let first = path.steps.len();
    let mut successors = Successors::default();
    let mut instances = FairInstances::default();
    let mut last_taken_at = FxHashMap::default();
    let mut loop_count = 0;

    for at in first..first + ENDING_STEPS_MAX {
        let here = path.states[at].clone();
        system.successors(&here, &mut successors);

        let is_loop = path.states[first..at].contains(&here);
        let may_end = at == first || is_loop || !successors.goes_on();
        if may_end && let Some(counterexample) = settled_under(system, &path, property_ix, fairness) {
            return Some(counterexample);
        }
        loop_count += usize::from(is_loop);

        fair_instances(system, &here, &mut instances);
        let (index, next) = choose_step(system, property_ix, &here, &successors, &instances, &last_taken_at)?;
        if loop_count >= LOOPS_MAX {
            return None;
        }

        last_taken_at.insert(instances.taken_by[index], at);
        path.states.push(next);
        path.steps.push(index);
    }

    None
}

/// Chooses the next step of a run that should be fair and miss the goal of a property. Returns its index and the state
/// after it, or `None` if only faults and optional steps are enabled.
///
/// A step that misses the goal comes first. Among those, fairness favours the instance (a certain message, timer or
/// choice) that was never taken, and then the one whose position in `last_taken_at` is the earliest.
fn choose_step(
    system: &dyn Explain,
    property_ix: usize,
    here: &[Word],
    successors: &Successors,
    instances: &FairInstances,
    last_taken_at: &FxHashMap<FairInstance, usize>,
) -> Option<(usize, Box<[Word]>)> {
    let mut ranked = Vec::new();
    for (index, successor) in successors.iter().enumerate().filter(|(_, successor)| successor.is_onward()) {
        let mut next = Box::<[Word]>::from(here);
        successor.apply(&mut next);

        let has_goal = system.findings(&next, PropertySet::EMPTY.with(property_ix)).is_empty();
        let taken_at = last_taken_at.get(&instances.taken_by[index]).copied();
        ranked.push((has_goal, taken_at, index, next));
    }

    let (_, _, index, next) = ranked.into_iter().min()?;
    Some((index, next))
}
