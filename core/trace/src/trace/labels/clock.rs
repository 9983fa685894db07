//! The time in a timed run, and what is left of each timer.
//!
//! States have only countdowns, so the time is the number of ticks since the start.

use indexmap::IndexMap;
use quorate_system::system::{Action, Labelled, Snapshot};
use serde::Serialize;

use super::abbreviation::within;
use super::captions::Captions;
use super::effects::VALUE_CHARS_MAX;
use super::reads::place;
use crate::trace::{Part, Step, Written};

/// The time in one state.
#[derive(Clone, Debug, Serialize)]
pub struct Moment {
    /// The true time since the start, with its unit.
    pub now: String,
    timers: Vec<Countdown>,
}

/// A timer that has a duration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Countdown {
    node: String,
    label: String,
    /// When it fires by the clock of its node, such as `in 2 s`.
    due: String,
    /// The most ticks that are left; the least if there is no bound.
    ticks: u32,
}

/// A moment for each state.
pub(super) fn moments(
    tick_ms: u32,
    states: impl Iterator<Item = Snapshot>,
    steps: &[Step],
    captions: &Captions,
) -> Vec<Moment> {
    let (tick, unit) = if tick_ms.is_multiple_of(1000) { (tick_ms / 1000, "s") } else { (tick_ms, "ms") };
    let time = |ticks: u32| format!("{} {unit}", u64::from(ticks) * u64::from(tick));
    let mut moments = Vec::new();
    let mut ticks = 0;
    for (row, state) in states.enumerate() {
        ticks += u32::from(row > 0 && steps[row - 1].action == Action::Tick);
        let mut timers = Vec::new();
        for node in &state.nodes {
            for (timer, &(earliest, latest)) in node.timers.iter().zip(&node.ticks) {
                let due = match (earliest, latest) {
                    (0, None) => continue,
                    (_, None) => format!("in {} or later", time(earliest)),
                    (_, Some(0)) if node.paused => "after its pause".to_owned(),
                    (_, Some(0)) => "now".to_owned(),
                    (0, Some(latest)) => format!("within {}", time(latest)),
                    (_, Some(latest)) if latest == earliest => format!("in {}", time(latest)),
                    (_, Some(latest)) => format!("in {} to {}", time(earliest), time(latest)),
                };
                let label = captions.label(Labelled::Timer, &node.name, &timer.clone().written());
                timers.push(Countdown { node: node.name.clone(), label, due, ticks: latest.unwrap_or(earliest) });
            }
        }
        moments.push(Moment { now: time(ticks), timers });
    }
    moments
}

impl Moment {
    /// The note on the tick that ends `steps`: the timers, and the fields that follow a clock.
    pub(super) fn after_tick(&self, steps: &[Step]) -> String {
        // Ticks in a row share a line, so the last one speaks for all.
        let first = steps.iter().rposition(|step| step.action != Action::Tick).map_or(0, |ix| ix + 1);
        let changes = steps[first..].iter().flat_map(|step| &step.changes).filter(|it| it.part == Part::State);
        let fields: IndexMap<_, _> =
            changes.filter_map(|it| Some(((it.node.as_deref()?, place(it)), it.after.as_ref()?))).collect();
        let mut by_node: IndexMap<&str, Vec<String>> = IndexMap::new();
        for ((node, field), value) in fields {
            let Some(value) = within(value, VALUE_CHARS_MAX) else { continue };
            by_node.entry(node).or_default().push(if field.is_empty() { value } else { format!("{field} = {value}") });
        }
        for timer in &self.timers {
            by_node.entry(&timer.node).or_default().push(timer.text());
        }
        let mut alike: IndexMap<String, Vec<&str>> = IndexMap::new();
        for (node, parts) in by_node {
            alike.entry(parts.join(", ")).or_default().push(node);
        }
        Vec::from_iter(alike.iter().map(|(text, nodes)| format!("{}: {text}", nodes.join(", ")))).join("; ")
    }

    /// The timers that a step has set or moved. A renewed lease may change nothing else.
    pub(super) fn set_since(&self, before: &Self) -> String {
        Vec::from_iter(self.timers.iter().filter(|it| !before.has(it)).map(Countdown::text)).join(", ")
    }

    /// Whether this timer is set, with the same time left. A pause changes only the words for one that is due.
    fn has(&self, timer: &Countdown) -> bool {
        let mut alike = self.timers.iter().filter(|it| it.node == timer.node && it.label == timer.label);
        alike.any(|it| it == timer || it.ticks == 0 && timer.ticks == 0)
    }
}

impl Countdown {
    fn text(&self) -> String {
        format!("{} {}", self.label, self.due)
    }
}
