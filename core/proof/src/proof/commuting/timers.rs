//! Is there a timer that a fair run need never fire?
//!
//! The argument for deadlocks and liveness assumes that a running timer fires or is cancelled in the end. Two kinds of
//! timers break that, and the search then proves none of the affected properties:
//!
//! - A timer that the model declares as not fair.
//! - A timer that *starves*: steps keep setting it again while it runs. Weak fairness does not ask for it then.
//!
//! For example, a follower sets its election timer again at each heartbeat. The leader can send heartbeats forever, so
//! that timer may starve. A participant that asks for the outcome when its timer fires, and sets the timer again at the
//! reply "undecided", is different. Without the timer there is no further question, and so no further reply.
//!
//! The tests read the graph of each node, whose vertices are *slots*: states of the node without its inbox. They may
//! report a timer that cannot starve, which only leaves a property to the full search.

use quorate_search::engine::StopReason;
use quorate_system::components::Components;
use quorate_system::system::{Cause, Delivery};
use rustc_hash::{FxHashMap, FxHashSet};

use super::graphs::{EventId, Graphs, Poll, SlotEdge, SlotId};
use super::guards::Guard;
use super::stored::StoredGraph;
use crate::proof::bits::Bits;

/// Returns whether some reached slot has a running timer that the model declares as not fair.
pub(super) fn has_unfair_timer(graphs: &Graphs<'_>) -> bool {
    let mut slots = graphs.reached().iter().map(|slot| graphs.slot(*slot));
    slots.any(|slot| graphs.nodes().has_optional_timer(slot.node, slot.word))
}

/// Returns whether a running timer may be set again forever, so that it need not fire. `stored` is a finished round.
///
/// That needs a step that sets the timer again on a cycle of its node, and a run that goes on forever. If every run
/// ends, one case remains: a timer or an option that sets a timer again and leaves its slot as it is. Such an event may
/// be no step of the system, so it can repeat although the round has no cycle.
///
/// # Errors
/// If the search must end.
pub(super) fn may_starve(graphs: &mut Graphs<'_>, stored: &StoredGraph, poll: Poll<'_>) -> Result<bool, StopReason> {
    if !has_renewing_cycle(graphs, poll)? {
        return Ok(false);
    }

    graphs.add_work((stored.edge_count() + graphs.reached().len()) as u64);
    let is_finite = every_run_ends(graphs, stored) || graphs.lacks(Guard::EndingRuns);
    Ok(!is_finite || has_renewal_in_place(graphs))
}

/// Returns whether, in some reached slot, a timer or an option sets a running timer again and leads to the same slot.
fn has_renewal_in_place(graphs: &Graphs<'_>) -> bool {
    let mut slots = graphs.reached().iter().map(|slot| graphs.slot(*slot));
    slots.any(|slot| graphs.nodes().after_renewals(slot.node, slot.word, &[]).contains(&slot.word))
}

/// Returns whether a finished round shows that every run of the system is finite.
///
/// The round follows each run, except for copies that are ignored, and for dead messages, which change no node. Without
/// a cycle, that bounds the other steps, and so the messages that they send. A dead message has few replies. So only
/// the copies need a bound of their own.
fn every_run_ends(graphs: &Graphs<'_>, stored: &StoredGraph) -> bool {
    has_bounded_copies(graphs) && !stored.has_cycle()
}

/// Returns whether the network delivers only finitely many copies in a run, beyond the messages that are sent.
fn has_bounded_copies(graphs: &Graphs<'_>) -> bool {
    graphs.delivery() != Delivery::Repeated && graphs.faults().duplicates.is_some()
}

/// Returns whether a step that sets a running timer again lies on a cycle of its node, and can recur while a timer of
/// its slot does not fire.
///
/// # Errors
/// If the search must end.
fn has_renewing_cycle(graphs: &mut Graphs<'_>, poll: Poll<'_>) -> Result<bool, StopReason> {
    let mut recurring_by_timer: FxHashMap<EventId, Bits> = FxHashMap::default();

    for index in 0..graphs.reached().len() {
        poll(graphs)?;
        let slot = graphs.reached()[index];

        // The cheap test first: it assumes that every message can recur.
        let messages = graphs.messages_to(graphs.slot(slot).node).clone();
        if !renews_on_cycle(graphs, slot, &messages) {
            continue;
        }
        // Without a bound on copies, every message does.
        if !has_bounded_copies(graphs) {
            return Ok(true);
        }

        for &event in &*graphs.own_events(slot) {
            if matches!(graphs.event(event).cause, Cause::Timer(_)) {
                let recurring = recurring_by_timer.entry(event).or_insert_with(|| recurring_messages(graphs, event));
                if renews_on_cycle(graphs, slot, &messages.intersection(recurring)) {
                    return Ok(true);
                }
            }
        }
    }
    Ok(false)
}

/// Returns whether one of these messages, a timer or an option sets a running timer of a slot again, and the node can
/// then return to that slot.
///
/// Only messages with a computed step in the slot are tried. A finished round has computed all that a run delivers
/// there.
fn renews_on_cycle(graphs: &mut Graphs<'_>, slot: SlotId, messages: &Bits) -> bool {
    let mut real_messages = Vec::new();
    for event in messages.iter().filter(|event| graphs.computed(slot, *event).is_some()) {
        if let Cause::Message(message) = graphs.event(event).cause {
            real_messages.push(message);
        }
    }
    graphs.add_work(2 + real_messages.len() as u64);

    let node = graphs.slot(slot).node;
    let mut after_renewals = Vec::new();
    for word in graphs.nodes().after_renewals(node, graphs.slot(slot).word, &real_messages) {
        after_renewals.push(graphs.slot_id(node, word));
    }

    reaches_without_crash(graphs, after_renewals, slot)
}

/// Returns the messages that may arrive infinitely often in a run in which this timer stops firing. The network must
/// have a bound on copies.
///
/// Such a message is sent infinitely often, so by a step on a cycle of its sender. That cycle has no crash, not the
/// timer, and only messages that recur too. So this starts with all messages, and removes those that no such cycle
/// sends, until nothing changes.
fn recurring_messages(graphs: &mut Graphs<'_>, timer: EventId) -> Bits {
    debug_assert!(has_bounded_copies(graphs));
    if graphs.lacks(Guard::RecurringMessages) {
        return Bits::default();
    }

    let mut recurring: Bits = (0..graphs.node_count()).flat_map(|node| graphs.messages_to(node).iter()).collect();
    loop {
        graphs.add_work(graphs.known().len() as u64);
        let sent = sent_on_cycles(graphs, timer, &recurring);
        if recurring.is_subset(&sent) {
            return recurring;
        }
        recurring = recurring.intersection(&sent);
    }
}

/// Returns the messages that some node sends on a cycle of [repeatable edges](repeatable_edges).
///
/// An edge lies on a cycle if both its ends are in the same strongly connected component.
fn sent_on_cycles(graphs: &Graphs<'_>, timer: EventId, recurring: &Bits) -> Bits {
    let slot_count = graphs.reached().iter().max().map_or(0, |last| *last as usize + 1);
    let components = Components::new(slot_count).among(
        graphs.reached(),
        |slot| repeatable_edges(graphs, slot, timer, recurring).map(|edge| edge.to),
        |_| true,
    );

    let mut sent = Bits::default();
    for component in components {
        let members: FxHashSet<SlotId> = component.iter().copied().collect();
        for slot in component {
            for edge in repeatable_edges(graphs, slot, timer, recurring).filter(|edge| members.contains(&edge.to)) {
                sent.extend(edge.sends.iter().copied());
            }
        }
    }
    sent
}

/// Returns the edges of a slot that a run may take infinitely often, if `timer` stops firing and only the `recurring`
/// messages keep arriving. A crash is none of them, because crashes have a bound.
fn repeatable_edges<'g>(
    graphs: &'g Graphs<'_>,
    slot: SlotId,
    timer: EventId,
    recurring: &'g Bits,
) -> impl Iterator<Item = &'g SlotEdge> {
    graphs.slot(slot).edges.iter().filter(move |edge| {
        !edge.is_crash && edge.event != timer && (!graphs.is_message(edge.event) || recurring.contains(edge.event))
    })
}

/// Returns whether one of the `pending` slots is `goal`, or leads to it without a crash. Crashes have a bound, so no
/// cycle that repeats forever has one.
fn reaches_without_crash(graphs: &mut Graphs<'_>, mut pending: Vec<SlotId>, goal: SlotId) -> bool {
    let mut seen = FxHashSet::default();

    while let Some(slot) = pending.pop() {
        if slot == goal {
            return true;
        }
        graphs.add_work(1);

        for edge in &graphs.slot(slot).edges {
            if !edge.is_crash && seen.insert(edge.to) {
                pending.push(edge.to);
            }
        }
    }
    false
}
