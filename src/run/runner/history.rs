//! What does a run learn from the last one? Only the order in which it starts its checks.
//!
//! Suppose that the 20th check of a spec has failed, and that the user edits the model. That check then runs first. New checks
//! follow, and then the others by the work that they have needed. Reports keep the order of the specs.

use std::collections::BTreeMap;

use quorate_core::exit::Exit;
use serde::{Deserialize, Serialize};

use crate::run::result::CheckResult;
use crate::run::trial::WORK_UNIT;
use crate::spec::CheckRequest;

/// How a check has ended the last time. The default stands for a new check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LastResult {
    pub(super) has_failed: bool,
    /// In steps of the full search.
    pub(super) work: u64,
}

/// The last result of each check, by its spec and its name.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct History(BTreeMap<String, BTreeMap<String, LastResult>>);

impl History {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes the results of the checks of specs. A check that was interrupted keeps its earlier result.
    pub(crate) fn record(&mut self, results: &[CheckResult]) {
        for checked in results.iter().filter(|checked| checked.exit() != Exit::Interrupted) {
            let Some((file, _)) = &checked.check.place else { continue };
            let has_failed = !matches!(checked.exit(), Exit::Expected | Exit::Undecided);
            let work = checked.outcome().map_or(0, |outcome| outcome.work);

            self.0.entry(file.clone()).or_default().insert(checked.check.name.clone(), LastResult { has_failed, work });
        }
    }

    /// Whether the order matters for these checks: there are several, and one has failed or they take a while.
    pub(crate) fn is_useful(&self) -> bool {
        let all = Vec::from_iter(self.0.values().flat_map(BTreeMap::values));
        all.len() > 1 && (all.iter().any(|it| it.has_failed) || all.iter().any(|it| it.work >= WORK_UNIT / 10))
    }

    pub(super) fn last(&self, check: &CheckRequest) -> Option<LastResult> {
        let (file, _) = check.place.as_ref()?;
        self.0.get(file)?.get(&check.name).copied()
    }
}
