//! What matters about a step, although the step does not do it?
//!
//! A bug is often something that is missing, and that has no arrow. So a row can have remarks:
//!
//! ```text
//! client0 → store  read(token=1)
//! read-not-fenced acts here; otherwise store changes fence 0 -> 1
//! ```

use std::collections::BTreeMap;

use quorate_core::trace::{Contrast, Labels, Outcome};

use super::endnotes::LateArrow;
use super::messages::MessageStyle;
use crate::report::viewer::run_view::RunView;
use crate::report::viewer::words::cut;

const REMARK_CHARS_MAX: usize = 110;

/// The remarks by row. `messages` has the style of each arrow.
pub(super) fn remarks(
    run: &RunView,
    labels: &Labels,
    messages: &[MessageStyle],
    late: Option<LateArrow>,
) -> BTreeMap<usize, Vec<String>> {
    let held = run.diagram.arrows.iter().zip(messages).filter_map(|(arrow, style)| {
        Some((arrow.ends?, format!("the partition has held it up until step {}", style.held_until?)))
    });

    let missing = late.map(|LateArrow { arrow, before }| {
        let receiver = &run.nodes[run.diagram.arrows[arrow].to];
        (before, format!("{} has not reached {receiver} yet", messages[arrow].text))
    });

    let mut by_row: BTreeMap<usize, Vec<String>> = BTreeMap::new();
    for (row, text) in held.chain(missing).chain(values_read(run, labels)).chain(deviation(run, labels)) {
        by_row.entry(row).or_default().push(cut(&text, REMARK_CHARS_MAX));
    }
    by_row
}

/// The values that violate the property at the end, if the model names them.
fn values_read(run: &RunView, labels: &Labels) -> Option<(usize, String)> {
    // The values of a loop may be those of any of its states.
    if run.goal.as_ref()?.outcome != Outcome::Violated || run.diagram.loop_to.is_some() {
        return None;
    }

    let values = Vec::from_iter(labels.finding()?.read.iter().map(|(name, value)| format!("{name} = {value}")));
    (!values.is_empty()).then(|| (run.steps.len(), format!("in the end: {}", values.join(", "))))
}

/// The first thing that the deviations change.
fn deviation(run: &RunView, labels: &Labels) -> Option<(usize, String)> {
    let name = run.instance.deviations.join(" + ");
    match labels.contrast()? {
        Contrast::Otherwise { step, there } => {
            let here = labels.steps().iter().chain(labels.sequel()).nth(step.checked_sub(1)?)?;
            let node = here.action.place().unwrap_or("a node");
            let text = match labels.difference(here, there) {
                [_, Some(missing)] => format!("{name} acts here; otherwise {node} {missing}"),
                [extra, None] => {
                    // The picture has the messages, so a change of the state adds more.
                    let correct = labels.effects(there);
                    let best = labels.effects(here).into_iter().find(|effect| !correct.contains(effect));
                    format!("only because of {name}, {node} {}", best.or(extra)?)
                }
            };
            Some((*step, text))
        }
        Contrast::NotPossible { step, .. } => Some((*step, format!("only {name} allows this step"))),
        Contrast::StillPossible { action } => {
            Some((run.steps.len(), format!("missing because of {name}: {}", labels.action(action).subject())))
        }
        Contrast::AtStart => Some((0, format!("{name} changes the initial state"))),
        Contrast::Never => None,
    }
}
