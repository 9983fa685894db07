//! Which number stands for a node together with its inbox?
//!
//! A *slot* is the state of a node without its inbox, and a *flight* is one message in an inbox. A *word* is the number
//! of a slot with a list of flights. Equal pairs get the same word, so states are compared by their words alone.
//!
//! For example, after inserting (slot 7, no flights), (slot 7, `[a, b]`) and (slot 9, `[b]`), the words are 0, 1 and 2:
//!
//! ```text
//! slots         [7, 7, 9]
//! inbox_ends    [0, 2, 3]
//! flights       [a, b, b]
//! ```
//!
//! The table compares inboxes as lists. The caller sorts them first.

use std::hash::BuildHasher;

use hashbrown::HashTable;
use quorate_system::system::Word;
use rustc_hash::FxBuildHasher;
use smallvec::SmallVec;

use super::graphs::{EventId, SlotId};

/// One message in an inbox.
///
/// The derived order puts a flight that has not arrived before the same message that has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Flight {
    pub(super) message: EventId,
    /// Whether the message has arrived since it was last sent. Only a duplicating network keeps such a message.
    pub(super) has_arrived: bool,
}

/// An inbox that is being built or changed.
pub(super) type Inbox = SmallVec<Flight, 8>;

/// Numbers each distinct pair of a slot and an inbox, from 0 on.
#[derive(Default)]
pub(super) struct WordTable {
    /// Indexed by word. Each move reads slots, so they are stored apart from the inboxes.
    slots: Vec<SlotId>,
    /// Indexed by word: where its inbox ends in `flights`. It begins where the inbox of the previous word ends.
    inbox_ends: Vec<usize>,
    /// All inboxes, one after the other.
    flights: Vec<Flight>,
    /// Each word with its hash, so that the table can grow without reading the inboxes.
    by_hash: HashTable<(Word, u32)>,
}

impl WordTable {
    #[inline]
    pub(super) fn slot(&self, word: Word) -> SlotId {
        self.slots[word as usize]
    }

    #[inline]
    pub(super) fn inbox(&self, word: Word) -> &[Flight] {
        let start = (word as usize).checked_sub(1).map_or(0, |previous| self.inbox_ends[previous]);
        &self.flights[start..self.inbox_ends[word as usize]]
    }

    /// Returns the word of a slot with an inbox. A new pair gets the next number.
    pub(super) fn insert(&mut self, slot: SlotId, inbox: &[Flight]) -> Word {
        let hash = FxBuildHasher.hash_one((slot, inbox)) as u32;
        let existing = self.by_hash.find(widened(hash), |&(word, word_hash)| {
            word_hash == hash && self.slot(word) == slot && self.inbox(word) == inbox
        });
        if let Some((word, _)) = existing {
            return *word;
        }

        let word = Word::try_from(self.slots.len()).expect("fewer than 2^32 words");
        self.by_hash.insert_unique(widened(hash), (word, hash), |(_, hash)| widened(*hash));
        self.slots.push(slot);
        self.flights.extend_from_slice(inbox);
        self.inbox_ends.push(self.flights.len());
        word
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        size_of_val(&self.slots[..])
            + size_of_val(&self.inbox_ends[..])
            + size_of_val(&self.flights[..])
            + self.by_hash.allocation_size()
    }
}

/// Repeats a hash in both halves of 64 bits, because the table reads both the lowest and the highest bits.
fn widened(hash: u32) -> u64 {
    (u64::from(hash) << u32::BITS) | u64::from(hash)
}
