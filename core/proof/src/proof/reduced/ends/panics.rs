//! Does the code of a liveness property panic in a tuple that is no end?
//!
//! A goal that panics in any state of a run violates its property. Say that it unwraps the leader, and that each run
//! ends with one. The goal is then true in all ends, and still panics during an election. So it is evaluated in every
//! tuple of the round, once for each combination of *readings*, which are what it reads of each node.
//!
//! These evaluations also show the system whether a goal was ever false, and a trigger ever true. If not, the report
//! says that the property was not tested.

use std::collections::BTreeMap;

use quorate_system::store::Numbered;
use quorate_system::system::{PropertyKind, PropertySet, Word};
use rustc_hash::FxHashSet;

use super::context::{EndContext, Goals, Halt};
use super::reach::{Reach, SlotSet};
use crate::proof::reduced::guards::Guard;

/// The work of evaluating a property in one tuple, in steps of the full search.
const EVALUATION_WORK: usize = 6;

/// Returns those of the properties whose goal and trigger panic in no tuple of the round.
pub(super) fn never_panicking(
    cx: &mut EndContext<'_, '_>,
    reach: &Reach,
    goals: &mut Goals<'_, '_>,
    properties: PropertySet,
) -> Result<PropertySet, Halt> {
    let mut safe = PropertySet::EMPTY;
    for property_ix in properties.iter() {
        if cx.lacks(Guard::GoalPanics) || !panics_anywhere(cx, reach, goals, property_ix)? {
            safe = safe.with(property_ix);
        }
    }
    Ok(safe)
}

fn panics_anywhere(
    cx: &mut EndContext<'_, '_>,
    reach: &Reach,
    goals: &mut Goals<'_, '_>,
    property_ix: usize,
) -> Result<bool, Halt> {
    // Replace each slot by the first one of its node with the same readings. Many sets are then equal.
    let mut first_slots = BTreeMap::new();
    let mut lists = Numbered::default();
    let mut lists_of_sets = Vec::with_capacity(reach.sets.len());
    for &SlotSet { node, ref slots } in &reach.sets {
        let mut list = Vec::new();
        for &slot in slots {
            list.push(*first_slots.entry((node, cx.events.readings(property_ix, node, slot))).or_insert(slot));
        }
        list.sort_unstable();
        list.dedup();
        lists_of_sets.push(lists.insert_full(list).0);
        cx.meter.spend(2 + slots.len())?;
    }

    let (mut state, _) = cx.tables.system().start();
    let reads_history = cx.events.reads_history(property_ix);
    let mut searched = FxHashSet::default();
    for product in &reach.products {
        cx.meter.spend(2)?;
        let slots: Vec<&[Word]> = product.sets.iter().map(|set| &lists[lists_of_sets[*set as usize]][..]).collect();
        state[cx.node_count()] = product.history;

        let is_new = searched.insert((slots.clone(), reads_history.then_some(product.history)));
        if is_new && panics_in_product(cx, goals, property_ix, &slots, &mut state)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Tries each combination of `slots`, which has a list for each of the first nodes. The other nodes stay as in `state`.
fn panics_in_product(
    cx: &mut EndContext<'_, '_>,
    goals: &mut Goals<'_, '_>,
    property_ix: usize,
    slots: &[&[Word]],
    state: &mut [Word],
) -> Result<bool, Halt> {
    let Some((of_last, of_earlier)) = slots.split_last() else {
        cx.meter.spend(EVALUATION_WORK)?;
        return Ok(panics_in_state(goals, property_ix, state));
    };

    for &slot in *of_last {
        state[of_earlier.len()] = slot;
        if panics_in_product(cx, goals, property_ix, of_earlier, state)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn panics_in_state(goals: &mut Goals<'_, '_>, property_ix: usize, state: &[Word]) -> bool {
    let system = goals.system();
    let property = PropertySet::EMPTY.with(property_ix);

    // The system knows of a panic only after the evaluation. The trigger of `leads-to` matters only without the goal.
    let is_missed = !goals.missed(state, property).is_empty();
    if is_missed || system.properties()[property_ix].kind != PropertyKind::LeadsTo {
        system.internals().conditions.asks(state, property);
    }
    system.internals().conditions.panics(state, property_ix)
}
