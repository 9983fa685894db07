//! Changing the parameters, deviations and faults of a run.

use std::collections::BTreeMap;

use quorate_core::cluster::Instance;
use quorate_core::engine::Path;
use quorate_core::model::{Budget, Domain, FAULTS, Parameter};
use quorate_core::system::{Action, Explain, Word};
use quorate_core::trace::{Labels, Written};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::comparison::same_steps;
use super::response::HttpError;
use super::runs::{Run, Runs};
use crate::report::viewer::options;
use crate::spec::{CheckRequest, Resolved};

/// The fields of the settings form.
pub(super) fn settings(runs: &Runs<'_>, run: &Run) -> Result<Json, HttpError> {
    let entry = runs.entry(&run.instance.protocol)?;
    let environment = &run.instance.environment;
    let deviations = entry.deviations().iter().map(|card| json!({ "name": card.name, "about": card.about }));
    // A serialised environment omits most faults that are off.
    let faults = FAULTS.map(|fault| (fault.key, fault.read(environment, |setting| json!(setting))));
    Ok(json!({
        "parameters": entry.parameters().iter().map(parameter).collect::<Json>(),
        "deviations": deviations.collect::<Json>(),
        "faults": faults.into_iter().collect::<Json>(),
        "has_nodes": environment.has_nodes(),
    }))
}

fn parameter(parameter: &Parameter) -> Json {
    let mut field = match &parameter.domain {
        Domain::Count { default, bounds } => json!({ "default": default, "min": bounds.start(), "max": bounds.end() }),
        Domain::Flag { default } => json!({ "default": default }),
        Domain::Choice { default, options } => json!({ "default": default, "options": options }),
    };
    field["name"] = parameter.name.into();
    field["about"] = parameter.about.as_str().into();
    field
}

/// A run under other settings.
#[derive(Debug, Serialize)]
pub(super) struct Reconfigured {
    /// The code of the steps that are still possible.
    code: String,
    step_count: usize,
    /// Why the next step is not.
    blocked: Option<String>,
}

/// What the settings form submits.
#[derive(Deserialize)]
struct Submitted {
    #[serde(flatten)]
    instance: Instance,
    partition_shape: Option<PartitionShape>,
    /// The budgets of faults, by key, as the user has typed them.
    #[serde(default)]
    totals: BTreeMap<String, String>,
}

/// The fields of the form that say which links a partition cuts, and for how long.
#[derive(Deserialize)]
struct PartitionShape {
    one_way: bool,
    links: Option<u32>,
    longest: Option<u32>,
}

/// Replays `run` in another instance, which is given as JSON. `opened` is the check of the run's own instance.
pub(super) fn reconfigure(
    runs: &Runs<'_>,
    run: &Run,
    instance: &str,
    opened: Option<&CheckRequest>,
) -> Result<Reconfigured, HttpError> {
    let Submitted { mut instance, partition_shape, totals } =
        serde_json::from_str(instance).map_err(|error| HttpError::bad(format!("invalid settings: {error}")))?;
    if let Some(PartitionShape { one_way, links, longest }) = partition_shape {
        let partitions = &mut instance.environment.partitions;
        partitions.one_way = one_way;
        partitions.links = links;
        partitions.longest = longest;
    }
    for (key, total) in totals {
        let fault = FAULTS.iter().find(|fault| fault.key == key);
        let fault = fault.ok_or_else(|| HttpError::bad(format!("unknown fault `{key}`")))?;
        fault.set_total(&mut instance.environment, budget(&key, &total)?);
    }
    let instance = with_defaults_of_model(runs, &run.instance, instance, opened)?;

    let system = runs.system(&instance)?;
    let mut path = same_steps(&*run.system, &run.path, &*system);
    if has_another_start(run, &*system, &path) {
        path.states.truncate(1);
        path.steps.clear();
        let blocked = Some("The state in which this run starts does not exist under these settings.".to_owned());
        return Ok(Reconfigured { code: run.derived_code(&*system, &path, &instance), step_count: 0, blocked });
    }

    let step_count = path.steps.len();
    let blocked = run.path.steps.get(step_count).zip(path.states.last()).map(|(index, state)| {
        let action = run.system.action(&run.path.states[step_count], *index).written();
        let reason = why_disabled(&*system, state, &instance, &action);
        let action = runs.labels(run).text(&action);
        format!("Step {} ({action}) is not possible. {reason}.", step_count + 1)
    });
    Ok(Reconfigured { code: run.derived_code(&*system, &path, &instance), step_count, blocked })
}

fn budget(key: &str, typed: &str) -> Result<Budget, HttpError> {
    let wrong =
        |_| HttpError::bad(format!("`{key}` is `{typed}`; expected a number up to {}, or `unlimited`", u32::MAX));
    if typed == "unlimited" { Ok(Budget::Unlimited) } else { typed.parse().map(Budget::AtMost).map_err(wrong) }
}

/// Whether a model has a choice of initial states, and `path` in `system` does not begin in the one that `run` has chosen.
fn has_another_start(run: &Run, system: &dyn Explain, path: &Path) -> bool {
    let nodes = |system: &dyn Explain, path: &Path| path.states.first().map(|state| system.snapshot(state).nodes);
    let has_choice = run.system.initial().len() > 1 || system.initial().len() > 1;
    has_choice && nodes(&*run.system, &run.path) != nodes(system, path)
}

/// The instance that a submitted form means.
///
/// The form has the settings of the run, also those that the model has chosen. With other parameters or deviations it may
/// choose others, so only the settings that the user has changed, now or before, are kept. So are those that the `opened`
/// check gives, even if they equal the model's choice so far.
fn with_defaults_of_model(
    runs: &Runs<'_>,
    before: &Instance,
    submitted: Instance,
    opened: Option<&CheckRequest>,
) -> Result<Instance, HttpError> {
    let has_same_choices = before.params == submitted.params && before.deviations == submitted.deviations;
    if has_same_choices || before.protocol != submitted.protocol {
        return Ok(submitted);
    }

    let entry = runs.entry(&before.protocol)?;
    #[expect(clippy::disallowed_methods, reason = "the code of a run has a whole instance")]
    let shown = opened.map_or_else(|| Resolved::recorded(before.clone()), |check| check.instance.clone());

    let Instance { params, deviations, environment, .. } = submitted;
    let meant = shown.edit_environment(entry, |own| *own = environment).edit(entry, |request| {
        request.params = params;
        request.deviations = deviations;
    });
    meant.refusal().map_or_else(|| Ok(meant.to_instance()), |reason| Err(HttpError::bad(reason)))
}

/// The rule that forbids an action in a state.
pub(super) fn why_disabled(system: &dyn Explain, state: &[Word], instance: &Instance, action: &Action) -> String {
    let nodes = system.snapshot(state).nodes;
    if let Some(name) = action.nodes().into_iter().find(|name| nodes.iter().all(|node| node.name != *name)) {
        return format!("There is no node {name}");
    }
    let mut disabled = options(system, state, &instance.environment).impossible.into_iter();
    // Without labels, so that the text identifies the action.
    let subject = Labels::default().action(action).subject();
    let rule = disabled
        .find(|one| one.kind == action.kind().basic().word() && (one.text == subject || one.text == "anywhere"));
    let otherwise = match action {
        Action::Deliver { .. } | Action::Drop { .. } | Action::Duplicate { .. } => "This message is not in flight",
        Action::Timeout { .. } => "This timer is not set",
        Action::Choose { .. } | Action::FailSave { .. } => "The node does not have this choice",
        _ => "These settings do not allow it",
    };
    rule.map_or_else(|| otherwise.to_owned(), |rule| rule.why)
}
