//! Reads parameters, deviations and roles, and validates them against the protocol.

use indexmap::IndexMap;

use super::named;
use super::names::Names;
use super::reader::{Entry, Form, Node, Reader, Section};
use crate::cluster::Instance;
use crate::model::{Defaults, Domain, Environment, NetworkKind, ParamValue, Parameter};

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

pub(super) fn assume(reader: &mut Reader, node: &Node, names: Option<&Names<'_>>) -> Vec<String> {
    listed(reader, node, "assumption", names.map(|names| &names.assumptions[..]))
}

/// A list of `known` names. Without a protocol only the types are validated.
fn listed(reader: &mut Reader, node: &Node, noun: &str, known: Option<&[&str]>) -> Vec<String> {
    match known {
        Some(known) => reader.names(node, noun, known),
        None => reader.list(node).iter().filter_map(|node| reader.text(node).map(str::to_owned)).collect(),
    }
}

/// What a protocol says about one of its instances.
pub(super) struct Shape {
    pub(super) network: NetworkKind,
    pub(super) defaults: Defaults,
    /// The default faults.
    pub(super) faults: Option<Node>,
    pub(super) roles: Vec<&'static str>,
}

pub(super) fn default_faults(entry: &dyn crate::cluster::Entry, instance: &Instance) -> Option<Node> {
    Some(Node::of_json(&serde_json::from_str(&entry.default_faults(instance)?).unwrap_or_default()))
}

/// The shape for these parameters. Reports an error if they conflict.
pub(super) fn shape(
    reader: &mut Reader,
    check: &Section<'_>,
    names: &Names<'_>,
    params: &Params,
    deviations: &[String],
) -> Option<Shape> {
    let instance = Instance {
        protocol: names.entry.card().name.to_owned(),
        params: params.clone(),
        deviations: deviations.to_vec(),
        environment: Environment::default(),
    };
    match names.entry.shape(&instance) {
        Ok((network, roles)) => {
            let roles = roles.into_iter().map(|(role, _)| role).collect();
            Some(Shape {
                network,
                defaults: names.entry.internals().advice.defaults(&instance),
                faults: default_faults(names.entry, &instance),
                roles,
            })
        }
        Err(sentence) => {
            let all = check.get("params");
            let one = sole_culprit(names, &instance).and_then(|name| all?.entry(name));
            let span = one.or(all).map_or(&check.span, |node| &node.span);
            reader.wrong(span, "these parameters contradict each other", sentence);
            None
        }
    }
}

/// Of several parameters that contradict each other, the only one whose default would make the instance valid.
fn sole_culprit<'i>(names: &Names<'_>, instance: &'i Instance) -> Option<&'i str> {
    if instance.params.len() < 2 {
        return None;
    }

    let culprits = Vec::from_iter(instance.params.keys().filter(|name| {
        let mut without = instance.clone();
        without.params.shift_remove(*name);
        names.entry.shape(&without).is_ok()
    }));
    if let [culprit] = culprits[..] { Some(culprit) } else { None }
}
