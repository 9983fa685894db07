//! The numbers of slots with inboxes.

use std::hash::BuildHasher;

use hashbrown::HashTable;
use rustc_hash::FxBuildHasher;

use super::graphs::{EventId, SlotId};
use crate::system::Word;

/// A message in an inbox.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Flight {
    pub(super) message: EventId,
    /// On a duplicating network: whether it has arrived since it was last sent.
    pub(super) has_arrived: bool,
}

#[derive(Default)]
pub(super) struct Words {
    /// By word. Each step reads these, so they are apart from the inboxes.
    slots: Vec<SlotId>,
    /// By word: where its inbox ends in `flights`.
    ends: Vec<usize>,
    flights: Vec<Flight>,
    /// Each word with its hash, so that the table grows without reading the inboxes.
    table: HashTable<(Word, u32)>,
}

impl Words {
    #[inline]
    pub(super) fn slot(&self, word: Word) -> SlotId {
        self.slots[word as usize]
    }

    #[inline]
    pub(super) fn inbox(&self, word: Word) -> &[Flight] {
        let start = (word as usize).checked_sub(1).map_or(0, |before| self.ends[before]);
        &self.flights[start..self.ends[word as usize]]
    }

    pub(super) fn insert(&mut self, slot: SlotId, inbox: &[Flight]) -> Word {
        let hash = FxBuildHasher.hash_one((slot, inbox)) as u32;
        let is_equal =
            |&(word, other): &(Word, u32)| other == hash && self.slot(word) == slot && self.inbox(word) == inbox;
        if let Some((word, _)) = self.table.find(widened(hash), is_equal) {
            return *word;
        }
        let word = Word::try_from(self.slots.len()).expect("fewer than 2^32 words");
        self.table.insert_unique(widened(hash), (word, hash), |(_, hash)| widened(*hash));
        self.slots.push(slot);
        self.flights.extend_from_slice(inbox);
        self.ends.push(self.flights.len());
        word
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&self.slots[..])
            + size_of_val(&self.ends[..])
            + size_of_val(&self.flights[..])
            + self.table.allocation_size()
    }
}

/// The table reads both the lowest and the highest bits of a hash.
fn widened(hash: u32) -> u64 {
    u64::from(hash) << u32::BITS | u64::from(hash)
}
