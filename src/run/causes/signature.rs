//! The cause of a counterexample: its evidence, its faults, and the kinds of its other steps.

use std::collections::BTreeSet;

use crate::system::{Action, ActionKind, StepKind, Value};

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

/// Kinds of step are in words, and name roles and not nodes: `crash of server`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Signature {
    evidence: String,
    faults: BTreeSet<String>,
    steps: BTreeSet<String>,
}

impl Signature {
    pub(super) fn new<'a>(evidence: &str, steps: impl Iterator<Item = (StepKind, &'a Action)>) -> Self {
        let mut signature = Self { evidence: kind_of(evidence), faults: BTreeSet::new(), steps: BTreeSet::new() };
        for (kind, action) in steps {
            if kind.is_fault() {
                signature.faults.insert(words_of(kind, action));
            } else if matches!(action.kind(), ActionKind::Deliver | ActionKind::Timeout | ActionKind::Choose) {
                signature.steps.insert(words_of(kind, action));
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
        if self.evidence != earlier.evidence {
            return Some(Novelty::Evidence);
        }
        match (first(&earlier.faults, &self.faults), first(&self.faults, &earlier.faults)) {
            (Some(fault), _) => Some(Novelty::Lacks(fault)),
            (None, Some(fault)) => earlier.faults.is_empty().then_some(Novelty::Needs(fault)),
            (None, None) => first(&earlier.steps, &self.steps).map(Novelty::Lacks),
        }
    }
}

/// What stays the same in all runs that fail in one way: the line that the evidence names, or else its words.
fn kind_of(evidence: &str) -> String {
    let line = [".py:", ".rs:"].iter().find_map(|ending| {
        let (before, after) = evidence.split_once(ending)?;
        let number = after.split(|letter: char| !letter.is_ascii_digit()).next()?;
        Some(format!("{}:{number}", before.rsplit([' ', '(']).next()?))
    });
    // Numbers, and values in brackets, differ from run to run.
    let words = evidence.split(['[', '{', '(']).next().unwrap_or_default();
    line.unwrap_or_else(|| words.replace(|letter: char| letter.is_ascii_digit() || letter == '-', ""))
}

fn words_of(kind: StepKind, action: &Action) -> String {
    let role = |node: &str| node.trim_end_matches(|letter: char| letter.is_ascii_digit()).to_owned();
    let name = |value: &Value| match value {
        Value::Variant { name, .. } | Value::Text(name) => format!(" {name}"),
        _ => String::new(),
    };
    let word = kind.word();
    match (action, action.message(), action.place()) {
        (Action::Timeout { node, timer: value } | Action::Choose { node, choice: value, .. }, ..) => {
            format!("{word}{} of {}", name(value), role(node))
        }
        (Action::CrashWithin { node, .. }, ..) => format!("{word} of {}", role(node)),
        (_, Some((_, to, message)), _) => format!("{word}{} to {}", name(message), role(to)),
        (_, None, Some(node)) => format!("{word} of {}", role(node)),
        (_, None, None) => word.to_owned(),
    }
}
