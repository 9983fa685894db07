//! Hashes of what a protocol's code produced, which do not depend on how values are numbered.
//!
//! Checkpoints store them. They are computed as if a node state held the protocol's values directly: see [`Summed`].
//!
//! For example, "leader in term 2" may be state 17 in one run and state 23 in another, because threads number values as
//! they meet them. Both have the same sum. If a resumed search computes another sum for its state 17, the code has
//! changed.
//!
//! Where an order depends on numbers, hashes are added, because addition ignores the order.

use std::hash::{BuildHasher, Hash, Hasher};

use quorate_system::store::long_hash_of;
use rustc_hash::{FxBuildHasher, FxHasher};

use super::NodeGraphs;
use super::event::NodeEvent;
use super::journal::{Logged, entries};
use super::state::{Life, NodeState, Pace};
use crate::behaviour::{Behaviour, Kind};
use crate::cluster::rules::Span;

pub(super) fn sum<T: Hash>(value: &T) -> u32 {
    let hash = FxBuildHasher.hash_one(value);
    (hash ^ hash >> 32) as u32
}

/// Mixes the bits of a hash, because sums of plain hashes of small numbers collide.
fn scrambled(hash: u64) -> u64 {
    hash.wrapping_mul(0x9E37_79B9_7F4A_7C15).rotate_left(29).wrapping_mul(0xD6E8_FEB8_6659_FD93)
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
    DownAfter(Datum<'a>),
}

#[derive(Hash)]
enum SummedSave<'a> {
    Safe,
    Loose { before: Option<Datum<'a>> },
    Several(Vec<Option<Datum<'a>>>),
}

impl NodeGraphs {
    fn datum(&self, kind: Kind, number: u32) -> Datum<'_> {
        Datum { behaviour: &*self.behaviour, kind, number }
    }

    fn stored(&self, storage: Option<u32>) -> Option<Datum<'_>> {
        storage.map(|storage| self.datum(Kind::Storage, storage))
    }

    pub(crate) fn sum_of_value(&self, kind: Kind, number: u32) -> u32 {
        sum(&self.datum(kind, number))
    }

    /// The checksum of a node state, with each number replaced by the value behind it.
    pub(crate) fn sum_of_state(&self, node: &NodeState) -> u32 {
        let timers = self.lists.timers(node).iter();
        let choices = self.lists.choices(node);
        let options =
            choices.iter().map(|open| (self.behaviour.data().key(open.key), self.datum(Kind::Options, open.options)));

        // The stored form has one field for all other storages that a crash may leave.
        let unsynced = self.lists.unsynced(node).iter().copied().map(Some);
        let at_risk: Vec<Option<u32>> = self.lists.loose_saves(node).iter().copied().chain(unsynced).collect();
        let awaited: Vec<&[usize]> = timers.clone().map(|set| self.lists.awaited(set)).collect();

        let summed = sum(&Summed {
            life: match node.life {
                Life::Up(state) => SummedLife::Up(self.datum(Kind::State, state)),
                Life::Down => SummedLife::Down,
                Life::DownAfter(state) => SummedLife::DownAfter(self.datum(Kind::State, state)),
                Life::Failed(how) => SummedLife::Failed(self.lists.failure(how)),
            },
            pace: node.pace,
            storage: self.stored(node.storage),
            last_save: match &at_risk[..] {
                [] => SummedSave::Safe,
                [before] => SummedSave::Loose { before: self.stored(*before) },
                several => SummedSave::Several(several.iter().map(|before| self.stored(*before)).collect()),
            },
            timers: timers.map(|set| (self.datum(Kind::Timer, set.timer), set.span)).collect(),
            choices: (!choices.is_empty()).then(|| options.collect()),
        });

        // A state without these parts keeps the sum that checkpoints have for it.
        let is_plain = node.boot.restarts == 0 && awaited.iter().all(|peers| peers.is_empty());
        let summed = if is_plain { summed } else { sum(&(summed, node.boot.restarts, awaited)) };
        let summed = if node.has_only_started { sum(&(summed, true)) } else { summed };
        if node.boot.ticks == 0 { summed } else { sum(&(summed, node.boot.ticks)) }
    }

    /// The sum over all distinct states, messages, timers, choices, saves, facts and histories. It does not depend on
    /// the order in which they were made, and so not on threads.
    pub(crate) fn sum_of_values(&self) -> u64 {
        let mut total = 0_u64;
        for (kind_ix, kind) in Kind::ALL.into_iter().enumerate() {
            for number in 0..self.behaviour.data().count(kind) as u32 {
                let mut hasher = FxHasher::default();
                hasher.write_usize(kind_ix);
                self.behaviour.hash(kind, number, &mut hasher);
                total = total.wrapping_add(scrambled(hasher.finish()));
            }
        }
        total
    }

    /// For each cached call of a handler: a hash of its node, state and event, and one of its effect. Two versions of a
    /// protocol differ where equal first hashes have different second ones.
    pub(crate) fn hashed_calls(&self) -> Vec<(u64, u64)> {
        let numbers = self.journal.numbers();
        let hashed = entries(&numbers).filter_map(|entry| {
            let Logged::Handled { node, state, event, effect: Some(effect), .. } = entry else { return None };

            // The number of a message depends on the run. A timer or an option is an index into the node's state, which
            // does not.
            let event = match event {
                NodeEvent::Deliver(message) => (0, self.hash_message(node, message)),
                // The whole step is logged too.
                NodeEvent::Interrupted(_) => return None,
                _ => (1, event.code().into()),
            };

            let states = &self.nodes[node].states;
            let effect = self.nodes[node].effects.get(effect);
            let sent = effect.sends.iter().map(|&(to, bundle)| self.hash_bundle(to as usize, bundle));
            let facts = effect.facts.map(|facts| self.sum_of_value(Kind::Facts, *self.facts.get(facts)));
            let result = (self.sum_of_state(states.get(effect.state)), sent.fold(0, u64::wrapping_add), facts);
            Some((long_hash_of(&(node, self.sum_of_state(states.get(state)), event)), long_hash_of(&result)))
        });
        hashed.collect()
    }

    fn hash_message(&self, to: usize, message: u32) -> u64 {
        let sent = self.nodes[to].messages.get(message);
        long_hash_of(&(sent.from, to, self.sum_of_value(Kind::Message, sent.message)))
    }

    /// The order of the messages counts only on a channel. Elsewhere it is that of their numbers.
    fn hash_bundle(&self, to: usize, bundle: u32) -> u64 {
        let messages = self.nodes[to].bundles.get(bundle).iter().enumerate();
        let hashes = messages.map(|(place, message)| {
            long_hash_of(&(self.rules.has_channels().then_some(place), self.hash_message(to, *message)))
        });
        hashes.fold(0, u64::wrapping_add)
    }
}
