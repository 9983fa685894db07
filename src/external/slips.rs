//! Notices a misspelt field in the `reads` of a condition.
//!
//! The condition would not get the field that it means, and many languages read a missing one as a harmless value. A
//! field may appear late in a run, so this is known only after the search.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use quorate_core::nearest::nearest;
use serde_json::Value as Json;

use crate::dynamic::Term;
use crate::system::{Caveat, CaveatKind};

pub(super) struct Fields {
    /// Each condition with each field that it reads.
    read: BTreeSet<(String, String)>,
    seen: Mutex<BTreeSet<&'static str>>,
}

impl Fields {
    /// `model` is a valid description.
    pub(super) fn read_by(model: &Json) -> Self {
        let mut read = BTreeSet::new();
        for condition in items(&model["properties"]).chain(items(&model["assumptions"])) {
            let name = condition["name"].as_str().unwrap_or_default();
            let fields = items(&condition["reads"]).chain(items(&condition["when"]["reads"]));
            read.extend(fields.filter_map(Json::as_str).map(|field| (name.to_owned(), field.to_owned())));
        }
        Self { read, seen: Mutex::default() }
    }

    /// Takes the states and the disks that a step has produced.
    pub(super) fn note<'a>(&self, records: impl Iterator<Item = &'a Term>) {
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        seen.extend(records.flat_map(Term::fields).map(|(name, _)| *name));
    }

    pub(super) fn warnings(&self) -> Vec<Caveat> {
        let seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        let warning = |(condition, field): &(String, String)| {
            let hint = nearest(field, seen.iter().copied()).map(|name| format!("; did you mean `{name}`?"));
            let text =
                format!("{condition} reads the field `{field}`, which no node has had{}", hint.unwrap_or_default());
            Caveat::new(CaveatKind::Warning, text)
        };
        self.read.iter().filter(|(_, field)| !seen.contains(field.as_str())).map(warning).collect()
    }
}

fn items(list: &Json) -> impl Iterator<Item = &Json> {
    list.as_array().into_iter().flatten()
}
