//! How does a reader distinguish two messages of a run that have the same label?
//!
//! Such *namesakes* get the fields in which they differ. Suppose that a model labels each `Ack` as `ok`:
//!
//! | message | label |
//! |---|---|
//! | `Ack { term: 2, index: 1 }` | `ok (index: 1)` |
//! | `Ack { term: 2, index: 2 }` | `ok (index: 2)` |

use indexmap::IndexSet;
use quorate_system::system::{Difference, Value, difference};

use super::abbreviation::{whole, within};
use super::effects::VALUE_CHARS_MAX;

/// For each of these distinct values, a text that no other one has.
pub(super) fn distinctions(namesakes: &[&Value]) -> Vec<String> {
    let short: IndexSet<String> = namesakes.iter().map(|value| differing_fields(value, namesakes)).collect();
    if short.len() == namesakes.len() {
        return short.into_iter().collect();
    }
    namesakes.iter().copied().map(whole).collect()
}

/// The first field in which a value differs from each of its namesakes.
fn differing_fields(value: &Value, namesakes: &[&Value]) -> String {
    let firsts = namesakes.iter().filter_map(|other| difference(other, value).into_iter().next());
    let fields: IndexSet<String> = firsts.map(|first| field_text(&first)).collect();
    Vec::from_iter(fields).join(", ")
}

fn field_text(Difference { path, after, .. }: &Difference) -> String {
    let place = path.shortened().to_string();
    let Some(value) = after else { return format!("no {place}") };

    let text = within(value, VALUE_CHARS_MAX).unwrap_or_else(|| whole(value));
    if place.is_empty() { text } else { format!("{place}: {text}") }
}
