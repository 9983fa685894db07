//! Which states does a scouting round keep?
//!
//! Walks miss many steps of the nodes, and a round that knows too few of them takes several times the work. A
//! *scouting* round finds most of these steps without the product of the nodes, and proves nothing. It keeps only the
//! states in which a *slot*, which is a node's state without its inbox, is new or has a message for the first time.
//!
//! # Example
//!
//! ```text
//! node 0     node 1
//! s {a}      u {}       is kept
//! t {}       v {b}      is kept
//! s {a}      v {b}      is dropped: only the combination is new
//! s {b}      u {}       is kept: s has b for the first time
//! ```
//!
//! Each sum of the budgets of faults counts separately, because a slot with a crash left has other steps than without.

use quorate_system::system::Word;
use rustc_hash::FxHashSet;

use super::antichain::budget_sum;
use crate::proof::reduced::tables::MessageId;
use crate::proof::reduced::words::RoundWords;

/// A slot of a node, alone or with one message of its inbox.
#[derive(PartialEq, Eq, Hash)]
struct Sighting {
    budget_left: u32,
    node: u8,
    slot: Word,
    message_id: Option<MessageId>,
}

/// What a scouting round has seen.
#[derive(Default)]
pub(super) struct ScoutMemory {
    sightings: FxHashSet<Sighting>,
    /// Each sum of budgets and word whose sightings were added. A word numbers a slot together with an inbox.
    words: FxHashSet<(u32, Word)>,
}

impl ScoutMemory {
    /// Adds the sightings of a state, and returns whether one of them is new.
    pub(super) fn add(&mut self, words: &RoundWords<'_>, state: &[Word], node_count: usize) -> bool {
        let budget_left = budget_sum(state, node_count);
        let known_count = self.sightings.len();

        for (node, &word) in (0..).zip(&state[..node_count]) {
            let is_new_word = self.words.insert((budget_left, word));
            if is_new_word {
                let slot = words.slot(word);
                let messages = words.inbox(word).iter().copied().map(Some).chain([None]);
                self.sightings.extend(messages.map(|message_id| Sighting { budget_left, node, slot, message_id }));
            }
        }
        self.sightings.len() > known_count
    }

    /// Estimates the bytes in use.
    pub(super) fn bytes(&self) -> usize {
        self.words.capacity() * 9 + self.sightings.capacity() * 21
    }
}
