//! Do the conditions of a system treat two nodes alike?
//!
//! A search that uses symmetry visits one state in the place of all its *images*: the states that it becomes when
//! interchangeable nodes change places. That is sound only if each condition has the same result in all of them. A
//! *condition* is the code of a property, of its trigger, or of an assumption.
//!
//! # Example
//!
//! The search has evaluated a state in which node 1 leads and node 2 follows. In the image under the pair `[1, 2]`,
//! node 2 leads. "At most one node leads" has the same result there, so the answer is `Preserved`. "Node 2 never leads"
//! has another, so the answer is `Refuted([1, 2])`, and the search must stop exchanging these two.

use crate::system::{PropertySet, Word};

/// How far a [`ConditionVerifier`] has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verification {
    /// No difference so far, but [`verify`](ConditionVerifier::verify) must be called again.
    Unfinished,
    /// Each state that was added has the results of all its images.
    Preserved,
    /// A condition distinguishes these two nodes.
    Refuted([usize; 2]),
}

/// Compares the results of conditions with those in the images of a state.
///
/// It looks only at nodes and the history. A state stands for all that have the same *readings*: the values that a
/// condition reads of each node and of the history.
pub trait ConditionVerifier {
    /// Adds a state in which these properties were evaluated, with their triggers.
    fn add(&mut self, properties: PropertySet, state: &[Word]);

    /// Adds a step in which these step properties were evaluated.
    fn add_step(&mut self, properties: PropertySet, before: &[Word], after: &[Word]);

    /// Adds a state in which the assumptions were evaluated, whether they hold there or not.
    fn add_assumed(&mut self, state: &[Word]);

    /// Verifies the next portion of what was added, for the assumptions and the `open` properties, under the exchanges
    /// of these `pairs` of nodes.
    ///
    /// The second result is the work that it has not reported yet, in steps of the full search. That is 0 until enough
    /// has accumulated to be worth reporting.
    fn verify(&mut self, pairs: &[[usize; 2]], open: PropertySet) -> (Verification, u64);

    /// An estimate of the bytes that the verifier uses.
    fn bytes(&self) -> usize;
}
