//! A line for each family of protocols, which a new user sees first.

use std::collections::BTreeMap;

use quorate_core::cluster::Entry;
use quorate_core::sort::Arrange;

use crate::report::families::by_family;
use crate::report::numbers::counted;
use crate::report::style::{FAINT, NAME, paint};
use crate::text::visible::width as width_of;

/// A line for each family of the catalogue, in `width` columns.
pub(crate) fn families(catalogue: &[&dyn Entry], width: usize) -> String {
    let count = |entries: &[&dyn Entry]| counted(entries.len() as u64, "protocol");
    let lines = by_family(catalogue.iter().copied()).map(|families| family_lines(&families, &count, width));
    lines.into_iter().flatten().map(|line| line + "\n").collect()
}

/// For each family: its name, a count, and as many of its protocols as fit `width` columns.
pub(super) fn family_lines(
    families: &BTreeMap<&str, Vec<&dyn Entry>>,
    count: &dyn Fn(&[&dyn Entry]) -> String,
    width: usize,
) -> Vec<String> {
    let left = families.keys().map(|family| width_of(family)).max().unwrap_or_default();
    let middle = families.values().map(|entries| count(entries).len()).max().unwrap_or_default();
    let line = |(family, entries): (&&str, &Vec<&dyn Entry>)| {
        let mut names: Vec<&str> = entries.iter().map(|entry| entry.card().name).collect();
        // The short names are those that people know.
        names.arrange_by_key(|name| name.len());
        while names.len() > 2 && left + middle + 4 + width_of(&names.join(", ")) > width {
            names.truncate(names.len() - 2);
            names.push("…");
        }
        let family = paint(NAME, format!("{family:left$}"));
        format!("{family}  {:>middle$}  {}", count(entries), paint(FAINT, names.join(", ")))
    };
    families.iter().map(line).collect()
}
