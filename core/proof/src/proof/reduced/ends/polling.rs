//! May the tasks of a node move forever without progress?
//!
//! A worker polls for a lock: it calls, sleeps, and calls again. That is a deadlock in which the worker never stays in one
//! slot. The ends do not show it, because there a step that moves a task is a change: the node then reacts to messages in
//! another way. But such a worker goes round a cycle of idle steps in its graph. If no graph has one, the tasks stand still
//! after some steps of each deadlock, and that state is an end.

use quorate_system::components::Components;

use super::context::{EndContext, Halt};
use super::graph::{NodeGraph, NodeGraphs, SlotIx};

/// Returns whether the graph of some node has a cycle of idle steps that moves a task.
pub(super) fn may_poll(cx: &mut EndContext<'_, '_>, graphs: &mut NodeGraphs<'_>) -> Result<bool, Halt> {
    if !cx.events.has_tasks() {
        return Ok(false);
    }

    for node in 0..cx.node_count() {
        let graph = graphs.of(cx, node)?;
        cx.meter.spend(graph.vertices.iter().map(|vertex| 1 + vertex.edges.len()).sum())?;
        if has_moving_cycle(cx, &graph) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn has_moving_cycle(cx: &EndContext<'_, '_>, graph: &NodeGraph) -> bool {
    let slot = |index: SlotIx| graph.slots[index as usize];
    let idle_targets = |from: SlotIx| {
        let targets = graph.vertices[from as usize].edges.iter().map(|edge| edge.to);
        targets.filter(move |to| cx.events.is_idle_between(graph.node, slot(from), slot(*to)))
    };
    let moves = |members: &[SlotIx]| {
        members.iter().any(|member| !cx.events.stands_still_between(graph.node, slot(members[0]), slot(*member)))
    };

    let all: Vec<SlotIx> = (0..graph.slots.len() as SlotIx).collect();
    !Components::new(all.len()).among(&all, idle_targets, moves).is_empty()
}
