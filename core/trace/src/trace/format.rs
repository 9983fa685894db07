//! The trace file format.

use quorate_cluster::cluster::Instance;
use quorate_search::endless::Ending;
use quorate_system::system::{Action, InFlight, PropertyKind, Snapshot, Value, present};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// The value of a trace's `format` field.
pub const FORMAT: &str = "quorate-trace";

/// The format version that this build reads and writes. It increases only if an old reader would misread new files.
/// Adding a field does not change it, because readers ignore unknown fields.
pub const VERSION: u32 = 1;

/// A counterexample or a witness: a path to a property's finding.
///
/// In a file it is one JSON object with these members. Nodes have their roster names; values are written as serde
/// writes them (a variant is `"Ping"`, `{"Put": 3}` or `{"Vote": {"term": 4}}`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trace {
    /// Always [`FORMAT`].
    pub format: String,
    /// The version of the format.
    pub version: u32,
    /// The version of the tool that wrote it.
    pub quorate: String,
    /// The instance: protocol, parameters, deviations, network and faults.
    pub instance: Instance,
    /// The name of the property.
    pub property: String,
    /// The kind of the property: `always`, `eventually` and so on.
    pub kind: PropertyKind,
    /// Whether the trace is a counterexample or a witness.
    pub verdict: Outcome,
    /// What the property claims, in one sentence.
    pub claim: String,
    /// The finding in the last state, in the last step, or where the loop begins, in one sentence.
    pub evidence: String,
    /// The whole state at the start.
    pub start: Snapshot,
    /// The steps, in order.
    pub steps: Vec<Step>,
    /// How the run continues after the steps. Omitted from JSON if the steps alone show the finding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ending: Option<Ending>,
    /// The step after which the violation is unavoidable. Omitted from JSON if not computed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub no_return: Option<NoReturn>,
    /// Where the run diverges from the protocol without its deviations. Omitted from JSON if there are none, or if not
    /// computed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contrast: Option<Contrast>,
}

/// Where a violation becomes inevitable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NoReturn {
    /// After this step, from 1; 0 if it is inevitable from the start.
    Step(usize),
    /// Not known: more states than this would have to be searched.
    Unknown(usize),
}

/// What a trace proves about its property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// The property is violated.
    Violated,
    /// The witness is reached.
    Reachable,
}

impl Outcome {
    /// The outcome of a finding for this kind of property.
    pub fn of(kind: PropertyKind) -> Self {
        if kind.is_witness() { Self::Reachable } else { Self::Violated }
    }

    /// The word that stories use.
    pub fn word(self) -> &'static str {
        match self {
            Self::Violated => "violated",
            Self::Reachable => "reached",
        }
    }
}

/// One step: an action and its effects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// The action. Replay uses only this field. The others are for the reader.
    pub action: Action,
    /// How the nodes and the history differ from before, in the order of the roster.
    pub changes: Vec<Change>,
    /// The messages that the step put in flight.
    pub sent: Vec<InFlight>,
    /// The messages removed from the network, other than the action's own. Omitted from JSON if empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost: Vec<InFlight>,
}

/// One thing that a step changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The node that changed. Omitted from JSON for the history.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Which part of the node.
    pub part: Part,
    /// The location within the part, such as `log[2].term`. Empty for the whole part. An index is the new one, or the
    /// old one for a removed element.
    pub path: String,
    /// The old value. Omitted from JSON for an addition.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    pub before: Option<Value>,
    /// The new value. Omitted from JSON for a removal.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    pub after: Option<Value>,
}

/// The part of the state that changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Part {
    /// Whether the node is up. When this changes, its whole state is also added or removed.
    Up,
    /// Its volatile state.
    State,
    /// What it has saved.
    Storage,
    /// The timers that are set.
    Timers,
    /// The choices that are open: the options of each key.
    Choices,
    /// What the observer has recorded.
    History,
}

/// Where a run diverges from that of the protocol without its deviations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "parts", rename_all = "kebab-case")]
pub enum Contrast {
    /// The run starts in another state.
    AtStart,
    /// The same step has another effect.
    Otherwise {
        /// Which step, from 1.
        step: usize,
        /// Its effect in the correct protocol.
        there: Step,
    },
    /// The step cannot be taken.
    NotPossible {
        /// Which step, from 1.
        step: usize,
        /// The disabled action.
        action: Action,
        /// The most similar enabled action.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        nearest: Option<Action>,
    },
    /// For a deadlock: the run does not end there.
    StillPossible {
        /// A step that is possible at the end.
        action: Action,
    },
    /// Every step has the same effect on the nodes and the network. The deviation may still cause the finding: it may
    /// change what the property accepts, or which other steps are enabled.
    Never,
}

impl Trace {
    /// The text of the file, which [`Trace::parse`] reads.
    #[inline] // As `parse`.
    pub fn to_json(&self) -> String {
        let mut text = format!("{:#}", json(self));
        text.push('\n');
        text
    }
}

/// A part of a trace as JSON. Two parts are the same when their JSON is, whatever the order of its members.
pub(super) fn json(part: &impl Serialize) -> Json {
    serde_json::to_value(part).expect("a trace always serialises")
}

/// Round-trips part of a trace through JSON, so that reports are the same for fresh and stored traces.
pub fn as_written<T: Serialize + DeserializeOwned>(part: &T) -> T {
    serde_json::from_value(json(part)).expect("what is written can be read")
}
