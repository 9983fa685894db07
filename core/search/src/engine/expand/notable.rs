//! Which states must the leader of a [distributed search](crate::engine::distributed) expand too?
//!
//! Suppose that a worker expands `[4, 7]`, and a successor has a word that the processes do not share yet. The worker
//! cannot send the value behind that word. So it reports `[4, 7]` as *notable*. The leader expands that state, gets the
//! same value, and defines a shared word for it.
//!
//! A state is notable for any of three reasons:
//!
//! - It has a finding. Only the leader records findings.
//! - The system has [learned](quorate_system::system::SavedTables::learned) something while it was expanded. The leader's
//!   system needs the whole record.
//! - It is the first state of this thread's round that leads to some untranslated word. One definition is enough, so
//!   later states with that word are not reported.

use hashbrown::HashSet;
use quorate_system::system::{BATCH_STATES, Batch, Word};
use rustc_hash::FxBuildHasher;

/// Selects the notable states of one batch after the other.
pub(super) struct NotableStates {
    /// `(position, local word)`: the untranslated words that some notable state leads to. It outlasts a batch.
    reported_words: HashSet<(u32, Word), FxBuildHasher>,
    /// Indexed by the states of the current batch.
    is_notable: [bool; BATCH_STATES],
}

impl NotableStates {
    pub(super) fn new() -> Self {
        Self { reported_words: HashSet::default(), is_notable: [false; BATCH_STATES] }
    }

    /// Records whether a state is notable by its own expansion. Each state of a batch needs this call first, because it
    /// overwrites the entry of the previous batch.
    #[inline]
    pub(super) fn set(&mut self, state_ix: u8, is_notable: bool) {
        self.is_notable[usize::from(state_ix)] = is_notable;
    }

    /// Makes a state notable that leads to an untranslated `word`, unless an earlier state has led to it.
    #[inline]
    pub(super) fn report_word(&mut self, state_ix: u8, position: usize, word: Word) {
        if self.reported_words.insert((position as u32, word)) {
            self.is_notable[usize::from(state_ix)] = true;
        }
    }

    /// Appends the notable states of the batch to `states`, one after the other.
    pub(super) fn append_to(&self, states: &mut Vec<Word>, batch: &Batch) {
        for state_ix in batch.state_ixs().map(usize::from) {
            if self.is_notable[state_ix] {
                states.extend(batch.words.iter().map(|column| column[state_ix]));
            }
        }
    }
}
