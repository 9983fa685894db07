//! What a step records in the history, such as a commit.
//!
//! A run shows the records that its property reads, and those that a deviation changes.
//!
//! A history with fields usually serves several properties, and most of it repeats what the nodes do. So a step that the
//! model has labelled shows only the fields that the property names, or that the finding is the first to change.

use quorate_cluster::model::Call;
use quorate_system::system::{Difference, Segment, Value};

use super::abbreviation::{whole, within};
use super::effects::{READ_CHARS_MAX, Ranking};
use super::tester::is_call_of_tester;
use crate::trace::Written;

/// The room for a value of such a field.
const BRIEF_CHARS_MAX: usize = 48;
/// The changes of one step that are named.
const CHANGES_MAX: usize = 2;

/// The changes of the history in one step that a reader needs.
pub(super) struct Record {
    pub(super) text: String,
    /// Whether the finding is known to depend on it.
    pub(super) is_decisive: bool,
}

/// Which changes a step shows if none is known to be decisive.
#[derive(Clone, Copy)]
pub(super) enum Scope {
    Nothing,
    /// Of a history with fields, only the news of the step with which the run ends in its finding.
    Brief {
        is_finding: bool,
    },
    All,
}

impl Record {
    /// The record of a step. It has the decisive changes, or else those in `scope`. `all` has the changes by step.
    pub(super) fn of(all: &[Vec<Difference>], step_ix: usize, scope: Scope, ranking: &Ranking) -> Option<Self> {
        let mut changes = Vec::from_iter(all[step_ix].iter().filter(|change| is_decisive(change, ranking)));
        let is_decisive = !changes.is_empty();
        if !is_decisive {
            changes.extend(all[step_ix].iter().filter(|change| match scope {
                Scope::Nothing => false,
                Scope::Brief { is_finding } if is_in_field(change) => is_finding && is_news(change, &all[..step_ix]),
                Scope::Brief { .. } | Scope::All => !is_call_of_tester(change),
            }));
        }

        let mut parts = Vec::from_iter(changes.iter().take(CHANGES_MAX).map(|change| {
            let is_brief = !is_named(change, ranking) && matches!(scope, Scope::Brief { .. }) && is_in_field(change);
            words(change, if is_brief { BRIEF_CHARS_MAX } else { READ_CHARS_MAX })
        }));
        parts.extend((changes.len() > CHANGES_MAX).then(|| format!("and {} more", changes.len() - CHANGES_MAX)));
        (!parts.is_empty()).then(|| Self { text: format!("records {}", parts.join(", ")), is_decisive })
    }

    /// The calls that begin or return between two [displayed](quorate_system::system::words::for_display) histories.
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

fn is_in_field(change: &Difference) -> bool {
    change.path.outer_fields().next().is_some()
}

/// Whether a change adds to a field that none of the `earlier` steps has changed, such as a list of offences.
fn is_news(change: &Difference, earlier: &[Vec<Difference>]) -> bool {
    change.after.is_some() && !earlier.iter().flatten().any(|it| it.path.outer_fields().eq(change.path.outer_fields()))
}

/// Whether a deviation changes this field of the history, or the model names it as one that the finding has read.
fn is_decisive(change: &Difference, ranking: &Ranking) -> bool {
    change.path.outer_fields().last().is_some_and(|field| ranking.deviating.contains(field))
        || is_named(change, ranking)
}

fn is_named(change: &Difference, ranking: &Ranking) -> bool {
    ranking.reads.named.iter().any(|read| change.path.outer_fields().next() == Some(read))
}

/// The calls in a [displayed](quorate_system::system::words::for_display) history, each after its client and its turn.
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

fn words(change: &Difference, chars_max: usize) -> String {
    let path = change.path.shortened();
    let place = path.to_string();
    let list = path.split_last().and_then(|(list, last)| matches!(last, Segment::Index(_)).then(|| list.to_string()));
    let value = change.after.as_ref().or(change.before.as_ref());
    let value = value.and_then(|value| within(&value.clone().written(), chars_max));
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
