//! What are the transitions out of many states at once?
//!
//! A state is a vector of integers, its *words*. An *edit* is the new word of a step at one position of that vector.
//!
//! Expanding one state is a chain of lookups that wait for each other, with a hard-to-predict branch between any two.
//! A loop that does the same lookup for many states has few branches, and its cache misses overlap. So a [`Batch`]
//! stores states and edits by position, and not by state.
//!
//! # Example
//!
//! The batch has the states `[4, 7]` and `[5, 7]`. The first has a step to `[6, 7]`, and the second one to `[6, 8]`.
//!
//! ```text
//! steps   [from state 0, from state 1]
//!
//!         position 0                  position 1
//! words   [4, 5, ..]                  [7, 7, ..]
//! edits   [step 0: 6, step 1: 6]      [step 1: 8]
//! ```
//!
//! The target of a step is its state with all edits that name the step.

use super::{PropertySet, StepKind, Successors, Word};

/// The maximum number of states in a [`Batch`], so that a byte indexes them.
pub const BATCH_STATES: usize = 1 << u8::BITS;

/// The word that each state of a batch has at one position, indexed by state.
pub type Column = [Word; BATCH_STATES];

/// A step out of one state of a batch, without its edits. The alignment lets it be copied as one integer.
#[derive(Clone, Copy, Debug)]
#[repr(align(4))]
pub struct BatchStep {
    /// The state that it starts from, as an index into each [`Column`].
    pub state_ix: u8,
    pub kind: StepKind,
    /// Whether it [may give a property a new finding](super::Successor::visible).
    pub visible: bool,
    pub change: Change,
}

/// Whether a step changes its state. The change of a step is the maximum of those of its edits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Change {
    /// Each edit repeats the old word, so the step is no transition.
    Nothing,
    /// The step is a transition.
    Something,
    /// The step is a transition, and is [optional](super::Successor::optional).
    Optional,
}

impl Change {
    /// The change of an edit that replaces the word `before` by `after`.
    #[inline]
    pub fn of(before: Word, after: Word) -> Self {
        if before == after { Self::Nothing } else { Self::Something }
    }
}

/// The new word of a step at one position. It may equal the old one.
#[derive(Clone, Copy, Debug)]
pub struct Edit {
    /// An index into [`Batch::steps`].
    pub step_ix: u32,
    pub word: Word,
}

/// Some states, and their transitions in any order. A reusable buffer.
#[derive(Debug)]
pub struct Batch {
    /// The properties for which visibility is tracked.
    pub asked: PropertySet,
    /// The number of states, at most [`BATCH_STATES`]. The rest of each column has no meaning.
    pub state_count: usize,
    /// The states: `words[position][state_ix]`.
    pub words: Vec<Column>,
    pub steps: Vec<BatchStep>,
    /// Indexed by position. A step has at most one edit at each.
    pub edits: Vec<Vec<Edit>>,
    /// Indexed by position: edits that the system has yet to compute. In the place of the word, each has a number of
    /// the system's own, such as that of the messages to add. Empty except while the system expands the batch.
    pub pending: Vec<Vec<Edit>>,
    /// Indexed like [`StepKind::BASIC`]: the number of steps that were [ruled out](Successors::ruled_out), in all states.
    pub ruled_out: [u64; StepKind::BASIC.len()],
}

impl Batch {
    /// An empty batch for states of `word_count` words, which tracks visibility for all properties.
    pub fn new(word_count: usize) -> Self {
        Self {
            asked: PropertySet::ALL,
            state_count: 0,
            words: vec![[0; BATCH_STATES]; word_count],
            steps: Vec::new(),
            edits: vec![Vec::new(); word_count],
            pending: vec![Vec::new(); word_count],
            ruled_out: [0; StepKind::BASIC.len()],
        }
    }

    /// Removes all transitions, and keeps the states.
    pub fn clear(&mut self) {
        self.steps.clear();
        for edits in &mut self.edits {
            edits.clear();
        }
        self.ruled_out.fill(0);
    }

    /// The index of each state, ascending. The iterator does not borrow the batch, so a loop over it can add steps.
    pub fn state_ixs(&self) -> impl Iterator<Item = u8> + use<> {
        debug_assert!(self.state_count <= BATCH_STATES, "a byte indexes the states of a batch");
        (0..self.state_count).map(|state_ix| state_ix as u8)
    }

    /// Copies the words of one state from the columns into `state`.
    #[inline]
    pub fn read(&self, state_ix: u8, state: &mut [Word]) {
        for (word, column) in state.iter_mut().zip(&self.words) {
            *word = column[usize::from(state_ix)];
        }
    }

    /// Adds transitions that were computed for one state alone, and the counts of its steps that were ruled out.
    #[inline]
    pub fn add(&mut self, state_ix: u8, successors: &Successors) {
        for (successor, kind) in successors.iter().zip(successors.kinds()) {
            // A successor always changes its state.
            let change = if successor.optional { Change::Optional } else { Change::Something };
            let step_ix = self.steps.len() as u32;
            self.steps.push(BatchStep { state_ix, kind, visible: successor.visible, change });

            for &(position, word) in successor.edits {
                self.edits[position as usize].push(Edit { step_ix, word });
            }
        }

        if let Some(counts) = successors.all_ruled_out() {
            for (sum, count) in self.ruled_out.iter_mut().zip(counts) {
                *sum += u64::from(*count);
            }
        }
    }

    /// Adds choices that replace the first word, each with the index of its state. So many others were ruled out.
    pub fn add_choices(&mut self, choices: &[(u8, Word)], ruled_out_count: u64) {
        let step_ixs = self.steps.len() as u32..;
        self.edits[0].extend(choices.iter().zip(step_ixs).map(|(&(_, word), step_ix)| Edit { step_ix, word }));

        let kind = StepKind::Choose;
        let step = |&(state_ix, _): &(u8, Word)| BatchStep { state_ix, kind, visible: true, change: Change::Something };
        self.steps.extend(choices.iter().map(step));
        self.ruled_out[kind.basic_ix()] += ruled_out_count;
    }

    /// Keeps the steps whose new first word is wanted. All steps must be [choices](Self::add_choices).
    #[inline]
    pub fn retain_choices(&mut self, mut is_wanted: impl FnMut(Word) -> bool) {
        let edits = &mut self.edits[0];
        assert_eq!(edits.len(), self.steps.len(), "each choice has one edit");

        // This copies the unwanted steps too, because a branch would be hard to predict.
        let mut kept_count = 0;
        for step_ix in 0..edits.len() {
            let word = edits[step_ix].word;
            self.steps[kept_count] = self.steps[step_ix];
            edits[kept_count] = Edit { step_ix: kept_count as u32, word };
            kept_count += usize::from(is_wanted(word));
        }
        self.steps.truncate(kept_count);
        edits.truncate(kept_count);
    }

    /// The bytes that the buffers have allocated.
    pub fn bytes(&self) -> usize {
        let edit_count: usize = self.edits.iter().chain(&self.pending).map(Vec::capacity).sum();
        size_of_val(&self.words[..]) + self.steps.capacity() * size_of::<BatchStep>() + edit_count * size_of::<Edit>()
    }
}
