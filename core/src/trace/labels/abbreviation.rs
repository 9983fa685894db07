//! Values without what is constant in the run.
//!
//! This works on JSON, as traces have their values. There a variant is an object with one capitalised member.

use rustc_hash::{FxHashMap, FxHashSet};
use serde_json::{Map, Value as Json};

use crate::system::Value;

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
    /// Whether it always names the sender, or the receiver.
    names: [bool; 2],
}

/// Abbreviates the values of one run.
#[derive(Default)]
pub(super) struct Abbreviations {
    /// By path. A path has the names of variants, so that only messages of one kind are compared.
    fields: FxHashMap<String, Field>,
    /// The names of the variants that are too long.
    long: FxHashSet<String>,
    /// Values whose abbreviation is that of another value between the same nodes.
    ambiguous: FxHashSet<Value>,
}

impl Abbreviations {
    pub(super) fn of(uses: &[Use<'_>]) -> Self {
        let (mut all, mut seen) = (Self::default(), FxHashSet::default());
        for (from, to, value) in uses {
            let json = value.to_json();
            if whole(value).chars().count() > WHOLE_CHARS_MAX {
                all.long.insert(name(&json).to_owned());
            }
            all.learn(&json, "", [from, to], seen.insert(*value));
        }
        let mut owners = FxHashMap::default();
        let is_shared = |(from, to, value): &Use<'_>| {
            let owner = owners.entry((from.to_string(), to.to_string(), all.text(value))).or_insert((*value).clone());
            (*owner != **value).then(|| [owner.clone(), (*value).clone()])
        };
        all.ambiguous = uses.iter().filter_map(is_shared).flatten().collect();
        all
    }

    fn learn(&mut self, json: &Json, path: &str, ends: [&str; 2], is_new: bool) {
        let first = || Field { first: json.clone(), count: 0, differs: false, names: [true; 2] };
        let field = self.fields.entry(path.to_owned()).or_insert_with(first);
        field.count += usize::from(is_new);
        field.differs |= field.first != *json;
        field.names = [0, 1].map(|end| field.names[end] && json.as_str() == Some(ends[end]));
        match json {
            Json::Array(items) => items.iter().for_each(|item| self.learn(item, &format!("{path}/"), ends, is_new)),
            Json::Object(members) => {
                members.iter().for_each(|(name, part)| self.learn(part, &format!("{path}/{name}"), ends, is_new));
            }
            _ => {}
        }
    }

    /// The value. If it is long, without its constant fields and without outer variants that only wrap another.
    pub(super) fn text(&self, value: &Value) -> String {
        let json = value.to_json();
        if !self.long.contains(name(&json)) || self.ambiguous.contains(value) {
            return write(&json, "", None);
        }
        let (mut inner, mut path) = (&json, String::new());
        while let Some((wrapper, payload)) = variant(inner).filter(|(_, payload)| variant(payload).is_some()) {
            (inner, path) = (payload, format!("{path}/{wrapper}"));
        }
        write(inner, &path, Some(self))
    }

    /// Whether a field says nothing: it repeats an end of its message, or is the same in several messages, or is empty
    /// in all.
    fn is_constant(&self, json: &Json, path: &str) -> bool {
        let is_empty = json.is_null() || *json == 0 || *json == false || json.as_array().is_some_and(Vec::is_empty);
        self.fields.get(path).is_some_and(|field| {
            field.names.contains(&true) || !field.differs && field.first == *json && (field.count > 1 || is_empty)
        })
    }
}

/// The whole value.
pub(super) fn whole(value: &Value) -> String {
    write(&value.to_json(), "", None)
}

/// The first of these that has at most `chars_max` characters: the whole value, the names and numbers in a record,
/// the name of its innermost variant.
pub(super) fn within(value: &Value, chars_max: usize) -> Option<String> {
    let json = value.to_json();
    let innermost = std::iter::successors(variant(&json), |(_, payload)| variant(payload)).last();
    let listed = |_| {
        let mut found = Vec::new();
        leaves(&json, &mut found);
        Some(format!("({})", found.join(", "))).filter(|_| !found.is_empty())
    };
    let texts = [Some(whole(value)), json.as_object().filter(|_| innermost.is_none()).and_then(listed)];
    texts
        .into_iter()
        .flatten()
        .find(|text| text.chars().count() <= chars_max)
        .or(innermost.map(|(name, _)| name.to_owned()))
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
    let (one, other) = (one.to_json(), other.to_json());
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

    fn texts(messages: &[(&str, Json)]) -> Vec<String> {
        let values: Vec<Value> = messages.iter().map(|(_, json)| Value::from_json(json)).collect();
        let uses: Vec<Use<'_>> = messages.iter().zip(&values).map(|((from, _), value)| (*from, "db", value)).collect();
        let abbreviations = Abbreviations::of(&uses);
        values.iter().map(|value| abbreviations.text(value)).collect()
    }

    #[test]
    fn a_long_message_keeps_its_inner_variants_and_the_fields_that_differ() {
        let request = |client: &'static str, round: u8, ask: Json| {
            let call = json!({ "client": client, "epoch": 7, "round": round });
            (client, json!({ "Store": { "Request": { "call": call, "hint": null, "ask": ask } } }))
        };
        let messages =
            [request("a", 1, json!("Get")), request("a", 2, json!("Get")), request("b", 1, json!({ "Put": 3 }))];
        let expected = [
            "Request { call.round: 1, ask: Get }",
            "Request { call.round: 2, ask: Get }",
            "Request { call.round: 1, ask: Put(3) }",
        ];
        assert_eq!(texts(&messages), expected);
    }

    #[test]
    fn a_short_message_stays_whole() {
        let vote = |term: u8| ("a", json!({ "Vote": { "term": term, "for": "a" } }));
        assert_eq!(texts(&[vote(1), vote(2)]), ["Vote { term: 1, for: a }", "Vote { term: 2, for: a }"]);
    }

    #[test]
    fn messages_that_differ_only_in_a_wrapper_stay_distinct() {
        let inner = json!({ "Entry": { "a_long_name_of_a_field": 1, "another_long_name": 2 } });
        let texts = texts(&[("a", json!({ "Ask": inner })), ("a", json!({ "Confirm": inner }))]);
        assert!(texts[0].starts_with("Ask(Entry") && texts[1].starts_with("Confirm(Entry"), "{texts:?}");
    }
}
