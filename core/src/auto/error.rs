//! Why the chosen searches have no result.

use quorate_proof::proof::Obstacle;
use quorate_search::engine::{Method, SearchError};

/// Why the chosen method cannot search a system.
#[derive(Debug, thiserror::Error)]
pub enum DecideError {
    #[error("the {} search does not apply: {obstacle}", method.word())]
    NotApplicable { method: Method, obstacle: Obstacle },
    #[error("this search needs a scenario")]
    NoScenario,
    #[error("only the full search has a limit on depth")]
    DepthLimit,
    /// A checkpoint or the disk cannot be used.
    #[error(transparent)]
    Files(#[from] SearchError),
}
