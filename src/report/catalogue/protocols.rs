//! Descriptions of protocols, for `list` and `show`.

use quorate_core::cluster::{Entry, Instance};
use quorate_core::model::{DeviationCard, Domain, Environment, NetworkKind, ParamValue, Parameter};
use quorate_core::system::{PropertyCard, PropertyKind};
use serde::Serialize;

use super::pages::verdict;
use crate::report::families::by_family;
use crate::report::numbers::count;
use crate::report::style::{BAD, FAINT, NAME, STRONG, paint};
use crate::spec::CheckRequest;
use crate::text::visible::visible;
use crate::text::wrap::wrapped_within;

const LIST_FORMAT: &str = "quorate-protocols";
const SHOW_FORMAT: &str = "quorate-protocol";
const VERSION: u32 = 1;

/// Where the text beside `source` and the like starts.
const HEAD_INDENT: usize = 12;

/// A line for each protocol, below the name of its family if there are families.
pub(crate) fn list(catalogue: &[&dyn Entry]) -> String {
    let Some(families) = by_family(catalogue.iter().copied()) else { return list_with_counts(catalogue) };
    let group = |(family, entries): (&&str, &Vec<&dyn Entry>)| {
        let width = entries.iter().map(|entry| entry.card().name.chars().count()).max().unwrap_or_default();
        let cards = entries.iter().map(|entry| entry.card());
        let lines = cards.map(|card| format!("  {}  {}\n", paint(NAME, format!("{:width$}", card.name)), card.title));
        format!("{}\n{}", paint(STRONG, family), lines.collect::<String>())
    };
    families.iter().map(group).collect::<Vec<_>>().join("\n")
}

fn list_with_counts(catalogue: &[&dyn Entry]) -> String {
    let name_width = catalogue.iter().map(|entry| entry.card().name.chars().count()).max().unwrap_or_default();
    let title_width = catalogue.iter().map(|entry| entry.card().title.chars().count()).max().unwrap_or_default();
    let line = |entry: &&dyn Entry| {
        let card = entry.card();
        let properties = entry.properties().len();
        let deviations = entry.deviations().len();
        let name = paint(NAME, format!("{:name_width$}", card.name));
        let of_properties = if properties == 1 { "property,  " } else { "properties," };
        let of_deviations = if deviations == 1 { "deviation" } else { "deviations" };
        let counts = paint(FAINT, format!("{properties:>2} {of_properties} {deviations:>2} {of_deviations}"));
        format!("{name}  {:title_width$}  {counts}\n", card.title)
    };
    catalogue.iter().map(line).collect()
}

/// The name and the title, and an empty line.
pub(super) fn title(entry: &dyn Entry, columns: usize) -> String {
    let card = entry.card();
    let width = card.name.chars().count();
    wrapped_within(columns, &paint(NAME, card.name), width + 2, card.title) + "\n"
}

/// The source and the model, in `columns` columns.
pub(super) fn head(entry: &dyn Entry, columns: usize) -> String {
    let card = entry.card();
    let mut text = String::new();
    let paragraphs = [("source", card.source), ("modelled", card.modelled), ("left out", card.left_out)];
    for (label, paragraph) in paragraphs.into_iter().filter(|(_, paragraph)| !paragraph.is_empty()) {
        text += &row(label, HEAD_INDENT, paragraph, columns);
    }
    if let Some((network, roles)) = shape(entry) {
        text += &row("network", HEAD_INDENT, network_word(network), columns);
        let roles: Vec<String> = roles.iter().map(|(role, count)| format!("{count} {role}")).collect();
        text += &row("roles", HEAD_INDENT, &roles.join(", "), columns);
    }
    text
}

/// The parameters, deviations and properties, each with its description.
pub(super) fn lists(entry: &dyn Entry, revealing: &dyn Fn(&DeviationCard) -> Option<String>, columns: usize) -> String {
    let parameters = entry.parameters();
    let properties = entry.properties();
    let deviations = entry.deviations().iter().map(|card| (deviation(card), revealing(card)));
    section("parameters", parameters.iter().map(|one| (parameter(one), None)), columns)
        + &section("deviations", deviations, columns)
        + &section("properties", properties.iter().map(|card| (property(card), None)), columns)
}

pub(super) fn checks_within(entry: &dyn Entry, checks: &[CheckRequest], columns: usize) -> String {
    let properties = entry.properties();
    let names: Vec<_> = checks.iter().map(|check| visible(&check.name)).collect();
    let rows = checks.iter().zip(&names).map(|(check, name)| {
        let states = check.lock.map(|lock| format!("; {} states", count(lock.states))).unwrap_or_default();
        ((&**name, format!("{}{states}", verdict(check, &properties).replace('`', ""))), None)
    });
    if checks.is_empty() { String::new() } else { section("checks", rows, columns) }
}

/// A name with its description, and perhaps a command. That is not wrapped, so that it can be copied.
type Member<'a> = ((&'a str, String), Option<String>);

fn section<'a>(title: &str, members: impl Iterator<Item = Member<'a>>, columns: usize) -> String {
    let members: Vec<Member<'_>> = members.collect();
    // A longer name gets a line of its own, and leaves room for the others' descriptions.
    let widths = members.iter().map(|((name, _), _)| name.chars().count()).filter(|width| *width <= columns / 3);
    let indent = widths.max().unwrap_or_default() + 4;
    let heading = if members.is_empty() { format!("no {title}") } else { title.to_owned() };
    let mut text = format!("\n{}\n", paint(STRONG, heading));
    for ((name, paragraph), command) in &members {
        text += &row(name, indent, paragraph, columns);
        text.extend(command.iter().map(|command| format!("{:indent$}{}\n", "", paint(FAINT, command))));
    }
    text
}

pub(super) fn row(label: &str, indent: usize, paragraph: &str, columns: usize) -> String {
    let width = label.chars().count();
    if width + 4 > indent {
        let label = wrapped_within(columns, "", 2, label);
        return format!("{}\n{}", paint(NAME, label.trim_end()), wrapped_within(columns, "", indent, paragraph));
    }
    wrapped_within(columns, &format!("  {}", paint(NAME, label)), indent, paragraph)
}

fn parameter(parameter: &Parameter) -> (&str, String) {
    let Parameter { name, about, domain } = parameter;
    let meanings = match domain {
        Domain::Count { .. } | Domain::Flag { .. } => String::new(),
        Domain::Choice { options, .. } => {
            options.iter().map(|(option, meaning)| format!("\n\n{option}: {}", meaning.trim())).collect()
        }
    };
    (name, format!("{about}\n\n{domain}; default {}{meanings}", domain.default_value()))
}

fn deviation(card: &DeviationCard) -> (&str, String) {
    let breaks = match card.breaks {
        Some(property) => format!("breaks {}", paint(BAD, property)),
        None => "breaks nothing alone".to_owned(),
    };
    (card.name, format!("{}\n\n{breaks}", card.about))
}

fn property(card: &PropertyCard) -> (&str, String) {
    (&card.name, format!("{}: {}", card.kind.word(), card.about))
}

fn shape(entry: &dyn Entry) -> Option<(NetworkKind, Vec<(&'static str, usize)>)> {
    let instance = Instance {
        protocol: entry.card().name.to_owned(),
        params: indexmap::IndexMap::new(),
        deviations: Vec::new(),
        environment: Environment::default(),
    };
    entry.shape(&instance).ok().filter(|_| entry.internals().has_nodes)
}

fn network_word(network: NetworkKind) -> &'static str {
    match network {
        NetworkKind::Unordered => "unordered",
        NetworkKind::Duplicating => "duplicating",
        NetworkKind::Fifo => "fifo",
    }
}

#[derive(Serialize)]
struct List<'a> {
    format: &'static str,
    version: u32,
    quorate: &'static str,
    protocols: Vec<Line<'a>>,
}

#[derive(Serialize)]
struct Line<'a> {
    name: &'a str,
    title: &'a str,
    source: &'a str,
    properties: Vec<String>,
    deviations: Vec<&'a str>,
}

#[derive(Serialize)]
struct Show {
    format: &'static str,
    version: u32,
    quorate: &'static str,
    name: &'static str,
    title: &'static str,
    source: &'static str,
    modelled: &'static str,
    left_out: &'static str,
    network: Option<NetworkKind>,
    roles: Vec<Role>,
    parameters: Vec<ParameterRow>,
    deviations: Vec<DeviationRow>,
    properties: Vec<PropertyRow>,
}

#[derive(Serialize)]
struct Role {
    name: &'static str,
    count: usize,
}

#[derive(Serialize)]
struct ParameterRow {
    name: &'static str,
    about: String,
    default: ParamValue,
    #[serde(skip_serializing_if = "Option::is_none")]
    bounds: Option<[usize; 2]>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    options: Vec<OptionRow>,
}

#[derive(Serialize)]
struct OptionRow {
    name: &'static str,
    about: &'static str,
}

#[derive(Serialize)]
struct DeviationRow {
    name: &'static str,
    about: &'static str,
    breaks: Option<&'static str>,
}

#[derive(Serialize)]
struct PropertyRow {
    name: String,
    kind: PropertyKind,
    about: String,
}

/// [`list`] as a JSON document.
pub(crate) fn list_json(catalogue: &[&dyn Entry]) -> String {
    let line = |entry: &&dyn Entry| {
        let card = entry.card();
        Line {
            name: card.name,
            title: card.title,
            source: card.source,
            properties: entry.properties().into_iter().map(|card| card.name).collect(),
            deviations: entry.deviations().iter().map(|card| card.name).collect(),
        }
    };
    let protocols = catalogue.iter().map(line).collect();
    crate::text::document::text(&List {
        format: LIST_FORMAT,
        version: VERSION,
        quorate: env!("CARGO_PKG_VERSION"),
        protocols,
    })
}

/// [`show`] as a JSON document.
pub(crate) fn show_json(entry: &dyn Entry) -> String {
    let card = entry.card();
    let (network, roles) = shape(entry).map(|(network, roles)| (Some(network), roles)).unwrap_or_default();
    let deviation = |card: &DeviationCard| DeviationRow { name: card.name, about: card.about, breaks: card.breaks };
    let property = |card: PropertyCard| PropertyRow { name: card.name, kind: card.kind, about: card.about };
    crate::text::document::text(&Show {
        format: SHOW_FORMAT,
        version: VERSION,
        quorate: env!("CARGO_PKG_VERSION"),
        name: card.name,
        title: card.title,
        source: card.source,
        modelled: card.modelled,
        left_out: card.left_out,
        network,
        roles: roles.into_iter().map(|(name, count)| Role { name, count }).collect(),
        parameters: entry.parameters().into_iter().map(parameter_row).collect(),
        deviations: entry.deviations().iter().map(deviation).collect(),
        properties: entry.properties().into_iter().map(property).collect(),
    })
}

fn parameter_row(parameter: Parameter) -> ParameterRow {
    let default = parameter.domain.default_value();
    let (bounds, options) = match parameter.domain {
        Domain::Count { bounds, .. } => (Some([*bounds.start(), *bounds.end()]), &[][..]),
        Domain::Flag { .. } => (None, &[][..]),
        Domain::Choice { options, .. } => (None, options),
    };
    let options = options.iter().map(|(name, about)| OptionRow { name, about: about.trim() }).collect();
    ParameterRow { name: parameter.name, about: parameter.about, default, bounds, options }
}
