//! Do the handlers of a model treat two nodes alike?
//!
//! An *exchange* swaps two nodes: each takes the state of the other, and their ids are swapped in all values. The
//! result is the *image* of a state, a message or a call. A search may skip the image of a state only if each call of
//! the model's code gives the image of its result when it gets the image of its input. No search trusts a declaration
//! of that.
//!
//! # Example
//!
//! A server that is free gets `Acquire` from client 1, and grants it the lock. Under the exchange of the clients 1 and
//! 2, the verifier delivers `Acquire` from client 2, and expects a grant to client 2. If the server refuses client 2
//! because of its id, the pair is [refuted](Unverified::Refuted).
//!
//! Some searches also compute deliveries that occur in no real run. For them, a delivery that differs from its image is
//! only *irregular*: the verifier lists it, and the search decides whether it matters.

use crate::system::{Receipt, Word};

/// What an exchange of two nodes must preserve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Preserved {
    /// The steps of nodes, and the steps of the history that were [named](SymmetryVerifier::add_record). A delivery that
    /// differs from its image is only [listed](SymmetryVerifier::take_irregular), because it may occur in no run.
    NodeSteps,
    /// The steps of nodes and of the history.
    Steps,
    /// The steps, and also what fairness depends on: which timers are optional, and which are set again.
    StepsAndFairness,
    /// Steps and fairness, but irregular deliveries are only listed, as with [`NodeSteps`](Self::NodeSteps).
    RegularStepsAndFairness,
}

impl Preserved {
    /// Whether the verifier must also compare what fairness depends on.
    pub fn has_fairness(self) -> bool {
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
    /// The caller's [poll](VerifierPoll) has ended the verification, so nothing is known.
    Stopped,
}

/// A delivery for which, or for one of whose images, an exchange does not give the renamed result.
#[derive(Clone, Copy, Debug)]
pub struct Irregular {
    /// The receiver and the message.
    pub receipt: Receipt,
    /// The receiver's state before the delivery, without an inbox.
    pub word: Word,
    /// The nodes of the exchange.
    pub pair: [usize; 2],
}

/// A callback during a verification. It gets the work since its last call, in steps of the full search, and the bytes
/// in use. It returns whether to continue.
pub type VerifierPoll<'a> = &'a mut dyn FnMut(u64, usize) -> bool;

/// Compares the calls of a model's code with their images. Conditions are left to the search that evaluates them.
pub trait SymmetryVerifier {
    /// Adds a step of the history to the next verification: `history` records `facts`.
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
