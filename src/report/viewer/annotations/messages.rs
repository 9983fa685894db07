//! How does a reader tell the arrows apart?
//!
//! The arrow of `AppendEntries term 3, entry 1` has that text if there is room, and otherwise the name `AppendEntries term 3`.
//! It has the colour of all arrows that begin with the same word. Its reply has the same colour, and is dashed.

use std::collections::BTreeMap;

use quorate_core::trace::Labels;
use serde::Serialize;

use crate::report::viewer::diagram::{Arrow, Band, Diagram};
use crate::report::viewer::run_view::RunView;
use crate::report::viewer::words::cut;

/// A longer name does not fit between two lanes.
const NAME_CHARS_MAX: usize = 26;
/// A longer text would hide other arrows.
const TEXT_CHARS_MAX: usize = 40;

/// How one arrow is drawn.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct MessageStyle {
    pub(crate) name: String,
    /// The name with the values of the message, if that is short. Otherwise the name.
    pub(crate) text: String,
    /// Numbers the kinds of request in the run, from 0. A reply has the number of its request.
    pub(crate) sort: usize,
    pub(crate) is_reply: bool,
    pub(crate) is_ignored: bool,
    /// The row in which a partition heals that has held the message up.
    pub(crate) held_until: Option<usize>,
}

/// The style of each arrow.
pub(super) fn styles(run: &RunView, labels: &Labels) -> Vec<MessageStyle> {
    let mut sorts_by_word = BTreeMap::new();
    // The sort and the first word of the message that ends in each row.
    let mut by_row: BTreeMap<usize, (usize, &str)> = BTreeMap::new();
    let mut styles = Vec::new();

    for arrow in &run.diagram.arrows {
        // A message that a crash loses ends in the row of another event.
        let own_row = arrow.ends.filter(|_| !matches!(arrow.kind, "lost" | "cut"));
        let traits = own_row.and_then(|row| labels.traits().get(row - 1));
        let is_reply = traits.is_some_and(|step| step.is_reply);
        let label = if arrow.kind == "request" { &run.diagram.events[arrow.sent - 1].label } else { &arrow.label };

        let next_sort = sorts_by_word.len();
        let (sort, own_words) = match by_row.get(&arrow.sent) {
            Some(&(sort, request)) if is_reply => (sort, without_word(label, request)),
            _ => (*sorts_by_word.entry(first_word(label)).or_insert(next_sort), label.as_str()),
        };
        by_row.extend(own_row.map(|row| (row, (sort, first_word(label)))));

        styles.push(MessageStyle {
            name: name(own_words),
            text: if own_words.chars().count() <= TEXT_CHARS_MAX { own_words.to_owned() } else { name(own_words) },
            sort,
            is_reply,
            is_ignored: traits.is_some_and(|step| step.is_ignored),
            held_until: own_row.and_then(|row| held_until(&run.diagram, arrow, row)),
        });
    }
    styles
}

/// The start of a label: all before its details. A label that begins with a detail goes by its first word.
fn name(label: &str) -> String {
    let head = label.split(['(', '{', '[', ',', ':', ';']).next().unwrap_or_default().trim();
    cut(if head.is_empty() { first_word(label) } else { head }, NAME_CHARS_MAX)
}

/// The label of a reply without the name of its request: `returns 0` of `read returns 0`.
fn without_word<'l>(label: &'l str, request: &str) -> &'l str {
    label.strip_prefix(request).and_then(|rest| rest.strip_prefix(' ')).unwrap_or(label)
}

fn first_word(label: &str) -> &str {
    let mut words = label.split(|letter: char| !letter.is_alphanumeric() && !matches!(letter, '_' | '-'));
    words.find(|word| !matches!(*word, "" | "a" | "an" | "the")).unwrap_or(label)
}

/// The last row before the end of an arrow in which a partition heals that has blocked its way.
fn held_until(diagram: &Diagram, arrow: &Arrow, ends: usize) -> Option<usize> {
    let blocking = diagram.bands.iter().filter(|band| blocks(diagram, band, arrow));
    blocking.filter_map(|band| band.to).rfind(|heals| (arrow.sent + 1..ends).contains(heals))
}

fn blocks(diagram: &Diagram, band: &Band, arrow: &Arrow) -> bool {
    if band.sides.is_empty() {
        let mut links = diagram.arrows.iter().filter(|link| link.kind == "cut" && link.sent == band.from);
        return links.any(|link| link.from == arrow.from && link.to == arrow.to);
    }
    let [from, to] = [arrow.from, arrow.to].map(|lane| band.sides.iter().position(|side| side.contains(&lane)));
    from != to
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_the_start_of_its_label() {
        let labels = [
            "charge(order=0)",
            "vote granted, term 3",
            "AppendEntries term 3, entry 1",
            "{Attack} by way of",
            "()",
            "what is the outcome?",
        ];
        assert_eq!(
            labels.map(name),
            ["charge", "vote granted", "AppendEntries term 3", "Attack", "()", "what is the outcome?"]
        );
    }
}
