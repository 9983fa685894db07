//! The same schedule in another variant of the protocol, and where the two runs diverge.

use quorate_core::cluster::Instance;
use quorate_core::engine::{Ending, Path};
use quorate_core::system::{Action, Explain, Successors};
use quorate_core::trace::{Contrast, Labels, Written};
use serde::Serialize;

use super::response::HttpError;
use super::runs::{Run, Runs};
use crate::report::viewer::ContrastView;

#[derive(Debug, Serialize)]
pub(super) struct Comparison {
    /// The deviations of the other variant.
    with: Vec<String>,
    contrast: ContrastView,
    /// The code of the steps that are possible in the other variant.
    code: String,
    step_count: usize,
}

pub(super) fn compare(runs: &Runs<'_>, run: &Run, with: &str) -> Result<Comparison, HttpError> {
    let with: Vec<String> = with.split(',').filter(|name| !name.is_empty()).map(str::to_owned).collect();
    let instance = Instance { deviations: with.clone(), ..run.instance.clone() };
    let other = runs.system(&instance)?;
    let path = same_steps(&*run.system, &run.path, &*other);
    let labels = Labels::compared(&*run.system, &run.path, &run.instance, (&*other, &path));
    let contrast = ContrastView::of(&labels.contrast_in_full().unwrap_or(Contrast::Never));
    let step_count = path.steps.len();
    let code = run.derived_code(&*other, &path, &instance);
    Ok(Comparison { with, contrast, code, step_count })
}

/// Replays the actions of `path` in `other`, up to the first that is disabled.
pub(super) fn same_steps(system: &dyn Explain, path: &Path, other: &dyn Explain) -> Path {
    // Of several initial states it takes the one that looks the same, and else the first.
    let own_start = path.states.first().map(|state| system.snapshot(state));
    let start = other.initial().into_iter().min_by_key(|state| Some(other.snapshot(state)) != own_start);

    let mut same = Path { states: start.into_iter().collect(), steps: Vec::new(), ending: Ending::Found };
    for (here, index) in path.states.iter().zip(&path.steps) {
        if !take(other, &mut same, &system.action(here, *index).written()) {
            break;
        }
    }
    same
}

/// Appends the step with this written action to a path. Returns whether it is enabled there.
pub(super) fn take(system: &dyn Explain, path: &mut Path, wanted: &Action) -> bool {
    let Some(last) = path.states.last() else { return false };
    let mut successors = Successors::default();
    system.successors(last, &mut successors);

    let actions = system.actions(last, successors.len()).written();
    let found = successors.iter().enumerate().find(|(index, _)| actions[*index] == *wanted);
    let Some((index, successor)) = found else { return false };
    let mut next = last.clone();
    successor.apply(&mut next);
    path.states.push(next);
    path.steps.push(index);
    true
}
