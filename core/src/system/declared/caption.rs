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
    /// A message of a Byzantine node arrives. That is a fault too.
    #[serde(skip_deserializing)]
    Forged,
    /// Time passes.
    Time,
    /// In a recorded history: a client makes a call.
    #[serde(skip_deserializing)]
    Invoke,
    /// In a recorded history: a call returns.
    #[serde(skip_deserializing)]
    Return,
}

impl Meaning {
    pub fn is_fault(self) -> bool {
        matches!(self, Self::Fault | Self::Forged)
    }

    /// The word before such a step. That of a fault is in capitals.
    pub fn word(self) -> &'static str {
        match self {
            Self::Action => "local",
            Self::Timeout => "timeout",
            Self::Request => "request",
            Self::Fault => "FAULT",
            Self::Forged => "FORGED",
            Self::Time => "tick",
            Self::Invoke => "invoke",
            Self::Return => "return",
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
