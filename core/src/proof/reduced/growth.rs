//! Finds handlers that count duplicates.
//!
//! A message stays in flight on the relaxed network. So if a walk shows that one message has changed a node twice, the
//! node can repeat all that it did in between, any number of times. If each turn leads to a new slot, the search would
//! never end.

use rustc_hash::{FxHashMap, FxHashSet};

use super::replay::Event;
use super::tables::{MessageId, Tables};
use crate::system::Word;

/// After this many turns with new slots the change counts as endless. A search with such a node would be huge anyway.
const TURNS_MAX: usize = 64;

/// A step of a turn: its message, or its index among the steps that need none.
#[derive(Clone, Copy)]
enum Input {
    Message(MessageId),
    Own(usize),
}

#[derive(Default)]
pub(super) struct Growth {
    /// The deliveries with which a turn has begun: the slot of the receiver, and the message.
    tried: FxHashSet<(Word, MessageId)>,
}

impl Growth {
    /// Describes a change without end that this walk suggests, if there is one. `end` is its last state.
    pub(super) fn endless_change(
        &mut self,
        tables: &mut Tables<'_>,
        (events, end): (&[Event], &[Word]),
    ) -> Option<String> {
        let mut slots = tables.system().start().0;
        // By node: its steps since its last fault, each with the slot before it. By message: the index of its last one.
        let (mut inputs, mut last) = (vec![Vec::new(); tables.node_count()], FxHashMap::default());
        for &Event { node, step, message_id } in events {
            let before = std::mem::replace(&mut slots[node], tables.step(step).word);
            if tables.step(step).is_fault || !tables.step(step).costs.is_empty() {
                inputs[node].clear();
                last.retain(|message_id, _| tables.address(*message_id).receiver as usize != node);
            } else if let Some(message_id) = message_id.filter(|_| before != slots[node]) {
                if let Some(start) = last.insert(message_id, inputs[node].len())
                    && self.tried.insert((before, message_id))
                    && let Some(words) = repeat(tables, (node, before), &inputs[node][start..], end)
                {
                    let change = tables.system().describe_change(tables.receipt(message_id), words);
                    return Some(format!("{change} each time that it arrives again"));
                }
                inputs[node].push(Input::Message(message_id));
            } else if message_id.is_none() {
                let list = tables.list(node, before, None);
                inputs[node]
                    .extend(tables.indices(list).position(|index| tables.step_of(list, index) == step).map(Input::Own));
            }
        }
        None
    }
}

/// Repeats a turn. If each leads to a new slot, returns the slots before and after the last.
fn repeat(tables: &mut Tables<'_>, (node, mut slot): (usize, Word), turn: &[Input], end: &[Word]) -> Option<[Word; 2]> {
    let (nodes, mut state, mut seen) = (tables.system(), end.to_vec(), FxHashSet::from_iter([slot]));
    loop {
        let before = slot;
        for input in turn {
            let (list, first) = match *input {
                Input::Message(message_id) => (tables.list(node, slot, Some(message_id)), 0),
                Input::Own(index) => (tables.list(node, slot, None), index),
            };
            let mut steps = tables.indices(list).skip(first).map(|index| tables.step(tables.step_of(list, index)));
            slot = steps.find(|step| !step.is_fault).map_or(slot, |step| step.word);
        }
        state[node] = slot;
        if !seen.insert(slot) || nodes.has_assumptions() && nodes.is_assumed_away(&state) {
            return None;
        } else if seen.len() > TURNS_MAX {
            return Some([before, slot]);
        }
    }
}
