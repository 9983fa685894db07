//! The contents of a spec, as typed data.

use std::path::Path;

use indexmap::IndexMap;
use quorate_core::auto::{Accepted, Searches};
use quorate_core::cluster::Entry;
use quorate_core::engine::{Limits, Method, Settings, StopWhen};
use quorate_core::logs::Scenario;
use quorate_core::model::Reductions;
use quorate_core::settle::Question;
use quorate_core::system::{Explain, FairnessOverride, PropertyCard, PropertyKind, PropertySet, ShowsIn};
use serde::{Deserialize, Serialize};

use super::{Cell, Incident, Inherited, Programs, Resolved, is_like};
use crate::caveats::{Kind, Levels};

/// A spec: one file of checks, usually for one protocol.
#[derive(Clone, Debug, PartialEq)]
pub struct ParsedSpec {
    /// The file name, as the user gave it.
    pub file: String,
    /// The default protocol of the checks.
    pub protocol: Option<String>,
    /// The checks, in file order. A sweep contributes its cells in the order of its axes.
    pub checks: Vec<CheckRequest>,
    /// The bug report that it reproduces.
    pub incident: Option<Incident>,
}

impl ParsedSpec {
    /// The name of its file, such as `etcd-22082`.
    pub(crate) fn name(&self) -> String {
        Path::new(&self.file).file_stem().unwrap_or_default().to_string_lossy().into_owned()
    }

    /// The default sizes for a single incident: they include its bug and its fix.
    pub(crate) fn incident_sizes(&self) -> Vec<Size> {
        let needed = self.checks.iter().filter(|check| ["bug", "fix"].contains(&check.name.as_str()));
        needed.map(|check| check.size).chain([Size::Small]).collect()
    }

    /// The checks, with names for reports. Every incident has a `bug`, so its own name is added: `etcd-22082: bug`.
    pub(crate) fn qualified(mut self) -> Self {
        if self.incident.is_some() {
            let name = self.name();
            self.checks.iter_mut().for_each(|check| check.name = format!("{name}: {}", check.name));
        }
        self
    }
}

/// One instance of a protocol, with the expected verdicts.
#[derive(Clone, Debug, PartialEq)]
pub struct CheckRequest {
    /// The name, unique in its file. For a cell, the name of the sweep followed by the cell's label.
    pub name: String,
    /// The file and line that define it. `None` if it was built from command-line options.
    pub place: Option<(String, usize)>,
    /// Its position in a sweep, if it is a cell of one.
    pub cell: Option<Cell>,
    /// How long it may take.
    pub size: Size,
    /// Tags for selecting it.
    pub tags: Vec<String>,
    /// Its former names, oldest first. They keep command lines and checkpoints working after a rename.
    pub aliases: Vec<String>,
    /// The kind of search that it asks for, if any.
    pub method: Option<Method>,
    /// The lines that guide its search. With them, `method` has no effect.
    pub(crate) scenario: Option<Scenario>,
    /// The instance to search.
    pub instance: Resolved,
    /// The programs that it runs, if it is a check of unmodified programs.
    pub(crate) programs: Option<Box<Programs>>,
    /// The limits of the search.
    pub limits: Limits,
    /// Overrides the fairness that the properties declare.
    pub fairness: FairnessOverride,
    /// The reductions to apply.
    pub reductions: Reductions,
    /// Whether the check passes if a limit leaves a property undecided.
    pub undecided_allowed: bool,
    /// The properties that its spec leaves out. They are neither searched for nor reported.
    pub(crate) skipped: Vec<String>,
    /// The properties that the command line has selected. Empty for all.
    pub(crate) selected: Vec<String>,
    /// Whether quorate has chosen the instance, to show its deviation on a property that is not selected.
    pub(crate) has_borrowed_instance: bool,
    /// The expected verdicts, by property name, in the order in which the protocol declares them.
    pub expect: IndexMap<String, Expected>,
    /// For expected violations: the steps that the counterexample must contain, in this order. Other steps may come
    /// between them. Each is a pattern for the text of an [`Action`](quorate_core::system::Action), such as `crash acceptor*`
    /// or `deliver *Promise*`.
    pub shapes: IndexMap<String, Vec<String>>,
    /// Why it knowingly does not test a property, a deviation or an assumption, by name.
    pub not_tested: IndexMap<String, String>,
    /// The warnings that it denies or allows.
    pub(crate) levels: Levels,
    /// What the command line has said about it.
    pub(crate) given: GivenOptions,
    /// The properties that its `expect` or its `properties` has by name, and not by default or through `*`.
    pub(crate) named_in_expect: Vec<String>,
    /// The bounds that its spec leaves to the model.
    pub(crate) inherited: Inherited,
    /// The counts recorded by an earlier run.
    pub lock: Option<Lock>,
    /// The source of a published count or trace length.
    pub source: Option<String>,
}

/// The options of a command that the commands in its report repeat. A check's own settings include them, but do not say
/// where they come from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct GivenOptions {
    /// `--deny` and `--allow`.
    pub(crate) levels: Levels,
    /// `--memory`.
    pub(crate) memory_bytes: Option<u64>,
}

impl CheckRequest {
    /// The name of a check without a spec and without options.
    pub(crate) const UNNAMED: &str = "with all defaults";

    /// The properties of its protocol, and the assumptions that it tests as properties.
    pub(crate) fn properties(&self, entry: &dyn Entry) -> Vec<PropertyCard> {
        let tested = &self.instance.environment.tested_assumptions;
        let mut cards = entry.properties();
        if !tested.is_empty() {
            let assumptions = entry.assumptions();
            let assumptions = assumptions.iter().filter(|card| tested.iter().any(|name| name == card.name));
            cards.extend(assumptions.map(super::names::as_invariant));
        }
        cards
    }

    /// The code of the run without steps, with which the explorer opens it.
    #[cfg(feature = "explorer")]
    pub(crate) fn start_code(&self) -> String {
        quorate_core::trace::Code::at_start(&self.instance).with_fairness(self.fairness).text()
    }

    /// A check without a spec, limits or expectations.
    pub(crate) fn of_instance(name: String, instance: Resolved) -> Self {
        Self {
            name,
            place: None,
            cell: None,
            size: Size::default(),
            tags: Vec::new(),
            aliases: Vec::new(),
            method: None,
            scenario: None,
            instance,
            programs: None,
            limits: Limits::default(),
            fairness: FairnessOverride::default(),
            reductions: Reductions::NONE,
            undecided_allowed: false,
            skipped: Vec::new(),
            selected: Vec::new(),
            has_borrowed_instance: false,
            expect: IndexMap::new(),
            shapes: IndexMap::new(),
            not_tested: IndexMap::new(),
            levels: Levels::default(),
            given: GivenOptions::default(),
            named_in_expect: Vec::new(),
            inherited: Inherited::default(),
            lock: None,
            source: None,
        }
    }

    /// Overrides its levels with the `--deny` and `--allow` of a command line.
    #[cfg(feature = "commands")]
    pub(crate) fn apply_levels_of_command(&mut self, levels: &Levels) {
        self.levels = std::mem::take(&mut self.levels).then(levels);
        self.given.levels = std::mem::take(&mut self.given.levels).then(levels);
    }

    /// The same check of another instance.
    pub(crate) fn with_instance(&self, instance: Resolved) -> Self {
        Self { instance, ..self.clone() }
    }

    /// Its name, unless that says nothing.
    pub(crate) fn telling_name(&self) -> &str {
        if self.place.is_none() && self.name == Self::UNNAMED { "" } else { &self.name }
    }

    /// Its oldest name, which names its checkpoint folder.
    pub fn original_name(&self) -> &str {
        self.aliases.first().unwrap_or(&self.name)
    }

    /// Whether its name or an alias matches a [pattern](is_like).
    pub fn is_named(&self, pattern: &str) -> bool {
        is_like(&self.name, pattern) || self.aliases.iter().any(|alias| is_like(alias, pattern))
    }

    /// Adds aliases. For a cell they end with its label, as its name does.
    pub(super) fn with_aliases(mut self, aliases: &[&str]) -> Self {
        let suffix = self.cell.as_ref().map(Cell::label).map_or_else(String::new, |label| format!(": {label}"));
        self.aliases.extend(aliases.iter().map(|alias| format!("{alias}{suffix}")));
        self
    }

    /// The expected verdict of a property.
    pub fn expected(&self, property: &PropertyCard) -> Expected {
        self.expect.get(&property.name).copied().unwrap_or(Expected::of_kind(property.kind))
    }

    /// Whether both its spec and the command line ask for a property.
    pub(crate) fn includes(&self, property: &str) -> bool {
        let is_in = |names: &[String]| names.iter().any(|name| name == property);
        !is_in(&self.skipped) && (self.selected.is_empty() || is_in(&self.selected))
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

    /// Whether `auto` means only the full search. Programs have their own reduction.
    pub(crate) fn needs_full_search(&self) -> bool {
        self.settings_for_full_search().next().is_some() || self.programs.is_some()
    }

    /// Its settings that only the full search can follow: counts, a shortest run, or the effect of a limit.
    pub(crate) fn settings_for_full_search(&self) -> impl Iterator<Item = &'static str> {
        let expects = |is_meant: fn(&Expected) -> bool| self.expect.values().any(is_meant);
        let settings = [
            (self.limits.states.is_some(), "the limit on states (--max-states)"),
            (self.limits.depth.is_some(), "the limit on depth (--max-depth)"),
            (self.lock.is_some(), "the key `lock`"),
            (!self.shapes.is_empty(), "an expected `shape`"),
            (expects(|it| it.at_most_steps().is_some()), "an expected length"),
            (expects(|it| *it == Expected::Undecided), "an expected `undecided`"),
        ];
        settings.into_iter().filter_map(|(is_set, setting)| is_set.then_some(setting))
    }

    /// The question that it asks of `system`, which `searches` can search.
    pub(crate) fn question<'a>(
        &self,
        searches: Searches<'a>,
        system: &'a dyn Explain,
        settings: &'a Settings,
    ) -> Question<'a> {
        let cards = system.properties();
        Question::new(searches.accepting(self.accepted()), system, settings)
            .guarding(PropertySet::of(cards.len(), |ix| self.expects_violation(&cards[ix].name)))
            .keeping_ignored(self.instance.states_no_op())
            .accepting_tick(self.instance.has_given_tick())
            .accepting_cuts(self.levels.accepts(Kind::BoundReached))
    }

    /// The tested declarations on which a proof of this check may rest.
    pub(crate) fn accepted(&self) -> Accepted {
        Accepted::of(|kind| self.levels.accepts(kind) || kind == Kind::DeclaredSymmetry && self.reductions.symmetry)
    }

    /// Accepts any verdict of these properties, so that none is analysed. An expected violation stays, because it makes
    /// the assumptions part of the model.
    pub(crate) fn expect_anything(&mut self, properties: impl Iterator<Item = String>) {
        self.loosen();
        for name in properties {
            if !self.expects_violation(&name) {
                self.expect.insert(name, Expected::Anything);
            }
        }
    }

    /// Removes the counts, lengths and shapes that it expects.
    pub fn loosen(&mut self) {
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
