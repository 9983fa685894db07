//! Why a search is large.

use crate::report::numbers::{count, counted};
use crate::report::style::{FAINT, paint};
use crate::run::{CheckOutcome, CheckResult};
use crate::system::{Census, Variety};
use crate::text::visible::visible;

/// The census of a check that a limit has ended.
pub(super) fn after_limit(checked: &CheckResult) -> String {
    let is_cut = checked.outcome().is_some_and(CheckOutcome::has_reached_limit);
    checked.census().filter(|_| is_cut).map(lines).unwrap_or_default()
}

pub(crate) fn lines(census: &Census) -> String {
    let list = |all: &[Variety], one: &dyn Fn(&Variety) -> String| {
        all.iter().map(|it| format!("{} {}", visible(&it.name), one(it))).collect::<Vec<_>>().join(", ")
    };
    let values = |it: &Variety| count(it.values);
    let growth =
        |it: &Variety| it.largest.map_or_else(|| counted(it.values, "value"), |largest| format!("up to {largest}"));
    let copies = census.copies.iter().map(|it| {
        format!("{} of {} in flight{}", it.values, visible(&it.name), if it.is_growing { ", and growing" } else { "" })
    });
    let rows = [
        ("still growing", list(&census.growing, &growth)),
        ("copies", copies.collect()),
        ("node states", list(&census.roles, &values)),
        ("field values", list(&census.fields, &values)),
        ("messages", list(&census.messages, &values)),
        ("only a fact", list(&census.only_facts, &deliveries)),
        ("only a save", list(&census.only_saves, &deliveries)),
    ];
    let rows = rows.iter().filter(|(_, text)| !text.is_empty());
    let rows: String =
        rows.map(|(name, text)| format!("    {} {text}\n", paint(FAINT, format!("{name:14}")))).collect();
    format!("  what the first {} are made of:\n{rows}", counted(census.states, "state"))
}

fn deliveries(kind: &Variety) -> String {
    format!("in {} that it leaves unchanged", counted(kind.values, "node state"))
}
