//! Derives the two specs of a fork from that of the library.
//!
//! The library's spec describes one protocol exactly: its counts, the effect of each deviation, and where it fails. A
//! correct variant may differ in all three. So a fork requires only what *holds* without deviations.
//!
//! `rust.toml` and `python.toml` add what cannot be derived: which properties are inner ones, and larger checks.

use toml_edit::{Array, ArrayOfTables, DocumentMut, InlineTable, Item, Table, Value, value};

/// Where a fork keeps the checks of its original. `--deviation` finds its instances there.
pub(super) const ORIGINAL: &str = "original/checks.toml";

const REQUIRED_HEAD: &str = "\
# What any correct variant must satisfy. Each property must hold in each check, also one that you add.
# A check skips the properties that the original violates there, and the witnesses that it does not reach.
";
const INNER_HEAD: &str = "\n# These describe how the original works. `quorate check original` checks them.\n";
const ORIGINAL_HEAD: &str = "\
# The checks of the original, with its deviations, limits and inner invariants. A correct variant may fail them.
# They run only with `quorate check original`.

";

pub(super) struct ForkSpecs {
    /// What any correct variant must satisfy.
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
        let inner = added("inner").and_then(Item::as_array).into_iter().flatten();
        let inner: Vec<&str> = inner.filter_map(Value::as_str).collect();

        let mut required = format!("{REQUIRED_HEAD}protocol ={}\n", original["protocol"]);
        if !inner.is_empty() {
            required += &format!("{INNER_HEAD}skip_properties = {}\n", Array::from_iter(inner.iter().copied()));
        }
        let rules = tables(original.get("not_tested"));
        let rules = rules.filter(|rule| rule["property"].as_str().is_none_or(|name| !inner.contains(&name)));
        required.extend(rules.map(|rule| format!("\n[[not_tested]]\n{rule}")));
        let checks = tables(original.get("check")).filter_map(|check| requirement(check.clone(), &inner));
        for check in checks.chain(tables(added("check")).cloned()) {
            required += &format!("\n[[check]]\n{check}");
            required.extend(tables(check.get("cells")).map(|cells| format!("\n[[check.cells]]\n{cells}")));
        }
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
    if check.contains_key("deviations") {
        return None;
    }
    // Such a sweep shows up to which values the protocol is safe, and cannot select properties by cell.
    if check.contains_key("cells") {
        return Some(check);
    }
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
