//! Which representative did a successor have a moment ago? Neighbours in a level have many successors in common, so each
//! thread remembers its last ones, and saves most calls of the symmetry's function.

use std::sync::Arc;

use hashbrown::HashTable;
use prefetch_index::prefetch_index;
use quorate_system::system::Word;

use crate::foreign::stage::Stage;
use crate::foreign::states::Key;

/// These fit in the processor's second-level cache.
const FINGERPRINT_SLOTS: usize = 1 << 13;
/// This is more than a batch usually has.
const STATES_MAX: usize = 1 << 10;

/// Successors, each with the number of its representative.
#[derive(Default)]
pub(super) struct RecentSuccessors {
    /// The last successor for each remainder of a fingerprint. It is empty until there is one.
    by_fingerprint: Vec<Option<(Key, Word)>>,
    /// The successors without a fingerprint, by their hashes.
    by_state: HashTable<(u64, Arc<Stage>, Word)>,
}

impl RecentSuccessors {
    /// Prepares the processor's cache for looking a key up.
    #[inline]
    pub(super) fn prefetch(&self, key: Key) {
        prefetch_index(&self.by_fingerprint, slot_of(key));
    }

    #[inline]
    pub(super) fn representative_of(&self, key: Key, state: &Arc<Stage>) -> Option<Word> {
        if key.is_fingerprint {
            let (known, representative) = (*self.by_fingerprint.get(slot_of(key))?)?;
            (known == key).then_some(representative)
        } else {
            let known = self.by_state.find(key.hash, |(hash, known, _)| *hash == key.hash && known == state);
            known.map(|(.., representative)| *representative)
        }
    }

    pub(super) fn insert(&mut self, key: Key, state: Arc<Stage>, representative: Word) {
        if key.is_fingerprint {
            self.by_fingerprint.resize(FINGERPRINT_SLOTS, None);
            self.by_fingerprint[slot_of(key)] = Some((key, representative));
            return;
        }

        if self.by_state.len() == STATES_MAX {
            self.drop_states();
        }
        self.by_state.insert_unique(key.hash, (key.hash, state, representative), |(hash, ..)| *hash);
    }

    /// Forgets the successors that are whole states, which may be large.
    pub(super) fn drop_states(&mut self) {
        self.by_state.clear();
    }
}

#[inline]
fn slot_of(key: Key) -> usize {
    key.hash as usize % FINGERPRINT_SLOTS
}
