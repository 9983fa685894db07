//! Reports on recorded histories.

use std::fmt::Write;

use quorate_core::logs::Verdict;
use quorate_core::logs::history::{Call, Doubt, History, Outcome, Unexplained};
use serde_json::{Value as Json, json};

use super::logs::{painted, reason, shown};
use super::numbers::{count, counted};
use super::visible;

/// Whether the history in `file` is linearizable.
pub(crate) fn checked(outcome: &Outcome, history: &History, file: &str) -> String {
    let mut out = format!("{}: {}", painted(&outcome.verdict, word(&outcome.verdict)), visible(file));
    if let Some(unexplained) = &outcome.unexplained {
        write_unexplained(&mut out, unexplained);
    } else {
        let is_untested = history.doubts().contains(&Doubt::NoAnswer);
        let untested = is_untested.then_some("not tested, because no call succeeded");
        let reason = reason(&outcome.verdict).or(untested).map(|reason| format!(": {reason}"));
        let _ = writeln!(out, "{}", reason.unwrap_or_default());
    }
    let [calls, keys, states] =
        [(history.call_count(), "call"), (history.key_count(), "key"), (outcome.states, "state")]
            .map(|(number, noun)| counted(number as u64, noun));
    let _ = writeln!(out, "{calls}, {keys}, {states}");
    if let Some((line, text)) = history.first_skipped() {
        let _ = writeln!(
            out,
            "{} skipped, first {}:{line}: {}",
            count(history.skipped() as u64),
            visible(file),
            shown(text)
        );
    }
    out
}

/// The report of `history check`, as JSON.
pub(crate) fn checked_json(outcome: &Outcome, history: &History) -> Json {
    json!({
        "verdict": word(&outcome.verdict),
        "reason": reason(&outcome.verdict),
        "calls": history.call_count(),
        "keys": history.key_count(),
        "skipped_lines": history.skipped(),
        "warnings": history.doubts().iter().map(Doubt::to_string).collect::<Vec<_>>(),
        "states": outcome.states,
        "unexplained": outcome.unexplained,
    })
}

fn write_unexplained(out: &mut String, Unexplained { call, key, values, order, open, .. }: &Unexplained) {
    let key = key.as_ref().map(|key| format!(" of the key {}", shown(key))).unwrap_or_default();
    let line = call.returned.unwrap_or(call.invoked);
    let _ = writeln!(out, ":{line}: no order of the calls{key} explains this one\n  {}", described(call));
    if !order.is_empty() {
        *out += "\nThe end of an order that explains all earlier answers:\n";
        out.extend(order.iter().map(|(call, value)| format!("  {}; the value is {}\n", described(call), shown(value))));
    }
    if !open.is_empty() {
        *out += "\nOther calls that are open:\n";
        out.extend(open.iter().map(|call| format!("  {}\n", described(call))));
    }
    let _ = writeln!(out, "\nThe value can be {}.", shown(&values.join(" or ")));
}

fn described(Call { process, operation, answer, invoked, returned, .. }: &Call) -> String {
    shown(&match answer.as_ref().zip(*returned) {
        Some((answer, returned)) => format!("lines {invoked}-{returned}, process {process}: {operation} -> {answer}"),
        None => format!("line {invoked}, process {process}: {operation}"),
    })
}

fn word(verdict: &Verdict) -> &'static str {
    match verdict {
        Verdict::Accepted => "linearizable",
        Verdict::Rejected => "not linearizable",
        Verdict::Undecided(_) => "undecided",
    }
}
