//! What has not happened by the end of a counterexample?
//!
//! A message that has not arrived has no step, and neither has a node that waits. So the diagram has *endnotes* below its
//! last row:
//!
//! ```text
//! primary → backup  copy(balance=100) is still in flight
//! had it arrived before step 5, this run would not violate read-your-write
//!
//! participant0, participant1  wait forever
//! without the fault, coordinator can send Commit
//! ```

use quorate_core::system::{Explain, InFlight, ShownTask};
use quorate_core::trace::{Labels, Part, Trace, standstill};
use serde::Serialize;

use super::messages::MessageStyle;
use crate::account::{LateMessage, missed_messages};
use crate::report::viewer::run_view::RunView;
use crate::report::viewer::words::cut;

const NOTE_CHARS_MAX: usize = 140;
/// The most endnotes about messages that their receivers ignore.
const IGNORED_MAX: usize = 2;

/// A trace in its system, where it can be replayed with changes.
#[derive(Clone, Copy)]
pub(crate) struct Counterexample<'a> {
    pub(crate) system: &'a dyn Explain,
    pub(crate) trace: &'a Trace,
}

/// A row below the steps.
#[derive(Debug, Serialize)]
pub(crate) struct Endnote {
    pub(crate) kind: EndnoteKind,
    pub(crate) who: String,
    pub(crate) what: String,
    pub(crate) note: String,
}

#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum EndnoteKind {
    Late,
    Waits,
    Ignored,
}

/// The arrow of a [`LateMessage`].
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct LateArrow {
    /// An index into the arrows of the diagram.
    pub(crate) arrow: usize,
    /// The row before which it had to arrive.
    pub(crate) before: usize,
}

/// A node that waits forever.
#[derive(Debug, Serialize)]
pub(crate) struct Wait {
    pub(crate) lane: usize,
    /// What its lane says, such as `waits for lock1`.
    pub(crate) label: String,
    #[serde(skip)]
    reason: String,
}

pub(super) fn late_arrow(
    run: &RunView,
    labels: &Labels,
    Counterexample { system, trace }: Counterexample<'_>,
) -> Option<LateArrow> {
    let LateMessage { message: InFlight { from, to, message }, before } = LateMessage::of(system, trace, labels)?;
    let label = labels.message_to(&to, &message);

    let arrow = run.diagram.arrows.iter().position(|arrow| {
        arrow.ends.is_none() && run.nodes[arrow.from] == from && run.nodes[arrow.to] == to && arrow.has_label(&label)
    })?;
    Some(LateArrow { arrow, before })
}

/// The nodes that wait in a run that never reaches its goal: those with a task that never continues, and those that the
/// property names as waiting.
pub(super) fn waits(run: &RunView, labels: &Labels, messages: &[MessageStyle], found: Counterexample<'_>) -> Vec<Wait> {
    if !run.is_stuck() || labels.breakdown().is_some() {
        return Vec::new();
    }

    let lanes = 0..run.nodes.len();
    let named = Vec::from_iter(lanes.clone().filter(|lane| labels.waiting_nodes().contains(lane) && is_up(run, *lane)));
    if named.is_empty() {
        return lanes.filter_map(|lane| Some(wait_of_task(lane, stuck_task(run, labels, lane)?))).collect();
    }

    let missed = missed_messages(found.system, found.trace, labels);
    let wait = |lane: usize| {
        let for_message =
            missed.iter().find(|it| it.to == run.nodes[lane]).map(|it| wait_for_message(lane, it, labels));
        let reasoned = for_message.or_else(|| wait_for_answer(run, lane, messages));

        // A node that tries again and again waits for no single message.
        let reason = format!("for the goal of {}", found.trace.property);
        reasoned.filter(|_| stands_still(run, lane)).unwrap_or_else(|| Wait { lane, label: "waits".to_owned(), reason })
    };
    named.into_iter().map(wait).collect()
}

/// A task of a node that never continues. One that awaits another node comes first. To be at the same line after each step of a
/// loop is not enough: a task with a single `await` is, while it runs.
fn stuck_task<'l>(run: &RunView, labels: &'l Labels, lane: usize) -> Option<&'l ShownTask> {
    let loop_start = run.diagram.loop_to.unwrap_or(run.steps.len());
    let hears_from = |peer: &String| {
        let mut arrivals =
            run.diagram.arrows.iter().filter(|arrow| arrow.kind == "deliver" && arrow.ends > Some(loop_start));
        arrivals.any(|arrow| arrow.to == lane && run.nodes[arrow.from] == *peer)
    };
    let is_stuck = |task: &&ShownTask| match &task.awaits[..] {
        [] => stands_still(run, lane),
        peers => !peers.iter().all(hears_from),
    };

    let own = labels.waits().iter().filter(|(owner, _)| *owner == run.nodes[lane]);
    own.map(|(_, task)| task).filter(is_stuck).min_by_key(|task| task.awaits.is_empty())
}

fn wait_of_task(lane: usize, task: &ShownTask) -> Wait {
    let place = format!("at {}", task.text.trim());
    let awaited = task.awaits.join(", ");
    match awaited.as_str() {
        "" => Wait { lane, label: "waits".to_owned(), reason: place },
        _ => Wait { lane, label: format!("waits for {awaited}"), reason: format!("for {awaited}, {place}") },
    }
}

fn wait_for_message(lane: usize, InFlight { from, to, message }: &InFlight, labels: &Labels) -> Wait {
    let reason = format!("without the fault, {from} can send {}", labels.message_to(to, message));
    Wait { lane, label: format!("waits for {from}"), reason }
}

/// The wait of a node whose last request has no answer: nothing arrives from its receiver afterwards.
fn wait_for_answer(run: &RunView, lane: usize, messages: &[MessageStyle]) -> Option<Wait> {
    let arrows = &run.diagram.arrows;
    let own =
        arrows.iter().zip(messages).filter(|(arrow, _)| arrow.from == lane && arrow.to != lane && arrow.kind != "cut");
    let (last, style) = own.max_by_key(|(arrow, _)| arrow.sent)?;

    // In a loop, the answer may arrive in the next round. One that stays in flight may arrive, and be ignored.
    let first_row = run.diagram.loop_to.map_or(last.sent, |row| last.sent.min(row + 1));
    let mut arrivals = arrows.iter().filter(|arrow| !matches!(arrow.kind, "drop" | "lost" | "cut"));
    let has_answer = arrivals
        .any(|arrow| arrow.from == last.to && arrow.to == lane && arrow.ends.is_none_or(|row| row >= first_row));
    if has_answer || style.is_reply || last.kind == "request" {
        return None;
    }

    let peer = &run.nodes[last.to];
    Some(Wait {
        lane,
        label: format!("no answer from {peer}"),
        reason: format!("{} gets no answer from {peer}", last.label),
    })
}

/// Whether a node is neither down nor paused at the end.
fn is_up(run: &RunView, lane: usize) -> bool {
    !run.diagram.spans.iter().any(|span| span.lane == lane && span.to.is_none())
}

/// Whether a node keeps its state in the loop of the run.
fn stands_still(run: &RunView, lane: usize) -> bool {
    let looped = &run.steps[run.diagram.loop_to.unwrap_or(run.steps.len())..];
    let mut changes = looped.iter().flat_map(|step| &step.changes).map(|view| &view.change);

    !changes.any(|change| change.part == Part::State && change.node.as_ref() == Some(&run.nodes[lane]))
}

/// The rows below the steps. Nodes that wait for one reason share a row.
pub(super) fn endnotes(
    run: &RunView,
    labels: &Labels,
    found: Counterexample<'_>,
    late: Option<LateArrow>,
    waits: &[Wait],
) -> Vec<Endnote> {
    let mut rows = Vec::from_iter(late.map(|LateArrow { arrow, before }| {
        let arrow = &run.diagram.arrows[arrow];
        Endnote {
            kind: EndnoteKind::Late,
            who: format!("{} → {}", run.nodes[arrow.from], run.nodes[arrow.to]),
            what: format!("{} is still in flight", arrow.label),
            note: format!("had it arrived before step {before}, this run would not violate {}", found.trace.property),
        }
    }));

    for group in waits.chunk_by(|one, other| one.reason == other.reason) {
        rows.push(Endnote {
            kind: EndnoteKind::Waits,
            who: Vec::from_iter(group.iter().map(|wait| run.nodes[wait.lane].as_str())).join(", "),
            what: if group.len() == 1 { "waits forever" } else { "wait forever" }.to_owned(),
            note: cut(&group[0].reason, NOTE_CHARS_MAX),
        });
    }

    let ignored = standstill(found.trace, labels).into_iter().filter(|(heading, _)| *heading == "ignored");
    rows.extend(ignored.take(IGNORED_MAX).map(|(_, line)| Endnote {
        kind: EndnoteKind::Ignored,
        who: String::new(),
        what: String::new(),
        note: cut(&line.replacen(" -> ", " → ", 1), NOTE_CHARS_MAX),
    }));
    rows
}
