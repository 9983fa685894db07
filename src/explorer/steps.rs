//! Which steps does the page offer in a state of a run?
//!
//! A run usually belongs to the first system of its check, which [withholds](quorate_core::model::Breadth) some real steps,
//! such as a crash between two sends. Those are offered after the steps of the run's own system. A fork that takes one of them
//! belongs to the system that has all steps.

use std::sync::Arc;

use quorate_core::cluster::Instance;
use quorate_core::system::Successors;

use super::comparison::same_steps;
use super::response::HttpError;
use super::runs::{Run, Runs};
use crate::report::viewer::{Options, labelled_options};

/// The enabled and disabled steps after `at` steps of a run.
pub(super) fn options(runs: &Runs<'_>, run: &Run, at: usize) -> Result<Options, HttpError> {
    let of = |it: &Run| Ok(labelled_options(&*it.system, it.state(at)?, &it.instance.environment, runs.labels(run)));
    let mut own = of(run)?;
    let Some(wide) = with_all_steps(runs, run, at) else { return Ok(own) };

    let own_count = own.possible.len();
    let mut unmatched = Vec::from_iter(own.possible.iter().map(|step| step.action.clone()));
    for mut step in of(&wide)?.possible {
        if let Some(place) = unmatched.iter().position(|action| *action == step.action) {
            unmatched.swap_remove(place);
            continue;
        }

        own.impossible.retain(|it| (it.kind, &it.text) != (step.action.kind().basic().word(), &step.text));
        step.index += own_count;
        own.possible.push(step);
    }
    Ok(own)
}

/// The run that has the first `at` steps of another, and then the one of those [`options`] that has this index.
pub(super) fn take(runs: &Runs<'_>, run: &Run, at: usize, index: usize) -> Result<Arc<Run>, HttpError> {
    let mut own = Successors::default();
    run.system.successors(run.state(at)?, &mut own);

    match index.checked_sub(own.len()).and_then(|index| Some((with_all_steps(runs, run, at)?, index))) {
        Some((wide, index)) => runs.fork(&wide, at, index),
        None => runs.fork(run, at, index),
    }
}

/// The same run in the system that has all steps, as far as it goes there. `None` if the run's own system is that, or if the
/// other lacks one of the first `at` steps.
fn with_all_steps(runs: &Runs<'_>, run: &Run, at: usize) -> Option<Run> {
    let environment = run.system.instantiated()?.widest_environment()?;
    let instance = Instance { environment, ..run.instance.clone() };
    let system = runs.system(&instance).ok()?;

    let path = same_steps(&*run.system, &run.path, &*system);
    (path.steps.len() >= at).then(|| Run::new(system, instance, run.fairness, path, run.wanted.clone()))
}
