//! The graphs of the nodes, saved and restored.
//!
//! Numbers are saved directly, but the protocol's values are not. The journal has the call that produced each value,
//! and restoring repeats those calls. So protocols need no deserialisation. Each value must be reproduced with the same
//! number and checksum. Code that only adds or removes steps passes this test, so the search also compares its levels.
//!
//! For example, the journal says that message 2 has taken a node from state 4 to state 7. Earlier entries have
//! reproduced that message and state 4. The handler runs on them, and its result is put at number 7. Threads may have
//! logged state 8 before state 7, so the values wait in a [`Restoring`], and are interned in the order of their numbers
//! at the end.
//!
//! The format has, for each node: its inboxes, bundles, words, effects, crashes within steps if those are possible, and
//! the checksums of its states and messages. Then come the checksums of facts and histories, and the journal.

use std::hash::Hash;
use std::sync::atomic::Ordering;

use quorate_system::store::{Interner, PairInterner};
use quorate_system::system::RestoreError;

use super::NodeGraphs;
use super::calls::{CallResult, NodeCall};
use super::event::NodeEvent;
use super::graph::{Effect, NodeGraph, Sent};
use super::journal::{Logged, NONE, Reader, Renamed, put_list};
use super::state::NodeState;
use crate::behaviour::Kind;
use crate::cluster::rules::Inbox;

/// The values behind numbers while they are being restored.
struct Restoring<T>(Vec<Option<T>>);

impl<T: Copy + Eq + Hash> Restoring<T> {
    /// Room for `count` values, starting with those already interned.
    fn of(interner: &Interner<T>, count: usize) -> Result<Self, RestoreError> {
        let mut values: Vec<Option<T>> = (0..interner.len() as u32).map(|n| Some(*interner.get(n))).collect();
        if values.len() > count {
            return Err(RestoreError::ProtocolChanged);
        }
        values.resize(count, None);
        Ok(Self(values))
    }

    fn get(&self, number: u32) -> Result<&T, RestoreError> {
        self.0.get(number as usize).and_then(Option::as_ref).ok_or(RestoreError::Inconsistent)
    }

    /// Puts a value at its number. Many calls may produce it, and all must agree.
    fn set(&mut self, number: u32, value: T) -> Restore {
        let place = self.0.get_mut(number as usize).ok_or(RestoreError::Inconsistent)?;
        match place {
            Some(there) if *there != value => Err(RestoreError::ProtocolChanged),
            _ => {
                *place = Some(value);
                Ok(())
            }
        }
    }

    /// Verifies each checksum and fills the table. An interner numbers its values in order, so each gets its old
    /// number, unless two have become equal.
    fn settle(self, intern: impl Fn(T) -> u32, sums: &[u32], sum: impl Fn(&T) -> u32) -> Restore {
        for (number, value) in self.0.into_iter().enumerate() {
            let value = value.ok_or(RestoreError::Inconsistent)?;
            if sums.get(number) != Some(&sum(&value)) || intern(value) as usize != number {
                return Err(RestoreError::ProtocolChanged);
            }
        }
        Ok(())
    }
}

/// Checks that a restored value gets its original number.
fn in_order(interned: u32, number: usize) -> Restore {
    if interned as usize == number { Ok(()) } else { Err(RestoreError::ProtocolChanged) }
}

/// Appends the checksum of each value, in the order of their numbers.
fn put_sums<T: Eq + Hash>(interner: &Interner<T>, sum: impl Fn(&T) -> u32, out: &mut Vec<u32>) {
    let sums: Vec<u32> = (0..interner.len() as u32).map(|number| sum(interner.get(number))).collect();
    put_list(&sums, out);
}

pub(crate) fn save_lists(lists: &Interner<Inbox>, out: &mut Vec<u32>) {
    out.push(lists.len() as u32);
    (0..lists.len() as u32).for_each(|number| put_list(lists.get(number), out));
}

pub(crate) fn restore_lists(lists: &Interner<Inbox>, reader: &mut Reader<'_>) -> Restore {
    (0..reader.one()? as usize).try_for_each(|number| in_order(lists.intern(Inbox::from(reader.list()?)), number))
}

pub(crate) fn save_pairs(pairs: &PairInterner, out: &mut Vec<u32>) {
    out.push(pairs.len() as u32);
    out.extend((0..pairs.len() as u32).flat_map(|number| <[u32; 2]>::from(pairs.get(number))));
}

/// Interns the saved pairs, which must get their old numbers. `is_valid` checks the second number of each.
pub(crate) fn restore_pairs(pairs: &PairInterner, reader: &mut Reader<'_>, is_valid: fn(u32) -> bool) -> Restore {
    (0..reader.one()? as usize).try_for_each(|number| match (reader.one()?, reader.one()?) {
        pair if is_valid(pair.1) => in_order(pairs.intern(pair), number),
        _ => Err(RestoreError::Inconsistent),
    })
}

type Restore = Result<(), RestoreError>;
type SaveOfNode<'a> = dyn Fn(usize, &mut Vec<u32>) + 'a;
type RestoreOfNode<'a> = dyn Fn(usize, &mut Reader<'_>) -> Restore + 'a;

/// The values being restored; those of nodes by node.
struct Restored {
    states: Vec<Restoring<NodeState>>,
    messages: Vec<Restoring<Sent>>,
    facts: Restoring<u32>,
    histories: Restoring<u32>,
}

impl NodeGraphs {
    /// Appends all tables. `before` and `after` append what the format has around the bundles of a node.
    pub(crate) fn save(&self, out: &mut Vec<u32>, [before, after]: [&SaveOfNode<'_>; 2]) {
        // The journal is read first: whatever it mentions is in the tables.
        let log = self.journal.numbers();

        for (node, graph) in self.nodes.iter().enumerate() {
            before(node, out);
            save_lists(&graph.bundles, out);
            after(node, out);
            graph.save_effects(out);
            if self.rules.environment().interrupts_steps() {
                save_pairs(&graph.interrupted, out);
            }
            put_sums(graph.states.all(), |state| self.sum_of_state(state), out);
            put_sums(&graph.messages, |sent| self.sum_of_value(Kind::Message, sent.message), out);
        }

        put_sums(&self.facts, |facts| self.sum_of_value(Kind::Facts, *facts), out);
        put_sums(&self.histories, |history| self.sum_of_value(Kind::History, *history), out);
        out.extend(log);
    }

    /// Fills the tables of a new cluster whose nodes have started. The inverse of [`save`](Self::save).
    pub(crate) fn restore(&self, mut reader: Reader<'_>, [before, after]: [&RestoreOfNode<'_>; 2]) -> Restore {
        // The tables of numbers are read as they are. For values there are only checksums, which also give their
        // counts.
        let mut states = Vec::new();
        let mut messages = Vec::new();
        let mut sums = Vec::new();
        for (node, graph) in self.nodes.iter().enumerate() {
            before(node, &mut reader)?;
            restore_lists(&graph.bundles, &mut reader)?;
            after(node, &mut reader)?;
            graph.restore_effects(&mut reader)?;
            if self.rules.environment().interrupts_steps() {
                restore_pairs(&graph.interrupted, &mut reader, |code| NodeEvent::from_code(code).is_some())?;
            }
            let [state_sums, message_sums] = [reader.list()?, reader.list()?];
            states.push(Restoring::of(graph.states.all(), state_sums.len())?);
            messages.push(Restoring::of(&graph.messages, message_sums.len())?);
            sums.push([state_sums, message_sums]);
        }
        let fact_sums = reader.list()?;
        let history_sums = reader.list()?;
        let facts = Restoring::of(&self.facts, fact_sums.len())?;
        let histories = Restoring::of(&self.histories, history_sums.len())?;

        // The rest is the journal. It is kept for the next checkpoint, and its calls reproduce the values.
        let mut restored = Restored { states, messages, facts, histories };
        self.journal.replace(reader.0.to_vec());
        self.is_restored.store(true, Ordering::Relaxed);
        while let Some(entry) = reader.entry()? {
            self.replay(entry, &mut restored)?;
        }

        let Restored { states, messages, facts, histories } = restored;
        let values = states.into_iter().zip(messages).zip(sums);
        for (graph, ((states, messages), [state_sums, message_sums])) in self.nodes.iter().zip(values) {
            self.note_failed(states.0.iter().flatten().any(NodeState::has_failed));
            states.settle(|value| graph.states.intern(value), state_sums, |state| self.sum_of_state(state))?;
            messages.settle(
                |value| graph.messages.intern(value),
                message_sums,
                |sent| self.sum_of_value(Kind::Message, sent.message),
            )?;
        }
        facts.settle(|value| self.facts.intern(value), fact_sums, |facts| self.sum_of_value(Kind::Facts, *facts))?;
        histories.settle(
            |value| self.history_word(value),
            history_sums,
            |history| self.sum_of_value(Kind::History, *history),
        )
    }

    /// Repeats one logged call on the values so far, and puts its results at their logged numbers.
    fn replay(&self, entry: Logged<'_>, restored: &mut Restored) -> Restore {
        match entry {
            Logged::Handled { node, state, event, effect, after, facts, sent } => {
                let outcome = self.run(&self.restored_call(node, state, event, restored)?);
                restored.states[node].set(after, outcome.after)?;
                self.restore_output(&outcome, sent, facts, restored)?;

                // A call without a cached effect shows that caching was off, so the journal lacks other calls.
                if let Some(effect) = effect {
                    self.nodes[node].effect_of.get_or_compute(state, event.code(), || effect);
                } else {
                    self.nodes[node].has_forgotten.store(true, Ordering::Relaxed);
                }
                Ok(())
            }
            Logged::Corrupted { node, message, payloads } => self.replay_corruption(
                message,
                payloads,
                restored.messages.get_mut(node).ok_or(RestoreError::Inconsistent)?,
            ),
            Logged::Recorded { history, facts, after } => {
                let next = self.behaviour.record(*restored.histories.get(history)?, *restored.facts.get(facts)?);
                self.recorded.get_or_compute(history, facts, || after);
                restored.histories.set(after, next)
            }
            // This makes no value, but the saved inboxes lack exactly the messages that were stale.
            Logged::Declared { node, state, message, is_stale } => {
                let state = restored.states.get(node).ok_or(RestoreError::Inconsistent)?.get(state)?;
                let message = restored.messages[node].get(message)?.message;
                let is_still = self.behaviour.is_stale(node, state.view(), message) == is_stale;
                if is_still { Ok(()) } else { Err(RestoreError::ProtocolChanged) }
            }
            Logged::Renamed { what, number, permutation, image } => {
                self.replay_renaming(what, number, permutation, image, restored)
            }
        }
    }

    /// The call for a logged event. Its state and its message are not in the tables yet.
    fn restored_call(
        &self,
        node: usize,
        state: u32,
        event: NodeEvent,
        restored: &Restored,
    ) -> Result<NodeCall, RestoreError> {
        let before = *restored.states.get(node).ok_or(RestoreError::Inconsistent)?.get(state)?;
        let message = match self.begun(node, event) {
            NodeEvent::Deliver(message) => Some(restored.messages[node].get(message)?.message),
            _ => None,
        };
        Ok(NodeCall { node, before, event, message })
    }

    /// Gives the messages and the facts of a repeated call their logged numbers. `sent` is in the order of sending,
    /// without the messages to unknown ids.
    fn restore_output(
        &self,
        outcome: &CallResult,
        sent: &[u32],
        facts: Option<u32>,
        restored: &mut Restored,
    ) -> Restore {
        let received: Vec<_> = outcome.sent.iter().filter_map(|message| self.received(*message)).collect();
        if received.len() != sent.len() || outcome.facts.is_none() != facts.is_none() {
            return Err(RestoreError::ProtocolChanged);
        }

        for ((receiver, message), number) in received.into_iter().zip(sent) {
            restored.messages[receiver].set(*number, message)?;
        }
        if let (Some(number), Some(facts)) = (facts, outcome.facts) {
            restored.facts.set(number, facts)?;
        }
        Ok(())
    }

    /// Corrupts one of a node's `messages` again, and gives the results their logged `numbers`. They keep its sender.
    fn replay_corruption(&self, message: u32, numbers: &[u32], messages: &mut Restoring<Sent>) -> Restore {
        let sent = *messages.get(message)?;
        let payloads = self.behaviour.corrupt(sent.message);
        if payloads.len() != numbers.len() {
            return Err(RestoreError::ProtocolChanged);
        }

        let arriving = payloads.into_iter().map(|message| Sent { message, ..sent });
        arriving.zip(numbers).try_for_each(|(message, number)| messages.set(*number, message))
    }

    /// Renames the members in a value again, and gives the result the number `image`. A renamed state or message
    /// belongs to the node that its own has become.
    fn replay_renaming(
        &self,
        what: Renamed,
        number: u32,
        permutation: usize,
        image: u32,
        restored: &mut Restored,
    ) -> Restore {
        let group = self.rules.group().filter(|group| permutation < group.order()).ok_or(RestoreError::Inconsistent)?;
        let images = group.images(permutation);

        match what {
            Renamed::State(node) => {
                let states = restored.states.get(node).ok_or(RestoreError::Inconsistent)?;
                let renamed = self.renamed_state(states.get(number)?, images);
                restored.states[group.image_of_node(node, permutation)].set(image, renamed)
            }
            Renamed::Message(node) => {
                let messages = restored.messages.get(node).ok_or(RestoreError::Inconsistent)?;
                let renamed = self.renamed_message(messages.get(number)?, images);
                restored.messages[group.image_of_node(node, permutation)].set(image, renamed)
            }
            Renamed::History => {
                let renamed = self.behaviour.rename(Kind::History, *restored.histories.get(number)?, images);
                restored.histories.set(image, renamed)
            }
        }
    }
}

impl NodeGraph {
    /// Appends the count of effects, and for each its state, its facts, and its counted pairs of receiver and bundle.
    fn save_effects(&self, out: &mut Vec<u32>) {
        out.push(self.effects.len() as u32);
        for number in 0..self.effects.len() as u32 {
            let Effect { state, sends, facts } = self.effects.get(number);
            out.extend([*state, facts.unwrap_or(NONE), sends.len() as u32]);
            out.extend(sends.iter().flat_map(|(receiver, bundle)| [*receiver, *bundle]));
        }
    }

    /// Interns the effects that [`save_effects`](Self::save_effects) has written, which must get their old numbers.
    fn restore_effects(&self, reader: &mut Reader<'_>) -> Restore {
        for number in 0..reader.one()? as usize {
            let state = reader.one()?;
            let facts = reader.one()?;
            let send_count = reader.one()?;
            let mut sends = Vec::new();
            for _ in 0..send_count {
                sends.push((reader.one()?, reader.one()?));
            }

            let effect = Effect { state, sends: sends.into(), facts: (facts != NONE).then_some(facts) };
            in_order(self.effects.intern(effect), number)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::checksums::sum;
    use super::*;

    #[test]
    fn restored_value_must_match_its_number_and_checksum() {
        let interner = Interner::default();
        interner.intern("first");
        let mut values = Restoring::of(&interner, 2).unwrap();
        assert_eq!(values.set(0, "other"), Err(RestoreError::ProtocolChanged));
        assert_eq!(values.get(1), Err(RestoreError::Inconsistent));
        values.set(1, "second").unwrap();
        assert_eq!(values.set(2, "third"), Err(RestoreError::Inconsistent));
        let sums = ["first", "second"].map(|value| sum(&value));
        assert_eq!(values.settle(|value| interner.intern(value), &sums, sum), Ok(()));
        let values = Restoring::of(&interner, 2).unwrap();
        assert_eq!(
            values.settle(|value| interner.intern(value), &[sums[0], 0], sum),
            Err(RestoreError::ProtocolChanged)
        );
    }
}
