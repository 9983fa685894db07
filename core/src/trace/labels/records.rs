//! What a step records in the history, such as a commit.

use super::abbreviation::{whole, within};
use super::effects::{Ranking, field, place};
use crate::model::Call;
use crate::system::Value;
use crate::trace::{Change, Part, Step};

/// A record is often the point of a run, so it gets more room than another effect.
const VALUE_CHARS_MAX: usize = 48;
/// The changes of one step that are named.
const CHANGES_MAX: usize = 2;

/// The changes of the history in one step.
pub(super) struct Record {
    pub(super) text: String,
    /// Whether the finding is known to depend on it.
    pub(super) is_decisive: bool,
}

impl Record {
    pub(super) fn of(step: &Step, ranking: &Ranking) -> Option<Self> {
        let decides = |change: &&Change| {
            ranking.deviating.contains(field(change))
                || ranking.read.iter().any(|read| change.path.split(['.', '[']).next() == Some(read))
        };
        let mut changes = Vec::from_iter(step.changes.iter().filter(|change| change.part == Part::History));
        let is_decisive = changes.iter().any(decides);
        // An observer mostly removes what it no longer needs.
        changes.retain(|change| if is_decisive { decides(change) } else { change.after.is_some() });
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

fn words(change: &Change) -> String {
    let place = place(change);
    let value = change.after.as_ref().or(change.before.as_ref()).and_then(|value| within(value, VALUE_CHARS_MAX));
    let list = place.strip_suffix(']').and_then(|rest| rest.rsplit_once('['));
    let list = list.filter(|(_, index)| index.parse::<usize>().is_ok()).map(|(list, _)| list);
    let value = value.as_deref().unwrap_or(if list.is_some() { "an entry" } else { "a new value" });
    match (&change.before, &change.after, list) {
        (_, None, Some("")) => format!("the removal of {value}"),
        (_, None, Some(list)) => format!("the removal of {value} from {list}"),
        (_, None, None) => format!("the removal of {place}"),
        (None, _, Some("")) => value.to_owned(),
        (None, _, Some(list)) => format!("{value} in {list}"),
        _ if place.is_empty() => value.to_owned(),
        _ => format!("{place} = {value}"),
    }
}
