//! Why two versions of a protocol cannot be compared.

use std::io;

use quorate_core::cluster::BuildError;
use quorate_core::model::Refusal;

use super::messages::VERSION;
use crate::run::trial::Unknown;

/// Why a version has no answer. A report prints this after the name of the version, so "it" is that version.
#[derive(Debug, thiserror::Error)]
pub(crate) enum VersionError {
    // The version is another program.
    #[error("cannot start it: {0}")]
    NotStarted(io::Error),
    #[error(
        "{0}\n  expected a program that was built with a release of quorate after 0.9: \
         build the base with this release, or check this change without `--against`"
    )]
    NoGreeting(Box<Self>),
    #[error("its answers have version {version}, and this release reads version {VERSION}")]
    OtherRelease { version: u32 },
    #[error("its answer cannot be read: {0}")]
    UnreadableAnswer(serde_json::Error),
    #[error("it cannot read the request: {0}")]
    UnreadableRequest(serde_json::Error),
    #[error(transparent)]
    UnwritableRequest(serde_json::Error),
    #[error("it has ended without an answer ({status})")]
    Ended { status: String },
    #[error("it does not answer")]
    Silent,
    /// The error of the other program, which arrives as text.
    #[error("{0}")]
    Remote(String),
    /// The temporary folder of the program cannot be created.
    #[error(transparent)]
    Scratch(io::Error),
    #[error("it has no protocol `{protocol}`")]
    UnknownProtocol { protocol: String },
    #[error("no walk has begun")]
    NoWalk,

    // A check.
    /// The check cannot be written as a spec, or the version rejects it. This is the first mistake.
    #[error("{0}")]
    Spec(String),
    #[error("the request has no check")]
    NoCheck,
    /// The check has ended with this error, and without verdicts.
    #[error("{0}")]
    Failed(String),
    #[error("the run has ended before")]
    NotRun,
    #[error("the run was interrupted")]
    Interrupted,
    #[error("{version} is undecided")]
    Undecided { version: &'static str },
    #[error("{0}")]
    Trial(Unknown),

    // A walk.
    #[error(transparent)]
    Build(#[from] BuildError),
    #[error("it has no initial state")]
    NoInitialState,
    /// The runs from one state say nothing about those from the others.
    #[error("it has several initial states")]
    SeveralStarts,
    #[error("it cannot be checked: {0}")]
    Refused(Refusal),
    #[error("a step has vanished")]
    VanishedStep,
}
