//! Which states a scouting round keeps.
//!
//! Walks miss much of the graphs, and a round with guessed classes and ranks takes several times the steps. A *scouting*
//! round keeps only the states in which a slot is new, or has a message for the first time. It finds most edges without
//! the product of the nodes, and proves nothing.

use rustc_hash::FxHashSet;

use super::tables::MessageId;
use super::words::Words;
use crate::system::Word;

/// What was seen with each sum of budgets.
#[derive(Default)]
pub(super) struct Novelty {
    words: FxHashSet<(u32, Word)>,
    /// A node, its slot, and nothing or a message in its inbox.
    parts: FxHashSet<(u32, u8, Word, Option<MessageId>)>,
}

impl Novelty {
    /// Adds the parts of a state. Returns whether one was new.
    pub(super) fn add(&mut self, words: &Words<'_>, state: &[Word], node_count: usize) -> bool {
        let left = state[node_count + 1..].iter().copied().fold(0, u32::saturating_add);
        let known_count = self.parts.len();
        for (node, &word) in (0..).zip(&state[..node_count]) {
            if self.words.insert((left, word)) {
                let messages = words.inbox(word).iter().copied().map(Some).chain([None]);
                self.parts.extend(messages.map(|message_id| (left, node, words.slot(word), message_id)));
            }
        }
        self.parts.len() > known_count
    }

    pub(super) fn bytes(&self) -> usize {
        self.words.capacity() * 9 + self.parts.capacity() * 21
    }
}
