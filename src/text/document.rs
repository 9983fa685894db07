//! JSON documents as text.

use serde::Serialize;

/// Indented JSON with a final newline.
pub(crate) fn text(document: &impl Serialize) -> String {
    let mut text = serde_json::to_string_pretty(document).expect("reports are made of words, numbers and lists");
    text.push('\n');
    text
}
