//! The contents of a spec, as typed data.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use super::Cell;
use crate::cluster::Instance;
use crate::engine::{Limits, StopWhen};
use crate::model::Reductions;
use crate::system::{FairnessOverride, PropertyCard, PropertyKind, PropertySet, ShowsIn};

/// A spec: one file of checks, usually for one protocol.
#[derive(Clone, Debug, PartialEq)]
pub struct Manifest {
    /// The file name, as the user gave it.
    pub file: String,
    /// The default protocol of the checks.
    pub protocol: Option<String>,
    /// The checks, in file order. A sweep contributes its cells in the order of its axes.
    pub checks: Vec<Check>,
}

/// One instance of a protocol, with the expected verdicts.
#[derive(Clone, Debug, PartialEq)]
pub struct Check {
    /// The name, unique in its file. For a cell, the name of the sweep followed by the cell's label.
    pub name: String,
    /// The file and line that define it. `None` if it was built from command-line options.
    pub place: Option<(String, usize)>,
    /// Its position in a sweep, if it is a cell of one.
    pub cell: Option<Cell>,
    /// How long it may take.
    pub size: Size,
    /// Tags for selecting it, followed by `alias:NAME` for each of its [aliases](Self::aliases), and by `search:WORD` if it
    /// names a [method](Self::method). After a search,
    /// entries for its [warnings](crate::run::Checked::warnings) follow.
    pub tags: Vec<String>,
    /// The instance to search.
    pub instance: Instance,
    /// The limits of the search.
    pub limits: Limits,
    /// Overrides the fairness that the properties declare.
    pub fairness: FairnessOverride,
    /// The reductions to apply.
    pub reductions: Reductions,
    /// Whether the check passes if a limit leaves a property undecided.
    pub undecided_allowed: bool,
    /// The expected verdicts, by property name.
    pub expect: IndexMap<String, Expected>,
    /// For expected violations: the steps that the counterexample must contain, in this order. Other steps may come
    /// between them. Each is a pattern for the text of an [`Action`](crate::system::Action), such as `crash acceptor*`
    /// or `deliver *Promise*`.
    pub shapes: IndexMap<String, Vec<String>>,
    /// The counts recorded by an earlier run.
    pub lock: Option<Lock>,
    /// The source of a published count or trace length.
    pub source: Option<String>,
}

impl Check {
    /// The expected verdict of a property.
    pub fn expected(&self, property: &PropertyCard) -> Expected {
        self.expect.get(&property.name).copied().unwrap_or(Expected::of_kind(property.kind))
    }

    /// Whether the property with this name is expected to be violated.
    pub(crate) fn expects_violation(&self, property: &str) -> bool {
        matches!(self.expect.get(property), Some(Expected::Violated { .. }))
    }

    /// The expected verdict of a property that a reduction does not preserve. Any verdict passes unless the check names
    /// one.
    pub fn expected_of_unpreserved(&self, property: &PropertyCard) -> Expected {
        self.expect.get(&property.name).copied().unwrap_or(Expected::Anything)
    }

    /// Whether it expects something that only the full search shows: counts, a shortest run, or the effect of a limit.
    pub(crate) fn needs_full_search(&self) -> bool {
        let is_exact = |expected: &Expected| expected.at_most_steps().is_some() || *expected == Expected::Undecided;
        let is_limited = self.limits.states.is_some() || self.limits.depth.is_some();
        self.lock.is_some() || !self.shapes.is_empty() || self.expect.values().any(is_exact) || is_limited
    }

    /// Removes the counts, lengths and shapes that it expects.
    pub(crate) fn loosen(&mut self) {
        (self.lock, self.shapes) = (None, IndexMap::new());
        for expected in self.expect.values_mut().filter(|expected| expected.at_most_steps().is_some()) {
            *expected = Expected::Violated { at_most_steps: None };
        }
    }

    /// When the search may stop early: once it has every expected finding, provided that one is a violation and no
    /// other expectation needs a complete search.
    pub fn stop_when(properties: &[PropertyCard], expect: &[Expected]) -> StopWhen {
        let violation = expect.iter().any(|expected| matches!(expected, Expected::Violated { .. }));
        // Liveness is decided only after a complete search.
        let needs_all = |(expected, card): (&Expected, &PropertyCard)| {
            let by_graph = card.kind.shows_in() == ShowsIn::Graph;
            match expected {
                Expected::Holds | Expected::Unreachable | Expected::Undecided => true,
                Expected::Violated { .. } => by_graph,
                Expected::Reachable | Expected::NotSeen | Expected::Anything => false,
            }
        };
        if violation && !expect.iter().zip(properties).any(needs_all) {
            let is_sought = |ix: usize| matches!(expect[ix], Expected::Violated { .. } | Expected::Reachable);
            StopWhen::AllFound(PropertySet::of(expect.len(), is_sought))
        } else {
            StopWhen::Never
        }
    }
}

/// How long a check may take.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Size {
    /// Less than ten seconds.
    #[default]
    Small,
    /// Minutes.
    Standard,
    /// As long as it takes.
    Stress,
}

impl Size {
    /// Every size, with its keyword.
    pub const WORDS: [(&'static str, Self); 3] =
        [("small", Self::Small), ("standard", Self::Standard), ("stress", Self::Stress)];

    /// The keyword used in specs.
    pub fn word(self) -> &'static str {
        Self::WORDS[self as usize].0
    }
}

/// The expected verdict of a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Expected {
    /// It holds.
    Holds,
    /// It is violated.
    Violated {
        /// The maximum length of the shortest counterexample. `None` accepts any length.
        at_most_steps: Option<u32>,
    },
    /// The witness is reached.
    Reachable,
    /// The witness is unreachable.
    Unreachable,
    /// A limit stops the search before the property is decided.
    Undecided,
    /// It is not violated in the states visited before the check finds its expected violation.
    NotSeen,
    /// Any verdict passes: the check is about other properties.
    Anything,
}

impl Expected {
    /// The default expectation for a property of this kind.
    pub fn of_kind(kind: PropertyKind) -> Self {
        if kind.is_witness() { Self::Reachable } else { Self::Holds }
    }

    /// The verdicts that a property of this kind can have, with their keywords.
    pub fn words(kind: PropertyKind) -> &'static [(&'static str, Self)] {
        if kind.is_witness() {
            return &[
                ("reachable", Self::Reachable),
                ("unreachable", Self::Unreachable),
                ("undecided", Self::Undecided),
            ];
        }
        &[("holds", Self::Holds), ("violated", Self::Violated { at_most_steps: None }), ("undecided", Self::Undecided)]
    }

    /// The keyword used in specs.
    pub fn word(self) -> &'static str {
        match self {
            Self::Holds => "holds",
            Self::Violated { .. } => "violated",
            Self::Reachable => "reachable",
            Self::Unreachable => "unreachable",
            Self::Undecided => "undecided",
            Self::NotSeen => "not seen",
            Self::Anything => "anything",
        }
    }

    /// The maximum length of the expected counterexample.
    pub fn at_most_steps(self) -> Option<u32> {
        if let Self::Violated { at_most_steps } = self { at_most_steps } else { None }
    }
}

/// The recorded counts of a check. If they change, the transition relation has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lock {
    /// Distinct states.
    pub states: u64,
    /// Steps to the farthest state.
    pub depth: u32,
}
