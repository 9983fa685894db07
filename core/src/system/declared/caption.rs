//! What a step is, in the model's own terms.

use serde::{Deserialize, Serialize};

/// What a timer or an option stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Meaning {
    /// Something that a node does by itself, such as a user's request or a background job.
    Action,
    /// The end of a wait.
    Timeout,
    /// A request and its answer, in one step.
    Request,
    /// A fault that the model itself injects.
    Fault,
    /// Time passes.
    Time,
}

impl Meaning {
    /// The word before such a step. That of a fault is in capitals.
    pub fn word(self) -> &'static str {
        match self {
            Self::Action => "local",
            Self::Timeout => "timeout",
            Self::Request => "request",
            Self::Fault => "FAULT",
            Self::Time => "tick",
        }
    }
}

/// What a model says about a message, a timer or an option.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Caption {
    /// A few words.
    pub label: Option<String>,
    /// The same with all values, if the label leaves some out.
    pub full: Option<String>,
    #[serde(rename = "kind")]
    pub meaning: Option<Meaning>,
    /// The lane that takes the step, if that is not the node.
    pub actor: Option<String>,
    /// The lane that gets its request.
    pub target: Option<String>,
}

impl From<Option<String>> for Caption {
    fn from(label: Option<String>) -> Self {
        Self { label, ..Self::default() }
    }
}
