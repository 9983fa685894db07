//! What `--against` and a base that is another program say to each other.
//!
//! The base runs as `PROGRAM check --as-base`. It reads a [`Request`] from each line of its input, and writes a [`Reply`]
//! for it. Its first reply comes unasked, and says whether its model has loaded.
//!
//! ```text
//! < {"quorate_base":1,"answer":{"Ok":null},"work":0}
//! > {"Parameters":{"protocol":"raft"}}
//! < {"quorate_base":1,"answer":{"Err":"it has no protocol `raft`"},"work":0}
//! ```
//!
//! The two programs may be from different releases. So a new member of a request or an answer needs a default, and any
//! other change needs a new [`VERSION`].

use quorate_core::cluster::Instance;
use quorate_core::engine::{Limits, Method};
use quorate_core::system::Action;
use quorate_core::trace::Step;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::replay::Counterexample;

pub(super) const VERSION: u32 = 1;

#[derive(Serialize, Deserialize)]
pub(super) enum Request {
    /// The answer is a list of `ParameterRow`.
    Parameters { protocol: String },
    /// The answer is `Answers`.
    Check(Box<BaseCheck>),
    /// Begins a walk through an instance. The answer is its initial state.
    Start(Box<Instance>),
    /// Continues that walk.
    Walk(WalkRequest),
}

/// A call of the method of `Walker` with the same name. The answer is its result.
#[derive(Serialize, Deserialize)]
pub(super) enum WalkRequest {
    Actions { state: usize },
    Take { state: usize, index: usize },
    Step { state: usize, index: usize },
    Phrase { state: usize, index: usize, effects: Box<[Step; 2]> },
    Texts { state: usize, index: usize, actions: Vec<Action> },
}

/// A check for another version.
#[derive(Serialize, Deserialize)]
pub(super) struct BaseCheck {
    pub(super) protocol: String,
    /// The keys of its table in a spec, as TOML.
    pub(super) keys: String,
    /// The properties to decide, and those to leave out. The version need not have them. Empty selects all.
    pub(super) selected: Vec<String>,
    pub(super) skipped: Vec<String>,
    /// The assumptions to check as properties, as far as the version has them.
    pub(super) tested_assumptions: Vec<String>,
    pub(super) method: Method,
    pub(super) limits: Limits,
    /// In steps. `None` if the user has limited the time instead.
    pub(super) work: Option<u64>,
    pub(super) threads: usize,
    /// With traces, the answers also say whether a property raises.
    pub(super) has_traces: bool,
    /// It replays those whose property its search leaves undecided.
    #[serde(default)]
    pub(super) counterexamples: Vec<Counterexample>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Reply {
    /// The [`VERSION`]. Its name distinguishes a reply from whatever else a user's program prints.
    #[serde(rename = "quorate_base")]
    pub(super) version: u32,
    /// An error says why the base cannot answer. It is shown after "the base cannot run it".
    pub(super) answer: Result<Json, String>,
    /// The work of the walk so far, in steps of the full search.
    pub(super) work: u64,
}
