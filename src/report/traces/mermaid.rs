//! A Mermaid `sequenceDiagram`, which GitHub, GitLab and wikis render.
//!
//! A message is drawn where it arrives, since that is the step; one that is lost ends in a cross. Timers, choices,
//! crashes and restarts are notes. The most important effect of a step follows as a note of its own.
//! Each step has its number in its text, because `autonumber` counts only arrows.

use quorate_core::system::{Action, Lane, Meaning};
use quorate_core::trace::{Ending, Labels, Trace};

use crate::text::visible::with_visible_marks;
use crate::text::wrap::wrapped_lines;

/// The width of a line, in characters.
const LINE_CHARS_MAX: usize = 72;

/// The trace as a diagram.
pub(in crate::report) fn mermaid(trace: &Trace, labels: &Labels) -> String {
    let mut lines = vec!["sequenceDiagram".to_owned()];
    for (ix, node) in labels.lanes().iter().enumerate() {
        lines.push(format!("    participant n{ix} as {}", escaped(&node.name)));
    }
    let ids = Ids { lanes: labels.lanes() };
    let mut body = Vec::new();
    for (ix, step) in trace.steps.iter().chain(labels.sequel()).enumerate() {
        if ix == trace.steps.len() {
            body.push(ids.note_over_all("from here the goal is unreachable without a fault"));
        }
        body.extend(ids.step(ix, &step.action, labels));
    }
    if let Some(Ending::Loop { from, .. }) = trace.ending {
        body.push(ids.note_over_all(&format!("steps {} to {} repeat forever", from + 1, trace.steps.len())));
    }
    let (verdict, evidence) = labels.verdict(trace);
    body.push(ids.note_over_all(&format!("{verdict}: {evidence}")));
    lines.extend(body.iter().map(|line| format!("    {line}")));
    lines.join("\n") + "\n"
}

/// Identifies nodes by index, because Mermaid does not accept every name.
struct Ids<'a> {
    lanes: &'a [Lane],
}

impl Ids<'_> {
    fn id(&self, node: &str) -> String {
        let ix = self.lanes.iter().position(|other| other.name == node);
        ix.map_or_else(|| "n0".to_owned(), |ix| format!("n{ix}"))
    }

    /// Mermaid takes the first and the last of those that a note spans.
    fn note_over_all(&self, text: &str) -> String {
        let last = self.lanes.len().saturating_sub(1);
        let span = if last == 0 { "n0".to_owned() } else { format!("n0,n{last}") };
        format!("Note over {span}: {}", wrapped(text))
    }

    fn step(&self, ix: usize, action: &Action, labels: &Labels) -> Vec<String> {
        let meaning = labels.meaning(action);
        let action = &labels.action(action);
        let numbered = |text: &str| format!("{}. {text}", ix + 1);
        let over = |node: &str, text: &str| format!("Note over {}: {}", self.id(node), wrapped(text));
        let note = |node: &str, text: &str| over(node, &numbered(text));
        let arrow = |from: &str, arrow: &str, to: &str, text: &str| {
            format!("{}{arrow}{}: {}", self.id(from), self.id(to), wrapped(&numbered(text)))
        };
        let first = match action {
            Action::Deliver { from, to, message } | Action::Duplicate { from, to, message } => {
                arrow(from, "->>", to, &message.to_string())
            }
            Action::Drop { from, to, message } => arrow(from, "-x", to, &format!("{message} (lost)")),
            Action::Timeout { node, timer }
                if matches!(meaning, Some(Meaning::Action | Meaning::Invoke | Meaning::Return)) =>
            {
                note(node, &timer.to_string())
            }
            Action::Timeout { node, timer } => note(node, &format!("timeout: {timer}")),
            Action::Choose { node, .. } | Action::FailSave { node, .. } => {
                note(node, &action.subject()[node.len() + 2..])
            }
            Action::Corrupt { from, to, message, arrives } => {
                arrow(from, "->>", to, &format!("{message} (arrives as {arrives})"))
            }
            Action::Restart { node } => note(node, "restart"),
            Action::Resume { node } => note(node, "resumes"),
            Action::Crash { node } => note(node, "CRASH"),
            Action::LoseSave { node } => note(node, "CRASH, and the last save is lost"),
            Action::LoseSaves { node, saves } => note(node, &format!("CRASH, and the last {saves} saves are lost")),
            action @ Action::CrashWithin { node, step, .. } => {
                note(node, &format!("CRASH before the end of this step: {step} {}", action.progress()))
            }
            Action::TearSave { node, storage } => note(node, &format!("CRASH, and the storage is left as {storage}")),
            Action::Pause { node } => note(node, "PAUSE"),
            Action::Drift { node, ticks } => note(node, &format!("its clock drifts by {ticks:+}")),
            Action::Partition { .. } | Action::Heal => self.note_over_all(&numbered(&action.to_string())),
            Action::Tick => self.note_over_all(&numbered(&labels.ticks(ix, 1))),
        };
        let effect = Some(labels.note(ix).replace(" -> ", " → ")).filter(|effect| !effect.is_empty());
        let effect = effect.map(|it| action.place().map_or_else(|| self.note_over_all(&it), |node| over(node, &it)));
        std::iter::once(first).chain(effect).collect()
    }
}

/// Wraps a text at spaces.
fn wrapped(text: &str) -> String {
    let lines = wrapped_lines(LINE_CHARS_MAX, text);
    lines.iter().map(|line| escaped(line)).collect::<Vec<_>>().join("<br/>")
}

/// Escapes Mermaid's special characters as entities.
fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for letter in with_visible_marks(text).chars() {
        match letter {
            '#' | ';' | '<' | '>' | '"' | '%' => out.push_str(&format!("#{};", letter as u32)),
            letter if letter.is_control() => out.push(' '),
            letter => out.push(letter),
        }
    }
    out
}
