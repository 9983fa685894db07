//! JSON documents: their text, and the indices in them.

use serde::Serialize;
use serde_json::Value as Json;

/// Indented JSON with a final newline.
pub(crate) fn text(document: &impl Serialize) -> String {
    let mut text = serde_json::to_string_pretty(document).expect("reports are made of words, numbers and lists");
    text.push('\n');
    text
}

/// Adds `offset` to the index at a path of member names. A list on that path stands for each of its items.
pub(crate) fn shift_indices(value: &mut Json, path: &[&str], offset: usize) {
    match (value, path) {
        (Json::Array(items), _) => items.iter_mut().for_each(|item| shift_indices(item, path, offset)),
        (Json::Object(members), [name, rest @ ..]) => {
            if let Some(member) = members.get_mut(*name) {
                shift_indices(member, rest, offset);
            }
        }
        (Json::Number(index), []) => *index = (index.as_u64().unwrap_or(0) + offset as u64).into(),
        _ => {}
    }
}
