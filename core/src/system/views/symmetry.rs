//! The verification of symmetry, as searches see it.

use crate::system::{Receipt, Word};

/// What an exchange of two nodes must preserve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Preserved {
    /// The steps of nodes, and the steps of the history that were [named](SymmetryVerifier::add_record). A delivery that
    /// differs from its image is only [listed](SymmetryVerifier::take_irregular), because it may occur in no run.
    NodeSteps,
    /// The steps of nodes and of the history.
    Steps,
    /// Also what fairness depends on: which timers are optional, and which are set again.
    StepsAndFairness,
    /// The same, but irregular deliveries are only listed, as with [`NodeSteps`](Self::NodeSteps).
    RegularStepsAndFairness,
}

impl Preserved {
    pub(crate) fn has_fairness(self) -> bool {
        matches!(self, Self::StepsAndFairness | Self::RegularStepsAndFairness)
    }
}

/// Why a verification has not passed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unverified {
    /// Two nodes are not interchangeable.
    Refuted {
        /// The nodes.
        pair: [usize; 2],
        /// What differs, in the model's own names.
        sentence: String,
    },
    /// The caller has ended it.
    Stopped,
}

/// A delivery in whose orbit an exchange does not give the renamed result.
#[derive(Clone, Copy, Debug)]
pub struct Irregular {
    /// The receiver and the message.
    pub receipt: Receipt,
    /// The receiver before it, without an inbox.
    pub word: Word,
    /// The nodes of the exchange.
    pub pair: [usize; 2],
}

/// Takes the work since its last call, in steps of the full search, and the bytes in use. Returns whether to continue.
pub type VerifierPoll<'a> = &'a mut dyn FnMut(u64, usize) -> bool;

/// Compares the calls of a model's code with their images. Conditions are left to the search that evaluates them.
pub trait SymmetryVerifier {
    /// Adds a step of the history to the next verification.
    fn add_record(&mut self, history: Word, facts: u32);

    /// The irregular deliveries that were found since the last call, with all their images.
    fn take_irregular(&mut self) -> Vec<Irregular>;

    /// Verifies that exchanging any of these pairs of neighbours preserves every call so far, and every image of one.
    /// It does not repeat what has passed with at least these pairs, unless a verification has failed since.
    ///
    /// # Errors
    /// At the first difference, or if `poll` returns `false`.
    fn verify(&mut self, pairs: &[[usize; 2]], poll: VerifierPoll<'_>) -> Result<(), Unverified>;
}
