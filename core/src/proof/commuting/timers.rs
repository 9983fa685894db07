//! The timers that need not fire. The argument for deadlocks and liveness assumes that there are none.

use rustc_hash::{FxHashMap, FxHashSet};

use super::futures::Poll;
use super::graphs::{Edge, EventId, Graphs, SlotId};
use super::guards::Guard;
use super::stored::Stored;
use crate::components::Components;
use crate::engine::StopReason;
use crate::proof::bits::Bits;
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
    has_bounded_copies(graphs) && !stored.has_cycle()
}

fn has_bounded_copies(graphs: &Graphs<'_>) -> bool {
    graphs.delivery() != Delivery::Repeated && graphs.faults().duplicates.is_some()
}

/// Whether a step that sets a running timer again lies on a cycle of its node, and can recur while a timer waits there.
fn has_renewing_cycle(graphs: &mut Graphs<'_>, poll: Poll<'_>) -> Result<bool, StopReason> {
    let mut recurring = FxHashMap::default();
    for at in 0..graphs.reached().len() {
        poll(graphs)?;
        let slot = graphs.reached()[at];
        let messages = graphs.messages_to(graphs.slot(slot).node).clone();
        if !renews_on_cycle(graphs, slot, &messages) {
            continue;
        }
        if !has_bounded_copies(graphs) {
            return Ok(true);
        }
        for &timer in &*graphs.own(slot) {
            if matches!(graphs.event(timer).cause, Cause::Timer(_)) {
                let recurring = recurring.entry(timer).or_insert_with(|| recurring_messages(graphs, timer));
                if renews_on_cycle(graphs, slot, &messages.intersection(recurring)) {
                    return Ok(true);
                }
            }
        }
    }
    Ok(false)
}

/// Whether one of these messages, a timer or a choice sets a running timer of a slot again, on a cycle of its node.
fn renews_on_cycle(graphs: &mut Graphs<'_>, slot: SlotId, messages: &Bits) -> bool {
    let node = graphs.slot(slot).node;
    let computed = messages.iter().filter(|event| graphs.computed(slot, *event).is_some());
    let message = |event| if let Cause::Message(it) = graphs.event(event).cause { Some(it) } else { None };
    let messages: Vec<u32> = computed.filter_map(message).collect();
    graphs.add_work(2 + messages.len() as u64);
    let words = graphs.nodes().after_renewals(node, graphs.slot(slot).word, &messages);
    let after = words.into_iter().map(|word| graphs.slot_id(node, word)).collect();
    leads_to(graphs, after, slot)
}

/// The messages that may arrive infinitely often in a run in which this timer stops firing. Copies must be bounded.
///
/// Such a message is sent infinitely often, by a step on a cycle of its sender. That cycle has no crash, not the timer,
/// and only messages that recur too. So this starts with all messages, and removes those that no such cycle sends.
///
/// For example, a participant asks for the outcome when its timer fires, and the answer "undecided" sets the timer again.
/// Without the timer there is no further question, and so no further answer. A leader's heartbeat does recur.
fn recurring_messages(graphs: &mut Graphs<'_>, timer: EventId) -> Bits {
    if graphs.lacks(Guard::RecurringMessages) {
        return Bits::default();
    }
    let slot_count = graphs.reached().iter().max().map_or(0, |last| *last as usize + 1);
    let mut recurring: Bits = (0..graphs.node_count()).flat_map(|node| graphs.messages_to(node).iter()).collect();
    loop {
        graphs.add_work(graphs.known().len() as u64);
        let graphs = &*graphs;
        let may_recur = |edge: &&Edge| {
            !edge.is_crash
                && edge.event != timer
                && (graphs.event(edge.event).sender.is_none() || recurring.contains(edge.event))
        };
        let edges = |slot: SlotId| graphs.slot(slot).edges.iter().filter(may_recur);
        let mut sent = Bits::default();
        for component in
            Components::new(slot_count).among(graphs.reached(), |slot| edges(slot).map(|edge| edge.to), |_| true)
        {
            let members: FxHashSet<SlotId> = component.iter().copied().collect();
            let on_cycles = component.into_iter().flat_map(edges).filter(|edge| members.contains(&edge.to));
            sent.extend(on_cycles.flat_map(|edge| edge.sends.iter().copied()));
        }
        if recurring.is_subset(&sent) {
            return recurring;
        }
        recurring = recurring.intersection(&sent);
    }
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
