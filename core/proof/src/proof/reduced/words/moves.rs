//! How are the steps of a node with a given inbox stored?
//!
//! A *word* numbers a node's state together with its inbox. Its steps are *answers*, which only send, and *moves*,
//! which are all others. For example, an acceptor that has promised ballot 2 and has `Prepare(1)` and `Prepare(3)` in
//! its inbox answers with a refusal of ballot 1, and has the move "promise 3".

use quorate_system::system::Word;

use crate::proof::reduced::tables::StepId;

/// The messages that a step sends to one node.
#[derive(Clone, Copy)]
pub(crate) struct Dispatch {
    pub(super) receiver: u32,
    /// The number of the sorted list of these messages.
    pub(super) bundle: u32,
}

/// A step from a word that is no answer. In a round with pools, it stands for all steps of one exit from the pool.
pub(crate) struct WordMove {
    pub(crate) step: StepId,
    /// The word of the node after the step, without the messages that the step sends. `None` if the step has costs: the
    /// node's state after it counts as reached only once a state can pay them.
    pub(crate) word: Option<Word>,
    /// For an exit that leaves its pool only because it records facts: the word that has the slots before and after it.
    pub(crate) joined: Option<Word>,
    pub(crate) sends: Box<[Dispatch]>,
    /// The part of the step's facts that the round records in its history.
    pub(crate) facts: Option<u32>,
    /// Whether a property of the round or an assumption may see the step.
    pub(crate) is_visible: bool,
    /// Whether the step waits for a later step of its node, provided that it sends nothing new.
    pub(crate) may_wait: bool,
}

/// All steps from a word.
pub(crate) struct WordSteps {
    /// What all answers send together.
    pub(super) answers: Box<[Dispatch]>,
    pub(crate) moves: Box<[WordMove]>,
}
