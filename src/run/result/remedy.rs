//! The settings that may decide a check that is undecided, or let one pass that fails at a bound.

use quorate_core::model::ParamValue;
use serde::{Deserialize, Serialize};

/// A setting that the check accepts, and that may help it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Remedy {
    pub(crate) change: Change,
    /// As the user would write it: `--network duplicating`, or in a spec `network = "duplicating"`.
    pub(crate) setting: String,
    /// Whether a short search with it has decided all that the check has left undecided, and has found no violation.
    #[serde(default)]
    pub(crate) has_helped: bool,
}

/// What a remedy changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Change {
    DuplicatingNetwork,
    UnorderedNetwork,
    /// A crash loses the messages to its node.
    LossAtCrash,
    /// Shares of version 0.8 have the alias, for advice that was not tried.
    #[serde(alias = "LongerTickInModel")]
    LongerTick,
}

/// The change with which a check that fails only at a bound has passed in a trial.
#[derive(Clone, Debug)]
pub(crate) struct BoundEdit {
    pub(crate) loosening: Loosening,
    /// `None` if the check has no lines of its own in a spec.
    pub(crate) in_spec: Option<SpecEdit>,
}

/// How a check gets around a bound, or around a promise that a variant has lost.
#[derive(Clone, Debug)]
pub(crate) enum Loosening {
    /// It makes the assumption with this name.
    Assume(String),
    Raise {
        parameter: String,
        to: ParamValue,
    },
    /// It expects these properties of progress to be violated, because a node stays down. The others may need an assumption.
    GiveUp {
        properties: Vec<String>,
        assumption: Option<String>,
    },
}

/// Adjacent lines of a spec, and what replaces them.
#[derive(Clone, Debug)]
pub(crate) struct SpecEdit {
    /// That of the first change, from 1.
    pub(crate) line: usize,
    pub(crate) removed: Vec<String>,
    pub(crate) added: Vec<String>,
}

impl SpecEdit {
    /// The lines between the common start and the common end of two texts.
    pub(in crate::run) fn between(before: &str, after: &str) -> Self {
        let [mut removed, mut added] = [before, after].map(|text| Vec::from_iter(text.lines().map(str::to_owned)));
        let same_count = removed.iter().zip(&added).take_while(|(old, new)| old == new).count();
        removed.drain(..same_count);
        added.drain(..same_count);

        while !removed.is_empty() && removed.last() == added.last() {
            removed.pop();
            added.pop();
        }
        Self { line: same_count + 1, removed, added }
    }
}
