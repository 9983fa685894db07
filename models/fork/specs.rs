//! Derives the two specs of a fork from that of the library.
//!
//! The library's spec describes one protocol exactly: its counts, the effect of each deviation, and where it fails. A
//! correct variant may differ in all three. So a fork requires only what *holds* without deviations. That includes the
//! instance of each deviation, because a variant may make the same mistake.
//!
//! `rust.toml`, `python.toml` and `short.toml` add what cannot be derived: which properties describe only the original,
//! and larger checks.

use std::collections::BTreeMap;

use toml_edit::{Array, ArrayOfTables, DocumentMut, InlineTable, Item, Table, Value, value};

/// Where a fork keeps the checks of its original. `--deviation` finds its instances there.
pub(super) const ORIGINAL: &str = "original/checks.toml";

const REQUIRED_HEAD: &str = "\
# What a variant must satisfy. Each property must hold, also one that you add, unless a check lists its `properties`.
# A check skips the properties that the original violates there, and the witnesses that it does not reach.
# A tag with the name of a deviation says that the check catches that bug.
";
const INNER_HEAD: &str =
    "\n# Only a check that names these has them. Most describe how the original works: see `quorate check original`.\n";
const ORIGINAL_HEAD: &str = "\
# The checks of the original, with its deviations, limits and inner invariants. A correct variant may fail them.
# They run with `quorate check original`. `check --against` also tries the small ones that fail without a deviation.

";

pub(super) struct ForkSpecs {
    /// What a variant must satisfy.
    pub(super) required: String,
    /// The library's spec, without counts.
    pub(super) original: String,
}

impl ForkSpecs {
    /// `additions` may have a table for the protocol.
    pub(super) fn new(protocol: &str, library_spec: &str, additions: &str) -> Self {
        let original = without_counts(library_spec);
        let additions: DocumentMut = additions.parse().expect("the shipped files are valid");
        let added = |key: &str| additions.get(protocol)?.get(key);
        let inner =
            [words(added("inner")), words(added("incidental")), words(original.get("skip_properties"))].concat();

        let mut required = format!("{REQUIRED_HEAD}protocol ={}\n", original["protocol"]);
        if !inner.is_empty() {
            required += &format!("{INNER_HEAD}skip_properties = {}\n", Array::from_iter(inner.iter().copied()));
        }
        let rules = tables(original.get("not_tested"));
        let rules = rules.filter(|rule| rule["property"].as_str().is_none_or(|name| !inner.contains(&name)));
        required.extend(rules.map(|rule| format!("\n[[not_tested]]\n{rule}")));
        let (deviant, plain): (Vec<&Table>, Vec<&Table>) =
            tables(original.get("check")).partition(|check| check.contains_key("deviations"));
        let mut checks = Vec::from_iter(plain.into_iter().filter_map(|check| requirement(safe_cells(check), &inner)));
        for check in tables(added("check")) {
            add_or_replace(&mut checks, check.clone());
        }
        for bug in deviant.into_iter().filter_map(|check| without_bug(check, &inner, added("bugs"))) {
            add_once(&mut checks, bug);
        }
        required.extend(checks.iter().map(|check| format!("\n[[check]]\n{check}")));
        Self { required, original: format!("{ORIGINAL_HEAD}{original}") }
    }
}

/// The spec of a protocol that is flawed on purpose. Without its violations, it would look correct.
#[cfg(feature = "default")]
pub(super) fn of_flawed(library_spec: &str) -> String {
    without_counts(library_spec).to_string()
}

fn without_counts(library_spec: &str) -> DocumentMut {
    let mut spec: DocumentMut = library_spec.parse().expect("the shipped files are valid");
    tables_mut(&mut spec, "check").for_each(loosen);
    spec
}

fn tables(item: Option<&Item>) -> impl Iterator<Item = &Table> {
    item.and_then(Item::as_array_of_tables).into_iter().flatten()
}

fn tables_mut<'t>(parent: &'t mut Table, key: &str) -> impl Iterator<Item = &'t mut Table> {
    parent.get_mut(key).and_then(Item::as_array_of_tables_mut).into_iter().flat_map(ArrayOfTables::iter_mut)
}

/// A string, or the strings of a list.
fn words(item: Option<&Item>) -> Vec<&str> {
    let listed = item.and_then(Item::as_array).into_iter().flatten().filter_map(Value::as_str);
    item.and_then(Item::as_str).into_iter().chain(listed).collect()
}

/// Adds to a list the words that it lacks.
fn extend_list(check: &mut Table, key: &str, added: &[&str]) {
    for word in added {
        let present = words(check.get(key));
        if !present.contains(word) {
            check[key] = value(Array::from_iter(present.into_iter().chain([*word])));
        }
    }
}

/// The properties that a check, or a group of its cells, expects to be violated.
fn violated(table: &Table) -> Vec<&str> {
    let verdicts = table.get("expect").and_then(Item::as_table_like).into_iter().flat_map(|it| it.iter());
    verdicts.filter(|(_, verdict)| verdict.as_str() == Some("violated")).map(|(name, _)| name).collect()
}

/// The instance of a known bug, in which the properties that it breaks must hold. `None` if there are none.
///
/// `overrides` has other properties for some checks, by name.
fn without_bug(deviant: &Table, inner: &[&str], overrides: Option<&Item>) -> Option<Table> {
    let name = deviant["name"].as_str()?;
    let mut broken = match overrides.and_then(|it| it.get(name)) {
        None => tables(deviant.get("cells")).chain([deviant]).flat_map(violated).collect(),
        listed => words(listed),
    };
    if broken.is_empty() {
        return None;
    }
    broken.retain(|name| !inner.contains(name));
    let mut check = deviant.clone();
    // Without a size it is small, and the workflow runs only those.
    check.retain(|key, _| !["deviations", "expect", "cells", "not_tested", "size", "tags"].contains(&key));
    check["name"] = value(format!("known bug: {name}"));
    extend_list(&mut check, "properties", if broken.is_empty() { &["always"] } else { &broken });
    if let [deviation] = words(deviant.get("deviations"))[..]
        && !broken.is_empty()
    {
        extend_list(&mut check, "tags", &[deviation]);
    }
    Some(check)
}

/// A check takes the place of an earlier one with the same name.
fn add_or_replace(checks: &mut Vec<Table>, check: Table) {
    match checks.iter_mut().find(|earlier| earlier["name"].as_str() == check["name"].as_str()) {
        Some(earlier) => *earlier = check,
        None => checks.push(check),
    }
}

/// Adds the check of a bug, or lets a check of the same instance stand for it.
fn add_once(checks: &mut Vec<Table>, bug: Table) {
    let properties = words(bug.get("properties"));
    let can_cover = |check: &&mut Table| {
        instance(check) == instance(&bug)
            && words(check.get("skip_properties")).iter().all(|name| !properties.contains(name))
    };
    let Some(check) = checks.iter_mut().find(can_cover) else { return checks.push(bug) };
    if check.contains_key("properties") {
        extend_list(check, "properties", &properties);
    }
    extend_list(check, "tags", &words(bug.get("tags")));
}

/// The keys that say what is searched, how, and at which size.
fn instance(check: &Table) -> BTreeMap<&str, String> {
    const OTHERS: [&str; 6] = ["name", "tags", "source", "expect", "properties", "skip_properties"];
    check.iter().filter(|(key, _)| !OTHERS.contains(key)).map(|(key, item)| (key, item.to_string())).collect()
}

/// A sweep without the cells in which the original fails. A variant may be safe for more values.
fn safe_cells(sweep: &Table) -> Table {
    let mut check = sweep.clone();
    check.remove("cells");
    for cells in tables(sweep.get("cells")).filter(|cells| !violated(cells).is_empty()) {
        // The cells meet all their conditions, so the opposite of one excludes them.
        if let Some(condition) = words(cells.get("where")).last() {
            extend_list(&mut check, "assume", &[&negated(condition)]);
        }
    }
    check
}

/// A condition has one comparison, which the library's specs write between spaces.
fn negated(condition: &str) -> String {
    let opposite = |word| match word {
        "==" => "!=",
        "!=" => "==",
        "<" => ">=",
        ">=" => "<",
        ">" => "<=",
        "<=" => ">",
        operand => operand,
    };
    Vec::from_iter(condition.split(' ').map(opposite)).join(" ")
}

/// Removes the counts, the former names, and the lengths and shapes of counterexamples.
fn loosen(check: &mut Table) {
    check.remove("lock");
    check.remove("aliases");
    let verdicts = check.get_mut("expect").and_then(Item::as_table_like_mut).into_iter().flat_map(|it| it.iter_mut());
    verdicts.filter(|(_, verdict)| !verdict.is_str()).for_each(|(_, verdict)| *verdict = value("violated"));
    tables_mut(check, "cells").for_each(loosen);
}

/// The part of a check that holds. `None` if there is none.
fn requirement(mut check: Table, inner: &[&str]) -> Option<Table> {
    let expect = check.remove("expect").unwrap_or_default();
    let verdicts = expect.as_table_like().into_iter().flat_map(|table| table.iter());
    let verdicts: Vec<(&str, &str)> = verdicts.filter_map(|(name, verdict)| Some((name, verdict.as_str()?))).collect();
    let named = |words: &[&str]| {
        let names = verdicts.iter().filter(|(_, verdict)| words.contains(verdict)).map(|(name, _)| *name);
        Vec::from_iter(names.filter(|name| *name != "*" && !inner.contains(name)))
    };
    // A check that expects a violation says nothing about the properties that it does not name.
    let has_violation = verdicts.iter().any(|(_, verdict)| *verdict == "violated");
    let wildcard = expect.get("*").and_then(Item::as_str);
    if wildcard == Some("undecided") || has_violation && wildcard != Some("holds") {
        check["properties"] = value(Array::from_iter(named(&["holds", "reachable"])));
        return (!named(&["holds"]).is_empty()).then_some(check);
    }
    let mut skipped = named(&["violated", "undecided"]);
    let mut reached = InlineTable::new();
    if has_violation || wildcard == Some("unreachable") {
        skipped.push("sometimes");
        reached.extend(named(&["reachable"]).into_iter().map(|name| (name, "reachable")));
    } else {
        skipped.extend(named(&["unreachable"]));
    }
    if !skipped.is_empty() {
        check["skip_properties"] = value(Array::from_iter(skipped));
    }
    if !reached.is_empty() {
        check["expect"] = value(reached);
    }
    Some(check)
}
