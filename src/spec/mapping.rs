//! Reads the mapping of a log from TOML.

use quorate_core::logs::mapping::{Assignment, Condition, Expression, Key, Mapping, Rule, Sentence};
use quorate_core::logs::{Event, FieldPath};
use serde_json::Value as Json;

use super::reader::{Form, Node, Reader, Words};
use super::{Mistakes, Source};

const MAPPING_KEYS: &[&str] = &["complete", "unlogged", "time_unit", "names", "new_nodes", "rule"];
const RULE_KEYS: &[&str] = &[
    "when", "previous", "skip", "optional", "node", "time", "event", "from", "to", "message", "timer", "choice",
    "fields", "before", "state", "saved", "timers", "choices",
];
const UNITS_NS: &Words<u32> = &[("s", 1_000_000_000), ("ms", 1_000_000), ("us", 1_000), ("ns", 1)];

/// Reads the mapping of a log.
///
/// # Errors
/// Everything that is wrong with it.
pub fn read_mapping(source: Source) -> Result<Mapping, Mistakes> {
    let (mut reader, root) = Reader::new(source)?;
    let mapping = mapping(&mut reader, &root);
    reader.finish(mapping)
}

fn mapping(reader: &mut Reader, root: &Node) -> Option<Mapping> {
    let section = reader.section(root, MAPPING_KEYS)?;
    let [complete, unlogged, rules] =
        ["complete", "unlogged", "rule"].map(|key| section.get(key).map_or(&[][..], |node| reader.list(node)).iter());
    let names = section.get("names").and_then(|node| reader.open_section(node)).map_or(&[][..], |names| names.entries);
    Some(Mapping {
        names: names.iter().filter_map(|name| Some((name.key.clone(), reader.text(&name.node)?.to_owned()))).collect(),
        complete: complete.filter_map(|node| reader.word(node, "event", Event::SPECIFIC)).collect(),
        unlogged: unlogged.filter_map(|node| reader.text(node).map(str::to_owned)).collect(),
        time_unit_ns: section.get("time_unit").and_then(|node| reader.word(node, "unit", UNITS_NS)),
        takes_new_nodes: section.get("new_nodes").and_then(|node| reader.flag(node)).unwrap_or_default(),
        rules: rules.filter_map(|node| rule(reader, node)).collect(),
    })
}

fn rule(reader: &mut Reader, node: &Node) -> Option<Rule> {
    let section = reader.section(node, RULE_KEYS)?;
    let [when, previous] =
        ["when", "previous"].map(|key| section.get(key).and_then(|node| conditions(reader, node)).unwrap_or_default());
    let [skip, is_optional] =
        ["skip", "optional"].map(|key| section.get(key).and_then(|node| reader.flag(node)).unwrap_or_default());
    let mut assignments = Vec::new();
    for (word, key) in Key::WORDS {
        let Some(node) = section.get(word) else { continue };
        if matches!(key, Key::Node | Key::Time | Key::Event | Key::From | Key::To) && reader.text(node).is_none() {
            continue;
        }
        for (path, leaf) in leaves(reader, node, FieldPath::default()) {
            let value = match &leaf.form {
                Form::Text(text) if text.starts_with('$') => {
                    Expression::Field(joined(reader, leaf, &FieldPath::default(), &text[1..]))
                }
                Form::Text(text) if key == Key::Event && !Event::WORDS.iter().any(|(word, _)| word == text) => {
                    reader.unknown(&leaf.span, "event", text, Event::WORDS.map(|(word, _)| word));
                    continue;
                }
                _ => Expression::Literal(literal(reader, leaf)),
            };
            assignments.push(Assignment { key, path, value });
        }
    }
    Some(Rule { line: reader.line_of(&node.span), when, previous, skip, is_optional, assignments })
}

fn conditions(reader: &mut Reader, node: &Node) -> Option<Vec<Condition>> {
    reader.open_section(node)?;
    let leaves = leaves(reader, node, FieldPath::default());
    let condition = |(field, leaf)| {
        let values = match literal(reader, leaf) {
            Json::Array(values) => values,
            value => vec![value],
        };
        Condition {
            field,
            sentences: values.iter().filter_map(|value| Sentence::parse(value.as_str()?)).collect(),
            values,
        }
    };
    Some(leaves.into_iter().map(condition).collect())
}

/// The values in nested tables, with their paths.
fn leaves<'n>(reader: &mut Reader, node: &'n Node, path: FieldPath) -> Vec<(FieldPath, &'n Node)> {
    let Form::Section(entries) = &node.form else { return vec![(path, node)] };
    let mut all = Vec::new();
    for entry in entries {
        let path = joined(reader, &entry.node, &path, &entry.key);
        all.extend(leaves(reader, &entry.node, path));
    }
    all
}

fn joined(reader: &mut Reader, node: &Node, path: &FieldPath, keys: &str) -> FieldPath {
    path.join_within_limit(keys).unwrap_or_else(|problem| {
        reader.wrong(&node.span, problem.to_string(), "");
        path.clone()
    })
}

fn literal(reader: &mut Reader, node: &Node) -> Json {
    match &node.form {
        Form::Text(text) if text.starts_with('$') => {
            reader.wrong(&node.span, "a field of the line cannot be used in a list or a condition", "expected a value");
            Json::Null
        }
        Form::Text(text) => text.as_str().into(),
        Form::Whole(number) => (*number).into(),
        Form::Flag(flag) => (*flag).into(),
        Form::List(nodes) => nodes.iter().map(|node| literal(reader, node)).collect(),
        Form::Section(entries) => entries.iter().map(|entry| (&entry.key, literal(reader, &entry.node))).collect(),
        Form::Other(_) => {
            reader.wrong_type(node, "a string, a whole number, true, false or a list");
            Json::Null
        }
    }
}
