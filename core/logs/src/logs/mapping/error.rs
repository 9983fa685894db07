//! Why a record of a log cannot be translated.

use quorate_system::nearest::nearest;

use crate::logs::text::fields::TooDeep;
use crate::logs::text::time::TimeError;

/// What is wrong with one line. The reader adds its place.
#[derive(Debug, thiserror::Error)]
pub(in crate::logs) enum LineError {
    #[error("expected a JSON object")]
    NoObject,
    #[error(transparent)]
    TooDeep(#[from] TooDeep),
    #[error(transparent)]
    Time(#[from] TimeError),
    #[error(transparent)]
    Unknown(#[from] UnknownName),
    #[error("{0}; other formats need a mapping")]
    UnknownKey(UnknownName),
    #[error("the model has no node `{mapped}` for `{name}`; it has {}", known.join(", "))]
    UnknownMappedNode { name: String, mapped: String, known: Vec<String> },
    #[error("the model has no node left for `{name}`")]
    NoNodeLeft { name: String },
    /// A node is missing, and this parameter would add some.
    #[error("{cause}; `-p {parameter}=N` adds nodes")]
    TooFewNodes { cause: Box<Self>, parameter: &'static str },
    #[error("a `{event}` line is not a step, so it cannot have `before`")]
    NeedlessBefore { event: &'static str },
    #[error("a `{event}` line cannot have a message, a timer or a choice")]
    NeedlessInput { event: &'static str },
}

/// A word in a log is none of the known ones.
#[derive(Debug, thiserror::Error)]
#[error("unknown {noun} `{name}`{}; known: {}", self.hint(), known.join(", "))]
pub(in crate::logs) struct UnknownName {
    pub(super) noun: &'static str,
    pub(super) name: String,
    pub(super) known: Vec<String>,
}

impl UnknownName {
    fn hint(&self) -> String {
        let near = nearest(&self.name, self.known.iter().map(String::as_str));
        near.map(|near| format!(" (did you mean `{near}`?)")).unwrap_or_default()
    }
}
