//! What becomes of a successor that has no key yet?
//!
//! A successor has no key if one of its words is too large for the packing, or has no translation in a distributed
//! search. Neither can be repaired during a round, because all threads read the packing and the dictionary. So the
//! successor is *held*: it is written out as a whole state, and posted after the round.
//!
//! Take the state `[4, 7]`, and keys with room for words up to 7:
//!
//! | step | edits before | edits afterwards | held |
//! |---|---|---|---|
//! | 0 | position 0 becomes 5 | the same | |
//! | 1 | position 0 becomes 6, and position 1 becomes 8 | none | `[6, 8]` |
//!
//! Step 1 stays in the batch, so the indices of the steps stay valid. Without its edits it leads back to `[4, 7]`, which
//! the search already knows.

use quorate_system::system::{Batch, Edit, Word};

use super::notable::NotableStates;
use crate::engine::dictionary::{Dictionary, UNKNOWN};
use crate::engine::packing::Packing;

/// Moves the successors with a word that has no room in the packing from the batch to `held`.
#[inline(never)] // It is rare, and its caller is the hot loop.
pub(super) fn hold_misfits(batch: &mut Batch, packing: &Packing, held: &mut Vec<Word>) {
    let mut steps = HeldSteps::new(held, None);
    for (position, edits) in batch.edits.iter().enumerate() {
        for edit in edits.iter().filter(|edit| edit.word > packing.largest(position)) {
            steps.hold(batch, edit.step_ix);
        }
    }
    steps.take_edits(batch);
}

/// Moves the successors with a word that has no translation from the batch to `held`, and reports each such word.
///
/// The states of the batch are in shared words, and its edits are still in those of this process.
#[inline(never)]
pub(super) fn hold_untranslated(
    batch: &mut Batch,
    dictionary: &Dictionary,
    notable: &mut NotableStates,
    held: &mut Vec<Word>,
) {
    let mut steps = HeldSteps::new(held, Some(dictionary));
    for (position, edits) in batch.edits.iter().enumerate() {
        for edit in edits.iter().filter(|edit| dictionary.shared(position, edit.word) == UNKNOWN) {
            steps.hold(batch, edit.step_ix);
            notable.report_word(batch.steps[edit.step_ix as usize].state_ix, position, edit.word);
        }
    }
    steps.take_edits(batch);
}

/// The steps of one batch whose successors are held.
///
/// A batch stores edits by position, so those of one step are scattered. Building the successors therefore takes two
/// passes: [`hold`](Self::hold) copies the state before each step, and [`take_edits`](Self::take_edits) edits the copies.
struct HeldSteps<'a> {
    /// The held successors of this and earlier batches, one after the other, in the words of this process.
    held: &'a mut Vec<Word>,
    /// Translates the states of the batch, if they are in shared words.
    dictionary: Option<&'a Dictionary>,
    /// Indexed by step: where its successor starts in `held`. Empty until a step is held, so most batches allocate nothing.
    starts: Vec<Option<usize>>,
}

impl<'a> HeldSteps<'a> {
    fn new(held: &'a mut Vec<Word>, dictionary: Option<&'a Dictionary>) -> Self {
        Self { held, dictionary, starts: Vec::new() }
    }

    /// Holds the successor of a step, which begins as a copy of the state before it.
    fn hold(&mut self, batch: &Batch, step_ix: u32) {
        let step_ix = step_ix as usize;
        self.starts.resize(batch.steps.len(), None);

        // Several words of one successor may lack a key.
        if self.starts[step_ix].is_none() {
            self.starts[step_ix] = Some(self.append_state(batch, batch.steps[step_ix].state_ix));
        }
    }

    /// Appends a state of the batch to the held ones. Returns where it starts.
    fn append_state(&mut self, batch: &Batch, state_ix: u8) -> usize {
        let start = self.held.len();
        debug_assert!(start.is_multiple_of(batch.words.len()), "only whole states are held");

        self.held.extend(batch.words.iter().enumerate().map(|(position, column)| {
            let word = column[usize::from(state_ix)];
            self.dictionary.map_or(word, |dictionary| dictionary.local(position, word))
        }));
        start
    }

    /// Applies all edits of the held steps to their copies, and removes these edits from the batch.
    fn take_edits(self, batch: &mut Batch) {
        if self.starts.is_empty() {
            return;
        }
        debug_assert_eq!(self.starts.len(), batch.steps.len(), "the batch has got no step since one was held");

        for (position, edits) in batch.edits.iter_mut().enumerate() {
            edits.retain(|&Edit { step_ix, word }| {
                let start = self.starts[step_ix as usize];
                if let Some(start) = start {
                    self.held[start + position] = word;
                }
                start.is_none()
            });
        }
    }
}
