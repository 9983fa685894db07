//! What the splitter of records needs to know about JSON, or about another notation.

use serde::de::IgnoredAny;

/// How far a value reaches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::logs) enum Reach {
    /// It has this length.
    Whole(usize),
    /// It has an error near this offset. A value that does not end has it at the end of the text.
    Damaged(usize),
}

pub(in crate::logs) struct Notation {
    /// The first characters of the keys of a map.
    pub(in crate::logs) key_starts: &'static [char],
    /// Whether a line that begins like a comment is one, whatever follows. In a log it may be a line of plain text.
    pub(in crate::logs) has_comment_lines: bool,
    /// The map at the start of a text.
    pub(in crate::logs) map: fn(&str) -> Reach,
    /// What is at the start of a text, if it belongs to the notation and is no value.
    pub(in crate::logs) annotation: fn(&str) -> Option<Reach>,
}

pub(in crate::logs) const JSON: Notation =
    Notation { key_starts: &['"'], has_comment_lines: false, map: json_value, annotation: |_| None };

pub(in crate::logs) fn json_value(text: &str) -> Reach {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    match values.next() {
        Some(Ok(_)) => Reach::Whole(values.byte_offset()),
        Some(Err(error)) if !error.is_eof() => {
            let lines = text.split_inclusive('\n').take(error.line().saturating_sub(1));
            Reach::Damaged(lines.map(str::len).sum::<usize>() + error.column().saturating_sub(1))
        }
        Some(Err(_)) | None => Reach::Damaged(text.len()),
    }
}
