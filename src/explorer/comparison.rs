//! The same schedule in another variant of the protocol, and where the two runs diverge.

use serde::Serialize;

use super::response::HttpError;
use super::runs::{Run, Runs};
use crate::cluster::Instance;
use crate::engine::{Ending, Path};
use crate::report::viewer::ContrastView;
use crate::system::{Explain, Successors};
use crate::trace::{Code, Contrast, Labels, Written};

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
    let code = Code::of(&*other, &path, &instance, &run.wanted).text();
    Ok(Comparison { with, contrast, code, step_count })
}

/// Replays the actions of `path` in `other`, up to the first that is disabled.
pub(super) fn same_steps(system: &dyn Explain, path: &Path, other: &dyn Explain) -> Path {
    let mut same =
        Path { states: other.initial().into_iter().take(1).collect(), steps: Vec::new(), ending: Ending::Found };
    let mut successors = Successors::default();
    for (here, index) in path.states.iter().zip(&path.steps) {
        let Some(there) = same.states.last().cloned() else { break };
        let wanted = system.action(here, *index).written();
        other.successors(&there, &mut successors);
        let Some(found) = (0..successors.len()).find(|index| other.action(&there, *index).written() == wanted) else {
            break;
        };
        let mut next = there;
        successors.iter().nth(found).expect("the index is below the count").apply(&mut next);
        same.states.push(next);
        same.steps.push(found);
    }
    same
}
