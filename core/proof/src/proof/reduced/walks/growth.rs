//! Does a handler count duplicates, so that the reduced search would never end?
//!
//! The search keeps every message in flight. So if a walk shows that one message has changed a node twice, the node can
//! repeat what it did from the first delivery up to the second, any number of times. Call these inputs a *cycle*. If
//! each repetition leads to a new *slot*, which is a node's state without its inbox, the node has no end of slots.
//!
//! # Example
//!
//! A server adds 1 to `count` for each `Increment`. A walk delivers the same message twice, so the cycle is that one
//! delivery. Repeating it from `count = 1` gives 2, 3, 4, and so on. After 64 new slots the search gives up, and names
//! the handler and the field. If the handler flipped a flag instead, the second repetition would return to a known
//! slot.
//!
//! This is only a heuristic. It can end the search without a verdict, and never causes one.

use quorate_system::system::Word;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::proof::reduced::replay::RelaxedEvent;
use crate::proof::reduced::tables::{MessageId, StepTables};

/// After this many repetitions with new slots, a change counts as endless. A search with such a node would be huge
/// anyway.
const REPETITIONS_MAX: usize = 64;

/// What causes a step of a cycle.
#[derive(Clone, Copy)]
enum CycleInput {
    Message(MessageId),
    /// The index of the step among those that need no message.
    Own(usize),
}

/// Looks for endless changes in one walk after the other.
#[derive(Default)]
pub(super) struct GrowthDetector {
    /// The deliveries from which a cycle was repeated, as the slot of the receiver and the message. Each is tried once.
    tried: FxHashSet<(Word, MessageId)>,
}

impl GrowthDetector {
    /// Returns a sentence about a handler that changes its node without end, if the `events` of a walk reveal one.
    /// `end` is the last state of that walk.
    pub(super) fn endless_change(
        &mut self,
        tables: &mut StepTables<'_>,
        events: &[RelaxedEvent],
        end: &[Word],
    ) -> Option<String> {
        let (mut slots, _) = tables.system().start();
        // Indexed by node: its inputs since its last fault, without the messages that did not change it.
        let mut inputs = vec![Vec::new(); tables.node_count()];
        // For each of these messages: the index of its last delivery among the inputs of its receiver.
        let mut last_deliveries: FxHashMap<MessageId, usize> = FxHashMap::default();

        for &RelaxedEvent { node, step, message_id } in events {
            let before = slots[node];
            slots[node] = tables.step(step).word;

            // A budget may forbid repeating a fault, so no cycle includes one.
            if tables.step(step).is_fault || !tables.step(step).costs.is_empty() {
                inputs[node].clear();
                last_deliveries.retain(|message_id, _| tables.address(*message_id).receiver as usize != node);
                continue;
            }

            let Some(message_id) = message_id else {
                let list = tables.list(node, before, None);
                if let Some(index) = tables.steps_in(list).iter().position(|other| *other == step) {
                    inputs[node].push(CycleInput::Own(index));
                }
                continue;
            };
            if slots[node] == before {
                continue;
            }

            let previous_delivery = last_deliveries.insert(message_id, inputs[node].len());
            if let Some(cycle_start) = previous_delivery
                && self.tried.insert((before, message_id))
                && let Some(last_slots) = repeat_cycle(tables, node, before, &inputs[node][cycle_start..], end)
            {
                let change = tables.system().describe_change(tables.receipt(message_id), last_slots);
                return Some(format!("{change} each time that it arrives again"));
            }
            inputs[node].push(CycleInput::Message(message_id));
        }
        None
    }
}

/// Repeats a cycle from a slot. If each of [`REPETITIONS_MAX`] repetitions leads to a new slot, returns the slots
/// before and after the last one.
///
/// Returns `None` if a slot recurs, or if an assumption bounds the growth. Assumptions are evaluated with the rest of
/// the state `end`.
fn repeat_cycle(
    tables: &mut StepTables<'_>,
    node: usize,
    mut slot: Word,
    cycle: &[CycleInput],
    end: &[Word],
) -> Option<[Word; 2]> {
    let nodes = tables.system();
    let mut state = end.to_vec();
    let mut seen = FxHashSet::from_iter([slot]);

    loop {
        let before = slot;
        for &input in cycle {
            slot = slot_after(tables, node, slot, input);
        }
        state[node] = slot;

        let is_new = seen.insert(slot);
        if !is_new || nodes.has_assumptions() && nodes.is_assumed_away(&state) {
            return None;
        }
        if seen.len() > REPETITIONS_MAX {
            return Some([before, slot]);
        }
    }
}

/// Returns the slot after the first step for an input that is no fault, or the same slot if there is no such step. For
/// an own step, the search begins at its index.
fn slot_after(tables: &mut StepTables<'_>, node: usize, slot: Word, input: CycleInput) -> Word {
    let (message_id, first_ix) = match input {
        CycleInput::Message(message_id) => (Some(message_id), 0),
        CycleInput::Own(index) => (None, index),
    };
    let list = tables.list(node, slot, message_id);

    let mut steps = tables.steps_in(list).iter().skip(first_ix).map(|step| tables.step(*step));
    steps.find(|step| !step.is_fault).map_or(slot, |step| step.word)
}
