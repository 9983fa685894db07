//! Reads the instance of a check: its request, and the instance that the request means.

use std::sync::Arc;

use quorate_core::model::{Delay, Time};
use serde::{Deserialize, Serialize};

use super::choices;
use super::defaults::{ModelDefaults, NoDefaults};
use super::environment::{NETWORKS, NO_OPS, given_faults, given_time};
use super::request::{InstanceRequest, Misfit};
use super::resolved::Resolved;
use crate::spec::names::Names;
use crate::spec::reader::{Node, Reader, Section};

/// The bounds that a check takes from its model. A reader of the spec does not see them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Inherited {
    time: bool,
    timeouts: bool,
    /// Those of a model that has no use for the environment.
    own_bounds: bool,
}

impl Inherited {
    pub(crate) fn is_nothing(&self) -> bool {
        *self == Self::default()
    }

    pub(crate) fn has_time(self) -> bool {
        self.time
    }

    pub(crate) fn has_timeouts(self) -> bool {
        self.timeouts
    }

    /// Whether a spec or a command line has set the early timeouts. A check that was made from a run has neither.
    pub(crate) fn are_timeouts_chosen(self) -> bool {
        !self.is_nothing() && !self.timeouts
    }

    pub(crate) fn has_own_bounds(self) -> bool {
        self.own_bounds
    }

    fn of(check: &Section<'_>, defaults: Option<&ModelDefaults>) -> Self {
        let time = match (defaults.map(|defaults| &defaults.timing.time), check.get("time")) {
            (Some(Time::Timed(usual)), Some(own)) => usual.delay != Delay::default() && own.entry("delay").is_none(),
            (Some(Time::Timed(_)), None) => true,
            _ => false,
        };
        let timeouts = check.get("faults").and_then(|faults| faults.entry("timeouts")).is_none();
        Self { time, timeouts, own_bounds: true }
    }
}

/// The instance of a check, and what it inherits. `None` without a protocol, where only the types are validated. An
/// instance with a mistake is refused.
pub(in crate::spec) fn read(
    reader: &mut Reader,
    check: &Section<'_>,
    assumed_by_spec: Option<&Node>,
    names: Option<&Names<'_>>,
) -> Option<(Resolved, Inherited)> {
    let mut request = with_choices(reader, check, names);
    let defaults = names.and_then(|names| defaults_for(reader, check, names, &request));

    // Without nodes no fault is allowed, and that says more than the name of a role.
    let roles = defaults.as_ref().filter(|defaults| defaults.has_nodes).map(ModelDefaults::role_names);
    request.time = check.get("time").map(|node| given_time(reader, node));
    request.network = check.get("network").and_then(|node| reader.word(node, "network", NETWORKS));
    request.no_op = check.get("no_op").and_then(|node| reader.word(node, "value of `no_op`:", NO_OPS));
    request.faults = check.get("faults").map(|node| given_faults(reader, node, roles.as_deref())).unwrap_or_default();
    request.assumptions = check.get("assume").or(assumed_by_spec).map(|node| choices::assume(reader, node, names));
    request.tested_assumptions = names.map(Names::tested_assumptions).unwrap_or_default();

    let entry = names?.entry;
    let inherited = Inherited::of(check, defaults.as_ref());
    let Some(defaults) = defaults else {
        let reason = "its spec has a mistake".to_owned();
        return Some((Resolved::refused(entry.card().name, request, reason), inherited));
    };

    // An unknown role was reported with its fault.
    if let (Err(Misfit::Tick(problem)), Some(time)) = (request.environment(&defaults), check.get("time")) {
        reader.wrong(&time.span, problem.to_string(), "a larger `tick_ms`, or a `delay`");
    }
    if !defaults.has_nodes
        && request.environment(&defaults).is_err()
        && let Some(setting) = ["faults", "network", "time", "no_op"].into_iter().find_map(|key| check.get(key))
    {
        let wrong = format!("`{}` has no nodes, so it has no network, faults or time to set", entry.card().name);
        reader.wrong(
            &setting.span,
            wrong,
            "a fault that is one of the model's actions, with a parameter as its budget",
        );
    }
    Some((Resolved::of(entry.card().name, request, &Arc::new(defaults)), inherited))
}

/// A request with the parameters and deviations of a check.
pub(in crate::spec) fn with_choices(
    reader: &mut Reader,
    check: &Section<'_>,
    names: Option<&Names<'_>>,
) -> InstanceRequest {
    InstanceRequest {
        params: check.get("params").map(|node| choices::params(reader, node, names)).unwrap_or_default(),
        deviations: check.get("deviations").map(|node| choices::deviations(reader, node, names)).unwrap_or_default(),
        ..InstanceRequest::default()
    }
}

/// The defaults of the model for a request. Reports an error if it has none.
fn defaults_for(
    reader: &mut Reader,
    check: &Section<'_>,
    names: &Names<'_>,
    request: &InstanceRequest,
) -> Option<ModelDefaults> {
    match ModelDefaults::of(names.entry, &request.params, &request.deviations) {
        Ok(defaults) => return Some(defaults),
        Err(NoDefaults::WrongFaults(mistake)) => reader.wrong(&check.span, mistake.wrong, mistake.expected),
        Err(NoDefaults::Refused(reason)) => {
            let all = check.get("params");
            let one = sole_culprit(names, request).and_then(|name| all?.entry(name));
            let span = one.or(all).map_or(&check.span, |node| &node.span);
            reader.wrong(span, "these parameters contradict each other", reason);
        }
    }
    None
}

/// Of several parameters that contradict each other, the only one whose default would make the instance valid.
fn sole_culprit<'r>(names: &Names<'_>, request: &'r InstanceRequest) -> Option<&'r str> {
    if request.params.len() < 2 {
        return None;
    }

    let culprits = Vec::from_iter(request.params.keys().filter(|name| {
        let mut others = request.params.clone();
        others.shift_remove(*name);
        !matches!(ModelDefaults::of(names.entry, &others, &request.deviations), Err(NoDefaults::Refused(_)))
    }));
    if let [culprit] = culprits[..] { Some(culprit) } else { None }
}
