//! The timers that need not fire. The argument for deadlocks and liveness assumes that there are none.

use rustc_hash::FxHashSet;

use super::futures::Poll;
use super::graphs::{Graphs, SlotId};
use crate::engine::StopReason;
use crate::system::Cause;

/// Whether a node sets a timer that is not fair.
pub(super) fn has_optional(graphs: &Graphs<'_>) -> bool {
    let mut slots = graphs.reached().iter().map(|slot| graphs.slot(*slot));
    slots.any(|slot| graphs.nodes().has_optional_timer(slot.node, slot.word))
}

/// Whether a step that sets a running timer again lies on a cycle of its node, so that the timer may never fire.
pub(super) fn may_starve(graphs: &mut Graphs<'_>, poll: Poll<'_>) -> Result<bool, StopReason> {
    for at in 0..graphs.reached().len() {
        let slot = graphs.reached()[at];
        let node = graphs.slot(slot).node;
        let computed = graphs.messages_to(node).iter().filter(|event| graphs.computed(slot, *event).is_some());
        let message = |event| if let Cause::Message(it) = graphs.event(event).cause { Some(it) } else { None };
        let messages: Vec<u32> = computed.filter_map(message).collect();
        let words = graphs.nodes().after_renewals(node, graphs.slot(slot).word, &messages);
        let after = words.into_iter().map(|word| graphs.slot_id(node, word)).collect();
        if leads_to(graphs, after, slot) {
            return Ok(true);
        }
        poll(graphs)?;
    }
    Ok(false)
}

/// Crashes are bounded, so no cycle has one.
fn leads_to(graphs: &mut Graphs<'_>, mut open: Vec<SlotId>, goal: SlotId) -> bool {
    let mut seen = FxHashSet::default();
    while let Some(slot) = open.pop() {
        if slot == goal {
            return true;
        }
        graphs.add_work(1);
        let next = graphs.slot(slot).edges.iter().filter(|edge| !edge.is_crash).map(|edge| edge.to);
        open.extend(next.filter(|next| seen.insert(*next)));
    }
    false
}
