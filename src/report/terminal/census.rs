//! Why a search is large.

use crate::model::{Environment, NetworkKind};
use crate::report::numbers::{count, counted};
use crate::report::style::{FAINT, paint};
use crate::run::{CheckOutcome, CheckResult};
use crate::system::{Census, Variety};
use crate::text::visible::visible;

/// With fewer states it is the limit that is small, and not the model that is large.
const ADVISED_STATES: u64 = 10_000;

/// The census of a check that a limit has ended.
pub(super) fn after_limit(checked: &CheckResult) -> String {
    let is_cut = checked.outcome().is_some_and(CheckOutcome::has_reached_limit);
    let with_advice = |census: &Census| {
        let advice = advice(census, &checked.check.instance.environment).into_iter();
        lines(census) + &advice.map(|option| row("may help", &option)).collect::<String>()
    };
    checked.census().filter(|_| is_cut).map(with_advice).unwrap_or_default()
}

/// The settings that would make a large check smaller.
fn advice(census: &Census, environment: &Environment) -> Vec<String> {
    let has_copies = census.copies.as_ref().is_some_and(|copies| copies.is_growing);
    let options = [
        environment.timing().map(|timing| {
            format!(
                "a `tick_ms` above {} in --timing: each tick that a timer or message has left is another state",
                timing.tick_ms
            )
        }),
        (has_copies && environment.network != NetworkKind::Duplicating).then(|| {
            "--network duplicating, if the protocol tolerates duplicates: it counts equal messages once".to_owned()
        }),
    ];
    options.into_iter().flatten().filter(|_| census.states >= ADVISED_STATES).collect()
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
        ("only a fact", list(&census.only_facts, &deliveries)),
        ("only a save", list(&census.only_saves, &deliveries)),
    ];
    let rows = rows.iter().filter(|(_, text)| !text.is_empty());
    let rows: String = rows.map(|(name, text)| row(name, text)).collect();
    format!("  what the first {} are made of:\n{rows}", counted(census.states, "state"))
}

fn deliveries(kind: &Variety) -> String {
    format!("in {} that it leaves unchanged", counted(kind.values, "node state"))
}
