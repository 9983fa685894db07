//! What a step records in the history, such as a commit.
//!
//! Most of that is the bookkeeping of properties, and repeats what the nodes do. A run shows only the decisive records.

use super::abbreviation::{whole, within};
use super::effects::Ranking;
use crate::model::Call;
use crate::system::{Difference, Segment, Value};
use crate::trace::Written;

/// A record is often the point of a run, so it gets more room than another effect.
const VALUE_CHARS_MAX: usize = 48;
/// The changes of one step that are named.
const CHANGES_MAX: usize = 2;

/// The changes of the history in one step that a reader needs.
pub(super) struct Record {
    pub(super) text: String,
    /// Whether the finding is known to depend on it.
    pub(super) is_decisive: bool,
}

impl Record {
    /// `all` has the changes of the history by step. `is_finding` is whether the run ends with this step, because of it.
    ///
    /// Where the model does not declare what the finding reads, such a step shows the fields that no earlier one
    /// changes. So does a step that is the only one to record anything.
    pub(super) fn of(all: &[Vec<Difference>], step_ix: usize, is_finding: bool, ranking: &Ranking) -> Option<Self> {
        let decides = |change: &Difference| {
            change.path.outer_fields().last().is_some_and(|field| ranking.deviating.contains(field))
                || ranking.read.iter().any(|read| change.path.outer_fields().next() == Some(read))
        };
        let is_news = |change: &Difference| {
            let is_same_field = |earlier: &Difference| earlier.path.outer_fields().eq(change.path.outer_fields());
            change.after.is_some() && !all[..step_ix].iter().flatten().any(is_same_field)
        };
        let mut changes = Vec::from_iter(all[step_ix].iter().filter(|change| decides(change)));
        let is_decisive = !changes.is_empty();
        let is_alone = || all.iter().filter(|changes| !changes.is_empty()).nth(1).is_none();
        if !is_decisive && ranking.read.is_empty() && (is_finding || is_alone()) {
            changes.extend(all[step_ix].iter().filter(|change| is_news(change)));
        }
        let mut parts = Vec::from_iter(changes.iter().take(CHANGES_MAX).map(|change| words(change)));
        parts.extend((changes.len() > CHANGES_MAX).then(|| format!("and {} more", changes.len() - CHANGES_MAX)));
        (!parts.is_empty()).then(|| Self { text: format!("records {}", parts.join(", ")), is_decisive })
    }

    /// The calls that begin or return between two [displayed](crate::system::words::for_display) histories.
    pub(super) fn of_calls(before: &Value, after: &Value) -> Option<Self> {
        let known = calls(before);
        let new = calls(after).into_iter().filter(|call| !known.contains(call));
        let parts = Vec::from_iter(new.map(|(.., call)| match &call.answer {
            Some(answer) => format!("{} returns {}", whole(&call.operation), whole(answer)),
            None => format!("calls {}", whole(&call.operation)),
        }));
        (!parts.is_empty()).then(|| Self { text: parts.join(", "), is_decisive: false })
    }
}

/// The calls in a [displayed](crate::system::words::for_display) history, each after its client and its turn.
pub fn calls(history: &Value) -> Vec<(&Value, usize, Call<Value, Value>)> {
    let mut found = Vec::new();
    match history {
        Value::Record { fields, .. } => found.extend(fields.iter().flat_map(|(_, field)| calls(field))),
        Value::Map(entries) => {
            for (client, own) in entries {
                let Value::Seq(own) = own else { continue };
                found.extend(own.iter().enumerate().filter_map(|(turn, it)| Some((client, turn, Call::of_shown(it)?))));
            }
        }
        _ => {}
    }
    found
}

fn words(change: &Difference) -> String {
    let path = change.path.shortened();
    let place = path.to_string();
    let list = path.split_last().and_then(|(list, last)| matches!(last, Segment::Index(_)).then(|| list.to_string()));
    let value = change.after.as_ref().or(change.before.as_ref());
    let value = value.and_then(|value| within(&value.clone().written(), VALUE_CHARS_MAX));
    let value = value.as_deref().unwrap_or(if list.is_some() { "an entry" } else { "a new value" });
    match (&change.before, &change.after, list.as_deref()) {
        (_, None, Some("")) => format!("the removal of {value}"),
        (_, None, Some(list)) => format!("the removal of {value} from {list}"),
        (_, None, None) => format!("the removal of {place}"),
        (None, _, Some("")) => value.to_owned(),
        (None, _, Some(list)) => format!("{value} in {list}"),
        _ if place.is_empty() => value.to_owned(),
        _ => format!("{place} = {value}"),
    }
}
