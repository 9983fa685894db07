//! The steps of a design without nodes: each action, and below it the parts of the state that it changes.
//!
//! ```text
//!     3  Vote(0, 2)
//!          keepers[2].term 0 -> 1
//!          + writers[0].votes[0]: 2
//! ```

use super::lines::Lines;
use crate::trace::{Change, Labels, Step};

/// Where an action starts, after its number.
const INDENT: usize = 7;

/// Writes in which of several initial states a run begins.
pub(super) fn write_start(labels: &Labels, lines: &mut Lines) {
    if let Some(values) = labels.chosen_start() {
        lines.paragraph(INDENT, "start", values);
    }
}

/// Writes the steps of a run. The first of them has the index `first_ix`.
pub(super) fn write_steps(steps: &[Step], first_ix: usize, labels: &Labels, lines: &mut Lines) {
    for (step, number) in steps.iter().zip(first_ix + 1..) {
        lines.paragraph(INDENT, &format!("{number:>5}"), &labels.text(&step.action));
        for change in &step.changes {
            lines.paragraph(INDENT + 2, "", &difference(change));
        }
    }
}

/// `place before -> after`, or `+ place: value` for an addition and `- place: value` for a removal.
pub(super) fn difference(change: &Change) -> String {
    let place = |end: &str| if change.path.is_empty() { String::new() } else { format!("{}{end} ", change.path) };
    match (&change.before, &change.after) {
        (Some(before), Some(after)) => format!("{}{before} -> {after}", place("")),
        (Some(before), None) => format!("- {}{before}", place(":")),
        (None, Some(after)) => format!("+ {}{after}", place(":")),
        (None, None) => change.path.clone(),
    }
}
