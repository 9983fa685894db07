//! The protocols of a catalogue by family.

use std::collections::BTreeMap;

use quorate_core::cluster::Entry;

/// The family of models in files, and of protocols at the root of their crate.
const OTHER: &str = "other";

/// The protocols of each family, by its name. `None` if no two protocols share a family, so that groups say nothing.
pub(in crate::report) fn by_family<'c>(
    entries: impl IntoIterator<Item = &'c dyn Entry>,
) -> Option<BTreeMap<&'static str, Vec<&'c dyn Entry>>> {
    let mut families: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for entry in entries {
        families.entry(entry.internals().compiled.family().unwrap_or(OTHER)).or_default().push(entry);
    }
    families.iter().any(|(family, entries)| *family != OTHER && entries.len() > 1).then_some(families)
}
