//! From a combination of a stored state to a run of the real system.
//!
//! The run is only a candidate: the caller must check that it shows the finding.

use std::collections::VecDeque;

use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::sets::Member;
use super::space::{LeafStep, Space};
use super::stored::{StateIx, Stored};
use super::tables::{Stop, Tables};
use crate::engine::Path;
use crate::proof::replay::Replay;
use crate::system::{Budgets, Centre, Explain, FairInstances, Part, PropertySet, Successors};
use crate::trace::settled;

/// A run continues for at most so many steps in search of its ending, and tries at most so many loops.
const ENDING_STEPS_MAX: usize = 2_000;
const LOOPS_MAX: usize = 8;

/// A state of the run, and what the step into it costs.
#[derive(Clone)]
struct Stage {
    centre: Centre,
    parts: Vec<Part>,
    cost: Budgets,
}

impl Stage {
    /// The state after one leaf step of each leaf.
    fn after(centre: Centre, leaf_steps: &[LeafStep], cost: Budgets) -> Self {
        let cost = leaf_steps.iter().fold(cost, |sum, it| sum.plus(it.after.cost.beyond(it.before.cost)));
        Self { centre, parts: leaf_steps.iter().map(|it| it.after.part).collect(), cost }
    }
}

/// A run to the members before these leaf steps, and then through the leaf steps to a centre, by a branch with this cost.
pub(super) fn run_to(
    space: &mut Space<'_, '_>,
    stored: &Stored,
    mut state: StateIx,
    leaf_steps: &[LeafStep],
    (centre, cost): (Centre, Budgets),
) -> Result<Option<Path>, Stop> {
    // The last comes first.
    let mut stages = vec![Stage::after(centre, leaf_steps, cost)];
    let mut members: Vec<Member> = leaf_steps.iter().map(|it| it.before).collect();
    let mut centre = stored.state(state).centre;
    while let Some((parent, index)) = stored.parent(state) {
        for exchange in stored.edges(parent)[index].exchanges.iter().rev().map(|it| usize::from(*it)) {
            let tables = &mut space.tables;
            for stage in &mut stages {
                stage.centre = tables.exchanged_centre(stage.centre, exchange);
                stage.parts.iter_mut().for_each(|part| *part = tables.exchanged_part(*part, exchange));
                stage.parts.swap(exchange, exchange + 1);
            }
            members.iter_mut().for_each(|member| member.part = tables.exchanged_part(member.part, exchange));
            members.swap(exchange, exchange + 1);
            centre = tables.exchanged_centre(centre, exchange);
        }
        let (before, mut taken) = (stored.state(parent), Vec::new());
        let successor = space.successors(before)?.swap_remove(index);
        for leaf in 0..members.len() {
            let entries = space.leaf_steps(before.centre, &successor.branch, leaf, before.sets[leaf])?;
            members[leaf].cost = members[leaf].cost.plus(successor.spent[leaf]);
            let Some(entry) = walk_back(space, (centre, leaf), &entries, &mut members, &mut stages)? else {
                return Ok(None);
            };
            taken.push(entry);
        }
        stages.push(Stage::after(centre, &taken, successor.branch.cost()));
        (state, centre, members) = (parent, before.centre, taken.iter().map(|it| it.before).collect());
    }
    let mut real = Replay::new(space.tables.system());
    for (leaf, part) in space.tables.star().divide(real.state()).1.into_iter().enumerate() {
        let entry = LeafStep::staying(Member { part, cost: Budgets::ZERO });
        if walk_back(space, (centre, leaf), &[entry], &mut members, &mut stages)?.is_none() {
            return Ok(None);
        }
    }
    Ok(stages.iter().rev().all(|stage| extend(&mut space.tables, &mut real, stage)).then(|| real.into_path()))
}

/// Finds local moves from one of the entries to the member of a leaf, for at most its cost, and adds their stages.
fn walk_back(
    space: &mut Space<'_, '_>,
    (centre, leaf): (Centre, usize),
    entries: &[LeafStep],
    members: &mut [Member],
    stages: &mut Vec<Stage>,
) -> Result<Option<LeafStep>, Stop> {
    let (goal, mut queue) = (members[leaf], VecDeque::from_iter(entries.iter().map(|it| (*it, true))));
    let mut reached = IndexMap::<Member, (LeafStep, bool), FxBuildHasher>::default();
    while let Some((leaf_step, is_entry)) = queue.pop_front() {
        if !goal.cost.affords(leaf_step.after.cost) || reached.contains_key(&leaf_step.after) {
            continue;
        }
        reached.insert(leaf_step.after, (leaf_step, is_entry));
        if leaf_step.after.part != goal.part {
            queue.extend(space.local_leaf_steps(centre, &[leaf_step.after])?.into_iter().map(|it| (it, false)));
            continue;
        }
        let mut last = (leaf_step, is_entry);
        while let (LeafStep { before, after, .. }, false) = last {
            let parts = members.iter().map(|member| member.part).collect();
            stages.push(Stage { centre, parts, cost: after.cost.beyond(before.cost) });
            (members[leaf], last) = (before, reached[&before]);
        }
        return Ok(Some(last.0));
    }
    Ok(None)
}

/// Takes a real step to a stage, unless the run is there. Returns whether it is there afterwards.
fn extend(tables: &mut Tables<'_, '_>, real: &mut Replay<'_>, stage: &Stage) -> bool {
    let here = real.state().to_vec();
    let mut successors = Successors::default();
    let (centre, parts, left) = tables.star().divide(&here);
    if (centre, &parts) == (stage.centre, &stage.parts) {
        return true;
    }
    tables.system().successors(&here, &mut successors);
    let fitting = successors.iter().enumerate().filter_map(|(index, successor)| {
        let mut next = here.clone();
        successor.apply(&mut next);
        let (centre, parts, rest) = tables.star().divide(&next);
        let costs_more = !stage.cost.affords(left.beyond(rest));
        ((centre, &parts) == (stage.centre, &stage.parts)).then_some((costs_more, index))
    });
    fitting.min().and_then(|(_, index)| real.take(index)).is_some()
}

/// Continues a run fairly, missing the goal where it can, until it is a counterexample.
pub(super) fn with_ending(system: &dyn Explain, mut path: Path, property_ix: usize) -> Option<Path> {
    let (mut successors, mut instances) = (Successors::default(), FairInstances::default());
    let (mut taken_at, mut loop_count, first) = (FxHashMap::default(), 0, path.steps.len());
    for at in first..first + ENDING_STEPS_MAX {
        let here = path.states[at].clone();
        system.successors(&here, &mut successors);
        let is_loop = path.states[first..at].contains(&here);
        if (at == first || is_loop || !successors.goes_on())
            && let Some(path) = settled(system, &path, property_ix)
        {
            return Some(path);
        }
        loop_count += usize::from(is_loop);
        system.fair_instances(&here, &mut instances);
        let onward = successors.iter().enumerate().filter(|(_, successor)| successor.is_onward());
        let ranked = onward.map(|(index, successor)| {
            let mut next = here.clone();
            successor.apply(&mut next);
            let has_goal = system.findings(&next, PropertySet::EMPTY.with(property_ix)).is_empty();
            (has_goal, taken_at.get(&instances.taken_by[index]).copied(), index, next)
        });
        let (_, _, index, next) = ranked.min().filter(|_| loop_count < LOOPS_MAX)?;
        taken_at.insert(instances.taken_by[index], at);
        path.states.push(next);
        path.steps.push(index);
    }
    None
}
