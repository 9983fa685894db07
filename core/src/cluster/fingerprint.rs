//! Hashes of what a protocol's code produced, which do not depend on how values are numbered.

use std::hash::Hasher;

use rustc_hash::FxHasher;

use super::any::AnyCluster;
use super::event::Event;
use super::log::{Made, Reader};
use crate::behaviour::Kind;
use crate::store::long_hash_of;

impl AnyCluster {
    /// The sum over all distinct states, messages, timers, choices, saves, facts and histories. It does not depend on
    /// the order in which they were made, and so not on threads.
    pub(super) fn sum_of_values(&self) -> u64 {
        let of_kind = |(kind_ix, kind): (usize, Kind)| {
            let of_value = |number: u32| {
                let mut hasher = FxHasher::default();
                hasher.write_usize(kind_ix);
                self.behaviour.hash(kind, number, &mut hasher);
                // Sums of plain hashes of small numbers collide.
                hasher.finish().wrapping_mul(0x9E37_79B9_7F4A_7C15).rotate_left(29).wrapping_mul(0xD6E8_FEB8_6659_FD93)
            };
            let count = self.behaviour.data().count(kind) as u32;
            (0..count).map(of_value).fold(0, u64::wrapping_add)
        };
        Kind::ALL.into_iter().enumerate().map(of_kind).fold(0, u64::wrapping_add)
    }

    /// See [`TransitionSystem::hashed_calls`](crate::system::TransitionSystem::hashed_calls).
    pub(super) fn hash_calls(&self) -> Vec<(u64, u64)> {
        let numbers = self.log.numbers();
        let mut log = Reader(&numbers);
        let hashed = std::iter::from_fn(|| log.made().ok().flatten()).filter_map(|made| {
            let Made::Handled { node, state, event, effect: Some(effect), .. } = made else { return None };
            let event = match event {
                Event::Deliver(message) => (0, self.hash_message(node, message)),
                // The whole step is logged too.
                Event::Interrupted(_) => return None,
                _ => (1, event.code().into()),
            };
            let (states, effect) = (&self.nodes[node].states, self.nodes[node].effects.get(effect));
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
        let hash = |(place, message): (usize, &u32)| {
            long_hash_of(&(self.has_channels().then_some(place), self.hash_message(to, *message)))
        };
        messages.map(hash).fold(0, u64::wrapping_add)
    }
}
