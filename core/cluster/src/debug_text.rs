//! The structure of `Debug` texts: structs, tuples, lists, maps and sets. Any other text is kept as it is.

use std::borrow::Cow;
use std::fmt::Debug;

use quorate_system::sort::Arrange;
use quorate_system::system::{Payload, Value};

/// Deeper groups are shown as text, so that no text overflows the stack.
const DEPTH_MAX: usize = 100;
/// [`abridged_value`] shows a text of this length in full. A value takes some twenty times the memory of its text.
pub const WHOLE_BYTES_MAX: usize = 1 << 16;
/// Of a longer text it shows the items, if there are at most so many, as in a struct.
const ABRIDGED_ITEMS_MAX: usize = 64;

/// A text that is a name, which may be empty, and items between brackets.
struct Group<'a> {
    /// Up to the first item: `Vote { `, `Some(`, `{`.
    start: &'a str,
    items: Vec<&'a str>,
    /// After the last item.
    end: &'a str,
}

impl<'a> Group<'a> {
    fn of(text: &'a str) -> Option<Self> {
        let mut brackets = outermost(text).filter(|(_, byte)| b"([{}])".contains(byte));
        let open = brackets.next()?;
        let close = brackets.next()?;
        if ![*b"()", *b"[]", *b"{}"].contains(&[open.1, close.1]) || close.0 + 1 != text.len() {
            return None;
        }
        let inside = &text[open.0 + 1..close.0];
        let padding =
            usize::from(open.1 == b'{' && inside.len() > 1 && inside.starts_with(' ') && inside.ends_with(' '));
        let mut rest = &inside[padding..inside.len() - padding];
        let mut items = Vec::new();
        while let Some((item, after)) = split_at(rest, b',') {
            items.push(item);
            rest = after;
        }
        items.extend(Some(rest).filter(|last| !last.is_empty() || !items.is_empty()));
        Some(Self { start: &text[..=open.0 + padding], items, end: &text[close.0 - padding..] })
    }
}

/// The brackets, commas and colons outside of quotes, with their places.
fn marks(text: &str) -> impl Iterator<Item = (usize, u8)> {
    let bytes = text.as_bytes();
    let mut at = 0;
    std::iter::from_fn(move || {
        while at < bytes.len() {
            let byte = bytes[at];
            at += 1;
            match byte {
                b'(' | b'[' | b'{' | b'}' | b']' | b')' | b',' | b':' => return Some((at - 1, byte)),
                b'"' => {
                    while at < bytes.len() && bytes[at] != b'"' {
                        at += if bytes[at] == b'\\' { 2 } else { 1 };
                    }
                    at += 1;
                }
                // A character, and not a lifetime.
                b'\'' if bytes.get(at + 1) == Some(&b'\'') => at += 2,
                _ => {}
            }
        }
        None
    })
}

/// The marks outside of brackets, and the outermost brackets.
fn outermost(text: &str) -> impl Iterator<Item = (usize, u8)> {
    let mut depth = 0_usize;
    marks(text).filter(move |(_, byte)| {
        let opens = matches!(byte, b'(' | b'[' | b'{');
        depth = (depth + usize::from(opens)).saturating_sub(usize::from(matches!(byte, b')' | b']' | b'}')));
        depth == usize::from(opens)
    })
}

/// Splits at the first outermost `separator` that a space follows.
fn split_at(text: &str, separator: u8) -> Option<(&str, &str)> {
    let (at, _) =
        outermost(text).find(|(at, byte)| *byte == separator && text.as_bytes().get(at + 1) == Some(&b' '))?;
    Some((&text[..at], &text[at + 2..]))
}

/// The text with the entries of each map and set in order, and without the fields of structs that have these names.
///
/// This runs after every step of a node. So it reads the text once, and rewrites only the groups that change.
pub fn canonical(text: &str, omitted: &[&str]) -> String {
    let mut out = String::with_capacity(text.len());
    let mut copied = 0;
    let mut item_start = 0;
    let mut open = Vec::<Open>::with_capacity(16);
    for (at, byte) in marks(text) {
        match (byte, open.last_mut()) {
            (b'(' | b'[' | b'{', _) => {
                // A struct has a space after its brace.
                let is_map_or_set = byte == b'{' && text.as_bytes().get(at + 1) != Some(&b' ');
                open.push(Open { start: out.len() + at - copied, is_map_or_set, may_change: false });
            }
            (b',', Some(group)) => group.may_change |= group.is_map_or_set,
            (b':', Some(group)) => group.may_change |= omitted.contains(&text[item_start..at].trim_start_matches(' ')),
            _ => {
                if let Some(Open { start, may_change: true, .. }) = open.pop() {
                    out += &text[copied..=at];
                    copied = at + 1;
                    if let Some(group) = rewritten(&out[start..], omitted) {
                        out.replace_range(start.., &group);
                    }
                }
            }
        }
        item_start = at + 1;
    }
    out + &text[copied..]
}

/// A bracket that is not closed yet.
struct Open {
    /// Its place in the output.
    start: usize,
    is_map_or_set: bool,
    may_change: bool,
}

/// The canonical text of a group whose items are canonical.
fn rewritten(text: &str, omitted: &[&str]) -> Option<String> {
    let mut group = Group::of(text)?;
    match group.end {
        "}" => group.items.arrange(),
        " }" => group.items.retain(|item| split_at(item, b':').is_none_or(|(field, _)| !omitted.contains(&field))),
        _ => return None,
    }
    Some([group.start, &group.items.join(", "), group.end].concat())
}

/// Whether a struct in the text ends in `..`, which stands for fields that it does not show.
pub(crate) fn hides_fields(text: &str) -> bool {
    let mut waiting = vec![text];
    while let Some(text) = waiting.pop() {
        let value = split_at(text, b':').map_or(text, |(_, value)| value);
        let Some(group) = value.contains(".. }").then(|| Group::of(value)).flatten() else { continue };
        if group.items.last() == Some(&"..") {
            return true;
        }
        waiting.extend(group.items);
    }
    false
}

/// The value that a `Debug` text shows, for reports.
pub fn debug_value(text: &str) -> Value {
    value_at_depth(text, 0)
}

/// The `Debug` text, with hash sets and hash maps in order.
pub fn text_of(value: &dyn Debug) -> String {
    canonical(&format!("{value:?}"), &[])
}

/// The [text](text_of) of a value as plain data.
pub fn value_of(value: &dyn Debug) -> Value {
    debug_value(&text_of(value))
}

/// Like [`debug_value`], with a size and a checksum in the place of each very long list, map or string.
pub fn abridged_value(text: &str) -> Value {
    debug_value(&abridged(text, 0))
}

fn abridged(text: &str, depth: usize) -> Cow<'_, str> {
    if text.len() <= WHOLE_BYTES_MAX {
        return text.into();
    }
    if let Some((key, value)) = split_at(text, b':').filter(|_| (1..DEPTH_MAX).contains(&depth)) {
        return format!("{}: {}", abridged(key, depth + 1), abridged(value, depth + 1)).into();
    }

    let size = match Group::of(text) {
        Some(Group { start, items, end }) if items.len() <= ABRIDGED_ITEMS_MAX && depth < DEPTH_MAX => {
            let items = Vec::from_iter(items.iter().map(|item| abridged(item, depth + 1)));
            return [start, &items.join(", "), end].concat().into();
        }
        Some(group) => format!("{} items", group.items.len()),
        None => format!("{} bytes", text.len()),
    };
    format!("<{size} with checksum {:08x}>", crc32fast::hash(text.as_bytes())).into()
}

fn value_at_depth(text: &str, depth: usize) -> Value {
    let Some(group) = Group::of(text).filter(|_| depth < DEPTH_MAX) else { return scalar(text) };
    let value = |text: &str| value_at_depth(text, depth + 1);
    let values = || group.items.iter().map(|item| value(item)).collect::<Vec<_>>();
    let entries = || group.items.iter().filter(|item| **item != "..").map(|item| split_at(item, b':'));
    let name = group.start.trim_end_matches(['(', '[', '{', ' ']).to_owned();
    match (name.as_str(), group.end, &group.items[..]) {
        (_, " }" | "}", _) if entries().any(|entry| entry.is_none()) && name.is_empty() => Value::Seq(values()),
        ("", " }" | "}", _) => Value::Map(entries().flatten().map(|(key, item)| (value(key), value(item))).collect()),
        (_, " }", _) if entries().all(|entry| entry.is_some()) => {
            let fields = entries().flatten().map(|(field, item)| (field.to_owned(), value(item)));
            Value::Variant { name, payload: Payload::Fields(fields.collect()) }
        }
        ("", "]", _) => Value::Seq(values()),
        ("", _, []) => Value::Unit,
        ("", ..) => Value::Tuple(values()),
        ("Some", ")", [item]) if *item != "None" => value(item),
        ("Id", ")", [item]) if item.parse::<usize>().is_ok() => item.parse().map_or(Value::None, Value::Node),
        (_, ")", [_, ..]) => Value::Variant { name, payload: Payload::Values(values()) },
        _ => Value::Text(text.to_owned()),
    }
}

fn scalar(text: &str) -> Value {
    let plain_string = text.strip_circumfix('"', '"').filter(|text| !text.contains('\\'));
    match (text, text.parse(), text.parse()) {
        ("None" | "none", ..) => Value::None,
        (_, Ok(number), _) => Value::Int(number),
        (_, _, Ok(flag)) => Value::Bool(flag),
        _ => Value::Text(plain_string.unwrap_or(text).to_owned()),
    }
}
