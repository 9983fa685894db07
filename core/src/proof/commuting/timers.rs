//! The timers that need not fire. The argument for deadlocks and liveness assumes that there are none.

use rustc_hash::FxHashSet;

use super::futures::Poll;
use super::graphs::{Graphs, SlotId};
use super::guards::Guard;
use super::stored::Stored;
use crate::engine::StopReason;
use crate::system::{Cause, Delivery};

/// Whether a node sets a timer that is not fair.
pub(super) fn has_optional(graphs: &Graphs<'_>) -> bool {
    let mut slots = graphs.reached().iter().map(|slot| graphs.slot(*slot));
    slots.any(|slot| graphs.nodes().has_optional_timer(slot.node, slot.word))
}

/// Whether a running timer may be set again forever, so that it need not fire.
///
/// If every run ends, only a timer or a choice that leaves its slot as it is can do that, because such an event may be
/// no step.
pub(super) fn may_starve(graphs: &mut Graphs<'_>, stored: &Stored, poll: Poll<'_>) -> Result<bool, StopReason> {
    if !has_renewing_cycle(graphs, poll)? {
        return Ok(false);
    }
    graphs.add_work((stored.edge_count() + graphs.reached().len()) as u64);
    let is_finite = every_run_ends(graphs, stored) || graphs.lacks(Guard::EndingRuns);
    let mut slots = graphs.reached().iter().map(|slot| graphs.slot(*slot));
    Ok(!is_finite || slots.any(|slot| graphs.nodes().after_renewals(slot.node, slot.word, &[]).contains(&slot.word)))
}

/// A finished round follows each run, but for its dead messages and ignored copies. Without a cycle, that bounds the
/// other steps, and so the messages that are sent. A dead one has few answers, and the copies need a bound.
fn every_run_ends(graphs: &Graphs<'_>, stored: &Stored) -> bool {
    graphs.delivery() != Delivery::Repeated && graphs.faults().duplicates.is_some() && !stored.has_cycle()
}

/// Whether a step that sets a running timer again lies on a cycle of its node.
fn has_renewing_cycle(graphs: &mut Graphs<'_>, poll: Poll<'_>) -> Result<bool, StopReason> {
    for at in 0..graphs.reached().len() {
        let slot = graphs.reached()[at];
        let node = graphs.slot(slot).node;
        let computed = graphs.messages_to(node).iter().filter(|event| graphs.computed(slot, *event).is_some());
        let message = |event| if let Cause::Message(it) = graphs.event(event).cause { Some(it) } else { None };
        let messages: Vec<u32> = computed.filter_map(message).collect();
        graphs.add_work(2 + messages.len() as u64);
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
