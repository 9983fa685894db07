//! The conditions of a system under exchanges of its members.

use crate::system::{PropertySet, Word};

/// How far a [`ConditionVerifier`] has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verification {
    /// It needs another call.
    Unfinished,
    /// Each state that was added has the results of all its images.
    Preserved,
    /// A condition distinguishes these two members.
    Refuted([usize; 2]),
}

/// Compares the results of conditions with those in the images of a state. It looks only at nodes and the history, and
/// a state stands for all that have its readings.
pub trait ConditionVerifier {
    /// Adds a state in which these properties were evaluated, with their triggers.
    fn add(&mut self, properties: PropertySet, state: &[Word]);

    /// Adds a step in which these step properties were evaluated.
    fn add_step(&mut self, properties: PropertySet, before: &[Word], after: &[Word]);

    /// Adds a state in which the assumptions were evaluated, whether they hold there or not.
    fn add_assumed(&mut self, state: &[Word]);

    /// Continues to verify the assumptions and the `open` properties. Also returns its work in steps of the full search,
    /// or 0 until a portion has come together.
    fn verify(&mut self, pairs: &[[usize; 2]], open: PropertySet) -> (Verification, u64);

    /// An estimate of the bytes in use.
    fn bytes(&self) -> usize;
}
