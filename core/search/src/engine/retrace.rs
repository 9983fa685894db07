//! Reconstructs the path to a finding.
//!
//! The search stores no parent pointers. A backward pass over the levels keeps the states that lie on a shortest path
//! to a finding. A forward pass then takes the smallest action at each state. So the path is the same for any number of
//! threads, and costs no memory until it is needed.
//!
//! A system whose steps are expensive [records](quorate_system::system::RecordedSteps) them, and does the backward pass itself.

use std::sync::Arc;

use hashbrown::HashSet;
use quorate_system::parallel;
use quorate_system::refusal::Refusal;
use quorate_system::system::{Explain, PropertySet, Successors, Word, least_by_action};
use rustc_hash::FxBuildHasher;
use serde::{Deserialize, Serialize};

use super::exploration::{Ending, Path};
use super::level::Level;

/// States in which a property found something, all at the same distance from the start.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Target {
    pub(super) depth: usize,
    pub(super) states: Vec<Box<[Word]>>,
}

/// A set of states.
pub(super) type States = HashSet<Box<[Word]>, FxBuildHasher>;

/// The smallest shortest path to some state of each target, in the order of the targets.
pub(super) fn retrace(system: &dyn Explain, levels: &[Arc<Level>], targets: &[Option<&Target>]) -> Vec<Option<Path>> {
    if let Some(paths) = along_recorded_steps(system, targets) {
        return paths;
    }

    // By target, then by distance from the start: states on a shortest path.
    let mut ways: Vec<Vec<States>> = (targets.iter())
        .map(|target| match target {
            None => Vec::new(),
            Some(target) => {
                let mut way = vec![States::default(); target.depth + 1];
                way[target.depth].extend(target.states.iter().cloned());
                way
            }
        })
        .collect();
    let farthest = ways.iter().map(Vec::len).max().unwrap_or(0);
    for depth in (0..farthest.saturating_sub(1)).rev() {
        for (target_ix, state) in leading_on(system, &levels[depth], &ways, depth) {
            ways[target_ix][depth].insert(state);
        }
    }
    ways.iter().map(|way| (!way.is_empty()).then(|| walk(system, way))).collect()
}

/// The same paths without the levels. `None` unless the system has recorded all its steps.
fn along_recorded_steps(system: &dyn Explain, targets: &[Option<&Target>]) -> Option<Vec<Option<Path>>> {
    let recorded = system.internals().recorded?;
    let path_to = |Target { depth, states }: &Target| {
        let distances = recorded.distances(states)?;
        let is_on_way = |at: usize, state: &[Word]| distances.get(state[0] as usize) == Some(&((depth - at) as u32));
        Some(follow(system, *depth, &is_on_way))
    };
    targets.iter().map(|target| target.map_or(Some(None), |target| path_to(target).map(Some))).collect()
}

/// The states of a level with a step onto a shortest path to a target, with the target's index.
fn leading_on(system: &dyn Explain, level: &Level, ways: &[Vec<States>], depth: usize) -> Vec<(usize, Box<[Word]>)> {
    let ahead: Vec<(usize, &States)> =
        ways.iter().enumerate().filter_map(|(ix, way)| Some((ix, way.get(depth + 1)?))).collect();
    let leading = parallel::map(level.chunks(), |chunk| {
        let mut successors = Successors::default();
        let mut leading = Vec::new();
        let mut next = vec![0; system.word_count()];
        let mut leads = vec![false; ahead.len()];
        chunk.for_each(false, &mut |words| {
            system.successors(words, &mut successors);
            leads.fill(false);
            for successor in successors.iter() {
                next.copy_from_slice(words);
                successor.apply(&mut next);
                system.internals().merging.represent(&mut next);
                leads.iter_mut().zip(&ahead).for_each(|(leads, (_, states))| *leads |= states.contains(&*next));
            }
            let led = ahead.iter().zip(&leads).filter(|(_, leads)| **leads);
            leading.extend(led.map(|((target_ix, _), _)| (*target_ix, words.into())));
        });
        leading
    });
    leading.into_iter().flatten().collect()
}

/// Follows the state sets in `way`, taking the smallest action each time. Under symmetry it follows concrete states, so
/// each node keeps its name throughout.
///
/// The path ends early at a state that lacks a step of its representative. Only a symmetry that is tested and not verified
/// can have such a flaw, and [confirming](quorate_system::system::PathConfirmation::confirm_path) the path reports it.
pub(super) fn walk(system: &dyn Explain, way: &[States]) -> Path {
    follow(system, way.len() - 1, &|depth, state| way[depth].contains(state))
}

/// Like [`walk`]. `is_on_way` says whether the path may have a state after so many steps.
fn follow(system: &dyn Explain, step_count: usize, is_on_way: &dyn Fn(usize, &[Word]) -> bool) -> Path {
    let is_on = |depth: usize, state: &[Word]| {
        if !system.internals().merging.is_quotient() {
            return is_on_way(depth, state);
        }
        let mut representative: Box<[Word]> = state.into();
        system.internals().merging.represent(&mut representative);
        is_on_way(depth, &representative)
    };
    let start = system.initial().into_iter().find(|state| is_on(0, state));
    // The search has come from an initial state, so only a model that does not repeat its steps leaves none.
    let mut states = vec![start.unwrap_or_else(|| Refusal::of_two_results().raise())];
    let mut steps = Vec::new();
    let mut successors = Successors::default();
    for ahead in 1..=step_count {
        let here = states.last().expect("there is a start");
        system.successors(here, &mut successors);
        let targets = successors.iter().map(|successor| successor.after(here)).enumerate();
        let onward = targets.filter(|(_, next)| is_on(ahead, next)).collect();
        let Some((step, next)) = least_by_action(system, here, onward) else {
            if system.internals().merging.is_quotient() {
                break;
            }
            Refusal::of_two_results().raise()
        };
        states.push(next);
        steps.push(step);
    }
    Path { states, steps, ending: Ending::Found }
}

/// Extends the path by the smallest step that violates the property. As in [`walk`], only a wrong symmetry leaves none.
pub(super) fn with_step(system: &dyn Explain, mut path: Path, property_ix: usize) -> Path {
    let open = PropertySet::EMPTY.with(property_ix);
    let here = path.states.last().expect("a path has at least one state").clone();
    let mut successors = Successors::default();
    system.successors(&here, &mut successors);
    let after = successors.iter().enumerate().filter_map(|(index, successor)| {
        let mut after = here.clone();
        successor.apply(&mut after);
        (!system.step_findings(&here, &after, open).is_empty()).then_some((index, after))
    });
    let Some((index, after)) = least_by_action(system, &here, after.collect()) else { return path };
    path.states.push(after);
    path.steps.push(index);
    path
}
