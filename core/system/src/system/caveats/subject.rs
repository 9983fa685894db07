//! What is a caveat about? Code that reacts to a caveat reads its subject, and never its sentence.
//!
//! The subject of "agreement is not tested: the history never changes" is
//! `Vacuous { property: "agreement", reason: HistoryUnchanged }`. From it, a report knows in which row to put the remark,
//! and a spec can excuse it with `not_tested.agreement`.

use serde::{Deserialize, Serialize};

use crate::system::census::{Lines, Oversight};
use crate::system::observation::Observation;
use crate::system::vacuity::Vacuity;

/// What a caveat is about. Properties, deviations and assumptions are given by name.
///
/// The first four variants suit any kind of caveat. The others have the facts that some later step needs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Subject {
    /// The verdicts of the check as a whole.
    Check,
    /// One property.
    Property(String),
    /// The deviations of the check, together.
    Deviations(Vec<String>),
    /// One assumption of the check.
    Assumption(String),

    /// A property that holds, and had nothing to judge.
    Vacuous { property: String, reason: Vacuity },
    /// A property about a feature or a fault that is off.
    Off {
        property: String,
        /// The options that would test the property.
        options: String,
        /// Whether the user has asked for the property by name. Only then is the caveat a warning.
        is_named: bool,
        /// Whether an option of the check has turned the property off, and not a default.
        is_ruled_out: bool,
    },
    /// An invariant, or one assertion of it, that no made-up state fails.
    Assertion {
        property: String,
        lines: Lines,
        /// Whether `lines` are the whole invariant.
        is_whole: bool,
        /// The fields that the invariant reads, and that never change.
        constant: Vec<String>,
    },
    /// A property that holds with a deviation which is declared to break it.
    Unbroken { deviation: String, property: String },
    /// Properties that were proved without the assumptions behind which a run is stuck.
    StuckRun { assumptions: Vec<String>, properties: Vec<String> },
    /// The deliveries of messages, all of which the assumptions rule out.
    AllDeliveries,
    /// The steps of nodes, all of which the assumptions rule out.
    AllSteps,
    /// A key of `not_tested` in the spec.
    NotTestedKey(String),
    /// The default instance of the protocol. `remedy` is a command with which the protocol holds.
    Defaults { remedy: Option<String> },
    /// Something in the model's code that is usually a mistake.
    Oversight(Oversight),
    /// A behaviour of the checked code that no search explores, with any options. The caveat's text names it.
    Behaviour,
    /// A bound that quorate has chosen, and the user has not. No property holds up to it, unless the user allows that.
    DefaultBound,
    /// The observation by which the states of real nodes are compared.
    Observation(Observation),
    /// An invariant whose test on made-up states has ended without a result.
    UnfinishedTest(String),
    /// A task that has failed, and that a node keeps without awaiting it. The caveat's text names its exception.
    KeptFailure,
}

impl Subject {
    /// The name of the property, if the subject concerns exactly one.
    pub fn property(&self) -> Option<&str> {
        match self {
            Self::Property(property)
            | Self::UnfinishedTest(property)
            | Self::Vacuous { property, .. }
            | Self::Off { property, .. }
            | Self::Assertion { property, .. }
            | Self::Unbroken { property, .. } => Some(property),
            _ => None,
        }
    }

    /// The lines of the model that never ran, if they are the subject.
    pub fn unreached_lines(&self) -> Option<&Lines> {
        match self {
            Self::Oversight(Oversight::NeverRan(lines)) => Some(lines),
            _ => None,
        }
    }

    /// The keys that `not_tested` of a spec needs, all together, to excuse a caveat about this subject. Empty if a spec
    /// cannot excuse it in that way.
    pub fn not_tested_keys(&self) -> &[String] {
        match self {
            Self::Vacuous { property: name, .. }
            | Self::Off { property: name, .. }
            | Self::Assertion { property: name, .. }
            | Self::UnfinishedTest(name)
            | Self::Assumption(name) => std::slice::from_ref(name),
            Self::Deviations(names) => names,
            _ => &[],
        }
    }
}
