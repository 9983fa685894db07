//! Descriptions of protocols, for `list` and `show`.

use serde::Serialize;

use super::pages::verdict;
use crate::cluster::{Entry, Instance};
pub use crate::compat::report::protocol_reports::*;
use crate::model::{DeviationCard, Domain, Environment, NetworkKind, ParamValue, Parameter};
use crate::report::numbers::count;
use crate::report::style::{BAD, FAINT, NAME, STRONG, paint};
use crate::spec::CheckRequest;
use crate::system::{PropertyCard, PropertyKind};
use crate::text::visible::visible;
use crate::text::wrap::wrapped;

const LIST_FORMAT: &str = "quorate-protocols";
const SHOW_FORMAT: &str = "quorate-protocol";
const VERSION: u32 = 1;

/// Where the text beside `source` and the like starts.
const HEAD_INDENT: usize = 12;

/// A line for each protocol.
pub fn list(catalogue: &[&dyn Entry]) -> String {
    let name_width = catalogue.iter().map(|entry| entry.card().name.chars().count()).max().unwrap_or_default();
    let title_width = catalogue.iter().map(|entry| entry.card().title.chars().count()).max().unwrap_or_default();
    let line = |entry: &&dyn Entry| {
        let card = entry.card();
        let (properties, deviations) = (entry.properties().len(), entry.deviations().len());
        let name = paint(NAME, format!("{:name_width$}", card.name));
        let of_properties = if properties == 1 { "property,  " } else { "properties," };
        let of_deviations = if deviations == 1 { "deviation" } else { "deviations" };
        let counts = paint(FAINT, format!("{properties:>2} {of_properties} {deviations:>2} {of_deviations}"));
        format!("{name}  {:title_width$}  {counts}\n", card.title)
    };
    catalogue.iter().map(line).collect()
}

/// A protocol in full.
pub fn show(entry: &dyn Entry) -> String {
    show_with(entry, &|_| None)
}

/// The same, with the command line that reveals each deviation where one is known.
pub fn show_with(entry: &dyn Entry, revealing: &dyn Fn(&DeviationCard) -> Option<String>) -> String {
    let card = entry.card();
    let mut text = format!("{}  {}\n\n", paint(NAME, card.name), paint(STRONG, card.title));
    let paragraphs = [("source", card.source), ("modelled", card.modelled), ("left out", card.left_out)];
    for (label, paragraph) in paragraphs.into_iter().filter(|(_, paragraph)| !paragraph.is_empty()) {
        text += &row(label, HEAD_INDENT, paragraph);
    }
    if let Some((network, roles)) = shape(entry) {
        text += &row("network", HEAD_INDENT, network_word(network));
        let roles: Vec<String> = roles.iter().map(|(role, count)| format!("{count} {role}")).collect();
        text += &row("roles", HEAD_INDENT, &roles.join(", "));
    }
    text += &section("parameters", &entry.parameters(), parameter);
    text += &deviations(entry.deviations(), revealing);
    text += &section("properties", &entry.properties(), property);
    text
}

/// The checks of a protocol, each with the verdict that it expects.
pub(crate) fn check_list(entry: &dyn Entry, checks: &[CheckRequest]) -> String {
    let properties = entry.properties();
    let line = |check: &CheckRequest| {
        let states = check.lock.map(|lock| format!("; {} states", count(lock.states))).unwrap_or_default();
        (visible(&check.name).into_owned(), format!("{}{states}", verdict(check, &properties).replace('`', "")))
    };
    let lines: Vec<(String, String)> = checks.iter().map(line).collect();
    if lines.is_empty() {
        return String::new();
    }
    section("checks", &lines, |(name, verdict)| (name, verdict.clone()))
}

fn section<T>(title: &str, members: &[T], line: impl Fn(&T) -> (&str, String)) -> String {
    let lines: Vec<(&str, String)> = members.iter().map(line).collect();
    let width = lines.iter().map(|(name, _)| name.chars().count()).max().unwrap_or_default();
    let heading = if members.is_empty() { format!("no {title}") } else { title.to_owned() };
    let rows: String = lines.iter().map(|(name, paragraph)| row(name, width + 4, paragraph)).collect();
    format!("\n{}\n{rows}", paint(STRONG, heading))
}

/// The deviations, each with the command line that reveals it in a line of its own, so that it can be copied.
fn deviations(cards: &[DeviationCard], revealing: &dyn Fn(&DeviationCard) -> Option<String>) -> String {
    let width = cards.iter().map(|card| card.name.chars().count()).max().unwrap_or_default();
    let heading = if cards.is_empty() { "no deviations" } else { "deviations" };
    let mut text = format!("\n{}\n", paint(STRONG, heading));
    for card in cards {
        let (name, paragraph) = deviation(card);
        text += &row(name, width + 4, &paragraph);
        if let Some(command) = revealing(card) {
            text += &format!("{:indent$}{}\n", "", paint(FAINT, command), indent = width + 4);
        }
    }
    text
}

fn row(label: &str, indent: usize, paragraph: &str) -> String {
    let width = label.chars().count();
    wrapped(&format!("  {}", paint(NAME, label)), width + 2, indent.max(width + 4), paragraph)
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
    entry.shape(&instance).ok()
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
pub fn list_json(catalogue: &[&dyn Entry]) -> String {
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
pub fn show_json(entry: &dyn Entry) -> String {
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
