//! The tables of a cluster, saved and restored.
//!
//! Numbers are saved directly, but the protocol's values are not. The log records which call first produced each value,
//! and restoring repeats those calls. So protocols need no deserialisation. Each value must be reproduced with the same
//! number and checksum. Code that only adds or removes steps passes this test, so the search also compares its levels.
//!
//! This is version 2 of the checkpoint format. Checksums are computed as if the node state held the protocol's values
//! directly. See [`Summed`].

use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::atomic::Ordering;

use rustc_hash::FxBuildHasher;

use super::any::AnyCluster;
use super::calls::{Call, Outcome};
use super::clock::Span;
use super::event::Event;
use super::inbox::Inbox;
use super::log::{INCONSISTENT, Made, NONE, Reader, Renamed, put_list};
use super::node::{Life, NodeState, Pace};
use super::tables::{Effect, NodeTables, Sent};
use crate::behaviour::{Behaviour, Kind};
use crate::store::Interner;
use crate::system::TransitionSystem;

/// The version of the transition rules, saved with the number of nodes. It is 0 in checkpoints that predate it.
const RULES: u32 = 3;
/// Up to this version, the representative of an orbit was chosen by number. A resumed search keeps doing so.
const RULES_BY_NUMBER: u32 = 2;
const RULES_SHIFT: u32 = 24;

const CHANGED: &str = "the protocol's code has changed since this checkpoint was written";

/// The values behind numbers while they are being restored.
struct Restoring<T>(Vec<Option<T>>);

impl<T: Copy + Eq + Hash> Restoring<T> {
    /// Room for `count` values, starting with those already interned.
    fn of(interner: &Interner<T>, count: usize) -> Result<Self, String> {
        let mut values: Vec<Option<T>> = (0..interner.len() as u32).map(|n| Some(*interner.get(n))).collect();
        if values.len() > count {
            return Err(CHANGED.to_owned());
        }
        values.resize(count, None);
        Ok(Self(values))
    }

    fn get(&self, number: u32) -> Result<&T, String> {
        self.0.get(number as usize).and_then(Option::as_ref).ok_or_else(|| INCONSISTENT.to_owned())
    }

    fn set(&mut self, number: u32, value: T) -> Result<(), String> {
        let place = self.0.get_mut(number as usize).ok_or(INCONSISTENT)?;
        match place {
            Some(there) if *there != value => Err(CHANGED.to_owned()),
            _ => {
                *place = Some(value);
                Ok(())
            }
        }
    }

    /// Verifies each checksum and fills the table.
    fn settle(self, intern: impl Fn(T) -> u32, sums: &[u32], sum: impl Fn(&T) -> u32) -> Result<(), String> {
        for (number, value) in self.0.into_iter().enumerate() {
            let value = value.ok_or(INCONSISTENT)?;
            if sums.get(number) != Some(&sum(&value)) || intern(value) as usize != number {
                return Err(CHANGED.to_owned());
            }
        }
        Ok(())
    }
}

fn sum<T: Hash>(value: &T) -> u32 {
    let hash = FxBuildHasher.hash_one(value);
    (hash ^ hash >> 32) as u32
}

/// A value of the protocol, hashed as itself.
struct Datum<'a> {
    behaviour: &'a dyn Behaviour,
    kind: Kind,
    number: u32,
}

impl Hash for Datum<'_> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.behaviour.hash(self.kind, self.number, state);
    }
}

/// The checksummed form of a node state. Do not change the fields, their order or their types.
#[derive(Hash)]
struct Summed<'a> {
    life: SummedLife<'a>,
    pace: Pace,
    storage: Option<Datum<'a>>,
    last_save: SummedSave<'a>,
    timers: Vec<(Datum<'a>, Span)>,
    choices: Option<Vec<(&'a str, Datum<'a>)>>,
}

#[derive(Hash)]
enum SummedLife<'a> {
    Up(Datum<'a>),
    Down,
    Failed(&'a str),
}

#[derive(Hash)]
enum SummedSave<'a> {
    Safe,
    Loose { before: Option<Datum<'a>> },
    Several(Vec<Option<Datum<'a>>>),
}

/// Checks that a restored value gets its original number.
fn in_order(interned: u32, number: usize) -> Result<(), String> {
    if interned as usize == number { Ok(()) } else { Err(CHANGED.to_owned()) }
}

/// The values being restored; those of nodes by node.
struct Restored {
    states: Vec<Restoring<NodeState>>,
    messages: Vec<Restoring<Sent>>,
    facts: Restoring<u32>,
    histories: Restoring<u32>,
}

impl AnyCluster {
    fn datum(&self, kind: Kind, number: u32) -> Datum<'_> {
        Datum { behaviour: &*self.behaviour, kind, number }
    }

    pub(super) fn sum_of_value(&self, kind: Kind, number: u32) -> u32 {
        sum(&self.datum(kind, number))
    }

    pub(super) fn sum_of_state(&self, node: &NodeState) -> u32 {
        let stored = |storage: Option<u32>| storage.map(|storage| self.datum(Kind::Storage, storage));
        let timers = self.lists.timers(node).iter();
        let choices = self.lists.choices(node);
        let options =
            choices.iter().map(|open| (self.behaviour.data().key(open.key), self.datum(Kind::Options, open.options)));
        sum(&Summed {
            life: match node.life {
                Life::Up(state) => SummedLife::Up(self.datum(Kind::State, state)),
                Life::Down => SummedLife::Down,
                Life::Failed(how) => SummedLife::Failed(self.lists.failure(how)),
            },
            pace: node.pace,
            storage: stored(node.storage),
            last_save: match self.lists.loose_saves(node) {
                [] => SummedSave::Safe,
                [before] => SummedSave::Loose { before: stored(*before) },
                several => SummedSave::Several(several.iter().map(|before| stored(*before)).collect()),
            },
            timers: timers.map(|set| (self.datum(Kind::Timer, set.timer), set.span)).collect(),
            choices: (!choices.is_empty()).then(|| options.collect()),
        })
    }

    /// All tables, as numbers.
    pub(super) fn save(&self) -> Vec<u32> {
        fn put_sums<T: Eq + Hash>(interner: &Interner<T>, sum: impl Fn(&T) -> u32, out: &mut Vec<u32>) {
            let sums: Vec<u32> = (0..interner.len() as u32).map(|number| sum(interner.get(number))).collect();
            put_list(&sums, out);
        }
        let rules = if self.represents_by_content() { RULES } else { RULES_BY_NUMBER };
        let mut out = vec![self.nodes.len() as u32 | rules << RULES_SHIFT];
        // The log is read first: whatever it mentions is in the tables.
        let log = self.log.numbers();
        for tables in &self.nodes {
            tables.save_numbers(&mut out);
            if self.interrupts_steps() {
                tables.save_interrupted(&mut out);
            }
            put_sums(tables.states.all(), |state| self.sum_of_state(state), &mut out);
            put_sums(&tables.messages, |sent| self.sum_of_value(Kind::Message, sent.message), &mut out);
        }
        put_sums(&self.facts, |facts| self.sum_of_value(Kind::Facts, *facts), &mut out);
        put_sums(&self.histories, |history| self.sum_of_value(Kind::History, *history), &mut out);
        out.extend(log);
        out
    }

    /// Whether the saved states are still valid under the current rules. Version 0 handled time differently and did not
    /// save which messages were stale. Before version 2 a crash lost at most one save.
    pub(super) fn follows_rules_of(&self, saved: &[u32]) -> bool {
        let rules = saved.first().map_or(RULES, |first| first >> RULES_SHIFT);
        let as_before_1 = self.environment.timing().is_none() && self.stale.is_none();
        let as_before_2 = self.targets.loose_saves.iter().all(|most| *most <= 1);
        (rules >= 1 || as_before_1) && (rules >= 2 || as_before_2)
    }

    /// Fills the tables of a new cluster.
    pub(super) fn restore(&self, saved: &[u32]) -> Result<(), String> {
        // This creates the first values of each table, as it did in the saved run.
        self.initial();
        let mut reader = Reader(saved);
        let head = reader.one()?;
        if let Some(quotient) = self.quotient.as_ref().filter(|_| head >> RULES_SHIFT <= RULES_BY_NUMBER) {
            quotient.order_by_number();
        }
        if (head & ((1 << RULES_SHIFT) - 1)) as usize != self.nodes.len() {
            return Err(CHANGED.to_owned());
        }
        let (mut states, mut messages, mut sums) = (Vec::new(), Vec::new(), Vec::new());
        for tables in &self.nodes {
            tables.restore_numbers(&mut reader)?;
            if self.interrupts_steps() {
                tables.restore_interrupted(&mut reader)?;
            }
            let [state_sums, message_sums] = [reader.list()?, reader.list()?];
            states.push(Restoring::of(tables.states.all(), state_sums.len())?);
            messages.push(Restoring::of(&tables.messages, message_sums.len())?);
            sums.push([state_sums, message_sums]);
        }
        let (fact_sums, history_sums) = (reader.list()?, reader.list()?);
        let facts = Restoring::of(&self.facts, fact_sums.len())?;
        let histories = Restoring::of(&self.histories, history_sums.len())?;
        let mut restored = Restored { states, messages, facts, histories };
        self.log.replace(reader.0.to_vec());
        while let Some(made) = reader.made()? {
            self.make_again(made, &mut restored)?;
        }
        let Restored { states, messages, facts, histories } = restored;
        let values = states.into_iter().zip(messages).zip(sums);
        for (tables, ((states, messages), [state_sums, message_sums])) in self.nodes.iter().zip(values) {
            self.note_failed(states.0.iter().flatten().any(NodeState::has_failed));
            states.settle(|value| tables.states.intern(value), state_sums, |state| self.sum_of_state(state))?;
            let sum = |sent: &Sent| self.sum_of_value(Kind::Message, sent.message);
            messages.settle(|value| tables.messages.intern(value), message_sums, sum)?;
        }
        facts.settle(|value| self.facts.intern(value), fact_sums, |facts| self.sum_of_value(Kind::Facts, *facts))?;
        histories.settle(
            |value| self.histories.intern(value),
            history_sums,
            |history| self.sum_of_value(Kind::History, *history),
        )
    }

    fn make_again(&self, made: Made<'_>, restored: &mut Restored) -> Result<(), String> {
        match made {
            Made::Handled { node, state, event, effect, after, facts, sent } => {
                let outcome = self.handle_again(node, state, event, restored)?;
                restored.states[node].set(after, outcome.after)?;
                let received: Vec<_> = outcome.sent.iter().filter_map(|message| self.received(*message)).collect();
                if received.len() != sent.len() || outcome.facts.is_none() != facts.is_none() {
                    return Err(CHANGED.to_owned());
                }
                for ((receiver, message), number) in received.into_iter().zip(sent) {
                    restored.messages[receiver].set(*number, message)?;
                }
                if let (Some(number), Some(facts)) = (facts, outcome.facts) {
                    restored.facts.set(number, facts)?;
                }
                if let Some(effect) = effect {
                    self.nodes[node].effect_of.get_or_compute(state, event.code(), || effect);
                } else {
                    self.nodes[node].has_forgotten.store(true, Ordering::Relaxed);
                }
                Ok(())
            }
            Made::Corrupted { node, message, payloads: numbers } => {
                let messages = restored.messages.get_mut(node).ok_or(INCONSISTENT)?;
                let sent = *messages.get(message)?;
                let payloads = self.behaviour.corrupt(sent.message);
                if payloads.len() != numbers.len() {
                    return Err(CHANGED.to_owned());
                }
                let arriving = payloads.into_iter().map(|message| Sent { message, ..sent });
                arriving.zip(numbers).try_for_each(|(message, number)| messages.set(*number, message))
            }
            Made::Recorded { history, facts, after } => {
                let next = self.behaviour.record(*restored.histories.get(history)?, *restored.facts.get(facts)?);
                self.recorded.get_or_compute(history, facts, || after);
                restored.histories.set(after, next)
            }
            Made::Declared { node, state, message, is_stale } => {
                let state = restored.states.get(node).ok_or(INCONSISTENT)?.get(state)?;
                let message = restored.messages[node].get(message)?.message;
                let is_still = self.behaviour.is_stale(node, state.view(), message) == is_stale;
                if is_still { Ok(()) } else { Err(CHANGED.to_owned()) }
            }
            Made::Renamed { what, number, permutation, image } => {
                self.rename_again(what, number, permutation, image, restored)
            }
        }
    }

    fn rename_again(
        &self,
        what: Renamed,
        number: u32,
        permutation: usize,
        image: u32,
        restored: &mut Restored,
    ) -> Result<(), String> {
        let quotient = self.quotient.as_ref().filter(|quotient| permutation < quotient.group.order());
        let quotient = quotient.ok_or(INCONSISTENT)?;
        let images = quotient.group.images(permutation);
        match what {
            Renamed::State(node) => {
                let states = restored.states.get(node).ok_or(INCONSISTENT)?;
                let renamed = self.renamed_state(states.get(number)?, images);
                restored.states[quotient.image_of_node(node, permutation)].set(image, renamed)
            }
            Renamed::Message(node) => {
                let messages = restored.messages.get(node).ok_or(INCONSISTENT)?;
                let renamed = self.renamed_message(messages.get(number)?, images);
                restored.messages[quotient.image_of_node(node, permutation)].set(image, renamed)
            }
            Renamed::History => {
                let renamed = self.behaviour.rename(Kind::History, *restored.histories.get(number)?, images);
                restored.histories.set(image, renamed)
            }
        }
    }

    fn handle_again(&self, node: usize, state: u32, event: Event, restored: &Restored) -> Result<Outcome, String> {
        let before = *restored.states.get(node).ok_or(INCONSISTENT)?.get(state)?;
        let message = match self.begun(node, event) {
            Event::Deliver(message) => Some(restored.messages[node].get(message)?.message),
            _ => None,
        };
        Ok(self.run(&Call { node, before, event, message }))
    }
}

impl NodeTables {
    fn save_numbers(&self, out: &mut Vec<u32>) {
        for lists in [&self.inboxes, &self.bundles] {
            out.push(lists.len() as u32);
            (0..lists.len() as u32).for_each(|number| put_list(lists.get(number), out));
        }
        out.push(self.words.len() as u32);
        (0..self.words.len() as u32).for_each(|number| {
            let (state, inbox) = self.words.get(number);
            out.extend([state, inbox]);
        });
        out.push(self.effects.len() as u32);
        for number in 0..self.effects.len() as u32 {
            let Effect { state, sends, facts } = self.effects.get(number);
            out.extend([*state, facts.unwrap_or(NONE), sends.len() as u32]);
            out.extend(sends.iter().flat_map(|(receiver, bundle)| [*receiver, *bundle]));
        }
    }

    fn save_interrupted(&self, out: &mut Vec<u32>) {
        out.push(self.interrupted.len() as u32);
        for number in 0..self.interrupted.len() as u32 {
            let (place, code) = self.interrupted.get(number);
            out.extend([place, code]);
        }
    }

    fn restore_interrupted(&self, reader: &mut Reader<'_>) -> Result<(), String> {
        for number in 0..reader.one()? as usize {
            let (place, code) = (reader.one()?, reader.one()?);
            Event::from_code(code).ok_or(INCONSISTENT)?;
            in_order(self.interrupted.intern((place, code)), number)?;
        }
        Ok(())
    }

    fn restore_numbers(&self, reader: &mut Reader<'_>) -> Result<(), String> {
        for lists in [&self.inboxes, &self.bundles] {
            for number in 0..reader.one()? as usize {
                in_order(lists.intern(Inbox::from(reader.list()?)), number)?;
            }
        }
        for number in 0..reader.one()? as usize {
            in_order(self.words.intern((reader.one()?, reader.one()?)), number)?;
        }
        for number in 0..reader.one()? as usize {
            let (state, facts, send_count) = (reader.one()?, reader.one()?, reader.one()?);
            let send = |_| Ok((reader.one()?, reader.one()?));
            let sends = (0..send_count).map(send).collect::<Result<Vec<_>, String>>()?.into_boxed_slice();
            let effect = Effect { state, sends, facts: (facts != NONE).then_some(facts) };
            in_order(self.effects.intern(effect), number)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restored_value_must_match_its_number_and_checksum() {
        let interner = Interner::default();
        interner.intern("first");
        let mut values = Restoring::of(&interner, 2).unwrap();
        assert_eq!(values.set(0, "other"), Err(CHANGED.to_owned()));
        assert_eq!(values.get(1), Err(INCONSISTENT.to_owned()));
        values.set(1, "second").unwrap();
        assert_eq!(values.set(2, "third"), Err(INCONSISTENT.to_owned()));
        let sums = ["first", "second"].map(|value| sum(&value));
        assert_eq!(values.settle(|value| interner.intern(value), &sums, sum), Ok(()));
        let values = Restoring::of(&interner, 2).unwrap();
        assert_eq!(values.settle(|value| interner.intern(value), &[sums[0], 0], sum), Err(CHANGED.to_owned()));
    }
}
