//! What is a step, in the model's own terms?
//!
//! To a search, a user who clicks "buy" is only a timer that fires. With the caption `{"label": "buy", "kind": "action"}`,
//! a trace shows the step as "local" and "buy".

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
    /// Whether reports count such a step among the faults of a run.
    pub fn is_fault(self) -> bool {
        matches!(self, Self::Fault | Self::Forged)
    }

    /// The word that a trace prints before such a step. The word for a fault is in capitals.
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
    /// The step in a few words.
    pub label: Option<String>,
    /// The label with all values, if `label` leaves some out.
    pub full: Option<String>,
    /// What the step stands for, if the model says so.
    #[serde(rename = "kind")]
    pub meaning: Option<Meaning>,
    /// The participant of the run (its *lane* in a diagram) that takes the step, if that is not the node.
    pub actor: Option<String>,
    /// The participant that gets the request of the step.
    pub target: Option<String>,
}

impl From<Option<String>> for Caption {
    fn from(label: Option<String>) -> Self {
        Self { label, ..Self::default() }
    }
}
