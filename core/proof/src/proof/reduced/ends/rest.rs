//! Does every fair run come to rest, so that no node leaves its slot any more?
//!
//! Crashes and losses have a budget, so a run has a last one. From some point on, each node then stays in one strongly
//! connected *component* of its graph. The test passes if every component is either *left* by each fair run, or is one
//! slot whose required steps all keep happening.
//!
//! # Example
//!
//! ```text
//! component                                                  result
//! a timer that gives up, and is always set                   is left
//! one slot, whose timer repeats a request                    rests
//! "leader" and "follower", between which messages switch     may go on forever, if those messages recur
//! ```
//!
//! A message *recurs* if it arrives infinitely often. Unless the network makes copies without a bound, it must then be
//! sent within a component that is not left. So the test starts with all messages, and removes the others until nothing
//! changes. Fewer messages give smaller components.
//!
//! It reads the graph of every node, and so assumes no symmetry.

use quorate_system::components::Components;
use quorate_system::system::{Cause, Delivery, NodeStep, Word};

use super::context::{EndContext, Halt};
use super::graph::{GraphEdge, NodeGraph, NodeGraphs, SlotIx, is_crash};
use super::quiet::QuietSlots;
use crate::proof::bits::Bits;
use crate::proof::reduced::guards::Guard;
use crate::proof::reduced::tables::MessageId;

/// What a fair run can do in a component.
#[derive(Clone, Copy, PartialEq)]
enum Stay {
    /// It must leave.
    Impossible,
    /// It may stay in the only slot, and then takes each required step of that slot again and again.
    Resting,
    /// It may stay, and keep changing its slot or neglect a step.
    Restless,
}

/// Returns whether the graphs show that every weakly fair run comes to rest.
pub(super) fn all_runs_rest(
    cx: &mut EndContext<'_, '_>,
    graphs: &mut NodeGraphs<'_>,
    quiet: &mut QuietSlots,
) -> Result<bool, Halt> {
    // A fair run could lose all that a timer repeats.
    if cx.faults.losses.is_none() && !cx.lacks(Guard::BoundedLoss) {
        return Ok(false);
    }
    let has_endless_copies = (cx.events.delivery() == Delivery::Repeated || cx.faults.duplicates.is_none())
        && !cx.lacks(Guard::EndlessCopies);

    let mut recurring: Bits = (0..cx.tables.message_count() as MessageId).collect();
    loop {
        let mut resent = Bits::default();
        let mut all_rest = true;
        for node in 0..cx.node_count() {
            let graph = graphs.of(cx, node)?;
            all_rest &= LateGraph { graph: &graph, recurring: &recurring }.rests(cx, quiet, &mut resent)?;
        }

        if all_rest || has_endless_copies || recurring.is_subset(&resent) {
            return Ok(all_rest);
        }
        recurring = if cx.lacks(Guard::RecurringMessages) { Bits::default() } else { recurring.intersection(&resent) };
    }
}

/// The graph of a node after the last crash, when only the recurring messages still arrive.
struct LateGraph<'g> {
    graph: &'g NodeGraph,
    recurring: &'g Bits,
}

impl LateGraph<'_> {
    fn edges(&self, cx: &EndContext<'_, '_>, from: SlotIx) -> impl Iterator<Item = &GraphEdge> {
        self.graph.vertices[from as usize].edges.iter().filter(move |edge| {
            !is_crash(cx, edge.step) && edge.cause.is_none_or(|message_id| self.recurring.contains(message_id))
        })
    }

    /// Returns whether no component is restless. Adds to `resent` what the node may send infinitely often.
    fn rests(&self, cx: &mut EndContext<'_, '_>, quiet: &mut QuietSlots, resent: &mut Bits) -> Result<bool, Halt> {
        let all: Vec<SlotIx> = (0..self.graph.slots.len() as SlotIx).collect();
        let components = Components::new(all.len()).among(&all, |from| self.edges(cx, from).map(|it| it.to), |_| true);

        let mut rests = true;
        for mut component in components {
            component.sort_unstable();
            let stay = self.stay_in(cx, quiet, &component)?;
            if stay == Stay::Impossible {
                continue;
            }
            rests &= stay == Stay::Resting;

            let edges = component.iter().flat_map(|from| self.edges(cx, *from));
            for inner in edges.filter(|edge| component.binary_search(&edge.to).is_ok()) {
                resent.extend(cx.tables.step(inner.step).sends.iter().map(|receipt| cx.message_id(*receipt)));
            }
        }
        Ok(rests)
    }

    /// Returns what a fair run can do in a component, whose slots are ascending.
    fn stay_in(&self, cx: &mut EndContext<'_, '_>, quiet: &mut QuietSlots, component: &[SlotIx]) -> Result<Stay, Halt> {
        let mut steps_of_slots = Vec::with_capacity(component.len());
        for &index in component {
            steps_of_slots.push(quiet.required_steps(cx, self.graph.node, self.graph.slots[index as usize])?);
        }
        let causes: Vec<Cause> = steps_of_slots[0].iter().map(|(cause, _)| *cause).collect();

        // Weak fairness does not demand a timer that is set again forever.
        let may_starve = causes.iter().any(is_timer) && self.renews_timer(cx, component)?;

        let mut demanded = causes.iter().filter(|cause| !(is_timer(cause) && may_starve));
        if demanded.any(|cause| steps_of_slots.iter().all(|steps| self.leads_out(component, steps, *cause))) {
            return Ok(Stay::Impossible);
        }

        // A choice that is not left has an option that stays, and a fair run may never take the others.
        let has_choice = causes.iter().any(|it| matches!(it, Cause::Option { .. })) && !cx.lacks(Guard::StayingOptions);
        let has_cycle = component.len() > 1 && !cx.lacks(Guard::RestingRuns);
        Ok(if has_cycle || has_choice || may_starve { Stay::Restless } else { Stay::Resting })
    }

    /// Returns whether a cause is among the required `steps` of a slot, and fairness for it takes the node out of the
    /// component. Any option satisfies the fairness of its choice, so all of them must lead out.
    fn leads_out(&self, component: &[SlotIx], steps: &[(Cause, NodeStep)], cause: Cause) -> bool {
        let mut alternatives = steps.iter().filter(|(other, _)| fairness_unit(*other) == fairness_unit(cause));
        steps.iter().any(|(other, _)| *other == cause) && alternatives.all(|(_, step)| !self.has(component, step.word))
    }

    /// Returns whether an event within a component sets a running timer again. It may change nothing else, so even a
    /// message that the round has dropped is tried.
    fn renews_timer(&self, cx: &mut EndContext<'_, '_>, component: &[SlotIx]) -> Result<bool, Halt> {
        let node = self.graph.node;
        for &index in component {
            let slot = self.graph.slots[index as usize];
            let absent = &self.graph.vertices[index as usize].absent;

            let mut messages = Vec::new();
            for message_id in self.recurring.iter() {
                let address = cx.tables.address(message_id);
                if address.receiver as usize == node && !absent.contains(address.column) {
                    // The system knows the renewals only of the deliveries that it has computed.
                    cx.tables.list(node, slot, Some(message_id));
                    messages.push(address.message);
                }
            }
            cx.meter.spend(1 + messages.len())?;

            if cx.events.after_renewals(node, slot, &messages).into_iter().any(|after| self.has(component, after)) {
                return Ok(!cx.lacks(Guard::RenewedTimers));
            }
        }
        Ok(false)
    }

    fn has(&self, component: &[SlotIx], slot: Word) -> bool {
        self.graph.slots.get_index_of(&slot).is_some_and(|index| component.binary_search(&(index as SlotIx)).is_ok())
    }
}

fn is_timer(cause: &Cause) -> bool {
    matches!(cause, Cause::Timer(_))
}

/// Returns the choice of an option, and any other cause as it is.
fn fairness_unit(cause: Cause) -> Cause {
    if let Cause::Option { key, .. } = cause { Cause::Choice { key } } else { cause }
}
