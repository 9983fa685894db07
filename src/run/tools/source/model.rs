//! The source of a model in a file, which can be run with edits that exist only in memory.

use std::collections::BTreeMap;
use std::path::PathBuf;

use quorate_core::cluster::{Entry, Instance};
use quorate_core::system::Lines;
use serde::{Deserialize, Serialize};

/// Source files, by their path from the folder of the model.
pub(crate) type Texts = BTreeMap<String, String>;

/// A model that has been loaded once.
pub(crate) trait ModelSource: Sync {
    /// The files that the model has reported.
    fn texts(&self) -> Texts;

    /// The other files that it has read while it loaded.
    fn data_files(&self) -> Vec<PathBuf>;

    /// Runs the model with these texts in the place of its files.
    fn entry_with(&self, texts: &Texts) -> Result<Box<dyn Entry>, String>;

    /// The conditions, saves and sends of the nodes that it has with these parameters.
    fn safeguards(&self, instance: &Instance) -> Result<Vec<Safeguard>, String>;

    /// The code that cannot run with the parameters and deviations of an instance.
    fn switched_off(&self, instance: &Instance) -> Result<Vec<Lines>, String>;
}

/// A piece of a node's code, and the edit that removes it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub(crate) struct Safeguard {
    /// A key of [`Texts`].
    pub(crate) file: String,
    pub(crate) line: u32,
    pub(crate) kind: SafeguardKind,
    /// The code, on one line.
    pub(crate) text: String,
    pub(crate) becomes: Becomes,
    /// The bytes to replace.
    #[serde(skip_serializing)]
    start: usize,
    #[serde(skip_serializing)]
    end: usize,
    #[serde(skip_serializing)]
    replacement: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SafeguardKind {
    Condition,
    Save,
    Send,
}

/// What the edit does to the code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Becomes {
    Removed,
    True,
    False,
}

impl Safeguard {
    /// The texts without this safeguard. `None` if it is not from them.
    pub(crate) fn removed_from(&self, texts: &Texts) -> Option<Texts> {
        let text = texts.get(&self.file)?;
        let edited = [text.get(..self.start)?, &self.replacement, text.get(self.end..)?].concat();
        let mut texts = texts.clone();
        texts.insert(self.file.clone(), edited);
        Some(texts)
    }
}
