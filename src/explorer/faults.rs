//! What if this node had crashed here, or this message had been lost?
//!
//! ```text
//! the run, with no faults allowed   Prepare to a   Prepare to b   Yes from a   Yes from b
//! with a crash of b after step 1    Prepare to a   CRASH of b     Yes from a
//! ```
//!
//! The new run keeps the later steps that are still possible. Its instance allows the fault: a budget that the run has
//! used up grows by one, and the role of the node joins the targets.

use std::sync::Arc;

use quorate_core::cluster::Instance;
use quorate_core::model::Budget;
use quorate_core::system::{Action, InFlight, Snapshot};
use quorate_core::trace::Written;

use super::comparison::{same_steps, take};
use super::response::HttpError;
use super::runs::{Run, Runs};
use super::settings::why_disabled;

/// The run in which the node of a lane crashes after `at` steps.
pub(super) fn with_crash(runs: &Runs<'_>, run: &Run, at: usize, lane: usize) -> Result<Arc<Run>, HttpError> {
    let lanes = runs.labels(run).lanes();
    let node = &lanes.get(lane).ok_or_else(|| HttpError::bad(format!("the run has only {} nodes", lanes.len())))?.name;

    let mut instance = run.instance.clone();
    let crashes = &mut instance.environment.crashes;
    allow_one_more(&mut crashes.total, "crashes", &snapshot(run, run.path.steps.len())?);
    allow_one_more(&mut crashes.at_once, "down at once", &snapshot(run, at)?);
    aim_at(&mut crashes.of_roles, run, node);

    with_fault(runs, run, at, &instance, &Action::Crash { node: node.clone() })
}

/// The run in which the message of an arrow is lost after `at` steps.
pub(super) fn with_loss(runs: &Runs<'_>, run: &Run, at: usize, arrow_ix: usize) -> Result<Arc<Run>, HttpError> {
    let InFlight { from, to, message } = message_of(runs, run, arrow_ix, snapshot(run, at)?.network)
        .ok_or_else(|| HttpError::bad(format!("this message is not in flight after step {at}")))?;

    let mut instance = run.instance.clone();
    let loss = &mut instance.environment.loss;
    allow_one_more(&mut loss.total, "loss", &snapshot(run, run.path.steps.len())?);
    aim_at(&mut loss.of_roles, run, &to);

    with_fault(runs, run, at, &instance, &Action::Drop { from, to, message })
}

fn snapshot(run: &Run, at: usize) -> Result<Snapshot, HttpError> {
    Ok(run.system.snapshot(run.state(at)?).written())
}

/// The message in flight that an arrow stands for.
fn message_of(runs: &Runs<'_>, run: &Run, arrow_ix: usize, network: Vec<InFlight>) -> Option<InFlight> {
    let labels = runs.labels(run);
    let view = run.view(labels);
    let arrow = view.diagram.arrows.get(arrow_ix)?;
    let mut on_link =
        network.into_iter().filter(|it| it.from == view.nodes[arrow.from] && it.to == view.nodes[arrow.to]);

    match arrow.ends.and_then(|row| view.steps.get(row.checked_sub(1)?)?.action.message()) {
        Some((.., delivered)) => on_link.find(|it| it.message == *delivered),
        None => on_link.find(|it| arrow.has_label(&labels.message_to(&it.to, &it.message))),
    }
}

/// Raises the budget with this name if nothing is left of it in `state`.
fn allow_one_more(budget: &mut Budget, name: &str, state: &Snapshot) {
    let is_spent = state.budgets.iter().any(|(other, left)| other == name && *left == 0);
    if let Budget::AtMost(bound) = budget
        && (is_spent || *bound == 0)
    {
        *bound += 1;
    }
}

/// Adds the role of a node to the targets of a fault. Without targets, a fault hits all roles already.
fn aim_at(roles: &mut Vec<String>, run: &Run, node: &str) {
    let nodes = run.system.snapshot(&run.path.states[0]).nodes;
    if let Some(ix) = nodes.iter().position(|other| other.name == node)
        && let Some(role) = run.system.report_internals().declarations.map(|it| it.role(ix).to_owned())
        && !roles.is_empty()
        && !roles.contains(&role)
    {
        roles.push(role);
    }
}

/// Replays a run in `instance`, with a fault after `at` steps.
fn with_fault(
    runs: &Runs<'_>,
    run: &Run,
    at: usize,
    instance: &Instance,
    fault: &Action,
) -> Result<Arc<Run>, HttpError> {
    let system = runs.system(instance)?;
    let mut path = same_steps(&*run.system, &run.path, &*system);
    if path.states.len() <= at {
        let step = path.states.len();
        return Err(HttpError::bad(format!("Step {step} of this run is not possible once that fault is allowed.")));
    }
    path.states.truncate(at + 1);
    path.steps.truncate(at);

    if !take(&*system, &mut path, fault) {
        let reason = why_disabled(&*system, &path.states[at], instance, fault);
        let fault = runs.labels(run).text(fault);
        return Err(HttpError::bad(format!("`{fault}` is not possible after step {at}. {reason}.")));
    }

    for (state, index) in run.path.states.iter().zip(&run.path.steps).skip(at) {
        take(&*system, &mut path, &run.system.action(state, *index).written());
    }
    runs.open(&run.derived_code(&*system, &path, instance))
}
