//! Reports on logs and on side-by-side runs.

use std::fmt::Write;

use quorate_core::logs::{Breach, Comparison, Log, Mismatch, Outcome, Place, Verdict};
use quorate_core::system::Value;
use serde_json::{Value as Json, json};

use super::numbers::{count, counted};
use super::style::{BAD, DOUBTFUL, GOOD, paint};
use super::{cut, padded, visible, width};

/// Longer lines and values are cut. The JSON report has the values in full.
const COLUMNS_MAX: usize = 500;
/// The start of a skipped line is enough to recognise it.
const SKIPPED_COLUMNS_MAX: usize = 100;

/// The report of `trace check` for a log that was [read](Log::read) from files. `quote` gives the text at a place.
pub(crate) fn checked_files(
    outcome: &Outcome,
    log: &Log,
    protocol: &str,
    quote: &dyn Fn(&Place) -> Option<String>,
) -> String {
    report(outcome, log, protocol, &log.file_names().collect::<Vec<_>>().join(", "), quote)
}

fn report(
    outcome: &Outcome,
    log: &Log,
    protocol: &str,
    files: &str,
    quote: &dyn Fn(&Place) -> Option<String>,
) -> String {
    let verdict = painted(&outcome.verdict, word(&outcome.verdict));
    let mut out = String::new();
    let at = |place: &Place| format!("{}:{}", visible(place.file().map_or(files, |(_, name)| name)), place.line());
    let quoted = |place: &Place| shown(&quote(place).unwrap_or_default());
    if let Some(Breach { property, evidence, places, .. }) = &outcome.breach {
        let _ =
            writeln!(out, "{verdict}: {}: the logged states violate {property}\n  {}", at(&places[1]), shown(evidence));
        out.extend(places.iter().map(|place| format!("  {}: {}\n", at(place), quoted(place))));
        out.push('\n');
    }
    match &outcome.mismatch {
        Some(mismatch) if mismatch.states.is_empty() => {}
        Some(mismatch) => {
            let finding = match &outcome.verdict {
                Verdict::Undecided(reason) => format!("{}; the search reached this line", shown(reason)),
                Verdict::Accepted | Verdict::Rejected => format!("no run of {protocol} explains this line"),
            };
            let _ = writeln!(out, "{verdict}: {}: {finding}\n  {}\n", at(&mismatch.place), quoted(&mismatch.place));
            write_mismatch(&mut out, mismatch, ["the log", "the model"]);
        }
        None => _ = writeln!(out, "{verdict}: a run of {protocol} explains {}", visible(files)),
    }
    if !log.new_nodes().is_empty() {
        let names: Vec<_> = log.new_nodes().iter().map(|(own, name)| format!("{name} is {}", shown(own))).collect();
        let _ = writeln!(out, "{}", names.join(", "));
    }
    let _ = writeln!(
        out,
        "{} ({} skipped), {} ({} unlogged), {}",
        counted((log.checked() + log.skipped()) as u64, "line"),
        count(log.skipped() as u64),
        counted(outcome.steps as u64, "step"),
        count(outcome.unlogged_steps as u64),
        counted(outcome.states as u64, "state"),
    );
    if let Some(skipped) = log.first_skipped() {
        let _ = writeln!(
            out,
            "first skipped: {}: {}",
            at(&skipped.place),
            cut(&visible(&skipped.text), SKIPPED_COLUMNS_MAX)
        );
    }
    out
}

/// The report of `trace check`, as JSON.
pub(crate) fn checked_json(outcome: &Outcome, log: &Log) -> Json {
    let place = |place: &Place| json!({ "file": place.file().map(|(_, name)| name), "line": place.line() });
    let breach = |one: &Breach| json!({ "property": one.property, "evidence": one.evidence, "places": one.places.each_ref().map(place) });
    json!({
        "verdict": word(&outcome.verdict),
        "reason": reason(&outcome.verdict),
        "checked_lines": log.checked(),
        "skipped_lines": log.skipped(),
        "unused_rules": log.unused_rules(),
        "steps": outcome.steps,
        "unlogged_steps": outcome.unlogged_steps,
        "states": outcome.states,
        "mismatch": outcome.mismatch,
        "mismatch_place": outcome.mismatch.as_ref().map(|mismatch| place(&mismatch.place)),
        "breach": outcome.breach.as_ref().map(breach),
        "first_skipped": log.first_skipped().map(|skipped| place(&skipped.place)),
    })
}

/// The result of running two protocols side by side. `sides` names the implementation and the model.
pub(crate) fn compared(comparison: &Comparison, sides: [&str; 2]) -> String {
    let [implementation, model] = sides;
    let finding = match &comparison.verdict {
        Verdict::Accepted => format!("{model} follows every run of {implementation}"),
        Verdict::Rejected if comparison.steps.is_empty() => format!("{model} and {implementation} start differently"),
        Verdict::Rejected => format!("{model} cannot follow step {} of {implementation}\n", comparison.steps.len()),
        Verdict::Undecided(reason) => shown(reason),
    };
    let mut out = format!("{}: {finding}\n", painted(&comparison.verdict, word(&comparison.verdict)));
    let [left, right] = sides.map(|side| padded(side, width(implementation).max(width(model))));
    for (number, step) in (1..).zip(&comparison.steps) {
        let _ = writeln!(out, "{number:>3}. {left}  {}", shown(&step.implementation));
        for message in comparison.sent.iter().filter(|_| number == comparison.steps.len()) {
            let _ = writeln!(out, "     {left}  send {}", shown(message));
        }
        for followed in step.model.iter().map(String::as_str).chain(step.model.is_empty().then_some("no step")) {
            let _ = writeln!(out, "     {right}  {}", shown(followed));
        }
    }
    if let Some(mismatch) = &comparison.mismatch {
        out.push('\n');
        write_mismatch(&mut out, mismatch, sides);
    }
    if !comparison.not_compared.is_empty() {
        let _ = writeln!(out, "not compared: {}", visible(&comparison.not_compared.join(", ")));
    }
    out + &counted(comparison.states as u64, "state") + "\n"
}

/// The report of `trace compare`, as JSON.
pub(crate) fn compared_json(comparison: &Comparison) -> Json {
    json!({
        "verdict": word(&comparison.verdict),
        "reason": reason(&comparison.verdict),
        "states": comparison.states,
        "steps": comparison.steps,
        "sent": comparison.sent,
        "mismatch": comparison.mismatch,
        "code": comparison.code,
        "not_compared": comparison.not_compared,
        "unused_rules": comparison.unused_rules,
    })
}

fn write_mismatch(out: &mut String, mismatch: &Mismatch, [log, model]: [&str; 2]) {
    for (node, state) in &mismatch.states {
        let _ = writeln!(out, "State of {} in {model}:", visible(node));
        let lines = match state {
            Some(Value::Record { fields, .. }) => {
                fields.iter().map(|(name, value)| format!("{name}: {value}")).collect()
            }
            Some(value) => vec![value.to_string()],
            None => vec!["down".to_owned()],
        };
        out.extend(lines.iter().map(|line| format!("  {}\n", shown(line))));
    }
    *out += if mismatch.nearest.is_empty() { "\nNo step is possible.\n" } else { "\nNearest possible steps:\n" };
    for candidate in &mismatch.nearest {
        let _ = writeln!(out, "  {}", shown(&candidate.step));
        for difference in &candidate.differences {
            let [field, logged, actual] =
                [&difference.field, &difference.log, &difference.model].map(|text| shown(text));
            let _ = writeln!(out, "    {field}: {log} has {logged}, {model} has {actual}");
        }
    }
    out.push('\n');
}

pub(super) fn shown(text: &str) -> String {
    cut(&visible(text), COLUMNS_MAX).into_owned()
}

fn word(verdict: &Verdict) -> &'static str {
    match verdict {
        Verdict::Accepted => "accepted",
        Verdict::Rejected => "rejected",
        Verdict::Undecided(_) => "undecided",
    }
}

pub(super) fn reason(verdict: &Verdict) -> Option<&str> {
    if let Verdict::Undecided(reason) = verdict { Some(reason) } else { None }
}

pub(super) fn painted(verdict: &Verdict, word: &str) -> String {
    let style = match verdict {
        Verdict::Accepted => GOOD,
        Verdict::Rejected => BAD,
        Verdict::Undecided(_) => DOUBTFUL,
    };
    paint(style, word)
}
