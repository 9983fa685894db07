//! Loads a model in a file for a comparison, an audit or a question about its code, apart from the catalogue.

use std::path::{Path, PathBuf};

use quorate_core::cluster::{Entry, Instance};
use quorate_core::system::Lines;

use crate::cli::Session;
use crate::cli::loading::loader;
use crate::external::{Loader, Model};
use crate::run::source::{ModelSource, Safeguard, Texts};

struct Loaded {
    loader: Loader,
    file: PathBuf,
    model: Model,
}

/// Runs the model once, to learn its files. `memory_bytes` limits each of its processes.
pub(in crate::cli) fn source(
    session: &Session<'_>,
    file: &Path,
    memory_bytes: Option<u64>,
) -> Result<Box<dyn ModelSource>, String> {
    let memory_bytes = session.runner().memory(memory_bytes).allowance().memory_bytes;
    let loader = loader(session).map_err(|error| error.to_string())?.within(None, memory_bytes);
    let model = loader.load(file)?;
    model.entry()?;
    Ok(Box::new(Loaded { loader, file: file.to_owned(), model }))
}

impl ModelSource for Loaded {
    fn texts(&self) -> Texts {
        self.model.texts()
    }

    fn data_files(&self) -> Vec<PathBuf> {
        let real = |files: Vec<PathBuf>| files.into_iter().filter_map(|file| file.canonicalize().ok());
        let sources = Vec::from_iter(real(self.model.files()));
        real(self.model.inputs()).filter(|file| !sources.contains(file)).collect()
    }

    fn entry_with(&self, texts: &Texts) -> Result<Box<dyn Entry>, String> {
        Ok(Box::new(self.loader.load(&self.file)?.with_texts(texts).entry()?))
    }

    fn safeguards(&self, instance: &Instance) -> Result<Vec<Safeguard>, String> {
        serde_json::from_str(&self.model.safeguards(instance)?).map_err(|error| error.to_string())
    }

    fn switched_off(&self, instance: &Instance) -> Result<Vec<Lines>, String> {
        self.model.switched_off(instance)
    }
}
