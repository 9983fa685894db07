//! The errors of checkpoints.

use std::io;
use std::path::{Path, PathBuf};

use quorate_system::system::RestoreError;

/// Why a checkpoint cannot be resumed or written.
#[derive(Debug, thiserror::Error)]
pub enum CheckpointError {
    /// A file cannot be read.
    #[error("{}: {source}", path.display())]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// A file is truncated or corrupted.
    #[error("{}: the file was cut short or has changed since it was written", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
    },
    /// The checkpoint belongs to a different search.
    #[error("{}: the checkpoint belongs to another search: {difference}", path.display())]
    OfAnother {
        /// The folder.
        path: PathBuf,
        /// The difference, with both values.
        difference: String,
    },
    /// The tables cannot be restored.
    #[error("{}: {reason}", path.display())]
    Tables {
        /// The folder.
        path: PathBuf,
        /// The cause.
        reason: String,
    },
    /// The checkpoint does not fit the code that runs now.
    #[error("{}: {reason}; resume with the program that wrote it, or delete it to start over", path.display())]
    Changed {
        /// The folder.
        path: PathBuf,
        /// The cause.
        reason: RestoreError,
    },
    /// Another run writes its checkpoints there.
    #[error("{}: another run is using this folder; wait for it, or choose another folder", path.display())]
    InUse {
        /// The folder.
        path: PathBuf,
    },
    /// The target folder already has a checkpoint.
    #[error("{}: a checkpoint exists already; continue with --resume, or delete it", path.display())]
    Taken {
        /// The folder.
        path: PathBuf,
    },
}

impl CheckpointError {
    /// The checkpoint in `path` does not fit the code that runs now.
    pub(in super::super) fn changed(path: &Path, reason: RestoreError) -> Self {
        Self::Changed { path: path.to_owned(), reason }
    }
}
