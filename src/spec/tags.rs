//! What the tags of a check store besides tags: its former names, its kind of search, and the warnings and the census of
//! its search.
//!
//! A new field in [`Check`] would break programs that construct one. Only this file knows the encoding.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Cell, Check, is_like};
use crate::engine::Method;
use crate::system::Census;

// The tags of a spec cannot contain a colon.
const ALIAS: &str = "alias:";
const SEARCH: &str = "search:";
const WARNING: &str = "warning:";
const CENSUS: &str = "census:";

impl Check {
    /// Its former names, oldest first. They keep command lines and checkpoints working after a rename.
    pub fn aliases(&self) -> impl Iterator<Item = &str> {
        self.tags.iter().filter_map(|tag| tag.strip_prefix(ALIAS))
    }

    /// Its oldest name, which names its checkpoint folder.
    pub fn original_name(&self) -> &str {
        self.aliases().next().unwrap_or(&self.name)
    }

    /// Whether its name or an alias matches a [pattern](is_like).
    pub fn is_named(&self, pattern: &str) -> bool {
        is_like(&self.name, pattern) || self.aliases().any(|alias| is_like(alias, pattern))
    }

    /// Its tags without these entries.
    pub(crate) fn plain_tags(&self) -> &[String] {
        let count = self
            .tags
            .iter()
            .take_while(|tag| ![ALIAS, SEARCH, WARNING, CENSUS].iter().any(|kind| tag.starts_with(kind)))
            .count();
        &self.tags[..count]
    }

    /// Adds aliases. For a cell they end with its label, as its name does.
    pub(super) fn with_aliases(mut self, aliases: &[&str]) -> Self {
        let suffix = self.cell.as_ref().map(Cell::label).map_or_else(String::new, |label| format!(": {label}"));
        self.tags.extend(aliases.iter().map(|alias| format!("{ALIAS}{alias}{suffix}")));
        self
    }

    /// The kind of search that it asks for, if any.
    pub fn method(&self) -> Option<Method> {
        let word = self.tags.iter().find_map(|tag| tag.strip_prefix(SEARCH))?;
        Method::WORDS.into_iter().find(|(other, _)| *other == word).map(|(_, method)| method)
    }

    /// Asks for a kind of search.
    pub fn set_method(&mut self, method: Method) {
        self.tags.retain(|tag| !tag.starts_with(SEARCH));
        self.tags.push(SEARCH.to_owned() + method.word());
    }

    /// The warnings of its search.
    pub(crate) fn warnings<W: DeserializeOwned>(&self) -> Vec<W> {
        self.tags.iter().filter_map(|tag| serde_json::from_str(tag.strip_prefix(WARNING)?).ok()).collect()
    }

    pub(crate) fn census(&self) -> Option<Census> {
        self.tags.iter().rev().find_map(|tag| serde_json::from_str(tag.strip_prefix(CENSUS)?).ok())
    }

    pub(crate) fn set_census(&mut self, census: &Census) {
        self.tags.push(CENSUS.to_owned() + &serde_json::to_string(census).expect("a census is plain data"));
    }

    pub(crate) fn set_warnings(&mut self, warnings: &[impl Serialize]) {
        self.tags.retain(|tag| !tag.starts_with(WARNING));
        let encode = |warning| WARNING.to_owned() + &serde_json::to_string(warning).expect("a warning is plain data");
        self.tags.extend(warnings.iter().map(encode));
    }
}
