//! The transitions out of many states, stored by position.
//!
//! Expanding one state is a chain of lookups that wait for each other, with a hard-to-predict branch between any two.
//! A loop that does the same lookup for many states has few branches, and its cache misses overlap.

use super::{ActionKind, PropertySet, StepKind, Successors, Word};

/// The maximum number of states in a [`Batch`], so that a byte indexes them.
pub(crate) const BATCH_STATES: usize = 1 << u8::BITS;

/// One word of each state.
pub(crate) type Column = [Word; BATCH_STATES];

/// A transition, without its edits.
#[derive(Clone, Copy, Debug)]
#[repr(align(4))]
pub(crate) struct BatchStep {
    pub(crate) state_ix: u8,
    pub(crate) kind: StepKind,
    pub(crate) visible: bool,
    pub(crate) change: Change,
}

/// Whether a step changes its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Change {
    /// It does not, so it is no transition.
    Nothing,
    Something,
    /// It does, and is [optional](super::Successor::optional).
    Optional,
}

impl Change {
    #[inline]
    pub(crate) fn of(before: Word, after: Word) -> Self {
        if before == after { Self::Nothing } else { Self::Something }
    }
}

/// The new word of a step at one position. It may equal the old one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Edit {
    pub(crate) step_ix: u32,
    pub(crate) word: Word,
}

/// Some states, and their transitions in any order. A reusable buffer.
#[derive(Debug)]
#[doc(hidden)]
pub struct Batch {
    /// The properties for which visibility is tracked.
    pub(crate) asked: PropertySet,
    pub(crate) state_count: usize,
    /// By position.
    pub(crate) words: Vec<Column>,
    pub(crate) steps: Vec<BatchStep>,
    /// By position. A step has at most one edit at each.
    pub(crate) edits: Vec<Vec<Edit>>,
    /// By position: edits that the system has yet to compute, with any number in the place of the word.
    pub(crate) pending: Vec<Vec<Edit>>,
    /// By kind: the number of steps that were [ruled out](Successors::ruled_out).
    pub(crate) ruled_out: [u64; ActionKind::ALL.len()],
}

impl Batch {
    pub(crate) fn new(word_count: usize) -> Self {
        Self {
            asked: PropertySet::ALL,
            state_count: 0,
            words: vec![[0; BATCH_STATES]; word_count],
            steps: Vec::new(),
            edits: vec![Vec::new(); word_count],
            pending: vec![Vec::new(); word_count],
            ruled_out: [0; ActionKind::ALL.len()],
        }
    }

    /// Removes all transitions.
    pub(crate) fn clear(&mut self) {
        self.steps.clear();
        self.edits.iter_mut().for_each(Vec::clear);
        self.ruled_out.fill(0);
    }

    pub(crate) fn state_ixs(&self) -> impl Iterator<Item = u8> + use<> {
        (0..self.state_count).map(|state_ix| state_ix as u8)
    }

    /// Copies the words of one state.
    #[inline]
    pub(crate) fn read(&self, state_ix: u8, state: &mut [Word]) {
        state.iter_mut().zip(&self.words).for_each(|(word, column)| *word = column[usize::from(state_ix)]);
    }

    /// Adds transitions out of one state.
    pub(crate) fn add(&mut self, state_ix: u8, successors: &Successors) {
        for (successor, kind) in successors.iter().zip(successors.kinds()) {
            let step_ix = self.steps.len() as u32;
            let change = if successor.optional { Change::Optional } else { Change::Something };
            self.steps.push(BatchStep { state_ix, kind, visible: successor.visible, change });
            for &(position, word) in successor.edits {
                self.edits[position as usize].push(Edit { step_ix, word });
            }
        }
        if let Some(ruled_out) = successors.all_ruled_out() {
            self.ruled_out.iter_mut().zip(ruled_out).for_each(|(sum, count)| *sum += u64::from(*count));
        }
    }

    pub(crate) fn bytes(&self) -> usize {
        let edit_count: usize = self.edits.iter().chain(&self.pending).map(Vec::capacity).sum();
        size_of_val(&self.words[..]) + self.steps.capacity() * size_of::<BatchStep>() + edit_count * size_of::<Edit>()
    }
}
