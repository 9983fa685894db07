//! The space-time diagram on a grid: a lane for each node, and a row for each state.
//!
//! Row 0 is the start, and row `n` is step `n`. [`svg()`](super::svg()) and the page turn the grid into pixels.

use std::collections::BTreeMap;

use quorate_core::sort::Arrange;
use quorate_core::system::{Action, Cut, InFlight, Meaning, Snapshot, StepKind, Value};
use quorate_core::trace::{Labels, Part, Step};
use serde::Serialize;

use super::words::{cut, kind};

/// The most characters of a label.
const LABEL_CHARS: usize = 72;
/// The most characters of a note. That of a tick has the timers of all nodes.
const NOTE_CHARS: usize = 160;

/// The diagram of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Diagram {
    /// Names of the nodes, from left to right.
    pub lanes: Vec<String>,
    /// What happens in each row, by row from 1.
    pub events: Vec<Event>,
    /// Requests; then messages, in the order of their ends; then cut links.
    pub arrows: Vec<Arrow>,
    /// Intervals in which a node is down or paused.
    pub spans: Vec<Span>,
    /// Intervals in which the network is partitioned.
    pub bands: Vec<Band>,
    /// The row to which the last row leads back.
    pub loop_to: Option<usize>,
    /// The first violation or witness of each property.
    pub flags: Vec<Flag>,
}

/// A violation or witness in a row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Flag {
    /// The row.
    pub row: usize,
    /// The property.
    pub property: String,
    /// Whether it is a witness.
    pub witness: bool,
}

/// What happens in a row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Event {
    /// The kind of step, which selects its mark.
    pub kind: &'static str,
    /// Its lane; `None` for a step of the network or of time.
    pub lane: Option<usize>,
    /// Its label.
    pub label: String,
    /// The most important effect of the step.
    pub note: String,
    /// Whether the node saved something.
    pub saves: bool,
    /// Whether it is a timeout or choice that sends nothing.
    pub is_local: bool,
    /// Its direct causes: the previous row of its lane, and the row that sent its message.
    pub after: Vec<usize>,
}

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Arrow {
    /// The sender's lane.
    pub from: usize,
    /// The receiver's lane.
    pub to: usize,
    /// The row in which it was sent.
    pub sent: usize,
    /// The row in which it ends; `None` while it is in flight.
    pub ends: Option<usize>,
    /// How it ends: `deliver`, `drop`, `duplicate`, `corrupt`, `lost` in a crash or partition, or `fly` if it does not.
    /// The kind `cut` is no message, but a link that a partition cuts in this row. A `request` is sent and
    /// answered in one row.
    pub kind: &'static str,
    /// The message, truncated.
    pub label: String,
}

impl Arrow {
    /// Whether it shows a message with this whole label.
    pub(crate) fn has_label(&self, label: &str) -> bool {
        self.label == cut(label, LABEL_CHARS)
    }
}

/// An interval in which a node is down or paused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Span {
    /// The node's lane.
    pub lane: usize,
    /// The row of the crash or the pause.
    pub from: usize,
    /// The row in which it is back; `None` if it is not.
    pub to: Option<usize>,
    /// `down` or `paused`.
    pub what: &'static str,
}

/// An interval in which the network is partitioned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Band {
    /// The row in which it splits.
    pub from: usize,
    /// The row in which it heals; `None` if it does not.
    pub to: Option<usize>,
    /// The lanes of each side. Empty if the partition cuts single links.
    pub sides: Vec<Vec<usize>>,
}

impl Diagram {
    /// Lays out a run. `causes` has the [causes](crate::trace::causes) of each step. `keeps` says whether delivered
    /// messages stay in flight.
    pub fn of(states: &[Snapshot], steps: &[Step], causes: &[Vec<usize>], keeps: bool, loop_to: Option<usize>) -> Self {
        Self::labelled(states, steps, causes, keeps, loop_to, &Labels::of_steps(&states[0], steps, keeps))
    }

    pub(super) fn labelled(
        states: &[Snapshot],
        steps: &[Step],
        causes: &[Vec<usize>],
        keeps: bool,
        loop_to: Option<usize>,
        labels: &Labels,
    ) -> Self {
        let lanes: Vec<String> = labels.lanes().iter().map(|lane| lane.name.clone()).collect();
        let mut drawing =
            Drawing { diagram: Self { lanes, loop_to, ..Self::default() }, labels, last: BTreeMap::new() };
        for (ix, step) in steps.iter().enumerate() {
            drawing.event(ix + 1, step, &causes[ix]);
        }
        drawing.arrows(&states[0], steps, keeps);
        drawing.spans(states);
        drawing.bands(states);
        drawing.diagram
    }
}

/// Sender, receiver and payload of a message.
type Flight = (String, String, Value);

/// A message in flight.
struct Flying {
    /// The row in which it was sent.
    sent: usize,
    /// Whether it was delivered and stayed in flight.
    is_read: bool,
}

struct Drawing<'a> {
    diagram: Diagram,
    labels: &'a Labels,
    /// The last row of each lane.
    last: BTreeMap<usize, usize>,
}

impl Drawing<'_> {
    fn lane(&self, name: &str) -> Option<usize> {
        self.diagram.lanes.iter().position(|lane| lane == name)
    }

    fn event(&mut self, row: usize, step: &Step, causes: &[usize]) {
        let action = self.labels.action(&step.action);
        let meaning = self.labels.meaning(&step.action);
        // A request and its answer are one step of the client, so its arrow stays in this row.
        let request = action.message().filter(|_| step.action.message().is_none());
        let lane = request.map(|(from, ..)| from).or(action.place()).and_then(|name| self.lane(name));
        if let Some((from, to, _)) = request {
            self.arrow((from, to), (row, Some(row)), "request", None);
        }
        let mut after: Vec<usize> = causes.iter().map(|cause| cause + 1).collect();
        if let Some(lane) = lane {
            after.extend(self.last.insert(lane, row));
        }
        after.arrange();
        after.dedup();
        let is_own = matches!(step.action.kind(), StepKind::Timeout | StepKind::Choose);
        let owner = step.action.place();
        let is_declared = meaning.is_some_and(|meaning| meaning != Meaning::Timeout);
        let text = match &action {
            Action::Timeout { timer: text, .. }
            | Action::Choose { choice: text, .. }
            | Action::FailSave { choice: text, .. }
                if is_declared =>
            {
                text.to_string()
            }
            Action::Tick => self.labels.ticks(row - 1, 1),
            action => label(action),
        };
        let is_failed_save = step.action.kind() == StepKind::FailSave;
        let kind = if is_failed_save { "failed-save" } else { kind(&step.action, self.labels) };
        self.diagram.events.push(Event {
            kind,
            lane,
            label: cut(&text, LABEL_CHARS),
            note: cut(self.labels.note(row - 1), NOTE_CHARS),
            saves: step.changes.iter().any(|change| change.part == Part::Storage && change.node.as_deref() == owner),
            is_local: is_own && request.is_none() && step.sent.is_empty(),
            after,
        });
    }

    /// Equal messages end in the order of sending, as in [`causes`](crate::trace::causes). A delivered message that
    /// stays in flight is not drawn again at the end.
    fn arrows(&mut self, start: &Snapshot, steps: &[Step], keeps: bool) {
        let mut flying: BTreeMap<Flight, Vec<Flying>> = BTreeMap::new();
        let flight = |of: &InFlight| (of.from.clone(), of.to.clone(), of.message.clone());
        for message in &start.network {
            flying.entry(flight(message)).or_default().push(Flying { sent: 0, is_read: false });
        }
        for (ix, step) in steps.iter().enumerate() {
            let row = ix + 1;
            if let Some((from, to, message)) = step.action.message() {
                let waiting = flying.entry((from.to_owned(), to.to_owned(), message.clone())).or_default();
                let stays = step.action.leaves_in_flight(keeps);
                let sent = waiting.first().map_or(0, |first| first.sent);
                if let Some(first) = waiting.first_mut() {
                    first.is_read = true;
                }
                if !stays && !waiting.is_empty() {
                    waiting.remove(0);
                }
                self.arrow((from, to), (sent, Some(row)), step.action.kind().word(), Some(message));
            }
            for gone in &step.lost {
                let waiting = flying.entry(flight(gone)).or_default();
                let sent = if waiting.is_empty() { 0 } else { waiting.remove(0).sent };
                self.arrow((&gone.from, &gone.to), (sent, Some(row)), "lost", Some(&gone.message));
            }
            for message in &step.sent {
                flying.entry(flight(message)).or_default().push(Flying { sent: row, is_read: false });
            }
        }
        for ((from, to, message), waiting) in flying {
            for one in waiting.iter().filter(|one| !one.is_read) {
                self.arrow((&from, &to), (one.sent, None), "fly", Some(&message));
            }
        }
    }

    fn arrow(&mut self, ends: (&str, &str), rows: (usize, Option<usize>), kind: &'static str, message: Option<&Value>) {
        let (Some(from), Some(to)) = (self.lane(ends.0), self.lane(ends.1)) else { return };
        let label =
            message.map(|message| cut(&self.labels.message_to(ends.1, message), LABEL_CHARS)).unwrap_or_default();
        self.diagram.arrows.push(Arrow { from, to, sent: rows.0, ends: rows.1, kind, label });
    }

    fn spans(&mut self, states: &[Snapshot]) {
        for (ix, node) in states[0].nodes.iter().enumerate() {
            let Some(lane) = self.lane(&node.name) else { continue };
            for what in ["down", "paused"] {
                let is = |state: &Snapshot| match what {
                    "down" => state.nodes[ix].state.is_none(),
                    _ => state.nodes[ix].paused,
                };
                let times = intervals(states, is);
                self.diagram.spans.extend(times.into_iter().map(|(from, to)| Span { lane, from, to, what }));
            }
        }
    }

    fn bands(&mut self, states: &[Snapshot]) {
        for (from, to) in intervals(states, |state| !state.cut.is_empty()) {
            let sides = match &states[from].cut {
                Cut::Links(links) => {
                    for (sender, receiver) in links {
                        self.arrow((sender, receiver), (from, Some(from)), "cut", None);
                    }
                    Vec::new()
                }
                Cut::Sides(sides) => {
                    sides.iter().map(|names| names.iter().filter_map(|name| self.lane(name)).collect()).collect()
                }
            };
            self.diagram.bands.push(Band { from, to, sides });
        }
    }
}

/// The intervals of rows in which a condition is true.
fn intervals(states: &[Snapshot], is: impl Fn(&Snapshot) -> bool) -> Vec<(usize, Option<usize>)> {
    let mut found: Vec<(usize, Option<usize>)> = Vec::new();
    let mut open = None;
    for (row, state) in states.iter().enumerate() {
        match (open, is(state)) {
            (None, true) => open = Some(row),
            (Some(from), false) => {
                found.push((from, Some(row)));
                open = None;
            }
            (None, false) | (Some(_), true) => {}
        }
    }
    found.extend(open.map(|from| (from, None)));
    found
}

/// The label of a step.
fn label(action: &Action) -> String {
    match action {
        Action::Deliver { message, .. } | Action::Duplicate { message, .. } => message.to_string(),
        Action::Drop { message, .. } => format!("{message} is lost"),
        Action::Corrupt { arrives, .. } => format!("arrives as {arrives}"),
        Action::Timeout { timer, .. } => format!("timeout: {timer}"),
        Action::FailSave { choice, .. } => format!("save error: {choice}"),
        Action::Choose { node, .. } => action.subject().split_off(node.len() + 2),
        Action::Restart { .. } => "restarts".to_owned(),
        Action::Resume { .. } => "resumes".to_owned(),
        Action::Heal => "the partition heals".to_owned(),
        Action::Tick => "time passes".to_owned(),
        Action::Crash { .. } => "crashes".to_owned(),
        Action::LoseSave { .. } => "crashes; its last save is lost".to_owned(),
        Action::LoseSaves { saves, .. } => format!("crashes; its last {saves} saves are lost"),
        Action::CrashWithin { step, .. } => format!("crashes during {step} {}", action.progress()),
        Action::TearSave { .. } => "crashes; part of what it saved is lost".to_owned(),
        Action::Pause { .. } => "pauses".to_owned(),
        Action::Partition { cut: Cut::Links(_) } => action.subject(),
        Action::Partition { cut: Cut::Sides(sides) } => {
            let sides: Vec<String> = sides.iter().map(|side| format!("{{{}}}", side.join(", "))).collect();
            format!("partition {}", sides.join(" | "))
        }
        Action::Drift { ticks, .. } => format!("its clock drifts by {ticks:+}"),
    }
}
