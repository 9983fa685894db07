//! Which lines of a spec make an edit? The edited text is parsed again, so that it means what was tried.

use indexmap::IndexMap;
use quorate_core::cluster::Entry;
use toml_edit::{Array, DocumentMut, InlineTable, Item, Table, value};

use crate::project::Workspace;
use crate::run::growth::neighbours;
use crate::run::result::remedy::{Loosening, SpecEdit};
use crate::spec::{self, CheckRequest, Expected, Resolved, Source};

/// The spec of a check, as its file has it.
pub(super) struct CheckText<'a> {
    check: &'a CheckRequest,
    entry: &'a dyn Entry,
    /// The protocol with all its properties.
    whole: &'a dyn Entry,
    file: String,
    spec: DocumentMut,
}

/// An edit of a spec, and what the check then expects.
pub(super) struct Edited {
    pub(super) lines: SpecEdit,
    pub(super) expect: IndexMap<String, Expected>,
}

impl<'a> CheckText<'a> {
    /// `None` if the check is in no spec.
    pub(super) fn of(check: &'a CheckRequest, entry: &'a dyn Entry, workspace: Workspace<'a>) -> Option<Self> {
        let (file, _) = check.place.clone()?;
        let spec = workspace.read(file.as_ref()).ok()?.parse().ok()?;
        Some(Self { check, entry, whole: workspace.entry(entry.card().name)?, file, spec })
    }

    /// The lines that give the check the loosened `instance`.
    pub(super) fn loosened(&self, instance: &Resolved, loosening: &Loosening) -> Option<SpecEdit> {
        Some(self.edited(instance, loosening, &[])?.lines)
    }

    /// Like [`loosened`](Self::loosened). If it gives up a promise, the check must still reach `witnesses`.
    ///
    /// `None` if the edited spec would mean another instance, as for the cell of a sweep.
    pub(super) fn edited(&self, instance: &Resolved, loosening: &Loosening, witnesses: &[String]) -> Option<Edited> {
        let name = self.check.name.as_str();
        let mut spec = self.spec.clone();

        let mut tables = spec.get_mut("check")?.as_array_of_tables_mut()?.iter_mut();
        let table = tables.find(|table| table.get("name").and_then(Item::as_str) == Some(name))?;
        if matches!(loosening, Loosening::Assume(_) | Loosening::GiveUp { assumption: Some(_), .. }) {
            table["assume"] = value(Array::from_iter(&instance.environment.assume));
        }
        match loosening {
            Loosening::Assume(_) => {}
            Loosening::Raise { parameter, to } => set_parameter(table, parameter, to.to_string().parse().ok()?)?,
            Loosening::GiveUp { properties, .. } => expect_violations(table, properties, witnesses)?,
        }
        drop(tables);
        let lines = SpecEdit::between(&self.spec.to_string(), &spec.to_string());

        // A spec may name its model by a path.
        spec["protocol"] = value(self.entry.card().name);
        let source = Source { name: self.file.clone(), text: spec.to_string(), from_options: true };
        let check = spec::parse(source, &[self.whole]).ok()?.checks.into_iter().find(|check| check.name == name)?;

        neighbours::is_same(&check.instance, instance, &self.entry.parameters())
            .then_some(Edited { lines, expect: check.expect })
    }
}

fn set_parameter(check: &mut Table, parameter: &str, mut to: toml_edit::Value) -> Option<()> {
    let params = check.entry("params").or_insert(value(InlineTable::new()));

    match params.as_table_like_mut()?.get_mut(parameter).and_then(Item::as_value_mut) {
        Some(own) => {
            *to.decor_mut() = own.decor().clone();
            *own = to;
        }
        None => {
            params.as_table_like_mut()?.insert(parameter, Item::Value(to));
            params.as_inline_table_mut().into_iter().for_each(InlineTable::fmt);
        }
    }
    Some(())
}

/// A check that expects a violation ignores the properties that it does not name. So the others are named too.
fn expect_violations(check: &mut Table, properties: &[String], witnesses: &[String]) -> Option<()> {
    let item = check.entry("expect").or_insert(value(InlineTable::new()));
    let expect = item.as_table_like_mut()?;

    for (names, verdict) in [(properties, "violated"), (witnesses, "reachable")] {
        for name in names {
            expect.insert(name, value(verdict));
        }
    }
    expect.insert("*", value("holds"));

    item.as_inline_table_mut().into_iter().for_each(InlineTable::fmt);
    Some(())
}
