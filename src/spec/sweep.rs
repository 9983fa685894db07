//! Sweeps: a check that expands to one cell for each combination of values.
//!
//! ```toml
//! [[check]]
//! name   = "how many crashes a quorum tolerates"
//! sweep  = { "params.acceptors" = [3, 5], "faults.crashes.total" = [0, 1, 2], deviations = [[], ["forget-promise"]] }
//! assume = ["faults.crashes.total < params.acceptors"]     # other combinations are skipped
//! expect = { agreement = "holds" }                         # for every cell
//!
//! [[check.cells]]                                          # for cells that meet all conditions
//! where  = ["deviations has forget-promise", "faults.crashes.total >= 1"]
//! expect = { agreement = "violated" }
//! ```
//!
//! Each cell is parsed as an ordinary check, so an invalid value is reported at its own position.

use std::ops::Range;

use quorate_core::model::{Domain, FAULTS, ParamValue};
use quorate_core::sort::Arrange;
use serde::{Deserialize, Serialize};

use super::Source;
use super::condition::{self, Operand, Scope, UNLIMITED};
use super::instance::{FAULT_KEYS, ModelDefaults, reading};
use super::names::Names;
use super::reader::{Entry, Form, Node, Reader, Section};

/// The top-level keys that can be swept.
const AXES: &[&str] = &["protocol", "params", "deviations", "network", "no_op", "faults", "limits"];
/// The keys that configure the sweep and are not copied into its cells.
pub(super) const SWEEP_KEYS: [&str; 2] = ["sweep", "cells"];
const CASE_KEYS: &[&str] = &["where", "expect"];
/// A larger sweep is probably a mistake.
const CELLS_MAX: usize = 1_000;

/// The position of a check in its sweep.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cell {
    /// The name of the check that has the sweep.
    pub sweep: String,
    /// Its values, in the order of the sweep.
    pub axes: Vec<Axis>,
}

/// One value of a cell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Axis {
    /// The short name of the swept key: `acceptors`, `crashes`.
    pub axis: String,
    /// Its value, formatted for display.
    pub value: String,
}

impl Cell {
    /// The label that identifies the cell: `acceptors=3, crashes=1`.
    pub fn label(&self) -> String {
        let word = |Axis { axis, value }: &Axis| format!("{axis}={value}");
        self.axes.iter().map(word).collect::<Vec<_>>().join(", ")
    }
}

/// A swept key and its values.
struct Swept {
    path: Vec<String>,
    key_span: Range<usize>,
    values: Vec<Node>,
}

/// Expands the sweep at `node` into ordinary checks, each with its cell.
///
/// `names_of` returns the names declared by a check's protocol. `protocols` are the names of all protocols.
pub(super) fn cells<'c>(
    reader: &mut Reader,
    node: &Node,
    name: &str,
    protocols: &[&str],
    names_of: &dyn Fn(&mut Reader, &Node) -> Option<Names<'c>>,
) -> Vec<(Node, Cell)> {
    let Some(section) = reader.open_section(node) else { return Vec::new() };
    let Some(sweep) = section.get("sweep") else { return Vec::new() };
    let swept = swept(reader, sweep);
    let cell_count = swept.iter().map(|one| one.values.len()).try_fold(1, usize::checked_mul);
    if cell_count.is_none_or(|count| count > CELLS_MAX) {
        let sizes: Vec<String> = swept.iter().map(|one| one.values.len().to_string()).collect();
        let expected = format!("at most {CELLS_MAX}, and its axes have {} values", sizes.join(" × "));
        reader.wrong(&sweep.span, "this sweep has too many cells", expected);
        return Vec::new();
    }
    let mut cases = cases(reader, &section);
    let mut labels = Vec::new();
    let mut cells = Vec::new();
    let all: Vec<_> =
        combinations(&swept).iter().map(|values| written(section.entries, &swept, values, name, node)).collect();
    let all_names: Vec<_> = all.iter().map(|(written, _)| names_of(reader, written)).collect();
    let mut declared: Vec<&Names<'c>> = all_names.iter().flatten().collect();
    declared.arrange_by_key(|names| names.entry.card().name);
    declared.dedup_by_key(|names| names.entry.card().name);
    for ((mut written, cell), names) in all.into_iter().zip(&all_names) {
        let scope = CheckScope { check: &written, names: names.as_ref(), declared: &declared, protocols };
        if !section.get("assume").is_none_or(|assume| all_true(reader, conditions(assume), &scope)) {
            continue;
        }
        for case in &mut cases {
            let scope = CheckScope { check: &written, names: names.as_ref(), declared: &declared, protocols };
            if case.conditions.is_some_and(|node| all_true(reader, node.one_or_more(), &scope)) {
                case.covers_any = true;
                case.expect.into_iter().for_each(|expect| override_expectations(&mut written, expect));
            }
        }
        labels.push(cell.label());
        lock_of(&mut written, &cell.label());
        cells.push((written, cell));
    }
    if cells.is_empty() && cell_count != Some(0) {
        reader.wrong(
            &sweep.span,
            "`assume` excludes every cell of this sweep",
            "a condition that is true for some cell",
        );
    }
    for case in cases.iter().filter(|case| !case.covers_any && !cells.is_empty()) {
        reader.wrong(&case.span, "no cell meets these conditions", "");
    }
    reject_unknown_locks(reader, &section, &labels);
    cells
}

/// Reads the axes of a sweep. Invalid ones are reported and skipped.
fn swept(reader: &mut Reader, sweep: &Node) -> Vec<Swept> {
    let mut swept = Vec::new();
    if let Some(section) = reader.open_section(sweep) {
        section.entries.iter().for_each(|entry| axis(reader, entry, Vec::new(), &mut swept));
    }
    if swept.is_empty() {
        reader.wrong(
            &sweep.span,
            "the sweep is empty",
            "expected keys and lists of values, such as { \"params.size\" = [1, 2] }",
        );
    }
    swept
}

/// Reads an axis. A dotted key may be quoted or bare.
fn axis(reader: &mut Reader, entry: &Entry, mut path: Vec<String>, swept: &mut Vec<Swept>) {
    path.extend(entry.key.split('.').map(str::to_owned));
    if !AXES.contains(&path[0].as_str()) {
        reader.unknown(&entry.key_span, "axis", &path[0], AXES.iter().copied());
        return;
    }
    match &entry.node.form {
        Form::Section(entries) => entries.iter().for_each(|entry| axis(reader, entry, path.clone(), swept)),
        Form::List(values) if values.is_empty() => {
            reader.wrong(&entry.node.span, "this list is empty", "at least one value");
        }
        Form::List(values) => {
            swept.push(Swept { path, key_span: entry.key_span.clone(), values: values.clone() });
        }
        Form::Text(_) | Form::Whole(_) | Form::Flag(_) | Form::Other(_) => {
            reader.wrong_type(&entry.node, "a list of values");
        }
    }
}

/// For each cell, the index of its value on each axis. The last axis varies fastest.
fn combinations(swept: &[Swept]) -> Vec<Vec<usize>> {
    let mut combinations = vec![Vec::new()];
    for axis in swept {
        let longer = |begun: &Vec<usize>, ix| begun.iter().copied().chain([ix]).collect();
        let of = |begun| (0..axis.values.len()).map(move |ix| longer(begun, ix));
        combinations = combinations.iter().flat_map(of).collect();
    }
    combinations
}

/// Builds the ordinary check for one cell.
fn written(entries: &[Entry], swept: &[Swept], values: &[usize], name: &str, node: &Node) -> (Node, Cell) {
    let is_own = |entry: &&Entry| !SWEEP_KEYS.contains(&entry.key.as_str());
    let mut entries: Vec<Entry> = entries.iter().filter(is_own).cloned().collect();
    without_conditions(&mut entries);
    let mut axes = Vec::new();
    for (axis, value_ix) in swept.iter().zip(values) {
        let value = &axis.values[*value_ix];
        put(&mut entries, &axis.path, value, &axis.key_span);
        axes.push(Axis { axis: axis.word(swept), value: words(value) });
    }
    let form = Form::Section(entries);
    (Node { form, span: node.span.clone() }, Cell { sweep: name.to_owned(), axes })
}

fn put(entries: &mut Vec<Entry>, path: &[String], value: &Node, key_span: &Range<usize>) {
    let Some((key, rest)) = path.split_first() else { return };
    let at = entries.iter().position(|entry| entry.key == *key).unwrap_or_else(|| {
        let node = Node { form: Form::Section(Vec::new()), span: key_span.clone() };
        entries.push(Entry { key: key.clone(), key_span: key_span.clone(), node });
        entries.len() - 1
    });
    let node = &mut entries[at].node;
    if rest.is_empty() {
        node.clone_from(value);
        return;
    }
    if !matches!(node.form, Form::Section(_)) {
        node.form = Form::Section(Vec::new());
    }
    if let Form::Section(below) = &mut node.form {
        put(below, rest, value, key_span);
    }
}

impl Swept {
    /// The last part of the key, or the full key if that is ambiguous.
    fn word(&self, all: &[Self]) -> String {
        let short = |path: &[String]| path.iter().rfind(|key| *key != "total").cloned().unwrap_or_default();
        let word = short(&self.path);
        let is_taken = all.iter().filter(|axis| short(&axis.path) == word).count() > 1;
        if is_taken { self.path.join(".") } else { word }
    }
}

/// Formats a value for a label.
fn words(value: &Node) -> String {
    match &value.form {
        Form::Text(text) => text.clone(),
        Form::Whole(whole) => whole.to_string(),
        Form::Flag(flag) => flag.to_string(),
        Form::List(values) if values.is_empty() => "none".to_owned(),
        Form::List(values) => values.iter().map(words).collect::<Vec<_>>().join(" + "),
        Form::Section(entries) if entries.is_empty() => "none".to_owned(),
        Form::Section(entries) => {
            let word = |entry: &Entry| format!("{} {}", entry.key, words(&entry.node));
            entries.iter().map(word).collect::<Vec<_>>().join(" ")
        }
        Form::Other(noun) => (*noun).to_owned(),
    }
}

/// Expected verdicts for some of the cells.
struct Case<'n> {
    span: Range<usize>,
    conditions: Option<&'n Node>,
    expect: Option<&'n Node>,
    covers_any: bool,
}

fn cases<'n>(reader: &mut Reader, section: &Section<'n>) -> Vec<Case<'n>> {
    let nodes = section.get("cells").map(|node| reader.list(node)).unwrap_or_default();
    let mut case = |node: &'n Node| {
        let section = reader.section(node, CASE_KEYS)?;
        let conditions = section.required(reader, "where", "this case");
        let expect = section.required(reader, "expect", "this case");
        // A misspelt `where` already has an error. Do not also report that it matches no cell.
        Some(Case { span: node.span.clone(), conditions, expect, covers_any: conditions.is_none() })
    };
    nodes.iter().filter_map(&mut case).collect()
}

/// The conditions in `assume`. The list also names the protocol's assumptions, but only conditions contain spaces.
fn conditions(assume: &Node) -> Vec<&Node> {
    assume.one_or_more().iter().filter(|node| is_condition(node)).collect()
}

fn is_condition(node: &Node) -> bool {
    matches!(&node.form, Form::Text(text) if text.contains(' '))
}

/// Removes the sweep's conditions from `assume`.
fn without_conditions(entries: &mut Vec<Entry>) {
    let Some(at) = entries.iter().position(|entry| entry.key == "assume") else { return };
    if is_condition(&entries[at].node) {
        entries.remove(at);
    } else if let Form::List(nodes) = &mut entries[at].node.form {
        let has_conditions = nodes.iter().any(is_condition);
        nodes.retain(|node| !is_condition(node));
        // An empty list would switch the assumptions of the model off.
        if has_conditions && nodes.is_empty() {
            entries.remove(at);
        }
    }
}

/// Whether all conditions are true. An invalid one is reported and skipped.
fn all_true<'n>(
    reader: &mut Reader,
    conditions: impl IntoIterator<Item = &'n Node>,
    scope: &CheckScope<'_, '_>,
) -> bool {
    let mut all = true;
    for node in conditions {
        let Some(text) = reader.text(node) else { continue };
        match condition::is_true(text, scope) {
            Ok(is_true) => all &= is_true,
            Err(invalid) => reader.wrong(&node.span, invalid.wrong, invalid.expected),
        }
    }
    all
}

/// Whether an ordinary check meets all conditions.
pub(super) fn meets(
    reader: &mut Reader,
    check: &Node,
    names: &Names<'_>,
    protocols: &[&str],
    conditions: &[Node],
) -> bool {
    all_true(reader, conditions, &CheckScope { check, names: Some(names), declared: &[names], protocols })
}

/// Overrides the check's expectations with those of a case.
fn override_expectations(check: &mut Node, expect: &Node) {
    let (Form::Section(entries), Form::Section(own)) = (&mut check.form, &expect.form) else { return };
    for entry in own {
        put(entries, &["expect".to_owned(), entry.key.clone()], &entry.node, &entry.key_span);
    }
}

/// Replaces the sweep's lock table with the lock of one cell.
fn lock_of(check: &mut Node, label: &str) {
    let Form::Section(entries) = &mut check.form else { return };
    let Some(at) = entries.iter().position(|entry| entry.key == "lock") else { return };
    let Form::Section(locks) = &mut entries[at].node.form else { return };
    match locks.iter().position(|entry| entry.key == label) {
        Some(own) => entries[at].node = locks.swap_remove(own).node,
        None => drop(entries.remove(at)),
    }
}

fn reject_unknown_locks(reader: &mut Reader, section: &Section<'_>, labels: &[String]) {
    let Some(locks) = section.get("lock").and_then(|lock| reader.open_section(lock)) else { return };
    for entry in locks.entries.iter().filter(|entry| !labels.contains(&entry.key)) {
        reader.unknown(&entry.key_span, "cell", &entry.key, labels.iter().map(String::as_str));
    }
}

/// The settings of a check, with defaults for unset keys.
struct CheckScope<'n, 'c> {
    check: &'n Node,
    names: Option<&'n Names<'c>>,
    /// The names of each protocol of the sweep. A condition may use those of another cell.
    declared: &'n [&'n Names<'c>],
    protocols: &'n [&'n str],
}

impl CheckScope<'_, '_> {
    fn written(&self, path: &str) -> Option<&Node> {
        path.split('.').try_fold(self.check, Node::entry)
    }

    /// `faults.loss = 1` and `faults.loss.total = 1` are equivalent.
    fn budget(&self, path: &str) -> Option<&Node> {
        let is_total = |node: &&Node| !matches!(node.form, Form::Section(_));
        let short = path.strip_suffix(".total").and_then(|short| self.written(short));
        let long = self.written(&format!("{path}.total"));
        self.written(path).filter(is_total).or(short.filter(is_total)).or(long)
    }

    /// What the protocol assumes with the parameters of this cell.
    fn defaults(&self) -> Option<ModelDefaults> {
        // Errors are discarded, because `assume` may still exclude the cell.
        let (mut reader, _) = Reader::new(Source::file("", "")).ok()?;
        let section = reader.open_section(self.check)?;
        let request = reading::with_choices(&mut reader, &section, self.names);
        ModelDefaults::of(self.names?.entry, &request.params, &request.deviations).ok()
    }

    fn default(&self, path: &str) -> Option<Operand> {
        match path.split_once('.') {
            Some(("params", name)) => {
                let parameter = self.names?.parameters.iter().find(|parameter| parameter.name == name)?;
                Some(match parameter.domain.default_value() {
                    ParamValue::Count(count) => Operand::Number(i64::try_from(count).unwrap_or(UNLIMITED)),
                    value @ (ParamValue::Flag(_) | ParamValue::Choice(_)) => Operand::Word(value.to_string()),
                })
            }
            Some(("faults", fault)) => {
                let fault = fault.trim_suffix(".total");
                if fault == "timeouts" {
                    let bound = self.defaults()?.timing.timeouts.bound();
                    return Some(Operand::Number(bound.map_or(UNLIMITED, i64::from)));
                }
                let fault = FAULTS.iter().find(|known| known.key == fault)?;
                let declared = self.defaults().map(|defaults| defaults.environment()).unwrap_or_default();
                Some(Operand::Number(fault.total(&declared).bound().map_or(UNLIMITED, i64::from)))
            }
            None if path == "network" => {
                let network = serde_json::to_value(self.defaults().map(|it| it.network).unwrap_or_default()).ok()?;
                Some(Operand::Word(network.as_str()?.to_owned()))
            }
            None if path == "no_op" => Some(Operand::Word("wait".to_owned())),
            None if path == "deviations" => Some(Operand::List(Vec::new())),
            None if path == "protocol" => Some(Operand::Word(self.names?.entry.card().name.to_owned())),
            Some(_) | None => None,
        }
    }
}

impl Scope for CheckScope<'_, '_> {
    fn look_up(&self, path: &str) -> Option<Operand> {
        let node = if path.starts_with("faults.") { self.budget(path) } else { self.written(path) };
        match node.map(|node| &node.form) {
            Some(Form::Whole(whole)) => Some(Operand::Number(*whole)),
            Some(Form::Text(text)) if text == "unlimited" => Some(Operand::Number(UNLIMITED)),
            Some(Form::Text(text)) => Some(Operand::Word(text.clone())),
            Some(Form::Flag(flag)) => Some(Operand::Word(flag.to_string())),
            Some(Form::List(values)) => Some(Operand::List(values.iter().map(words).collect())),
            Some(Form::Section(_) | Form::Other(_)) | None => self.default(path),
        }
    }

    fn paths(&self) -> Vec<String> {
        let parameters = self.names.iter().flat_map(|names| &names.parameters);
        let parameters = parameters.map(|parameter| format!("params.{}", parameter.name));
        let faults = FAULT_KEYS.iter().map(|fault| format!("faults.{fault}.total"));
        parameters.chain(faults).chain(["deviations", "network", "no_op", "protocol"].map(str::to_owned)).collect()
    }

    fn words(&self, path: &str) -> Option<Vec<&str>> {
        // An unknown protocol already has its error.
        self.names?;
        let declared = self.declared.iter();
        let mut words: Vec<&str> = match path {
            "protocol" => self.protocols.to_vec(),
            "network" => vec!["unordered", "duplicating", "fifo"],
            "no_op" => vec!["wait", "consume"],
            "deviations" => declared.flat_map(|names| names.deviations.iter().copied()).collect(),
            _ => {
                let name = path.strip_prefix("params.")?;
                let parameters = declared.flat_map(|names| &names.parameters).filter(|one| one.name == name);
                let words = parameters.flat_map(|parameter| match &parameter.domain {
                    Domain::Count { .. } => Vec::new(),
                    Domain::Flag { .. } => vec!["true", "false"],
                    Domain::Choice { options, .. } => options.iter().map(|(word, _)| *word).collect(),
                });
                Some(words.collect::<Vec<_>>()).filter(|words| !words.is_empty())?
            }
        };
        words.arrange();
        words.dedup();
        Some(words)
    }
}
