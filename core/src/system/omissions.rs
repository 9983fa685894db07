//! What a search has left out of the code that it ran.

/// What the verdicts on a protocol omit or assume, given what its code has done in the search.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Omissions {
    /// Short phrases, each for a line "not explored".
    pub not_explored: Vec<String>,
    /// Sentences for notes.
    pub notes: Vec<String>,
}
