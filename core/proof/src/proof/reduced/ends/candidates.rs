//! Which tuples of a round are ends, and is the goal true in all of them?
//!
//! A *product* of the round has a set of slots for each node. The search places one node after the other, in a quiet
//! slot and with a number of crashes. It turns back as soon as the crashes or the losses exceed their budgets. A tuple
//! in which all nodes are placed is an *end*.
//!
//! # Example
//!
//! One message may be lost. A leader has sent `Put` to A and B, and has no `Ack`.
//!
//! ```text
//! the leader has none     0 losses
//! A is empty              1 loss       the pair of the leader and A owes `Put`
//! B is empty              2 losses     no end
//! ```
//!
//! Slots that neither the goals nor the pairs can tell apart are one *candidate*, and are tried once.

use quorate_system::store::Numbered;
use quorate_system::system::{PropertySet, Word};
use rustc_hash::{FxHashMap, FxHashSet};

use super::context::{EndContext, Goals, Halt};
use super::losses::Losses;
use super::pairs::{Appearance, Pairs, Placement};
use super::quiet::QuietSlots;
use super::reach::{Reach, SlotSet};
use super::third_nodes::ThirdNodes;
use crate::proof::reduced::guards::Guard;

/// The work of describing a slot as a candidate, in steps of the full search.
const CANDIDATE_WORK: usize = 16;

/// Returns those of the properties whose goal is true in every end.
pub(super) fn true_in_all_ends(
    cx: &mut EndContext<'_, '_>,
    reach: &Reach,
    quiet: &mut QuietSlots,
    pairs: &Pairs,
    goals: &mut Goals<'_, '_>,
    properties: PropertySet,
) -> Result<PropertySet, Halt> {
    let mut candidates = Candidates { properties, ..Candidates::default() };
    let mut lists_of_sets = Vec::with_capacity(reach.sets.len());
    for set in &reach.sets {
        lists_of_sets.push(candidates.add_list(cx, quiet, pairs, set)?);
    }

    let mut search = EndSearch {
        candidates: &candidates,
        pairs,
        third_nodes: ThirdNodes::new(pairs),
        goals,
        placed: Vec::new(),
        state: cx.tables.system().start().0,
        open: properties,
    };
    let reads_history = properties.iter().any(|ix| cx.events.reads_history(ix)) && !cx.lacks(Guard::EndHistories);
    let mut searched = FxHashSet::default();

    for product in &reach.products {
        cx.meter.spend(2)?;
        let lists: Vec<usize> = product.sets.iter().map(|set| lists_of_sets[*set as usize]).collect();
        let has_tuples = lists.iter().all(|list| !candidates.lists[*list].is_empty());

        if has_tuples && searched.insert((lists.clone(), reads_history.then_some(product.history))) {
            search.state[cx.node_count()] = product.history;
            search.place_next(cx, &lists, cx.faults.crashes, Losses::NONE)?;
        }
    }
    Ok(search.open)
}

/// All that the pairs and the goals read of a quiet slot.
#[derive(PartialEq, Eq, Hash)]
struct Candidate {
    node: usize,
    appearance: Appearance,
    /// For each property: what its conditions read of the slot.
    readings: Vec<[u32; 2]>,
}

/// The candidates of all nodes, for some properties.
#[derive(Default)]
struct Candidates {
    properties: PropertySet,
    all: Numbered<Candidate>,
    /// Indexed like `all`: one slot of the candidate.
    slots: Vec<Word>,
    /// Maps a node and a slot to its index in `all`. `None` if no end has the slot.
    of_slots: FxHashMap<(usize, Word), Option<usize>>,
    /// Ascending indices of `all`.
    lists: Numbered<Vec<usize>>,
}

impl Candidates {
    /// Returns the index of the list with the candidates of a set of slots.
    fn add_list(
        &mut self,
        cx: &mut EndContext<'_, '_>,
        quiet: &mut QuietSlots,
        pairs: &Pairs,
        &SlotSet { node, ref slots }: &SlotSet,
    ) -> Result<usize, Halt> {
        let mut list = Vec::new();
        for &slot in slots {
            if !self.of_slots.contains_key(&(node, slot)) {
                let candidate = if quiet.is_quiet(cx, node, slot)? { self.add(cx, pairs, node, slot) } else { None };
                self.of_slots.insert((node, slot), candidate);
                cx.meter.spend(CANDIDATE_WORK)?;
            }
            list.extend(self.of_slots[&(node, slot)]);
        }
        cx.meter.spend(2 + slots.len() / 2)?;

        list.sort_unstable();
        list.dedup();
        Ok(self.lists.insert_full(list).0)
    }

    /// Returns the index of the candidate of a quiet slot, or `None` if no run has that slot.
    fn add(&mut self, cx: &mut EndContext<'_, '_>, pairs: &Pairs, node: usize, slot: Word) -> Option<usize> {
        let appearance = pairs.appearance(cx, node, slot)?;
        let readers = if cx.lacks(Guard::EndReadings) { PropertySet::EMPTY } else { self.properties };
        let readings = readers.iter().map(|ix| cx.events.readings(ix, node, slot)).collect();

        let (index, is_new) = self.all.insert_full(Candidate { node, appearance, readings });
        if is_new {
            self.slots.push(slot);
        }
        Some(index)
    }
}

/// The search for the ends of the products.
struct EndSearch<'s, 'g, 'a> {
    candidates: &'s Candidates,
    pairs: &'s Pairs,
    third_nodes: ThirdNodes<'s>,
    goals: &'s mut Goals<'g, 'a>,
    /// Indexed by node: those that are placed so far.
    placed: Vec<Placement<'s>>,
    /// A state of the system with the slots of the placed nodes, and the history of the product.
    state: Box<[Word]>,
    /// The properties whose goal was true in each end so far.
    open: PropertySet,
}

impl EndSearch<'_, '_, '_> {
    /// Tries all ways to place the remaining nodes. `lists` has the index of each node's list of candidates, and the
    /// pairs of the placed nodes need `losses`.
    fn place_next(
        &mut self,
        cx: &mut EndContext<'_, '_>,
        lists: &[usize],
        crashes_left: u32,
        losses: Losses,
    ) -> Result<(), Halt> {
        let node = self.placed.len();
        if self.open.is_empty() {
            return Ok(());
        }
        if node == lists.len() {
            return self.evaluate_end(cx);
        }

        let candidates = self.candidates;
        let crashes_max = if cx.faults.crashing[node] { crashes_left } else { 0 };
        for &index in &candidates.lists[lists[node]] {
            let appearance = &candidates.all[index].appearance;
            self.state[node] = candidates.slots[index];

            for crash_count in appearance.crashes_min..=crashes_max {
                cx.meter.spend(1)?;
                self.placed.push(Placement { appearance, crash_count });
                if let Some(losses) = self.add_losses_of(cx, node, losses) {
                    self.place_next(cx, lists, crashes_left - crash_count, losses)?;
                }
                self.placed.pop();
            }
        }
        Ok(())
    }

    /// Adds the losses in the pairs of a node with itself and the earlier nodes. `None` if they exceed the budget.
    fn add_losses_of(&self, cx: &EndContext<'_, '_>, node: usize, mut losses: Losses) -> Option<Losses> {
        for partner in 0..=node {
            let Some(link) = self.pairs.link(node, partner) else { continue };
            losses = losses + self.pairs.pair(link).losses(&link.position(&self.placed, [node, partner]));
            if !losses.is_affordable(cx) {
                return None;
            }
        }
        Some(losses)
    }

    /// Closes the properties whose goal is false in the placed tuple, unless the third nodes show that it is no end.
    fn evaluate_end(&mut self, cx: &mut EndContext<'_, '_>) -> Result<(), Halt> {
        let missed = self.goals.missed(&self.state, self.open);
        if !missed.is_empty() && !self.third_nodes.refutes(cx, &self.placed)? {
            self.open = self.open.without(missed);
        }
        cx.meter.spend(4 * self.open.iter().count())
    }
}
