//! Reads parameters, deviations and assumptions, and validates them against the protocol.

use indexmap::IndexMap;
use quorate_core::model::{Domain, ParamValue, Parameter};

use crate::spec::named;
use crate::spec::names::{NO_ASSUMPTION, Names};
use crate::spec::reader::{Entry, Form, Node, Reader};

type Params = IndexMap<String, ParamValue>;

pub(super) fn params(reader: &mut Reader, node: &Node, names: Option<&Names<'_>>) -> Params {
    let mut params = Params::new();
    let Some(section) = reader.open_section(node) else { return params };
    let Some(names) = names else { return params };
    for entry in section.entries {
        let known = names.parameters.iter().map(|parameter| parameter.name);
        let meant = named(&entry.key, known);
        let Some(parameter) = names.parameters.iter().find(|parameter| Some(parameter.name) == meant) else {
            let known = Vec::from_iter(names.parameters.iter().map(|it| (it.name, it.about.as_str())));
            reader.unknown_among(&entry.key_span, "parameter", &entry.key, &known);
            continue;
        };
        if let Some(value) = value(reader, entry, parameter) {
            params.insert(parameter.name.to_owned(), value);
        }
    }
    params
}

fn value(reader: &mut Reader, Entry { node, .. }: &Entry, parameter: &Parameter) -> Option<ParamValue> {
    let name = parameter.name;
    let domain = &parameter.domain;
    let option = |word: &dyn ToString| ParamValue::Choice(word.to_string());
    let value = match (domain, &node.form) {
        // A number that does not fit `usize` is out of bounds for every parameter.
        (Domain::Count { .. }, Form::Whole(whole)) => ParamValue::Count(usize::try_from(*whole).unwrap_or(usize::MAX)),
        (Domain::Flag { .. }, Form::Flag(flag)) => ParamValue::Flag(*flag),
        (Domain::Choice { options, .. }, Form::Text(word)) => {
            let meant = named(word, options.iter().map(|(option, _)| *option));
            ParamValue::Choice(meant.unwrap_or(word).to_owned())
        }
        // A command line has no quotes around an option such as "1".
        (Domain::Choice { .. }, Form::Whole(whole)) if domain.contains(&option(whole)) => option(whole),
        (Domain::Choice { .. }, Form::Flag(flag)) if domain.contains(&option(flag)) => option(flag),
        (Domain::Count { .. } | Domain::Flag { .. } | Domain::Choice { .. }, _) => {
            reader.wrong_type(node, &domain.to_string());
            return None;
        }
    };
    if domain.contains(&value) {
        return Some(value);
    }
    match (domain, &value) {
        (Domain::Choice { options, .. }, ParamValue::Choice(word)) => {
            let known = options.iter().map(|(option, _)| *option);
            reader.unknown(&node.span, &format!("value of `{name}`:"), word, known);
        }
        _ => reader.wrong(&node.span, format!("`{name}` is out of bounds"), format!("expected {domain}")),
    }
    None
}

pub(super) fn deviations(reader: &mut Reader, node: &Node, names: Option<&Names<'_>>) -> Vec<String> {
    let Some(names) = names else { return listed(reader, node, "deviation", None) };
    let known = Vec::from_iter(names.entry.deviations().iter().map(|card| (card.name, card.about)));
    reader.described_names(node, "deviation", &known)
}

/// The assumptions that a check makes. They replace those of its model.
pub(super) fn assume(reader: &mut Reader, node: &Node, names: Option<&Names<'_>>) -> Vec<String> {
    let is_own_name = names.is_some_and(|names| names.assumptions.contains(&NO_ASSUMPTION));
    if !is_own_name && matches!(node.one_or_more(), [Node { form: Form::Text(word), .. }] if word == NO_ASSUMPTION) {
        return Vec::new();
    }
    listed(reader, node, "assumption", names.map(|names| &names.assumptions[..]))
}

/// A list of `known` names. Without a protocol only the types are validated.
fn listed(reader: &mut Reader, node: &Node, noun: &str, known: Option<&[&str]>) -> Vec<String> {
    match known {
        Some(known) => reader.names(node, noun, known),
        None => reader.list(node).iter().filter_map(|node| reader.text(node).map(str::to_owned)).collect(),
    }
}
