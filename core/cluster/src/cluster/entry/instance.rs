//! The names and values that select one system from a catalogue, such as `paxos` with `acceptors = 3` and one crash.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use crate::model::{Environment, ParamValue};

/// One instance of a protocol, in names and plain data: what a check runs and what a trace was taken from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instance {
    /// The protocol's name.
    pub protocol: String,
    /// Parameters by name; what is not here has its default.
    #[serde(default)]
    pub params: IndexMap<String, ParamValue>,
    /// Names of the deviations.
    #[serde(default)]
    pub deviations: Vec<String>,
    /// Network and faults.
    pub environment: Environment,
}
