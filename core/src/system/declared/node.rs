//! The participants of a run, as readers see them.

use serde::{Deserialize, Serialize};

use crate::system::value::Value;

/// What a participant is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LaneKind {
    /// A node with the model's own code.
    #[default]
    Role,
    /// A server, or a model of one from the library.
    Store,
    /// An unmodified program.
    Client,
}

/// A participant of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lane {
    pub name: String,
    #[serde(default)]
    pub kind: LaneKind,
    /// Which server a store is, such as `redis`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub store: Option<String>,
    /// The command that runs a client.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
}

/// A node without the bookkeeping of its library.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ShownNode {
    /// A record.
    pub fields: Value,
    pub tasks: Vec<ShownTask>,
    /// What else it holds, such as open transactions.
    pub tables: Vec<ShownTable>,
}

/// A task, at the line where it waits.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ShownTask {
    pub name: String,
    pub file: String,
    /// From 1.
    pub line: u32,
    /// The code in that line.
    pub text: String,
    /// The name and the value of each local variable.
    pub locals: Vec<(String, String)>,
    /// The nodes whose answers it awaits.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub awaits: Vec<String>,
}

/// Rows of text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ShownTable {
    pub title: String,
    pub columns: Vec<String>,
    pub rows: Vec<Vec<String>>,
}
