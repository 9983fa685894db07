//! The cause of a counterexample: where it fails, its faults, and the kinds of its other steps.

use std::collections::BTreeSet;

use quorate_core::running::places_of_panic;
use quorate_core::system::{Action, Breakdown, Explain, Grounds, StepKind, Value};
use quorate_core::trace::{Labels, Trace};

/// What sets a counterexample apart from an earlier one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Novelty {
    /// The property fails in another way.
    Evidence,
    /// It needs a fault of this kind.
    Needs(String),
    /// It has no step of this kind.
    Lacks(String),
}

/// What stays the same in all runs that fail in one way.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Symptom {
    /// The file and the line that the model declares.
    Line(String, u32),
    /// The places of a panic in Rust.
    Panic(Vec<String>),
    /// The model declares no place.
    Evidence(String),
}

impl Symptom {
    pub(super) fn new(evidence: &str, grounds: Option<&Grounds>, breakdown: Option<&Breakdown>) -> Self {
        if let Some((file, line)) = grounds.and_then(Grounds::place) {
            return Self::Line(file.to_owned(), line);
        }
        let places =
            if let Some(Breakdown::Panic(message)) = breakdown { places_of_panic(message) } else { Vec::new() };
        if places.is_empty() { Self::Evidence(without_values(evidence)) } else { Self::Panic(places) }
    }
}

/// What the evidence of all runs that fail in one way probably has in common, for a model that declares no place.
fn without_values(evidence: &str) -> String {
    // Numbers, and values in brackets, differ from run to run.
    let words = evidence.split(['[', '{', '(']).next().unwrap_or_default();
    words.replace(|letter: char| letter.is_ascii_digit() || letter == '-', "")
}

/// Kinds of step are in words, and name roles and not nodes: `crash of server`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Signature {
    symptom: Symptom,
    faults: BTreeSet<String>,
    steps: BTreeSet<String>,
}

impl Signature {
    pub(super) fn of_trace(system: &dyn Explain, trace: &Trace, labels: &Labels) -> Self {
        let steps = trace.steps.iter().enumerate().map(|(ix, step)| (labels.kind(ix, &step.action), &step.action));
        Self::new(system, trace, Symptom::new(&trace.evidence, labels.finding(), labels.breakdown()), steps)
    }

    /// `any` is some trace of the system, for the names of its nodes.
    pub(super) fn new<'a>(
        system: &dyn Explain,
        any: &Trace,
        symptom: Symptom,
        steps: impl Iterator<Item = (StepKind, &'a Action)>,
    ) -> Self {
        let mut signature = Self { symptom, faults: BTreeSet::new(), steps: BTreeSet::new() };
        for (kind, action) in steps {
            if kind.is_fault() {
                signature.faults.insert(words_of(system, any, kind, action));
            } else if matches!(action.kind(), StepKind::Deliver | StepKind::Timeout | StepKind::Choose) {
                signature.steps.insert(words_of(system, any, kind, action));
            }
        }
        signature
    }

    /// How this differs from each of the earlier ones. `None` if it has the cause of one.
    pub(super) fn novelties(&self, earlier: &[Self]) -> Option<Vec<Novelty>> {
        let novelties: BTreeSet<Novelty> = earlier.iter().map(|other| self.novelty(other)).collect::<Option<_>>()?;
        Some(novelties.into_iter().collect())
    }

    fn novelty(&self, earlier: &Self) -> Option<Novelty> {
        let first = |these: &BTreeSet<String>, those| these.difference(those).next().cloned();
        if self.symptom != earlier.symptom {
            return Some(Novelty::Evidence);
        }
        match (first(&earlier.faults, &self.faults), first(&self.faults, &earlier.faults)) {
            (Some(fault), _) => Some(Novelty::Lacks(fault)),
            (None, Some(fault)) => earlier.faults.is_empty().then_some(Novelty::Needs(fault)),
            (None, None) => first(&earlier.steps, &self.steps).map(Novelty::Lacks),
        }
    }
}

fn words_of(system: &dyn Explain, any: &Trace, kind: StepKind, action: &Action) -> String {
    let declared = |node: &str| {
        system.report_internals().declarations.zip(any.start.nodes.iter().position(|other| other.name == node))
    };
    let role = |node: &str| declared(node).map_or(node, |(declarations, ix)| declarations.role(ix)).to_owned();
    let name = |node: &str, value: &Value| match value {
        Value::Variant { name, .. } | Value::Text(name) => {
            format!(" {}", declared(node).and_then(|(it, ix)| it.name_for_readers(ix, name)).unwrap_or(name))
        }
        _ => String::new(),
    };
    let word = kind.word();
    match (action, action.message(), action.place()) {
        (
            Action::Timeout { node, timer: value }
            | Action::Choose { node, choice: value, .. }
            | Action::FailSave { node, choice: value },
            ..,
        ) => {
            format!("{word}{} of {}", name(node, value), role(node))
        }
        (Action::CrashWithin { node, .. }, ..) => format!("{word} of {}", role(node)),
        (_, Some((_, to, message)), _) => format!("{word}{} to {}", name(to, message), role(to)),
        (_, None, Some(node)) => format!("{word} of {}", role(node)),
        (_, None, None) => word.to_owned(),
    }
}
