//! How does a [`Value`] read in a report?
//!
//! As one compact line, close to Rust's own notation, with quotes only around ambiguous strings:
//!
//! ```text
//! Promise { ballot: (1, proposer0), accepted: none, log: [a, "b c", "12"] }
//! ```
//!
//! The *alternate form*, `{:#}`, also shows the field `await`: `Get { key: a, await: 1 }` is otherwise
//! `Get { key: a }`. That form reaches the members of lists, tuples and nameless records, and the values of a variant
//! by position. It does not reach into a map or a named field. Trace codes hash it, so this must not change.

use std::fmt;

use super::{Payload, Value};

/// The field of a request or an answer that names its call. Only the alternate form shows it.
pub const CALL_TAG: &str = "await";

/// `{:#}` also shows the field `await`, with which a model in Python matches an answer to its call.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unit => f.write_str("()"),
            Self::None => f.write_str("none"),
            Self::Bool(flag) => write!(f, "{flag}"),
            Self::Int(number) => write!(f, "{number}"),
            Self::Text(text) => write_text(f, text),
            Self::Node(ix) => write!(f, "Id({ix})"),
            Self::Name(name) => f.write_str(name),
            Self::Seq(members) => write_list(f, ["[", "]"], members, Self::fmt),
            Self::Tuple(members) => write_list(f, ["(", ")"], members, Self::fmt),
            Self::Map(entries) => write_list(f, ["{", "}"], entries, |(key, value), f| write!(f, "{key}: {value}")),
            Self::Record { name, fields } if name.is_empty() => write_nameless_record(f, fields),
            Self::Record { name, fields } => write_named_fields(f, name, fields),
            Self::Variant { name, payload: Payload::Empty } => f.write_str(name),
            Self::Variant { name, payload: Payload::Values(values) } => {
                f.write_str(name)?;
                write_list(f, ["(", ")"], values, Self::fmt)
            }
            Self::Variant { name, payload: Payload::Fields(fields) } => write_named_fields(f, name, fields),
        }
    }
}

/// Writes a plain word as it is, and any other text in quotes, with its control characters escaped.
fn write_text(f: &mut fmt::Formatter<'_>, text: &str) -> fmt::Result {
    if is_plain_word(text) { f.write_str(text) } else { write!(f, "{text:?}") }
}

/// Whether `text` needs no quotes: it looks like a word, and not like an integer, a boolean or `none`. Floats are
/// texts, so `1.5` counts as a word.
fn is_plain_word(text: &str) -> bool {
    text.starts_with(char::is_alphanumeric)
        && text.chars().all(|c| c.is_alphanumeric() || matches!(c, '_' | '-' | '.'))
        && text.chars().any(|c| !c.is_ascii_digit())
        && !matches!(text, "none" | "true" | "false")
}

/// Writes `Name { field: value }`, or only the name if there is no field to show. The field [`CALL_TAG`] is shown only
/// in the alternate form.
fn write_named_fields(f: &mut fmt::Formatter<'_>, name: &str, fields: &[(String, Value)]) -> fmt::Result {
    f.write_str(name)?;

    let shown: Vec<_> = fields.iter().filter(|(field, _)| f.alternate() || field != CALL_TAG).collect();
    if shown.is_empty() {
        return Ok(());
    }
    write_list(f, [" { ", " }"], &shown, |(field, value), f| write!(f, "{field}: {value}"))
}

/// Writes a record that was read from JSON. It looks like a map, because the JSON object may have come from one.
fn write_nameless_record(f: &mut fmt::Formatter<'_>, fields: &[(String, Value)]) -> fmt::Result {
    write_list(f, ["{", "}"], fields, |(key, value), f| {
        write_text(f, key)?;
        f.write_str(": ")?;
        fmt::Display::fmt(value, f)
    })
}

/// Writes items between brackets, separated by commas.
fn write_list<T>(
    f: &mut fmt::Formatter<'_>,
    [open, close]: [&str; 2],
    items: &[T],
    write_item: fn(&T, &mut fmt::Formatter<'_>) -> fmt::Result,
) -> fmt::Result {
    f.write_str(open)?;
    for (ix, item) in items.iter().enumerate() {
        if ix > 0 {
            f.write_str(", ")?;
        }
        write_item(item, f)?;
    }
    f.write_str(close)
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use serde::Serialize;

    use super::*;

    #[derive(Serialize)]
    enum Message {
        Promise { ballot: &'static str, accepted: Option<u8> },
        Put(u8),
        Move(u8, i8),
        Nothing {},
    }

    #[test]
    fn every_shape_has_its_notation() {
        let promise = Message::Promise { ballot: "1.0", accepted: None };
        for (value, expected) in [
            (Value::of(&promise), "Promise { ballot: 1.0, accepted: none }"),
            (Value::of(&Message::Put(3)), "Put(3)"),
            (Value::of(&Message::Move(3, -1)), "Move(3, -1)"),
            (Value::of(&Message::Nothing {}), "Nothing"),
            (Value::of(&BTreeSet::from(["b", "a"])), "[a, b]"),
            (Value::of(&BTreeMap::from([(1, "a"), (2, "b c")])), "{1: a, 2: \"b c\"}"),
            (Value::of(&(true, (), Vec::<u8>::new(), BTreeMap::<u8, u8>::new())), "(true, (), [], {})"),
        ] {
            assert_eq!(value.to_string(), expected);
        }
    }

    #[test]
    fn a_text_that_could_be_something_else_is_quoted() {
        for bare in ["a", "x1", "1.5", "log-entry", "überlauf", "2pc"] {
            assert_eq!(Value::of(bare).to_string(), bare);
        }
        for quoted in ["", " ", "12", "none", "true", "a b", "-x", "a,b", "\"", "\u{1b}[31m", "new\nline"] {
            assert_eq!(Value::of(quoted).to_string(), format!("{quoted:?}"));
        }
    }
}
