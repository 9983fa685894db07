//! What does a state look like to a reader, without the numbers that searches use?
//!
//! A [`Snapshot`] is a whole state as plain data. Traces store it as JSON. Here `server` has crashed after it saved 1,
//! and `client` waits for the answer to a request that is still in flight:
//!
//! ```text
//! { "nodes": [{ "name": "client", "state": "Waiting", "timers": ["Retry"], "choices": {} },
//!             { "name": "server", "storage": 1, "timers": [], "choices": {} }],
//!   "network": [{ "from": "client", "to": "server", "message": "Get" }],
//!   "history": null,
//!   "budgets": { "crashes": 0 } }
//! ```
//!
//! An absent field differs from `null`: a node without `state` is down, and one with `"state": null` is up and has a
//! state such as `()`. The *roster* is the list of all nodes. A *budget* is the number of faults of one kind that may
//! still happen.

use serde::{Deserialize, Serialize};

use super::{Cut, Value, present};

/// One node, as plain data. JSON omits the fields that are `None`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeSnapshot {
    /// Its name in the roster.
    pub name: String,
    /// Its volatile state. `None` while it is down.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    pub state: Option<Value>,
    /// Whether it is paused.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paused: bool,
    /// Ticks until its pause must end. `None` if there is no bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pause_left: Option<u32>,
    /// Its storage. `None` if it has saved nothing.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    pub storage: Option<Value>,
    /// Its storage after losing the last save, or [`Value::None`] if that would be empty. `None` if the save cannot be
    /// lost.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    pub fallback: Option<Value>,
    /// The timers that are set, in order.
    pub timers: Vec<Value>,
    /// In timed mode, the earliest and (if bounded) latest firing time of each timer, in ticks of the node's clock from
    /// now. Otherwise empty and omitted from JSON.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ticks: Vec<(u32, Option<u32>)>,
    /// The state of its clock. With skew, the ticks it is ahead. With drift, the ticks until it may drift again, or one
    /// above the maximum if it is about to miss a tick. `None` for perfect clocks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clock: Option<u32>,
    /// The open choices with their options, sorted by key. An object in JSON.
    #[serde(with = "object")]
    pub choices: Vec<(String, Vec<Value>)>,
}

/// A message in flight.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct InFlight {
    /// The sender's name.
    pub from: String,
    /// The receiver's name.
    pub to: String,
    /// The payload.
    pub message: Value,
}

/// A state of a system, as plain data.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// The nodes, in the order of the roster.
    pub nodes: Vec<NodeSnapshot>,
    /// The messages in flight: by channel and in send order on a FIFO network, otherwise sorted.
    pub network: Vec<InFlight>,
    /// In timed mode, the ticks until each message must arrive or, if delay is unbounded, until it may arrive.
    /// Otherwise empty and omitted from JSON.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ticks: Vec<u8>,
    /// What the partition cuts. Empty and omitted from JSON if there is no partition.
    #[serde(rename = "sides", default, skip_serializing_if = "Cut::is_empty")]
    pub cut: Cut,
    /// The observer's history, or [`Value::Unit`] if it records nothing.
    pub history: Value,
    /// The remaining budget of each bounded fault, by name. An object in JSON.
    #[serde(with = "object")]
    pub budgets: Vec<(String, u32)>,
}

/// Writes a list of pairs as a JSON object, and reads it back: `[("b", 1), ("a", 2)]` is `{"b": 1, "a": 2}`. Both
/// directions keep the order, so a snapshot that was read equals the one that was written.
mod object {
    use indexmap::IndexMap;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<T: Serialize, S: Serializer>(
        pairs: &[(String, T)],
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_map(pairs.iter().map(|(key, value)| (key, value)))
    }

    pub(super) fn deserialize<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<(String, T)>, D::Error> {
        let members = IndexMap::<String, T>::deserialize(deserializer)?;
        Ok(members.into_iter().collect())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn down_node_differs_from_null_state_in_json() {
        let up = NodeSnapshot {
            name: "n0".to_owned(),
            state: Some(Value::None),
            choices: vec![("pick".to_owned(), vec![Value::Int(1)])],
            ..NodeSnapshot::default()
        };
        let down = NodeSnapshot { state: None, choices: Vec::new(), ..up.clone() };
        let up_json = json!({ "name": "n0", "state": null, "timers": [], "choices": { "pick": [1] } });
        let down_json = json!({ "name": "n0", "timers": [], "choices": {} });
        for (node, json) in [(up, up_json), (down, down_json)] {
            assert_eq!(serde_json::to_value(&node).unwrap(), json);
            assert_eq!(serde_json::from_value::<NodeSnapshot>(json).unwrap(), node);
        }
    }
}
