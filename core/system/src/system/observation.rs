//! How far is it shown that the observations of real nodes are complete?
//!
//! A search cannot compare the memory of two nodes of production code. It compares their *observations*, such as the term
//! and the log of a Raft node. If two nodes with the same observation differ in their vote, the search takes them for
//! one, and misses runs. So each report says how well that was excluded.

use serde::{Deserialize, Serialize};

/// What is known about the observations by which a search compares real nodes. Every "holds" of
/// that search rests on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Observation {
    /// Nodes with the same observation were compared on selected runs.
    Tested,
    /// Each node was also explored alone by its fingerprint, but not to the end.
    PartlyExplored,
    /// Each node was explored alone to the end. The observation is complete if the fingerprint is.
    Explored,
}

impl Observation {
    /// All values.
    pub const ALL: &[Self] = &[Self::Tested, Self::PartlyExplored, Self::Explored];

    /// What the verdicts rest on, as a clause for reports.
    pub const fn clause(self) -> &'static str {
        match self {
            Self::Tested => "real nodes are compared by their observation, which is tested, not proved",
            Self::PartlyExplored => {
                "real nodes are compared by their observation, which is tested, not proved: the exploration of their \
                 fingerprints did not finish"
            }
            Self::Explored => "real nodes are compared by their observation, which is complete if their fingerprint is",
        }
    }
}
