//! Values without what is constant in the run.
//!
//! This works on JSON, as traces have their values. There a variant is an object with one capitalised member.

use quorate_system::system::Value;
use rustc_hash::{FxHashMap, FxHashSet};
use serde_json::{Map, Value as Json};

/// Values of one variant are abbreviated if one of them has more characters than this.
const WHOLE_CHARS_MAX: usize = 40;

/// A value of a run with its sender and receiver. A timer or a choice has its node as both.
pub(super) type Use<'a> = (&'a str, &'a str, &'a Value);

/// What the values of a run have at one path.
struct Field {
    /// The first value.
    first: Json,
    count: usize,
    differs: bool,
}

/// Abbreviates the values of one run.
#[derive(Default)]
pub(super) struct Abbreviations {
    /// By path. A path has the names of variants, so that only messages of one kind are compared.
    fields: FxHashMap<String, Field>,
    /// The names of the variants that are too long.
    long: FxHashSet<String>,
}

impl Abbreviations {
    pub(super) fn of<'a>(values: impl Iterator<Item = &'a Value>) -> Self {
        let mut all = Self::default();
        for value in values.collect::<FxHashSet<_>>() {
            let json = value.to_json();
            if whole(value).chars().count() > WHOLE_CHARS_MAX {
                all.long.insert(name(&json).to_owned());
            }
            all.learn(&json, "");
        }
        all
    }

    fn learn(&mut self, json: &Json, path: &str) {
        let entry = self.fields.entry(path.to_owned());
        let field = entry.or_insert_with(|| Field { first: json.clone(), count: 0, differs: false });
        field.count += 1;
        field.differs |= field.first != *json;

        match json {
            Json::Array(items) => items.iter().for_each(|item| self.learn(item, &format!("{path}/"))),
            Json::Object(members) => {
                members.iter().for_each(|(name, part)| self.learn(part, &format!("{path}/{name}")));
            }
            _ => {}
        }
    }

    /// The value, without its constant fields if it is long. Every variant stays: `Commit` may be all that a reader
    /// needs of `Commit(Transaction { .. })`.
    pub(super) fn text(&self, value: &Value) -> String {
        let json = value.to_json();
        write(&json, "", self.long.contains(name(&json)).then_some(self))
    }

    /// Whether a field says nothing: it is the same in several messages, or is empty in all.
    fn is_constant(&self, json: &Json, path: &str) -> bool {
        let is_empty = json.is_null() || *json == 0 || *json == false || json.as_array().is_some_and(Vec::is_empty);
        self.fields
            .get(path)
            .is_some_and(|field| !field.differs && field.first == *json && (field.count > 1 || is_empty))
    }
}

/// The whole value.
pub(super) fn whole(value: &Value) -> String {
    write(&value.to_json(), "", None)
}

/// The whole value if it has at most `chars_max` characters. Otherwise the names of its variants, such as
/// `Commit(Transaction)`, or the names and numbers in a record if these fit.
pub(super) fn within(value: &Value, chars_max: usize) -> Option<String> {
    let text = whole(value);
    if text.chars().count() <= chars_max {
        return Some(text);
    }

    let json = value.to_json();
    if let Some(names) = variant_names(&json) {
        return Some(names);
    }

    let mut found = Vec::new();
    leaves(&json, &mut found);
    let listed = format!("({})", found.join(", "));
    (json.is_object() && !found.is_empty() && listed.chars().count() <= chars_max).then_some(listed)
}

/// Nested variants without their fields. `None` for any other value.
fn variant_names(json: &Json) -> Option<String> {
    let (name, payload) = variant(json)?;
    Some(variant_names(payload).map_or_else(|| name.to_owned(), |inner| format!("{name}({inner})")))
}

/// Whether a text is a printable character in single quotes, as `Debug` writes it. It needs no further quotes.
fn is_quoted_character(text: &str) -> bool {
    let inside = text.strip_circumfix('\'', '\'');
    inside.is_some_and(|inside| {
        (inside.chars().count() == 1 || inside.starts_with('\\')) && !inside.contains(char::is_control)
    })
}

fn leaves(json: &Json, found: &mut Vec<String>) {
    match json {
        Json::Array(items) => items.iter().for_each(|item| leaves(item, found)),
        Json::Object(members) => members.values().for_each(|part| leaves(part, found)),
        Json::String(_) | Json::Number(_) => found.push(write(json, "", None)),
        Json::Null | Json::Bool(_) => {}
    }
}

/// Two values without the variants that wrap both. A number keeps its wrapper, which names it.
pub(super) fn unwrapped(one: &Value, other: &Value) -> [Value; 2] {
    let one = one.to_json();
    let other = other.to_json();
    let mut pair = [&one, &other];
    while let [Some((outer, one)), Some((name, other))] = pair.map(variant)
        && outer == name
        && !one.is_number()
    {
        pair = [one, other];
    }
    pair.map(Value::from_json)
}

fn variant(json: &Json) -> Option<(&str, &Json)> {
    let (name, payload) = json.as_object().filter(|members| members.len() == 1)?.iter().next()?;
    name.starts_with(char::is_uppercase).then_some((name, payload))
}

fn name(json: &Json) -> &str {
    variant(json).map_or("", |(name, _)| name)
}

/// In the notation of [`Value`]. With `short`, without constant fields.
fn write(json: &Json, path: &str, short: Option<&Abbreviations>) -> String {
    let list = |items: &[Json], path: &str| {
        items.iter().map(|item| write(item, &format!("{path}/"), short)).collect::<Vec<_>>().join(", ")
    };
    let Some((name, payload)) = variant(json) else {
        return match json {
            Json::Array(items) => format!("[{}]", list(items, path)),
            Json::Object(members) => format!("{{{}}}", fields(members, path, short).join(", ")),
            Json::String(text) if is_quoted_character(text) => text.clone(),
            simple => Value::from_json(simple).to_string(),
        };
    };
    let path = format!("{path}/{name}");
    match payload {
        Json::Object(members) if variant(payload).is_none() => match fields(members, &path, short).join(", ") {
            fields if fields.is_empty() => name.to_owned(),
            fields => format!("{name} {{ {fields} }}"),
        },
        Json::Array(items) if items.len() > 1 => format!("{name}({})", list(items, &path)),
        _ => format!("{name}({})", write(payload, &path, short)),
    }
}

fn fields(members: &Map<String, Json>, path: &str, short: Option<&Abbreviations>) -> Vec<String> {
    let field = |(name, part): (&String, &Json)| {
        let path = format!("{path}/{name}");
        if short.is_some_and(|short| short.is_constant(part, &path)) {
            return None;
        }
        let record = part.as_object().filter(|_| short.is_some() && variant(part).is_none());
        match record.map(|record| fields(record, &path, short)).as_deref() {
            Some([]) => None,
            Some([only]) => Some(format!("{name}.{only}")),
            _ => Some(format!("{name}: {}", write(part, &path, short))),
        }
    };
    members.iter().filter_map(field).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn texts(messages: &[Json]) -> Vec<String> {
        let values: Vec<Value> = messages.iter().map(Value::from_json).collect();
        let abbreviations = Abbreviations::of(values.iter());
        values.iter().map(|value| abbreviations.text(value)).collect()
    }

    #[test]
    fn a_long_message_keeps_its_variants_and_the_fields_that_differ() {
        let messages = [(1, json!("Get")), (2, json!({ "Put": 3 }))].map(|(round, ask)| {
            json!({ "Store": { "Request": { "call": { "epoch": 7, "round": round }, "hint": null, "ask": ask } } })
        });
        let expected = ["Store(Request { call.round: 1, ask: Get })", "Store(Request { call.round: 2, ask: Put(3) })"];
        assert_eq!(texts(&messages), expected);
    }

    #[test]
    fn a_short_message_stays_whole() {
        let votes = [1, 2].map(|term| json!({ "Vote": { "term": term, "for": "a" } }));
        assert_eq!(texts(&votes), ["Vote { term: 1, for: a }", "Vote { term: 2, for: a }"]);
    }

    #[test]
    fn the_shortest_form_of_a_value_keeps_its_outer_variant() {
        let value = Value::from_json(&json!({ "Commit": { "Transaction": { "sequence": 1 } } }));
        assert_eq!(within(&value, 22).unwrap(), "Commit(Transaction)");
    }
}
