//! What a model says beside its verdicts.

use std::fmt;

use serde::{Deserialize, Serialize};

/// How a caveat limits a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CaveatKind {
    /// A bound has cut some runs.
    BoundReached,
    /// The model of a store lacks a behaviour of its server that may matter here.
    KinderStore,
    /// Some run does what is probably a mistake, and violates no property.
    Warning,
    /// The verdicts rest on something that was not checked.
    Assumes,
    /// A behaviour of the real system is left out.
    NotExplored,
    /// The setup of a check of programs has continued after an error.
    SetupFailed,
}

/// A limit of the verdicts of a check.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Caveat {
    kind: CaveatKind,
    text: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    run: Vec<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_unconfirmed: bool,
}

impl Caveat {
    /// `text` is a phrase without the words for its kind.
    pub fn new(kind: CaveatKind, text: impl Into<String>) -> Self {
        Self { kind, text: text.into(), run: Vec::new(), is_unconfirmed: false }
    }

    /// Adds a run that shows it, as lines of text.
    #[must_use]
    pub fn with_run(self, run: Vec<String>) -> Self {
        Self { run, ..self }
    }

    /// Notes that its [`Reach`] is unknown.
    #[must_use]
    pub fn unconfirmed(self) -> Self {
        Self { is_unconfirmed: true, ..self }
    }

    pub fn kind(&self) -> CaveatKind {
        self.kind
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    pub fn run(&self) -> &[String] {
        &self.run
    }
}

impl fmt::Display for Caveat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let start = match self.kind {
            CaveatKind::BoundReached => "a bound was reached: ",
            CaveatKind::KinderStore => "the store is kinder than its server: ",
            CaveatKind::Warning | CaveatKind::SetupFailed => "",
            CaveatKind::Assumes => "assumes: ",
            CaveatKind::NotExplored => "not explored: ",
        };
        let doubt = if self.is_unconfirmed { " (unconfirmed: the search for such a run hit its limit)" } else { "" };
        write!(f, "{start}{}{doubt}", self.text)
    }
}

/// Whether a real run raises a caveat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reach {
    /// This one does: its states, and the index of each step. The step that raises it is the last, unless it changes
    /// nothing.
    Run(Vec<Box<[u32]>>, Vec<usize>),
    Never,
    /// A limit has ended the search.
    Unknown,
}
