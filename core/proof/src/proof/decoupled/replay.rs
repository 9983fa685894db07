//! Which run of the real system leads to a combination of a stored state?
//!
//! A stored state has a *centre* (the servers), and for each *leaf* (a client) a set of *members*. A member is a
//! *part*, the leaf's state with its messages, with a cost in faults. The graph records only the *branches* between
//! states. The *local* moves, which change nothing but one part, are found again, backwards and one leaf at a time. For
//! the combination (holding, refused), in the state after a lock server has granted A's request:
//!
//! ```text
//! undo                                centre       A          B
//!                                     taken by A   holding    refused
//! the local moves of A                taken by A   granted    refused
//! the local moves of B                taken by A   granted    asking
//! the branch                          free         asking     asking
//! the local moves of A                free         idle       asking
//! the local moves of B                free         idle       idle
//! ```
//!
//! No leaf notices the local moves of another, so any order of the leaves gives a run. Each line is a *waypoint*. The
//! real system then goes through them from the last line to the first, by its own steps.
//!
//! So the result is always a real run, but only a candidate: the caller must check that it shows the finding. If the
//! search has allowed more than the system does, some waypoint has no real step, and there is no result.

use std::collections::VecDeque;

use indexmap::IndexMap;
use quorate_search::engine::Path;
use quorate_system::system::{Budgets, Centre, Exchange, Part};
use rustc_hash::FxBuildHasher;

use super::sets::SetMember;
use super::space::{LeafStep, StarSpace};
use super::stored::{StarStateIx, StateOrigin, StoredGraph};
use super::tables::{RoundStop, StarTables};
use super::widening::widened_leaf;
use crate::proof::replay::Replay;

/// Where a run must end: with one step out of a combination. If the combination itself is the end, nothing changes in
/// that step.
pub(super) struct RunTarget {
    /// Indexed by leaf: its member in the combination, and after the step.
    pub(super) leaf_steps: Vec<LeafStep>,
    /// The centre after the step.
    pub(super) centre: Centre,
    /// The faults that the centre spends in the step.
    pub(super) cost: Budgets,
}

/// A state that the run must pass, without its budgets.
struct Waypoint {
    centre: Centre,
    /// Indexed by leaf.
    parts: Vec<Part>,
    /// The faults that the step into this state spends.
    cost: Budgets,
}

impl Waypoint {
    /// The state after a step that has one leaf step for each leaf, and leads to this centre. The step costs what the
    /// centre spends, and what each leaf does.
    fn after(centre: Centre, leaf_steps: &[LeafStep], centre_cost: Budgets) -> Self {
        let mut cost = centre_cost;
        for leaf_step in leaf_steps {
            cost = cost.plus(leaf_step.after.cost.beyond(leaf_step.before.cost));
        }

        Self { centre, parts: leaf_steps.iter().map(|leaf_step| leaf_step.after.part).collect(), cost }
    }
}

/// How the search for local moves has first reached a member.
#[derive(Clone, Copy)]
enum MemberOrigin {
    /// By this step into the state.
    Entry(LeafStep),
    /// By this local move.
    Local(LeafStep),
}

/// The end of a run, which grows backwards until it begins in the initial state.
struct Backtrace {
    /// The centre of the combination from which the waypoints continue.
    centre: Centre,
    /// Indexed by leaf: the members of that combination.
    members: Vec<SetMember>,
    /// The last one comes first.
    waypoints: Vec<Waypoint>,
}

/// Builds a real run to a target, whose combination is one of the stored `state`. Returns `None` if the real system
/// does not have that run.
///
/// The search sorts interchangeable leaves, and a real run does not. So the run may end in an image of the target, with
/// its leaves in another order.
pub(super) fn run_to(
    space: &mut StarSpace<'_, '_>,
    graph: &StoredGraph,
    mut state: StarStateIx,
    target: &RunTarget,
) -> Result<Option<Path>, RoundStop> {
    let mut backtrace = Backtrace {
        centre: graph.state(state).centre,
        members: target.leaf_steps.iter().map(|leaf_step| leaf_step.before).collect(),
        waypoints: vec![Waypoint::after(target.centre, &target.leaf_steps, target.cost)],
    };

    loop {
        state = match graph.origin(state) {
            StateOrigin::Initial => break,
            StateOrigin::Widened { narrow, other } => backtrace.undo_widening(space, graph, narrow, other),
            StateOrigin::Edge(edge) if backtrace.undo_edge(space, graph, edge.from, edge.position as usize)? => {
                edge.from
            }
            StateOrigin::Edge(_) => return Ok(None),
        };
    }

    // The first decoupled state is entered at the real initial state.
    let mut real = Replay::new(space.tables.system());
    let (_, initial_parts, _) = space.tables.star().divide(real.state());
    for (leaf, part) in initial_parts.into_iter().enumerate() {
        let entry = LeafStep::staying(SetMember { part, cost: Budgets::ZERO });
        if backtrace.undo_local_moves(space, leaf, &[entry])?.is_none() {
            return Ok(None);
        }
    }

    let mut divide = |state: &[_]| {
        let (centre, parts, left) = space.tables.star().divide(state);
        ((centre, parts), left)
    };
    let mut waypoints = backtrace.waypoints.into_iter().rev();
    let is_real =
        waypoints.all(|Waypoint { centre, parts, cost }| real.advance_to(&(centre, parts), cost, &mut divide));

    Ok(is_real.then(|| real.into_path()))
}

impl Backtrace {
    /// Returns the one of two states that has the combination, which is one of their widened state.
    fn undo_widening(
        &self,
        space: &mut StarSpace<'_, '_>,
        graph: &StoredGraph,
        narrow: StarStateIx,
        other: StarStateIx,
    ) -> StarStateIx {
        let state = graph.state(narrow);
        let leaf = widened_leaf(&mut space.sets, state, graph.state(other)).expect("the state was widened");

        if space.sets.has(state.sets[leaf], self.members[leaf]) { narrow } else { other }
    }

    /// Moves the beginning from the end of an edge to a combination of its `parent`. The search has taken the branch,
    /// closed each set under local moves, and sorted the leaves. This undoes these in the opposite order. Returns
    /// whether each leaf has a path back.
    fn undo_edge(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        graph: &StoredGraph,
        parent: StarStateIx,
        edge_ix: usize,
    ) -> Result<bool, RoundStop> {
        for &exchange in graph.edges(parent)[edge_ix].exchanges.iter().rev() {
            self.undo_exchange(&mut space.tables, exchange);
        }

        let before = graph.state(parent);
        let successor = space.successors(before)?.swap_remove(edge_ix);

        let mut taken = Vec::new();
        for leaf in 0..self.members.len() {
            let entries = space.branch_leaf_steps(before.centre, &successor.branch, leaf, before.sets[leaf])?;

            // The successor has moved this much to its budgets. The costs of the entries still include it.
            self.members[leaf].cost = self.members[leaf].cost.plus(successor.spent[leaf]);
            let Some(entry) = self.undo_local_moves(space, leaf, &entries)? else { return Ok(false) };
            taken.push(entry);
        }

        self.waypoints.push(Waypoint::after(self.centre, &taken, successor.branch.cost()));
        self.centre = before.centre;
        self.members = taken.iter().map(|entry| entry.before).collect();
        Ok(true)
    }

    /// Replaces the whole backtrace by its image. That undoes the exchange, since it is its own inverse.
    fn undo_exchange(&mut self, tables: &mut StarTables<'_, '_>, exchange: Exchange) {
        for waypoint in &mut self.waypoints {
            waypoint.centre = tables.exchanged_centre(waypoint.centre, exchange);
            for part in &mut waypoint.parts {
                *part = tables.exchanged_part(*part, exchange);
            }
            exchange.reorder(&mut waypoint.parts);
        }

        for member in &mut self.members {
            member.part = tables.exchanged_part(member.part, exchange);
        }
        exchange.reorder(&mut self.members);
        self.centre = tables.exchanged_centre(self.centre, exchange);
    }

    /// Moves one leaf of the beginning back to where it has entered the state, and returns that entry. `entries` are
    /// the steps by which it can enter.
    ///
    /// This is a breadth-first search over local moves, from the entries to the part of the leaf's member. The path
    /// must cost no more than that member, so that the budgets still afford all leaves together. `None` if there is
    /// none.
    fn undo_local_moves(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        leaf: usize,
        entries: &[LeafStep],
    ) -> Result<Option<LeafStep>, RoundStop> {
        let goal = self.members[leaf];
        let mut queue: VecDeque<_> = entries.iter().copied().map(MemberOrigin::Entry).collect();
        let mut origins = IndexMap::<SetMember, MemberOrigin, FxBuildHasher>::default();

        while let Some(origin) = queue.pop_front() {
            let (MemberOrigin::Entry(leaf_step) | MemberOrigin::Local(leaf_step)) = origin;
            let member = leaf_step.after;
            if !goal.cost.affords(member.cost) || origins.contains_key(&member) {
                continue;
            }
            origins.insert(member, origin);

            if member.part == goal.part {
                return Ok(Some(self.retrace(leaf, member, &origins)));
            }
            queue.extend(space.local_leaf_steps(self.centre, &[member])?.into_iter().map(MemberOrigin::Local));
        }

        Ok(None)
    }

    /// Follows the origins of a leaf's member back to an entry, and returns that. Each local move adds a waypoint.
    fn retrace(
        &mut self,
        leaf: usize,
        mut member: SetMember,
        origins: &IndexMap<SetMember, MemberOrigin, FxBuildHasher>,
    ) -> LeafStep {
        loop {
            let LeafStep { before, after, .. } = match origins[&member] {
                MemberOrigin::Entry(entry) => return entry,
                MemberOrigin::Local(leaf_step) => leaf_step,
            };
            debug_assert_eq!(self.members[leaf].part, after.part);

            let parts = self.members.iter().map(|member| member.part).collect();
            self.waypoints.push(Waypoint { centre: self.centre, parts, cost: after.cost.beyond(before.cost) });
            self.members[leaf] = before;
            member = before;
        }
    }
}
