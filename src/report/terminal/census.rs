//! Why a search is large.

use std::collections::BTreeMap;

use quorate_core::engine::Verdict;
use quorate_core::system::{Census, Variety};

use crate::account::advice_on_size;
use crate::report::numbers::{count, counted};
use crate::report::style::{FAINT, paint};
use crate::run::{ADVISED_STATES, CheckOutcome, CheckResult};
use crate::text::visible::visible;

/// The census of a check that has stalled, and the remedies.
pub(super) fn after_limit(checked: &CheckResult) -> String {
    let Some((outcome, census)) = checked.outcome().filter(|it| it.has_stalled()).zip(checked.census()) else {
        return String::new();
    };
    let readers = wide_readers(census, outcome).filter(|_| census.states >= ADVISED_STATES);
    let remedies = advice_on_size(outcome, census, checked.check.instance.environment.network);

    let readers = readers.map(|text| row("wide reads", &visible(&text)));
    let remedies = remedies.iter().map(|text| row("may help", &visible(text)));
    lines(census) + &readers.chain(remedies).collect::<String>()
}

/// The undecided properties that read so much that the reductions can skip little.
fn wide_readers(census: &Census, outcome: &CheckOutcome) -> impl Iterator<Item = String> {
    let is_open = |name: &str| {
        let ix = outcome.properties.iter().position(|card| card.name == name);
        ix.is_some_and(|ix| matches!(outcome.verdict(ix), Verdict::Undecided(_)))
    };
    let mut by_role: BTreeMap<Option<&str>, Vec<&str>> = BTreeMap::new();
    for reader in census.whole_readers.iter().filter(|reader| is_open(&reader.property)) {
        by_role.entry(reader.role.as_deref()).or_default().push(&reader.property);
    }
    by_role.into_iter().map(|(role, names)| {
        let subject = format!("{} {}", names.join(", "), if names.len() == 1 { "reads" } else { "read" });
        match role {
            Some(role) => format!("{subject} every field of {role}"),
            None => format!("{subject} the whole state, which no reduction supports"),
        }
    })
}

fn row(name: &str, text: &str) -> String {
    format!("    {} {text}\n", paint(FAINT, format!("{name:14}")))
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
    let counter = |it: &Variety| format!("({} so far)", growth(it));
    let rows = [
        ("may be endless", list(&census.counters, &counter)),
        ("still growing", list(&census.growing, &growth)),
        ("copies", copies.collect()),
        ("node states", list(&census.roles, &values)),
        ("field values", list(&census.fields, &values)),
        ("messages", list(&census.messages, &values)),
        ("only a fact", list(&census.only_facts, &|it| only("records a fact", it))),
        ("only a save", list(&census.only_saves, &|it| only("saves", it))),
    ];
    let rows = rows.iter().filter(|(_, text)| !text.is_empty());
    let rows: String = rows.map(|(name, text)| row(name, text)).collect();
    format!("  what the first {} are made of:\n{rows}", counted(census.states, "state"))
}

/// What follows the name of a message or a timer whose handler has only this `effect` in some states of its node.
fn only(effect: &str, kind: &Variety) -> String {
    format!("{effect} and changes nothing else, in {}", counted(kind.values, "node state"))
}
