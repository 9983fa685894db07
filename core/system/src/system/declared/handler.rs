//! Which code does a step run? The explorer shows it beside the step.
//!
//! For the delivery of `Commit` to a model in Python, the handler is an [`Excerpt`] with the text of `on_commit` and the
//! lines of it that ran. For a model in Rust there are only the names of the actor and of its method `on_msg`, and the
//! explorer looks them up in the source.

use serde::{Deserialize, Serialize};

/// The code that handles a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Handler {
    /// The functions that have run, in the order of their calls. A model in another process reports them.
    Traced(Vec<Excerpt>),
    /// A handler in Rust, which has only names.
    Compiled(Compiled),
}

/// The names by which a handler in Rust can be found in its source.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Compiled {
    /// The path of the protocol's type.
    pub protocol: &'static str,
    /// The path of the actor's type.
    pub actor: &'static str,
    /// What the actor calls itself. For one of `protocol!`, the name of the role's type.
    pub role: String,
    /// The name of the state's struct or variant. Empty if it has none.
    pub state: String,
    /// The method of stateright's `Actor`.
    pub method: &'static str,
}

/// A function in a source file, and what one step does in it. Lines count from 1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Excerpt {
    /// The path from the folder of the model, or from that of its crate.
    pub file: String,
    /// The name of the function, after that of its type.
    pub name: String,
    /// The first line of `text`.
    pub line: u32,
    /// The source of the function.
    pub text: String,
    /// The lines that have run.
    pub ran: Vec<u32>,
    /// The lines at which tasks have continued, once for each.
    pub resumes: Vec<u32>,
    /// The lines at which tasks now wait, once for each.
    pub waits: Vec<u32>,
    /// The line at which the step has failed, if it has.
    pub fails: Vec<u32>,
    /// Whether the step fails through a slip, such as an unknown name, and not through what the run has done.
    #[serde(rename = "typo", skip_serializing)]
    pub is_typo: bool,
    /// The name and the value of each variable when the step leaves the function.
    pub locals: Vec<(String, String)>,
}
