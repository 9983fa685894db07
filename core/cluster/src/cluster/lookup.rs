//! Looks up a protocol by its name or alias.

use super::entry::Entry;

/// The protocol that has this name or, failing that, this alias.
pub fn find_entry<'c>(catalogue: &[&'c dyn Entry], name: &str) -> Option<&'c dyn Entry> {
    let by_name = catalogue.iter().find(|entry| entry.card().name == name);
    by_name.or_else(|| catalogue.iter().find(|entry| entry.aliases().contains(&name))).copied()
}

/// Every name that [`find_entry`] accepts.
pub fn accepted_names(catalogue: &[&dyn Entry]) -> Vec<&'static str> {
    catalogue.iter().flat_map(|entry| entry.aliases().iter().copied().chain([entry.card().name])).collect()
}
