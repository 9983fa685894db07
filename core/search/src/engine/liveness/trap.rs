//! Finds states from which the goal is unreachable.
//!
//! Most edges lead to the next level, so one backward pass finds most states that can reach the goal. For the rest,
//! edges are stored and reversed, and reachability is propagated along them. Each edge is visited a constant number of
//! times, whatever the shape of the graph.
//!
//! For example, take `A → goal`, `A ⇄ B` and `A → C`, where `A` is initial. The backward pass examines `B` and `C`
//! before `A`, and so finds only that `A` reaches the goal. The second pass adds `B`, by its edge to `A`. `C` is left,
//! and is *trapped*.
//!
//! Only *ways on* count as edges: no run can count on a fault, or on a message that may be gone.

use quorate_system::cancel;
use quorate_system::parallel;

use super::components::Edges;
use super::graph::{Graph, Scratch, StateIx};
use super::region::Marks;
use super::watch::Watch;
use super::ways::Nodes;
use crate::engine::StopReason;

/// States that a worker takes at once.
const CHUNK_STATES: usize = 1 << 12;
/// States that are expanded between two checks of the limits.
const EXPANDED_STATES: usize = CHUNK_STATES * 16;
/// Marks a state that the backward pass has settled.
const NO_NODE: u32 = u32::MAX;

/// The states that cannot reach the goal without a fault. A state with a step out of the explored state space is
/// assumed to reach it.
pub(super) fn trapped(graph: &Graph<'_>, marks: &Marks, watch: &Watch<'_>) -> Result<Nodes<StateIx>, StopReason> {
    let mut can_reach: Vec<bool> = (0..graph.state_count()).map(|state| !marks.is_missing(state)).collect();
    let mut examined_count = 0;
    for level in graph.levels.iter().rev() {
        let missing: Vec<StateIx> = level.clone().filter(|state| marks.is_missing(*state)).collect();
        for round in missing.chunks(EXPANDED_STATES) {
            let reaching =
                parallel::map(round.chunks(CHUNK_STATES), |states| one_step_before(graph, states, &can_reach));
            for state in reaching.concat() {
                can_reach[state as usize] = true;
            }
            examined_count += round.len();
            watch.report_examined(examined_count);
            watch.check()?;
        }
    }

    let rest: Vec<StateIx> = (0..graph.state_count()).filter(|state| !can_reach[*state as usize]).collect();
    spread(graph, &rest, &mut can_reach, watch)
}

/// Those of `states` with a way on to a state that `can_reach` the goal, or out of the explored states, where the goal
/// may be.
fn one_step_before(graph: &Graph<'_>, states: &[StateIx], can_reach: &[bool]) -> Vec<StateIx> {
    let mut scratch = Scratch::default();
    let leading = states.iter().copied().filter(|state| {
        graph.has_step_to(*state, &mut scratch, |target| can_reach[target as usize]) || scratch.successors.may_escape()
    });
    leading.collect()
}

/// The states in `rest` that cannot reach any state in `can_reach`.
///
/// `can_reach` is indexed by state, and is false exactly for those in `rest`. A *node* is an index into `rest`.
fn spread(
    graph: &Graph<'_>,
    rest: &[StateIx],
    can_reach: &mut [bool],
    watch: &Watch<'_>,
) -> Result<Nodes<StateIx>, StopReason> {
    if rest.is_empty() {
        return Ok(Nodes::default());
    }

    let bytes = size_of_val(rest) + can_reach.len() * size_of::<u32>();
    watch.room_for(bytes)?;
    let mut node_of = vec![NO_NODE; can_reach.len()];
    rest.iter().enumerate().for_each(|(node, state)| node_of[*state as usize] = node as u32);

    // A path to the goal leaves `rest` by some edge. `reaching` gets the nodes with such an edge, and `edges` those
    // within `rest`, target first.
    let mut edges = Vec::new();
    let mut reaching = Vec::new();
    let mut scratch = Scratch::default();
    for (node, state) in rest.iter().enumerate() {
        graph.expand(*state, &mut scratch);
        let mut reaches = false;
        for target in scratch.successors.ways_on().map(|(index, _)| scratch.targets[index]) {
            reaches |= can_reach[target as usize];
            if node_of[target as usize] != NO_NODE {
                edges.push((node_of[target as usize], node as u32));
            }
        }
        if reaches {
            reaching.push(node as u32);
        }

        if node.is_multiple_of(CHUNK_STATES) {
            watch.check()?;
            // Each edge is stored twice: as found, and reversed.
            watch.room_for(bytes + edges.len() * 2 * size_of::<(u32, u32)>())?;
        }
    }

    // Each predecessor of a reaching node reaches the goal too. It is marked when it is pushed, so that happens once.
    reaching.iter().for_each(|node| can_reach[rest[*node as usize] as usize] = true);
    let back = reversed(&edges, rest.len());
    while let Some(node) = reaching.pop() {
        for before in back.of(node) {
            let can_reach = &mut can_reach[rest[*before as usize] as usize];
            if !std::mem::replace(can_reach, true) {
                reaching.push(*before);
            }
        }
    }

    Ok(rest.iter().copied().filter(|state| !can_reach[*state as usize]).collect())
}

/// Builds reversed edges from (node, predecessor) pairs. This is a counting sort, which a limit can cancel.
fn reversed(pairs: &[(u32, u32)], node_count: usize) -> Edges {
    let mut ends = vec![0; node_count];
    for (at, &(node, _)) in pairs.iter().enumerate() {
        cancel::point_at(at);
        ends[node as usize] += 1;
    }

    // Each list is empty at first, so it ends where it starts.
    let mut start = 0;
    for end in &mut ends {
        start += std::mem::replace(end, start);
    }

    let mut targets = vec![0; pairs.len()];
    for (at, &(node, before)) in pairs.iter().enumerate() {
        cancel::point_at(at);
        targets[ends[node as usize]] = before;
        ends[node as usize] += 1;
    }

    Edges { ends, targets }
}
