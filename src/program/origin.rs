//! Where the code of a protocol comes from. Every report says it, because a fork has the name of its original.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The place of a protocol's code. Paths start at the working directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub(crate) enum CodeOrigin {
    Library,
    /// A model in any language, or a spec of programs.
    File {
        path: String,
    },
    /// A crate that the command `quorate` has built.
    Crate {
        name: String,
        path: String,
    },
    /// A program that the user has built and started.
    Program {
        name: String,
    },
}

impl fmt::Display for CodeOrigin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Library => write!(f, "quorate's library"),
            Self::File { path } => write!(f, "{path}"),
            Self::Crate { name, path } => write!(f, "the crate {name} in {path}"),
            Self::Program { name } => write!(f, "the program {name}"),
        }
    }
}
