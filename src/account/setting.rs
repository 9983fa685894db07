//! Which instance is a check about? Its *setting* says so in the heading of its report:
//!
//! ```text
//! 2 workers, rounds=3; unordered network; at most 1 crash; untimed
//! ```
//!
//! The sizes come first, then the network and the faults, and last what the search ignores or merges. Defaults are
//! included, because a verdict depends on them as much as on what the user has typed. Those that are off are left out.

use quorate_core::cluster::{Entry, Instance};
use quorate_core::model::{Hints, ParamValue, Parameter};
use quorate_core::trace;

use super::caveat::{STALE_MESSAGES, SYMMETRY};
use crate::caveats::Kind;
use crate::run::CheckResult;

/// The setting of a check. `entry` is its protocol, if the catalogue has it.
pub(crate) fn setting(checked: &CheckResult, entry: Option<&dyn Entry>) -> String {
    let check = &checked.check;
    let mut clauses = match checked.outcome().and_then(|outcome| outcome.setting.clone()) {
        // The nodes of a model with a setting of its own need not be those that its readers know.
        Some(own_setting) => vec![sizes(&check.instance, None).join(", "), own_setting],
        None => vec![setting_of_instance(&check.instance, entry)],
    };

    if checked.caveats().iter().any(|caveat| caveat.kind == Kind::IgnoredDuration) {
        clauses.push("untimed".to_owned());
    }
    if check.reductions.symmetry {
        clauses.push(SYMMETRY.to_owned());
    }
    if check.reductions.stale_messages {
        clauses.push(STALE_MESSAGES.to_owned());
    }
    if check.scenario.is_some() {
        clauses.push("along a scenario".to_owned());
    }

    clauses.retain(|clause| !clause.is_empty());
    clauses.join("; ")
}

/// The sizes, the network and the faults of an instance.
pub(crate) fn setting_of_instance(instance: &Instance, entry: Option<&dyn Entry>) -> String {
    let mut clauses = vec![sizes(instance, entry).join(", ")];
    clauses.extend(trace::circumstances(instance));
    clauses.retain(|clause| !clause.is_empty());
    clauses.join("; ")
}

/// The sizes of an instance: its roles with several nodes, such as `2 workers`, and then its parameters, such as
/// `rounds=3`. Without an `entry`, only the parameters that the check sets are known.
fn sizes(instance: &Instance, entry: Option<&dyn Entry>) -> Vec<String> {
    let Some(entry) = entry else {
        return instance.params.iter().map(|(name, value)| format!("{name}={value}")).collect();
    };
    let parameters = entry.parameters();
    let roles = entry.shape(instance).map(|(_, roles)| roles).unwrap_or_default();

    let mut sizes = Vec::new();
    for (role, count) in roles {
        let nodes = plural(role);
        // `workers=2` already says "2 workers".
        let has_parameter = parameters.iter().any(|parameter| parameter.name == nodes);
        if count > 1 && !has_parameter {
            sizes.push(format!("{count} {nodes}"));
        }
    }

    let hints = entry.internals().advice.hints(instance);
    sizes.extend(parameters.iter().filter_map(|parameter| assignment(parameter, instance, &hints)));
    sizes
}

/// A parameter as `name=value`, if the check sets it or its default is on: neither 0, nor false, nor part of a feature that
/// is off.
fn assignment(parameter: &Parameter, instance: &Instance, hints: &Hints) -> Option<String> {
    let default = parameter.domain.default_value();
    let is_off = matches!(default, ParamValue::Count(0) | ParamValue::Flag(false)) || hints.is_unused(parameter.name);

    let value = instance.params.get(parameter.name).or((!is_off).then_some(&default))?;
    Some(format!("{}={value}", parameter.name))
}

/// The regular English plural of a role: `proxies`, `relays`, `switches`, `workers`.
fn plural(noun: &str) -> String {
    match noun.strip_suffix('y') {
        Some(stem) if !stem.ends_with(['a', 'e', 'o', 'u']) => format!("{stem}ies"),
        _ if ["s", "x", "ch", "sh"].iter().any(|end| noun.ends_with(end)) => format!("{noun}es"),
        _ => format!("{noun}s"),
    }
}
