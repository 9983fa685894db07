//! A spec to start from: the correct protocol, with all options as comments.

use std::fmt::Write;

use quorate_core::cluster::Entry;
use quorate_core::engine::Ended;
use quorate_core::model::DeviationCard;
use quorate_core::system::PropertyCard;
use quorate_core::system::caveats::{Caveat, Subject};

use crate::caveats::Name;
use crate::run::CheckOutcome;
use crate::spec::Expected;

/// The spec of the default instance, which expects all properties to hold and all witnesses to be reached.
pub(crate) fn starter(entry: &dyn Entry) -> String {
    let expected = |card: &PropertyCard| Expected::of_kind(card.kind).word();
    manifest(entry, "", None, &expected, &|_| None)
}

/// The keys of a check that reveals a deviation, if one is known.
type Revealing<'a> = &'a dyn Fn(&DeviationCard) -> Option<String>;

/// The spec of the instance with these keys, which expects what a search of it found.
pub(crate) fn starter_from(entry: &dyn Entry, keys: &str, outcome: &CheckOutcome, revealing: Revealing<'_>) -> String {
    let states = matches!(outcome.decisions.first().ended, Ended::Cut(_)).then_some(STARTER_STATES_MAX);
    let expected = |card: &PropertyCard| {
        let found = outcome.properties.iter().position(|other| other.name == card.name);
        found.map_or(Expected::of_kind(card.kind).word(), |ix| outcome.verdict(ix).word())
    };
    manifest(entry, &(keys.to_owned() + &untested(outcome)), states, &expected, revealing)
}

/// The keys for the claims that this instance does not test. The spec denies any further one.
fn untested(outcome: &CheckOutcome) -> String {
    let key = |caveat: &Caveat| {
        let (property, reason) = match caveat.unexcused_subject()? {
            Subject::Off { property, options, .. } => (property, format!("it needs {options}")),
            Subject::Vacuous { property, reason } => (property, reason.to_string()),
            _ => return None,
        };
        outcome.properties.iter().find(|card| card.name == *property && !card.kind.is_witness())?;
        Some(format!("not_tested.{property} = {}\n", toml_edit::Value::from(reason)))
    };
    outcome.caveats.iter().filter_map(key).collect()
}

/// The state limit for an instance that is too large for a small check.
pub(crate) const STARTER_STATES_MAX: u64 = 100_000;

/// The spec. It is valid both as it is and with its commented lines enabled.
fn manifest(
    entry: &dyn Entry,
    keys: &str,
    states: Option<u64>,
    expected: &dyn Fn(&PropertyCard) -> &'static str,
    revealing: Revealing<'_>,
) -> String {
    let card = entry.card();
    let mut text =
        format!("# {}.\n# `quorate schema spec` describes every key.\nprotocol = \"{}\"\n", card.title, card.name);
    text += &Name::denied_in_new_projects();
    text += "\n# The protocol without faults.\n[[check]]\nname = \"no faults\"\n";
    text += keys;
    if let Some(states) = states {
        let _ = writeln!(
            text,
            "# This instance is too large to be explored in seconds.\nlimits = {{ states = {states} }}\nundecided = \"allowed\""
        );
    }
    text += "size = \"small\"       # seconds; or standard: minutes, stress: as long as it takes\n";
    text += "# tags = [\"nightly\"]  # `quorate check --tag nightly`\n";
    parameters(entry, &mut text);
    text += "# `quorate check --update-lock` writes the counts; from then on a count that changes fails the check.\n";
    text += "# lock = { states = 0, depth = 0 }\n";
    expectations(&entry.properties(), expected, &mut text);
    text += "\n# Faults and their budgets. The protocol may not be meant to survive these.\n# [[check]]\n# name = \"a crash\"\n";
    text += "# faults = { loss = 1, duplicates = 1, crashes = { total = 1, at_once = 1 } }\n";
    if !entry.deviations().is_empty() {
        text += "\n# One check for each deviation.\n";
        entry.deviations().iter().for_each(|deviation| deviant(deviation, revealing(deviation), &mut text));
    }
    text
}

fn parameters(entry: &dyn Entry, text: &mut String) {
    let parameters = entry.parameters();
    if parameters.is_empty() {
        return;
    }
    *text += "# [check.params] could set:\n";
    for parameter in parameters {
        let about = parameter.about.lines().next().unwrap_or_default().trim();
        let default = parameter.domain.default_value();
        let _ = writeln!(text, "#   {} = {default}, {}: {about}", parameter.name, parameter.domain);
    }
}

fn expectations(properties: &[PropertyCard], expected: &dyn Fn(&PropertyCard) -> &'static str, text: &mut String) {
    *text += "[check.expect]\n";
    for card in properties {
        let word = expected(card);
        let about = card.about.lines().next().unwrap_or_default().trim();
        let _ = writeln!(text, "# {about}\n{} = \"{word}\"", card.name);
    }
}

fn deviant(deviation: &DeviationCard, keys: Option<String>, text: &mut String) {
    let about = deviation.about.lines().next().unwrap_or_default().trim();
    let name = toml_edit::Value::from(if about.is_empty() { deviation.name } else { about });
    let _ = writeln!(text, "\n# [[check]]\n# name = {name}");
    let unknown = || format!("deviations = [\"{}\"]  # it may need a fault or more nodes to act", deviation.name);
    text.extend(keys.unwrap_or_else(unknown).lines().map(|key| format!("# {key}\n")));
    if let Some(property) = deviation.breaks {
        let _ = writeln!(text, "# expect = {{ {property} = \"violated\" }}");
    }
}
