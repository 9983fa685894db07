//! What a check expects of each property.

use indexmap::IndexMap;
use quorate_core::cluster::HANDLERS_BEHAVE;
use quorate_core::engine::Method;
use quorate_core::system::{PropertyCard, PropertyKind, ShowsIn, StepKind};

use super::names::Names;
use super::reader::{Entry, Form, Node, Reader, quoted};
use super::{Expected, named as meant};

const WILDCARD: &str = "*";
const BOUND_KEYS: &[&str] = &["at_most_steps", "shape"];
const VERDICTS: [(&str, Expected); 5] = [
    ("holds", Expected::Holds),
    ("violated", Expected::Violated { at_most_steps: None }),
    ("reachable", Expected::Reachable),
    ("unreachable", Expected::Unreachable),
    ("undecided", Expected::Undecided),
];

/// Reads the expected verdicts of a check by `method`, by property name.
pub(super) fn read(
    reader: &mut Reader,
    node: Option<&Node>,
    names: Option<&Names<'_>>,
    method: Option<Method>,
) -> IndexMap<String, Expected> {
    let Some(names) = names else {
        // Without a protocol, only the verdicts can be validated.
        let section = node.and_then(|node| reader.open_section(node));
        for entry in section.iter().flat_map(|section| section.entries) {
            verdict(reader, &entry.node);
        }
        return IndexMap::new();
    };
    let properties = &names.properties;
    let mut named: Vec<Option<Expected>> = vec![None; properties.len()];
    if let Some(section) = node.and_then(|node| reader.open_section(node)) {
        for entry in section.entries.iter().filter(|entry| entry.key != WILDCARD) {
            property(reader, entry, properties, &mut named);
        }
        if let Some(entry) = section.entry(WILDCARD) {
            wildcard(reader, entry, properties, &mut named);
        }
    }
    let violation = named.iter().any(|expected| matches!(expected, Some(Expected::Violated { .. })));
    let expected = |(card, named): (&PropertyCard, Option<Expected>)| {
        (card.name.clone(), named.unwrap_or_else(|| unnamed(card, violation, method)))
    };
    properties.iter().zip(named).map(expected).collect()
}

/// The properties that a check names. [`read`] reports its mistakes.
pub(super) fn named(node: Option<&Node>, names: Option<&Names<'_>>) -> Vec<String> {
    let Some((Form::Section(entries), names)) = node.map(|node| &node.form).zip(names) else { return Vec::new() };
    let known = || names.properties.iter().map(|card| card.name.as_str());
    entries.iter().filter_map(|entry| meant(&entry.key, known())).map(str::to_owned).collect()
}

/// The expectation for a property that the check does not name. A check that expects a violation ignores all other
/// properties except `handlers-behave`, and one by the reduced search needs no proof of deadlock freedom or liveness.
fn unnamed(card: &PropertyCard, violation: bool, method: Option<Method>) -> Expected {
    let needs_graph = matches!(card.kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph);
    match violation {
        false if needs_graph && method == Some(Method::Reduced) => Expected::Anything,
        false => Expected::of_kind(card.kind),
        true if card.name == HANDLERS_BEHAVE => Expected::NotSeen,
        true => Expected::Anything,
    }
}

fn property(reader: &mut Reader, entry: &Entry, properties: &[PropertyCard], named: &mut [Option<Expected>]) {
    let known = properties.iter().map(|card| card.name.as_str());
    let name = meant(&entry.key, known);
    let Some(property_ix) = properties.iter().position(|card| Some(card.name.as_str()) == name) else {
        let known = Vec::from_iter(properties.iter().map(|card| (card.name.as_str(), card.about.as_str())));
        reader.unknown_among(&entry.key_span, "property", &entry.key, &known);
        return;
    };
    let Some(expected) = verdict(reader, &entry.node) else { return };
    let card = &properties[property_ix];
    if fits(expected, card.kind) {
        named[property_ix] = Some(expected);
    } else {
        let words: Vec<&str> = Expected::words(card.kind).iter().map(|(word, _)| *word).collect();
        let wrong = format!("`{}`, of kind `{}`, cannot be `{}`", card.name, card.kind.word(), expected.word());
        reader.wrong(&entry.node.span, wrong, format!("expected one of {}", quoted(&words)));
    }
}

/// Applies the verdict of `*` to every unnamed property that can have it.
fn wildcard(reader: &mut Reader, entry: &Entry, properties: &[PropertyCard], named: &mut [Option<Expected>]) {
    let Some(expected) = verdict(reader, &entry.node) else { return };
    let mut covers_any = false;
    for (card, named) in properties.iter().zip(named) {
        if named.is_none() && fits(expected, card.kind) {
            *named = Some(expected);
            covers_any = true;
        }
    }
    if !covers_any {
        let wrong = format!("`\"*\"` covers no property that could be `{}`", expected.word());
        reader.wrong(&entry.key_span, wrong, "it stands for all properties that are not named");
    }
}

fn fits(expected: Expected, kind: PropertyKind) -> bool {
    Expected::words(kind).iter().any(|(word, _)| *word == expected.word())
}

/// Reads a keyword, or `{ violated = { at_most_steps = 12 } }`.
fn verdict(reader: &mut Reader, node: &Node) -> Option<Expected> {
    match &node.form {
        Form::Text(_) => reader.word(node, "verdict", &VERDICTS),
        Form::Section(_) => {
            let section = reader.section(node, &["violated"])?;
            let violated = section.required(reader, "violated", "this verdict")?;
            if !matches!(violated.form, Form::Section(_)) {
                reader.wrong_type(violated, "{ at_most_steps = 12 }");
                return None;
            }
            let bounds = reader.section(violated, BOUND_KEYS)?;
            let most = match bounds.get("at_most_steps") {
                Some(most) => Some(reader.count(most, u64::from(u32::MAX))? as u32),
                None if bounds.get("shape").is_some() => None,
                None => {
                    bounds.required(reader, "at_most_steps", "this bound");
                    return None;
                }
            };
            Some(Expected::Violated { at_most_steps: most })
        }
        Form::Whole(_) | Form::Flag(_) | Form::List(_) | Form::Other(_) => {
            let words = quoted(&VERDICTS.map(|(word, _)| word));
            reader.wrong_type(node, &format!("one of {words}, or {{ violated = {{ at_most_steps = 12 }} }}"));
            None
        }
    }
}

/// Reads the steps that each expected counterexample must contain, by property name.
pub(super) fn shapes(
    reader: &mut Reader,
    node: Option<&Node>,
    names: Option<&Names<'_>>,
) -> IndexMap<String, Vec<String>> {
    let mut shapes = IndexMap::new();
    let Some(section) = node.and_then(|node| reader.open_section(node)) else { return shapes };
    for entry in section.entries {
        let violated = entry.node.entry("violated");
        let Some(shape) = violated.and_then(|violated| violated.entry("shape")) else { continue };
        if entry.key == WILDCARD {
            reader.wrong(&shape.span, "`shape` needs a single property", "its name instead of `*`");
        }
        let steps: Vec<String> = reader.list(shape).iter().filter_map(|step| shape_step(reader, step)).collect();
        let known = names.iter().flat_map(|names| &names.properties).map(|card| card.name.as_str());
        shapes.insert(meant(&entry.key, known).unwrap_or(&entry.key).to_owned(), steps);
    }
    shapes
}

/// Reads a step kind with an optional pattern for its subject: `crash`, `deliver *Promise*`.
fn shape_step(reader: &mut Reader, node: &Node) -> Option<String> {
    let step = reader.text(node)?;
    let kind = step.split(' ').next().unwrap_or_default();
    let words = StepKind::BASIC.map(StepKind::word);
    if !words.contains(&kind) && !kind.contains(['*', '?']) {
        reader.unknown(&node.span, "kind of step", kind, words);
        return None;
    }
    Some(step.to_owned())
}
