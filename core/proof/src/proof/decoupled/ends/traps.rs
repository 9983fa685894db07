//! From which combinations can a goal still be reached, and is any left?
//!
//! A *trap* is a state from which no *way* leads to the goal: no path without faults. [Tails](super::tails) cannot show that
//! there is none if the goal is possible but not inevitable. Say that a worker takes a job, and that its lock may expire each
//! time before it completes the job. That loop is fair and misses the goal, although the goal stays possible.
//!
//! So this file runs the decoupled search backwards. A *region* of a stored state has a subset of each set, and stands for all
//! their combinations. The combinations with the goal form regions, and so do the predecessors of a region:
//!
//! ```text
//!                              centre      set of A                   set of B
//! has the goal                 completed   any                        any
//! before A's branch            active      completing                 any
//! before A's local moves       active      granted, completing        any
//! ```
//!
//! # Why this is exact
//!
//! A step depends only on the centre and on one part, and an echo only on the part that it reaches. So the combinations from
//! which a branch leads into a region are a product again, and so are those from which local moves do. A way spends no fault,
//! so costs play no part in it. Each combination of a region thus has a way to the goal.
//!
//! Conversely, each step from a combination leads to a combination of its own state, or of one that an edge leads to. By
//! induction over a way, each combination that has one ends up in a region. What is in none is a candidate for a trap.

use quorate_system::system::{Budgets, Centre, Part};
use rustc_hash::FxHashMap;

use crate::proof::decoupled::evaluator::Evaluation;
use crate::proof::decoupled::guards::Guard;
use crate::proof::decoupled::replay::RunTarget;
use crate::proof::decoupled::round::{REPLAYS_MAX, StarRound};
use crate::proof::decoupled::sets::{MemberSets, SetIx, SetMember};
use crate::proof::decoupled::space::{LeafStep, Mover, Region, StarSpace, StarState};
use crate::proof::decoupled::stored::{BranchEdge, StarStateIx, StoredGraph};
use crate::proof::decoupled::tables::RoundStop;

/// With more regions in one state, the search gives up.
const REGIONS_MAX: usize = 1 << 12;
/// The estimated size of a region, and of an entry in the cache.
const REGION_BYTES: usize = 2 * size_of::<Region>();

/// A combination of a stored state that may be a trap.
pub(super) type Trap = (StarStateIx, RunTarget);

/// Returns the first combinations that wait for the goal of a property, and have no way to it. If there is none, the goal is
/// always possible. Returns `None` if the regions are too many.
pub(super) fn find(round: &mut StarRound<'_, '_>, property_ix: usize) -> Result<Option<Vec<Trap>>, RoundStop> {
    let StarRound { space, graph, evaluators, .. } = round;
    let mut regions_with = |space: &mut StarSpace<'_, '_>, index, is_wanted: &dyn Fn(Evaluation) -> bool| {
        evaluators[property_ix].regions(space, graph.state(index), is_wanted, REGIONS_MAX)
    };

    let mut ways = Ways::new(graph);
    for index in graph.uncovered() {
        let Some(with_goal) = regions_with(space, index, &|evaluation| !evaluation.misses)? else { return Ok(None) };
        for region in with_goal {
            ways.add(space, index, region)?;
        }
    }
    if !ways.spread(space)? {
        return Ok(None);
    }

    let mut traps = Vec::new();
    for index in graph.uncovered() {
        // A combination without the trigger needs no way.
        let is_untriggered = |evaluation: Evaluation| evaluation.misses && !evaluation.asks;
        let Some(mut safe) = regions_with(space, index, &is_untriggered)? else { return Ok(None) };
        safe.append(&mut ways.regions[index as usize]);

        let state = graph.state(index);
        if let Some(members) = first_outside(space, state, &Vec::from_iter(&safe), 0, state.left)? {
            let leaf_steps = members.into_iter().rev().map(LeafStep::staying).collect();
            traps.push((index, RunTarget { leaf_steps, centre: state.centre, cost: Budgets::ZERO }));
        }
        if traps.len() == REPLAYS_MAX {
            break;
        }
    }
    Ok(Some(traps))
}

/// The regions that have a way to the goal, as far as they are known.
struct Ways<'g> {
    graph: &'g StoredGraph,
    /// Indexed by state. Invariant: none is within another of its state, and each is closed under local moves, backwards.
    regions: Vec<Vec<Region>>,
    /// The regions whose predecessors are not yet known, each with its state.
    pending: Vec<(StarStateIx, Region)>,
    /// The results of [`with_predecessors`](Self::with_predecessors), by its arguments.
    closed: FxHashMap<(Centre, SetIx, SetIx), SetIx>,
}

impl<'g> Ways<'g> {
    fn new(graph: &'g StoredGraph) -> Self {
        let regions = vec![Vec::new(); graph.state_count()];
        Self { graph, regions, pending: Vec::new(), closed: FxHashMap::default() }
    }

    /// Adds the predecessors of all regions, until none is new. Returns `false` if a state gets too many.
    fn spread(&mut self, space: &mut StarSpace<'_, '_>) -> Result<bool, RoundStop> {
        let graph = self.graph;
        let mut edges_into: Vec<Vec<(StarStateIx, &BranchEdge)>> = vec![Vec::new(); graph.state_count()];
        for from in graph.uncovered() {
            for edge in graph.edges(from) {
                edges_into[graph.target(edge) as usize].push((from, edge));
            }
        }

        while let Some((index, region)) = self.pending.pop() {
            // A larger region has replaced it.
            if !self.regions[index as usize].contains(&region) {
                continue;
            }

            for &(from, edge) in &edges_into[index as usize] {
                if let Some(before) = before_edge(space, graph.state(from), edge, &region)? {
                    self.add(space, from, before)?;
                }
                if self.regions[from as usize].len() > REGIONS_MAX {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Adds a region that has a way, with all that leads into it by local moves.
    fn add(&mut self, space: &mut StarSpace<'_, '_>, index: StarStateIx, mut region: Region) -> Result<(), RoundStop> {
        let state = self.graph.state(index);
        for (subset, &set) in region.iter_mut().zip(&state.sets) {
            *subset = self.with_predecessors(space, state.centre, set, *subset)?;
        }

        let known = &mut self.regions[index as usize];
        space.tables.spend((4 + known.len() * region.len()) as u64)?;
        if known.iter().any(|other| is_within(&mut space.sets, &region, other)) {
            return Ok(());
        }

        // Two regions that differ in only one leaf are one region.
        while let Some((at, leaf)) = (0..known.len()).find_map(|at| Some((at, only_difference(&known[at], &region)?))) {
            region[leaf] = space.sets.union(known.swap_remove(at)[leaf], region[leaf]);
        }

        known.retain(|other| !is_within(&mut space.sets, other, &region));
        known.push(region.clone());
        space.tables.hold(REGION_BYTES);
        self.pending.push((index, region));
        Ok(())
    }

    /// The members of `set` from which local moves lead into `subset`, on a way.
    fn with_predecessors(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        centre: Centre,
        set: SetIx,
        subset: SetIx,
    ) -> Result<SetIx, RoundStop> {
        if let Some(known) = self.closed.get(&(centre, set, subset)) {
            return Ok(*known);
        }

        let mut steps_into = FxHashMap::<Part, Vec<SetMember>>::default();
        let leaf_steps = space.local_leaf_steps(centre, &space.sets.members(set))?;
        for leaf_step in leaf_steps.iter().filter(|it| it.is_way || space.tables.lacks(Guard::CertainWays)) {
            steps_into.entry(leaf_step.after.part).or_default().push(leaf_step.before);
        }

        // A breadth-first search, whose queue is the rest of `members`.
        let mut members = space.sets.members(subset).to_vec();
        let mut done_count = 0;
        while let Some(member) = members.get(done_count) {
            members.extend(steps_into.remove(&member.part).unwrap_or_default());
            done_count += 1;
        }

        let closed = space.sets.intern(members);
        self.closed.insert((centre, set, subset), closed);
        space.tables.hold(REGION_BYTES);
        space.tables.spend(3 * leaf_steps.len() as u64)?;
        Ok(closed)
    }
}

/// The region of a state from which one of its edges leads into a region, on a way. `None` if it is empty.
fn before_edge(
    space: &mut StarSpace<'_, '_>,
    state: &StarState,
    edge: &BranchEdge,
    region: &Region,
) -> Result<Option<Region>, RoundStop> {
    let takes_any_step = space.tables.lacks(Guard::CertainWays);
    if matches!(edge.branch.mover, Mover::Centre { is_way: false, .. }) && !takes_any_step {
        return Ok(None);
    }

    let mut before = Region::new();
    for (leaf, &set) in state.sets.iter().enumerate() {
        let wanted = region[edge.exchanges.iter().fold(leaf, |leaf, exchange| exchange.image_of_leaf(leaf))];
        let leaf_steps = space.branch_leaf_steps(state.centre, &edge.branch, leaf, set)?;
        space.tables.spend(2 * leaf_steps.len() as u64)?;

        let mut members = Vec::new();
        for leaf_step in leaf_steps.iter().filter(|it| it.is_way || takes_any_step) {
            let after = space.tables.part_after_exchanges(leaf_step.after.part, &edge.exchanges);
            members.extend(space.sets.has_part(wanted, after).then_some(leaf_step.before));
        }
        if members.is_empty() {
            return Ok(None);
        }
        before.push(space.sets.intern(members));
    }
    Ok(Some(before))
}

/// Whether `other` has all parts of a region.
fn is_within(sets: &mut MemberSets, region: &Region, other: &Region) -> bool {
    region.iter().zip(other).all(|(subset, others)| sets.surcharge(*subset, *others).is_some())
}

/// The leaf in which two regions differ, if there is exactly one.
fn only_difference(region: &Region, other: &Region) -> Option<usize> {
    let mut differing = (0..region.len()).filter(|leaf| region[*leaf] != other[*leaf]);
    differing.next().filter(|_| differing.next().is_none())
}

/// Members of the leaves from `leaf` on that cost at most what is `left`, and are together in none of the regions. The last
/// leaf comes first.
fn first_outside(
    space: &mut StarSpace<'_, '_>,
    state: &StarState,
    regions: &[&Region],
    leaf: usize,
    left: Budgets,
) -> Result<Option<Vec<SetMember>>, RoundStop> {
    let Some(&set) = state.sets.get(leaf) else { return Ok(regions.is_empty().then(Vec::new)) };
    let members = space.sets.members(set);
    space.tables.spend((members.len() * (1 + regions.len())) as u64)?;

    // Members with the same regions and the same cost have the same result.
    let mut tried = Vec::new();
    for &member in members.iter() {
        let Some(left) = left.minus(member.cost) else { continue };
        let own = Vec::from_iter(regions.iter().copied().filter(|it| space.sets.has_part(it[leaf], member.part)));
        if tried.iter().any(|(other, other_left)| *other == own && *other_left == left) {
            continue;
        }

        if let Some(mut outside) = first_outside(space, state, &own, leaf + 1, left)? {
            outside.push(member);
            return Ok(Some(outside));
        }
        tried.push((own, left));
    }
    Ok(None)
}
