//! The errors of reading a log.

use thiserror::Error;

/// Why a log cannot be checked.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum LogError {
    /// The model cannot be built.
    #[error("{0}")]
    Model(String),
    /// A line is invalid.
    #[error("line {number}: {problem}")]
    Line {
        /// The number of the line, from 1.
        number: usize,
        /// What is wrong with it.
        problem: String,
    },
    /// An error in one of the files that were [read](super::Log::read).
    #[error("{name}: {error}")]
    File {
        /// The name of the file.
        name: String,
        /// The error.
        error: Box<Self>,
    },
    /// Every protocol would accept the log.
    #[error("nothing to check: no line has an event, a message, a timer or a state")]
    Empty,
}

impl LogError {
    pub(super) fn in_file(self, name: Option<&str>) -> Self {
        match name {
            Some(name) => Self::File { name: name.to_owned(), error: Box::new(self) },
            None => self,
        }
    }
}
