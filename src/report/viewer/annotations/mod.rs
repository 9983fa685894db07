//! What must a picture add to the steps of a run, so that a reader sees what went wrong?
//!
//! Suppose that two clients read a balance, and then both write it. The diagram has eight arrows that look alike. Its
//! annotations name them `read` and `write`, say which are replies, and make the four requests *key steps*.
//!
//! The page and the SVG file draw the same annotations. No verdict depends on them.
//!
//! | file | contains |
//! |---|---|
//! | `endnotes` | what has not happened: a message that is late, and nodes that wait forever |
//! | `key_steps` | the steps that stand out |
//! | `logs` | the list that a lane shows |
//! | `messages` | the names and kinds of arrows |
//! | `remarks` | a line below a step, such as what the protocol does there without its deviation |

mod endnotes;
mod key_steps;
mod logs;
mod messages;
mod remarks;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use endnotes::Counterexample;
use endnotes::{Endnote, LateArrow, Wait};
pub(super) use logs::ShownLog;
pub(super) use messages::MessageStyle;
use quorate_core::trace::Labels;
use serde::Serialize;

use super::run_view::RunView;

/// The annotations of one diagram.
#[derive(Debug, Default, Serialize)]
pub(super) struct Annotations {
    /// Empty unless the run is a counterexample.
    pub(super) key_rows: BTreeSet<usize>,
    /// By arrow.
    pub(super) messages: Vec<MessageStyle>,
    /// By the row of a forged message: the lanes of its senders, as far as the model names them.
    pub(super) forgers: BTreeMap<usize, Vec<usize>>,
    pub(super) logs: Vec<ShownLog>,
    /// By row.
    pub(super) remarks: BTreeMap<usize, Vec<String>>,
    pub(super) late: Option<LateArrow>,
    pub(super) waits: Vec<Wait>,
    pub(super) endnotes: Vec<Endnote>,
    /// The fields that the property is known to read. Lanes prefer them.
    fields_read: Vec<String>,
}

impl Annotations {
    pub(super) fn of(run: &RunView, labels: &Labels, found: Option<Counterexample<'_>>) -> Self {
        let messages = messages::styles(run, labels);
        let late = found.and_then(|found| endnotes::late_arrow(run, labels, found));
        let waits = found.map(|found| endnotes::waits(run, labels, &messages, found)).unwrap_or_default();

        Self {
            key_rows: key_steps::key_rows(run, labels, late.map(|late| late.before)),
            forgers: forgers(run, labels),
            logs: logs::shown_logs(run, labels),
            remarks: remarks::remarks(run, labels, &messages, late),
            endnotes: found.map(|found| endnotes::endnotes(run, labels, found, late, &waits)).unwrap_or_default(),
            late,
            waits,
            messages,
            fields_read: labels.fields_read().to_vec(),
        }
    }
}

fn forgers(run: &RunView, labels: &Labels) -> BTreeMap<usize, Vec<usize>> {
    let forged = (1..).zip(labels.traits()).filter_map(|(row, step)| Some((row, step.forgers.as_ref()?)));
    forged
        .map(|(row, names)| (row, (0..run.nodes.len()).filter(|lane| names.contains(&run.nodes[*lane])).collect()))
        .collect()
}
