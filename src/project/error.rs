//! Errors that end a run before it has results.

use std::io;
use std::path::PathBuf;

use quorate_core::exit::Exit;
use quorate_core::trace::TraceError;

use crate::spec::Mistakes;

/// An error that ends a run before it has results.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The arguments conflict, or name something that does not exist.
    #[error("{0}")]
    Usage(String),
    /// Specs, or ad hoc options, are wrong.
    #[error("{}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))]
    Mistakes(Vec<Mistakes>),
    /// A model in a file does not load.
    #[error("{model}: {reason}")]
    #[non_exhaustive]
    NotLoaded {
        /// Its file.
        model: String,
        /// Why not.
        reason: String,
        /// The file and the line of the mistake, if the model has named them.
        place: Option<(String, usize)>,
        /// Whether a limit on time or memory has ended it.
        is_cut: bool,
    },
    /// The program of a model in Rust has ended without a result.
    #[error("{model}: {reason}")]
    #[non_exhaustive]
    Ended {
        /// Its file or its crate.
        model: String,
        /// What has happened, and what to do.
        reason: String,
        /// The file and the line at which reports show it.
        place: (String, usize),
        /// Whether a limit on memory has ended it.
        is_cut: bool,
    },
    /// A trace is wrong.
    #[error(transparent)]
    Trace(#[from] TraceError),
    /// A trace no longer applies.
    #[error("{0}")]
    Gone(String),
    /// Nothing is left to do.
    #[error("{0}")]
    NothingSelected(String),
    /// A limit was reached before there was any result.
    #[error("{0}")]
    Undecided(String),
    /// A panic has ended a search or another process.
    #[error("{0}")]
    Internal(String),
    /// A file cannot be read or written.
    #[error("cannot {verb} {}: {error}", path.display())]
    File {
        /// `read` or `write`.
        verb: &'static str,
        /// The file.
        path: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// The output cannot be written.
    #[error("cannot write the output: {0}")]
    Output(#[from] io::Error),
}

impl Error {
    /// The exit code.
    pub fn exit(&self) -> Exit {
        match self {
            Self::Usage(_) | Self::Mistakes(_) | Self::Trace(_) | Self::File { .. } => Exit::Usage,
            Self::Undecided(_) | Self::NotLoaded { is_cut: true, .. } | Self::Ended { is_cut: true, .. } => {
                Exit::Undecided
            }
            Self::NotLoaded { .. } | Self::Ended { .. } => Exit::Usage,
            Self::Gone(_) => Exit::Differs,
            Self::Internal(_) => Exit::Internal,
            Self::NothingSelected(_) => Exit::NothingSelected,
            Self::Output(error) if error.kind() == io::ErrorKind::BrokenPipe => Exit::Interrupted,
            Self::Output(_) => Exit::Usage,
        }
    }
}

impl From<Mistakes> for Error {
    fn from(mistakes: Mistakes) -> Self {
        Self::Mistakes(vec![mistakes])
    }
}
