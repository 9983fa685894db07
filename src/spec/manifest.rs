//! Parses a spec into checks.

use std::ops::Range;

use indexmap::IndexMap;
use quorate_core::cluster::{Entry, Instance, find_entry};
use quorate_core::engine::{Limits, Method};
use quorate_core::model::{ParamValue, Reductions};
use quorate_core::renamed::names_in_files;

use super::names::Names;
use super::programs::{self, Programs};
use super::reader::{Form, Node, Reader, Section, Words};
use super::sweep::{self, Cell};
use super::untested::{self, Rule};
use super::{
    CheckRequest, Expected, Lock, Mistakes, ParsedSpec, Resolved, Size, Source, expect, fairness, incident, instance,
    levels, properties, scenario,
};
use crate::program::{checked_elsewhere, protocol_in_spec};

const MANIFEST_KEYS: &[&str] =
    &["protocol", "incident", "assume", "skip_properties", "not_tested", "deny", "allow", "check"];
const CHECK_KEYS: &[&str] = &[
    "name",
    "aliases",
    "protocol",
    "size",
    "tags",
    "params",
    "deviations",
    "network",
    "no_op",
    "time",
    "faults",
    "assume",
    "fairness",
    "reduce",
    "search",
    "scenario",
    "limits",
    "undecided",
    "properties",
    "skip_properties",
    "expect",
    "not_tested",
    "deny",
    "allow",
    "lock",
    "source",
    "sweep",
    "cells",
];
const LIMIT_KEYS: &[&str] = &["states", "depth", "time", "memory"];
const LOCK_KEYS: &[&str] = &["states", "depth"];
const REDUCTIONS: &Words<Reductions> =
    &[("symmetry", Reductions::SYMMETRY), ("stale-messages", Reductions::STALE_MESSAGES)];
pub(super) const UNDECIDED: &Words<bool> = &[("refused", false), ("allowed", true)];

/// The check names read so far, with their spans.
type Seen = IndexMap<String, Range<usize>>;

/// Reads a spec.
///
/// # Errors
/// Returns all errors at once: an invalid value is treated as absent, and reading continues. Names in the checks of an
/// unknown protocol are not validated.
pub fn parse(source: Source, catalogue: &[&dyn Entry]) -> Result<ParsedSpec, Mistakes> {
    let file = source.name.clone();
    let place_known = !source.from_options;
    let (mut reader, root) = Reader::new(source)?;
    let manifest = manifest(&mut reader, &root, &file, place_known, catalogue);
    reader.finish(manifest)
}

fn manifest(
    reader: &mut Reader,
    root: &Node,
    file: &str,
    place_known: bool,
    catalogue: &[&dyn Entry],
) -> Option<ParsedSpec> {
    let section = reader.section(root, MANIFEST_KEYS)?;
    let nodes = match section.get("check") {
        Some(node) => reader.list(node),
        None => {
            reader.wrong(&section.span, "the spec has no checks", "expected `[[check]]`");
            &[]
        }
    };
    let division = Division::of(file, section.get("protocol"));
    let protocol = match section.get("protocol") {
        Some(_) if division.skips_default() => None,
        Some(node) => protocol(reader, node, catalogue),
        // The top-level key is optional if every check names its protocol.
        None if !nodes.is_empty() && nodes.iter().all(has_protocol) => None,
        None => section.required(reader, "protocol", "the spec").and(None),
    };
    let rules = untested::rules(reader, section.get("not_tested"));
    let skipped = section.get("skip_properties");
    let context = SpecContext { file, catalogue, protocol, rules: &rules, skipped, assumed: section.get("assume") };
    let mut seen = Seen::new();
    let mut checks: Vec<CheckRequest> = Vec::new();
    for node in nodes {
        if division.skips(node) {
            // Its name is taken all the same.
            node.entry("name").and_then(|name| unique(reader, name, &mut seen));
            continue;
        }
        if division.cuts_sweep(node) {
            let expected = "a check for each crate or file in Rust";
            reader.wrong(&node.span, "the protocols of this sweep are in several programs", expected);
            continue;
        }

        let place = place_known.then(|| (file.to_owned(), reader.line_of(&node.span)));
        checks.extend(context.checks(reader, node, &mut seen, place));
    }
    let levels = levels::of_spec(reader, &section);
    for check in &mut checks {
        check.levels = levels.clone().then(&check.levels);
    }
    if division.is_whole() && (!rules.is_empty() || skipped.is_some()) {
        let is_used = |entry: &&&dyn Entry| checks.iter().any(|check| check.instance.protocol == entry.card().name);
        let used: Vec<Names<'_>> = catalogue.iter().filter(is_used).map(|entry| Names::of(*entry)).collect();
        untested::reject_unused(reader, &rules, &used);
        if let Some(skipped) = skipped.filter(|_| !used.is_empty()) {
            properties::reject_unknown(reader, skipped, &used);
        }
    }
    let protocol = protocol.map(|entry| entry.card().name.to_owned());
    let incident =
        section.get("incident").and_then(|node| incident::read(reader, node, &|name| seen.contains_key(name)));
    Some(ParsedSpec { file: file.to_owned(), protocol, checks, incident })
}

/// Which checks of a spec another program runs, because it has their protocols.
struct Division<'a> {
    file: &'a str,
    default_protocol: Option<&'a Node>,
    elsewhere: &'a [String],
}

impl<'a> Division<'a> {
    fn of(file: &'a str, default_protocol: Option<&'a Node>) -> Self {
        Self { file, default_protocol, elsewhere: checked_elsewhere(file) }
    }

    fn is_whole(&self) -> bool {
        self.elsewhere.is_empty()
    }

    fn skips_default(&self) -> bool {
        self.default_protocol.is_some_and(|protocol| self.is_elsewhere(protocol))
    }

    fn skips(&self, check: &Node) -> bool {
        if runs_programs(check) {
            return self.elsewhere.contains(&Programs::protocol(self.file.as_ref()));
        }
        let swept = check.entry("sweep").and_then(|sweep| sweep.entry("protocol"));
        let protocols = swept.or(check.entry("protocol")).or(self.default_protocol).map_or(&[][..], Node::one_or_more);
        !protocols.is_empty() && protocols.iter().all(|protocol| self.is_elsewhere(protocol))
    }

    /// Whether a check that this program does not skip sweeps over a protocol of another one.
    fn cuts_sweep(&self, check: &Node) -> bool {
        let swept = check.entry("sweep").and_then(|sweep| sweep.entry("protocol"));
        swept.is_some_and(|swept| swept.one_or_more().iter().any(|protocol| self.is_elsewhere(protocol)))
    }

    fn is_elsewhere(&self, protocol: &Node) -> bool {
        matches!(&protocol.form, Form::Text(name) if self.elsewhere.contains(name))
    }
}

/// Whether a check names its protocol, or sweeps over several.
fn has_protocol(check: &Node) -> bool {
    let says = |node: &Node| node.entry("protocol").is_some();
    says(check) || runs_programs(check) || check.entry("sweep").is_some_and(says)
}

fn runs_programs(check: &Node) -> bool {
    Programs::is_check(|key| check.entry(key).is_some())
}

fn protocol<'c>(reader: &mut Reader, node: &Node, catalogue: &[&'c dyn Entry]) -> Option<&'c dyn Entry> {
    let name = reader.text(node)?;
    let found = protocol_in_spec(catalogue, name);
    if found.is_none() {
        let known = Vec::from_iter(catalogue.iter().map(|entry| (entry.card().name, entry.card().title)));
        reader.unknown_among(&node.span, "protocol", name, &known);
    }
    found
}

/// The context for reading the checks of a spec.
struct SpecContext<'b, 'c> {
    file: &'b str,
    catalogue: &'b [&'c dyn Entry],
    /// The default protocol.
    protocol: Option<&'c dyn Entry>,
    rules: &'b [Rule<'b>],
    /// The `skip_properties` of the whole file.
    skipped: Option<&'b Node>,
    /// The `assume` of the whole file, for the checks without their own.
    assumed: Option<&'b Node>,
}

impl<'c> SpecContext<'_, 'c> {
    /// The names that the check at `node` may use.
    fn names(&self, reader: &mut Reader, node: &Node) -> Option<Names<'c>> {
        let own = reader.open_section(node)?.get("protocol");
        own.map_or(self.protocol, |own| protocol(reader, own, self.catalogue)).map(Names::of)
    }

    /// The check at `node`, or the cells of its sweep.
    fn checks(
        &self,
        reader: &mut Reader,
        node: &Node,
        seen: &mut Seen,
        place: Option<(String, usize)>,
    ) -> Vec<CheckRequest> {
        if runs_programs(node) {
            return self.check_of_programs(reader, node, seen, place).into_iter().collect();
        }
        let Some(section) = reader.section(node, CHECK_KEYS) else { return Vec::new() };
        let name = section.required(reader, "name", "this check").and_then(|node| unique(reader, node, seen));
        let aliases = section.get("aliases").map(|node| reader.list(node)).unwrap_or_default();
        let aliases: Vec<&str> = aliases.iter().filter_map(|node| unique(reader, node, seen)).collect();
        if section.get("sweep").is_some() {
            let names = |reader: &mut Reader, node: &Node| self.names(reader, node);
            let protocols = names_in_files(self.catalogue);
            let cells = sweep::cells(reader, node, name.unwrap_or_default(), &protocols, &names);
            let check = |(node, cell): (Node, Cell)| self.check(reader, &node, name, Some(cell), place.clone());
            return cells.into_iter().filter_map(check).map(|check| check.with_aliases(&aliases)).collect();
        }
        for key in sweep::SWEEP_KEYS {
            if let Some(entry) = section.entry(key) {
                reader.wrong(&entry.key_span, format!("`{key}` needs a `sweep`"), "");
            }
        }
        self.check(reader, node, name, None, place).map(|check| check.with_aliases(&aliases)).into_iter().collect()
    }

    fn check_of_programs(
        &self,
        reader: &mut Reader,
        node: &Node,
        seen: &mut Seen,
        place: Option<(String, usize)>,
    ) -> Option<CheckRequest> {
        let section = reader.section(node, programs::KEYS)?;
        let programs = Programs::read(reader, &section)?;
        let name = unique(reader, section.get("name")?, seen)?;
        let protocol = Programs::protocol(self.file.as_ref());
        let Some(entry) = find_entry(self.catalogue, &protocol) else {
            let remedy = "a spec in a file `NAME.toml`, and the command `quorate check`";
            reader.wrong(&section.span, "this check runs programs, which is not possible here", remedy);
            return None;
        };
        let params = [(programs::PARAMETER.to_owned(), ParamValue::Choice(name.to_owned()))].into_iter().collect();
        #[expect(clippy::disallowed_methods, reason = "programs have no defaults, and asking would start them")]
        let instance =
            Resolved::recorded(Instance { protocol, params, deviations: Vec::new(), environment: Default::default() });
        let expect = expect::read(reader, section.get("expect"), Some(&Names::of(entry)), None);
        let shapes = expect::shapes(reader, section.get("expect"), Some(&Names::of(entry)));
        let check = common(reader, &section)(name.to_owned(), instance);
        Some(CheckRequest { place, expect, shapes, programs: Some(Box::new(programs)), ..check })
    }

    fn check(
        &self,
        reader: &mut Reader,
        node: &Node,
        name: Option<&str>,
        cell: Option<Cell>,
        place: Option<(String, usize)>,
    ) -> Option<CheckRequest> {
        let section = reader.section(node, CHECK_KEYS)?;
        let names = self.names(reader, node).map(|names| names.testing(section.get("properties")));
        let names = names.as_ref();
        let common = common(reader, &section);
        let lock = section.get("lock").and_then(|node| lock(reader, node));
        let source = section.get("source").and_then(|node| reader.text(node)).map(str::to_owned);
        let read = instance::reading::read(reader, &section, self.assumed, names);
        let fairness = section.get("fairness").map(|node| fairness::read(reader, node)).unwrap_or_default();
        let reductions = section.get("reduce").map(|node| reductions(reader, node)).unwrap_or_default();
        let search =
            section.get("search").and_then(|node| Some((node, reader.word(node, "search", Method::KEYWORDS)?)));
        let scenario = scenario::read(reader, &section, self.file);
        let mut expect = expect::read(reader, section.get("expect"), names, search.map(|(_, method)| method));
        let shapes = expect::shapes(reader, section.get("expect"), names);
        let named_in_expect =
            [expect::named(section.get("expect"), names), properties::listed(&section, names?)].concat();
        let skipped = properties::skipped(reader, &section, self.skipped, names?, &named_in_expect);
        expect.extend(skipped.iter().map(|name| (name.clone(), Expected::Anything)));
        let (instance, inherited) = read?;
        let not_tested = untested::read(reader, node, self.rules, (names?, self.catalogue), &instance);
        let name = match &cell {
            None => name?.to_owned(),
            Some(cell) => format!("{}: {}", name?, cell.label()),
        };
        let mut check = CheckRequest {
            place,
            cell,
            fairness,
            reductions,
            scenario,
            expect,
            shapes,
            not_tested,
            skipped,
            named_in_expect,
            inherited,
            lock,
            source,
            ..common(name, instance)
        };
        if let Some((node, method)) = search {
            let mut loose = check.clone();
            loose.loosen();
            if !matches!(method, Method::Auto | Method::Full) && loose != check {
                let mistake = format!("the search `{}` has no exact counts and no shortest runs", method.word());
                reader.wrong(&node.span, mistake, "remove `lock`, `at_most_steps` and `shape`, or use `full`");
            }
            check.method = Some(method);
        }
        Some(check)
    }
}

/// Reads the keys that every kind of check has. The result makes a check with them.
fn common(reader: &mut Reader, section: &Section<'_>) -> impl FnOnce(String, Resolved) -> CheckRequest + use<> {
    let size = section.get("size").and_then(|node| reader.word(node, "size", &Size::WORDS));
    let tags = section.get("tags").map(|node| tags(reader, node)).unwrap_or_default();
    let limits = section.get("limits").map(|node| limits(reader, node)).unwrap_or_default();
    let undecided = section.get("undecided").and_then(|node| reader.word(node, "value of `undecided`:", UNDECIDED));
    let levels = levels::of_spec(reader, section);
    move |name, instance| CheckRequest {
        levels,
        size: size.unwrap_or_default(),
        tags,
        limits,
        undecided_allowed: undecided.unwrap_or_default(),
        ..CheckRequest::of_instance(name, instance)
    }
}

/// Reads a keyword or a list of keywords.
fn reductions(reader: &mut Reader, node: &Node) -> Reductions {
    let each = node.one_or_more().iter().filter_map(|node| reader.word(node, "reduction", REDUCTIONS));
    each.fold(Reductions::NONE, Reductions::and)
}

fn tags(reader: &mut Reader, node: &Node) -> Vec<String> {
    let mut tags: Vec<String> = Vec::new();
    for node in reader.list(node) {
        let Some(tag) = reader.text(node) else { continue };
        let is_word = |c: char| c.is_alphanumeric() || "-_./".contains(c);
        if tag.is_empty() || !tag.chars().all(is_word) {
            reader.wrong(&node.span, format!("invalid tag `{tag}`"), "letters, digits, `-`, `_`, `.` and `/`");
        } else if tags.iter().any(|other| other == tag) {
            reader.wrong(&node.span, format!("duplicate tag `{tag}`"), "each at most once");
        } else {
            tags.push(tag.to_owned());
        }
    }
    tags
}

fn unique<'n>(reader: &mut Reader, node: &'n Node, seen: &mut Seen) -> Option<&'n str> {
    let name = reader.text(node)?;
    if name.trim().is_empty() {
        reader.wrong(&node.span, "the name is empty", "a name for this check");
        return None;
    }
    if let Some(first) = seen.get(name) {
        let line = reader.line_of(first);
        reader.wrong(&node.span, format!("duplicate name `{name}`"), format!("first used on line {line}"));
        return None;
    }
    seen.insert(name.to_owned(), node.span.clone());
    Some(name)
}

fn limits(reader: &mut Reader, node: &Node) -> Limits {
    let Some(section) = reader.section(node, LIMIT_KEYS) else { return Limits::default() };
    Limits {
        states: section.get("states").and_then(|node| reader.count(node, i64::MAX as u64)),
        depth: section.get("depth").and_then(|node| depth(reader, node)),
        time: section.get("time").and_then(|node| reader.duration(node)),
        memory_bytes: section.get("memory").and_then(|node| reader.size(node)),
    }
}

fn depth(reader: &mut Reader, node: &Node) -> Option<u32> {
    reader.count(node, u64::from(u32::MAX)).map(|count| count as u32)
}

fn lock(reader: &mut Reader, node: &Node) -> Option<Lock> {
    let section = reader.section(node, LOCK_KEYS)?;
    let states = section.required(reader, "states", "the lock").and_then(|node| reader.count(node, i64::MAX as u64));
    let depth = section.required(reader, "depth", "the lock").and_then(|node| depth(reader, node));
    Some(Lock { states: states?, depth: depth? })
}
