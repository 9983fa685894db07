//! Does the base have a violation that the new version has?
//!
//! Suppose that the new version violates `agreement` in 13 steps, and a limit ends the search of the base. The base
//! then takes those steps. If it violates `agreement` at their end, that is its verdict. Otherwise it stays undecided,
//! and the violation counts against the edit.
//!
//! Only the actions of the run are compared, so the states of the two versions need not look alike.

use indexmap::IndexMap;
use quorate_core::cluster::{Entry, Instance};
use quorate_core::engine::{Ending, Path};
use quorate_core::model::Environment;
use quorate_core::system::{Explain, Successors};
use quorate_core::trace::{Trace, Written, settled_under};
use serde::{Deserialize, Serialize};

use crate::run::explain::causes::essence;
use crate::spec::CheckRequest;

/// A counterexample of the new version, in the form in which another version takes it.
#[derive(Serialize, Deserialize)]
pub(super) struct Counterexample {
    pub(super) property: String,
    /// The [`essence`] of each action.
    actions: Vec<String>,
    /// The environment of the check, and that of the search which has found the run.
    checked_in: Environment,
    found_in: Environment,
}

impl Counterexample {
    pub(super) fn of(trace: &Trace, check: &CheckRequest) -> Self {
        Self {
            property: trace.property.clone(),
            actions: trace.steps.iter().map(|step| essence(&step.action, &[])).collect(),
            checked_in: check.instance.environment.clone(),
            found_in: trace.instance.environment.clone(),
        }
    }

    /// Whether a version can take the run in its own form of the check, and violates the property at the end.
    pub(super) fn replays_on(&self, entry: &dyn Entry, check: &CheckRequest) -> bool {
        let instance = instance_for_run(&check.instance, &self.checked_in, &self.found_in);
        let Ok(system) = entry.build(&instance) else { return false };
        let Some(property_ix) = system.properties().iter().position(|card| card.name == self.property) else {
            return false;
        };

        let start = |state| Path { states: vec![state], steps: Vec::new(), ending: Ending::Found };
        let mut paths = Vec::from_iter(system.initial().into_iter().map(start));
        for action in &self.actions {
            paths = extended(&*system, &paths, action);
        }

        // A limit of the tool also looks like a violation.
        paths.iter().any(|path| settled_under(&*system, path, property_ix, check.fairness).is_some())
            && system.report_internals().failures.refusal().is_none()
    }
}

/// The instance in which another version takes a run, if `own` is its instance of the check.
///
/// A counterexample may come from a further search: with a shorter tick, or one that consumes ignored messages. A
/// version with other defaults keeps them.
pub(super) fn instance_for_run(own: &Instance, checked_in: &Environment, found_in: &Environment) -> Instance {
    let environment = if own.environment == *checked_in { found_in } else { &own.environment };
    Instance { environment: Environment { no_op: found_in.no_op, ..environment.clone() }, ..own.clone() }
}

/// Extends the paths by an action. Several steps may look alike, so there is one path for each state that they reach.
fn extended(system: &dyn Explain, paths: &[Path], action: &str) -> Vec<Path> {
    let mut by_end = IndexMap::new();
    let mut successors = Successors::default();
    for path in paths {
        let state = path.states.last().expect("a path has at least one state");
        system.successors(state, &mut successors);
        let actions = system.actions(state, successors.len()).written();

        for (index, step) in successors.iter().enumerate().filter(|(ix, _)| essence(&actions[*ix], &[]) == action) {
            by_end.entry(step.after(state)).or_insert_with_key(|end| {
                let mut longer = path.clone();
                longer.states.push(end.clone());
                longer.steps.push(index);
                longer
            });
        }
    }
    by_end.into_values().collect()
}
