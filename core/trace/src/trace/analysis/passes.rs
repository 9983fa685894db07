//! Which shorter runs does a minimiser try?
//!
//! Only a few steps of a long walk matter. Delta debugging (Zeller, Hildebrandt 2002) removes the others. A *schedule* is
//! the list of the actions of a run. Each candidate is replayed by value, and steps that are no longer enabled are skipped,
//! so removing a message also removes its consequences. These passes repeat until none makes progress:
//!
//! 1. Remove all faults of one kind, or all steps of one node.
//! 2. Remove a range of steps, from half the trace down to a single step.
//! 3. Do the same, but replace a disabled step with one of the same shape (kind, nodes, message name). For example,
//!    removing an election changes the term in later messages.
//! 4. Remove any two steps.
//! 5. Take a shortcut: from each state, run a bounded breadth-first search for a later state of the path or for the
//!    violation itself.
//!
//! The result need not be a shortest path. Only a full breadth-first search guarantees that.

use hashbrown::HashMap;
use quorate_system::sort::Arrange;
use quorate_system::system::{Action, StepKind};
use quorate_system::traversal::{Order, Traversal};
use rustc_hash::FxBuildHasher;

use super::cache::{State, TransitionCache, code_work};

/// The work of minimising one run, in steps of the full search. It takes a second or two.
pub const MINIMISING_WORK: u64 = 1 << 24;

/// State limit of one search for a shortcut.
const SHORTCUT_STATES_MAX: usize = 6_000;
/// Limit on the work in the model's code of one pass of such searches, in steps. Each new state may be a call of Python.
const SHORTCUTS_CODE_WORK_MAX: u64 = 1 << 23;
/// The states of that search between checks of the limits.
const LIMIT_CHECK_INTERVAL: usize = 16;
/// Longer paths skip the removal of pairs, which is quadratic.
const PAIR_STEPS_MAX: usize = 80;

/// The best run so far, and the judge of candidates.
pub(super) trait Shrinking<'a> {
    fn cache(&mut self) -> &mut TransitionCache<'a>;

    /// The first state of the best run.
    fn start(&self) -> &State;

    /// The actions of the best run, by their numbers in the cache.
    fn schedule(&self) -> &[u32];

    fn is_within_limits(&self) -> bool;

    /// Replays `wanted`, and takes that as the best run if it has the finding in fewer steps. `loosely` replaces a
    /// disabled step by one of the same shape.
    fn try_out(&mut self, wanted: &[u32], loosely: bool) -> bool;
}

/// Repeats all passes until none makes progress.
pub(super) fn shrink(run: &mut dyn Shrinking<'_>) {
    loop {
        let before = run.schedule().len();
        remove_groups(run);

        if run.schedule().len() == before {
            remove_pair(run);
        }
        if run.schedule().len() == before {
            take_shortcut(run);
        }
        if run.schedule().len() == before {
            return;
        }
    }
}

/// Takes the first three passes once. They are the cheap ones.
pub(super) fn remove_groups(run: &mut dyn Shrinking<'_>) {
    for kind in StepKind::BASIC.into_iter().filter(|kind| kind.is_fault()) {
        remove_all(run, &|action| action.kind().basic() == kind);
    }
    for node in nodes_of(run) {
        remove_all(run, &|action| action.nodes().contains(&node.as_str()));
    }

    remove_ranges(run, false);
    remove_ranges(run, true);
}

/// The nodes that the steps of the best run name, sorted.
fn nodes_of(run: &mut dyn Shrinking<'_>) -> Vec<String> {
    let mut nodes = Vec::new();
    for number in run.schedule().to_vec() {
        nodes.extend(run.cache().action(number).nodes().into_iter().map(str::to_owned));
    }

    nodes.arrange();
    nodes.dedup();
    nodes
}

fn remove_all(run: &mut dyn Shrinking<'_>, is_removed: &dyn Fn(&Action) -> bool) {
    let mut wanted = run.schedule().to_vec();
    wanted.retain(|number| !is_removed(run.cache().action(*number)));

    if wanted.len() < run.schedule().len() {
        run.try_out(&wanted, false);
    }
}

fn remove_ranges(run: &mut dyn Shrinking<'_>, loosely: bool) {
    let mut length = run.schedule().len().div_ceil(2);
    while length > 0 {
        let mut from = 0;
        let mut has_helped = false;
        while from < run.schedule().len() && run.is_within_limits() {
            let to = (from + length).min(run.schedule().len());
            let wanted = [&run.schedule()[..from], &run.schedule()[to..]].concat();
            if run.try_out(&wanted, loosely) {
                has_helped = true;
            } else {
                from = to;
            }
        }

        if !has_helped || length > 1 {
            length /= 2;
        }
    }
}

fn remove_pair(run: &mut dyn Shrinking<'_>) {
    let schedule = run.schedule().to_vec();
    if schedule.len() > PAIR_STEPS_MAX {
        return;
    }

    for first in 0..schedule.len() {
        for second in first + 1..schedule.len() {
            let wanted = [&schedule[..first], &schedule[first + 1..second], &schedule[second + 1..]].concat();
            if run.try_out(&wanted, true) {
                return;
            }
        }
    }
}

fn take_shortcut(run: &mut dyn Shrinking<'_>) {
    let start = run.start().clone();
    let schedule = run.schedule().to_vec();
    let path = run.cache().path(&start, &schedule).expect("the schedule was followed");
    let places: HashMap<&State, usize, FxBuildHasher> = path.states.iter().zip(0..).collect();

    let system = run.cache().system;
    let code_work_max = code_work(system) + SHORTCUTS_CODE_WORK_MAX;
    for from in (0..schedule.len()).rev() {
        if !run.is_within_limits() || code_work(system) > code_work_max {
            return;
        }

        if let Some((across, to)) = shortcut(run, &path.states[from], from, &places)
            && run.try_out(&[&schedule[..from], &across, &schedule[to..]].concat(), false)
        {
            return;
        }
    }
}

/// Finds a shorter path from `state`, which is at position `from`, to a later position or to the violation. Returns its
/// actions and that position.
fn shortcut(
    run: &mut dyn Shrinking<'_>,
    state: &State,
    from: usize,
    places: &HashMap<&State, usize, FxBuildHasher>,
) -> Option<(Vec<u32>, usize)> {
    let end = run.schedule().len();
    // By the number of a state: the position that it would have in the run.
    let mut positions = vec![from];

    let mut traversal = Traversal::new([state.clone()], Order::BreadthFirst);
    let ended = traversal.search(
        |count| count <= SHORTCUT_STATES_MAX,
        |here, traversal| {
            // Another step could not shorten the schedule, even if it reached the violation.
            let next_position = positions[traversal.current()] + 1;
            let is_check_due = traversal.current().is_multiple_of(LIMIT_CHECK_INTERVAL);
            if next_position >= end || is_check_due && !run.is_within_limits() {
                return Some(None);
            }

            let successors = run.cache().successors(here);
            run.cache().spend(successors.len() as u64);
            for (index, successor) in successors.iter().enumerate() {
                let (number, is_new) = traversal.add(index, successor.after(here));
                if !is_new {
                    continue;
                }
                positions.push(next_position);

                let there = traversal.node(number);
                let later = places.get(there).copied().filter(|place| *place > next_position);
                if let Some(place) = run.cache().shows_after(here, there).then_some(end).or(later) {
                    return Some(Some((number, place)));
                }
            }
            None
        },
    );

    let (number, place) = ended.found()??;
    let (states, steps) = traversal.path_to(number);
    let actions = states.iter().zip(steps).map(|(state, index)| run.cache().transitions(state)[index].0);
    Some((actions.collect(), place))
}
