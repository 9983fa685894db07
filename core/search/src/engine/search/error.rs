//! Why the full search has no result.

use std::io;

use crate::engine::checkpoint::CheckpointError;
use crate::engine::disk::Lost;

/// Why the full search cannot use its files. A limit is no error: the search then has a result that is incomplete.
#[derive(Debug, thiserror::Error)]
pub enum SearchError {
    #[error(transparent)]
    Checkpoint(#[from] CheckpointError),
    /// The file for states cannot be created.
    #[error(transparent)]
    Unwritable(io::Error),
    /// States on the disk cannot be read back.
    #[error(transparent)]
    Unreadable(#[from] Lost),
}
