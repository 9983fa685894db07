//! Who takes part in a run, and what do readers see of each?
//!
//! A run of two workers against Redis has three *lanes*, or columns in a diagram: two of the kind `Role`, and a `Store`
//! whose server is `redis`. A worker is shown with its own fields and the line at which its task waits, and without the
//! bookkeeping of the library that runs it.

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
    /// The fields that the model has declared, as a record.
    pub fields: Value,
    /// What the model writes on the lane of the node.
    pub label: Option<String>,
    pub tasks: Vec<ShownTask>,
    /// What else the node holds, such as open transactions.
    pub tables: Vec<ShownTable>,
    /// The actions that could run, but for a limit on how often they do.
    pub used_up: Vec<String>,
}

/// A task, at the line where it waits.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ShownTask {
    pub name: String,
    pub file: String,
    /// The line in `file`, from 1.
    pub line: u32,
    /// The code in that line.
    pub text: String,
    /// The name and the value of each local variable.
    pub locals: Vec<(String, String)>,
    /// The nodes whose answers the task awaits.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub awaits: Vec<String>,
}

/// A table of text. Each row has one cell for each column.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ShownTable {
    pub title: String,
    pub columns: Vec<String>,
    pub rows: Vec<Vec<String>>,
}
