//! Which changes of a run does its property read?
//!
//! A model in Python and `protocol!` *name* the fields. Other conditions are closures, of which a run shows only in which
//! steps their input changes. Those steps are *noticed*. Suppose that a noticed step changes `leads` and `votes`, and
//! that an unnoticed one changes `votes` too. Then `leads` is a *suspect*, and a note shows it beside its usual effect.

use rustc_hash::FxHashSet;

use crate::trace::{Change, Part, Step};

/// What is known about the fields that a property reads.
#[derive(Default)]
pub(super) struct FieldReads {
    pub(super) named: Vec<String>,
    suspects: FxHashSet<String>,
}

/// Whether the property reads a changed field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relevance {
    Named,
    Suspect,
    Unknown,
}

impl FieldReads {
    /// Finds the suspects. `is_noticed` is indexed by step, and has `None` where that is unknown.
    pub(super) fn find_suspects(&mut self, steps: &[Step], is_noticed: &[Option<bool>]) {
        let mut cleared = FxHashSet::default();
        for (step, is_noticed) in steps.iter().zip(is_noticed) {
            let changes = Vec::from_iter(step.changes.iter().filter(|change| change.part == Part::State));
            let is_explained = changes.iter().any(|change| self.is_named(change));
            let fields = changes.into_iter().map(|change| field(change).to_owned());
            match is_noticed {
                Some(true) if !is_explained => self.suspects.extend(fields),
                Some(false) => cleared.extend(fields),
                Some(true) | None => {}
            }
        }
        self.suspects.retain(|field| !cleared.contains(field));
    }

    /// Whether a change is in a named field: `vote.value` is in `vote`.
    pub(super) fn is_named(&self, change: &Change) -> bool {
        let outer = change.path.split('[').next().unwrap_or_default();
        outer.split('.').any(|field| self.named.iter().any(|named| named == field))
    }

    pub(super) fn relevance(&self, change: &Change) -> Relevance {
        match change.part {
            Part::State if self.is_named(change) => Relevance::Named,
            Part::State if self.suspects.contains(field(change)) => Relevance::Suspect,
            _ => Relevance::Unknown,
        }
    }
}

/// The path of a change from its last field before any index: `log[2].term` of `durable.log[2].term`.
pub(super) fn place(change: &Change) -> &str {
    let outer = change.path.split('[').next().unwrap_or_default();
    &change.path[outer.rfind('.').map_or(0, |dot| dot + 1)..]
}

/// The name of that field: `log`.
pub(super) fn field(change: &Change) -> &str {
    place(change).split('[').next().unwrap_or_default()
}
