//! The order in which symmetry chooses representatives.
//!
//! Numbers depend on the order of discovery, which differs between the processes of a search. So values are ranked by
//! a hash of their content. Ranks never decide whether states are equal.

use std::hash::BuildHasher;

use quorate_system::system::Word;
use rustc_hash::FxBuildHasher;

use super::Orbits;
use crate::behaviour::Kind;
use crate::cluster::rules::{Flights, left_of, message_of};

impl Orbits<'_> {
    pub(super) fn rank_of_state(&self, node: usize, state: u32) -> u32 {
        if self.orders_by_number() {
            return state;
        }
        let digest = || self.graphs.sum_of_state(self.graphs.state(node, state));
        *self.tables.nodes[node].state_digests.get_or_set(state as usize, digest)
    }

    /// Small enough to be the message of a flight.
    pub(super) fn rank_of_message(&self, node: usize, message: u32) -> u32 {
        if self.orders_by_number() {
            return message;
        }
        let digest = || self.graphs.sum_of_value(Kind::Message, self.graphs.message(node, message).message) >> u8::BITS;
        *self.tables.nodes[node].message_digests.get_or_set(message as usize, digest)
    }

    /// The rank of a word at a position of the state.
    pub(super) fn rank_of_word(&self, at: usize, word: Word) -> u32 {
        if self.orders_by_number() || at > self.rules.layout().history() {
            return word;
        }
        if at == self.rules.layout().history() {
            let digest = || self.graphs.sum_of_value(Kind::History, self.graphs.history(word));
            return *self.tables.history_digests.get_or_set(word as usize, digest);
        }
        *self.tables.nodes[at].digests.get_or_set(word as usize, || {
            let rank = |flight: &u32| ranked(*flight, self.rank_of_message(at, message_of(*flight)));
            let mut flights: Flights = self.words.inbox(at, word).iter().map(rank).collect();
            if !self.rules.is_all_in_order() {
                flights.sort_unstable();
            }
            FxBuildHasher.hash_one((self.rank_of_state(at, self.words.state_number(at, word)), flights)) as u32
        })
    }
}

/// A flight with a rank of 24 bits in the place of its message. Checkpoints under symmetry depend on this form.
pub(super) fn ranked(flight: u32, rank: u32) -> u32 {
    rank << u8::BITS | u32::from(left_of(flight))
}
