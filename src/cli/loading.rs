//! Adds the models in files to the catalogue of a command.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use super::models::Wanted;
use super::{Error, Session, Streams};
use crate::cluster::{DynamicEntry, Entry};
use crate::exit::Exit;
use crate::external::{Loader, Model};
use crate::project::profile::{MODEL_TIMEOUT, PYTHON};
use crate::report::numbers::count;
use crate::spec;

/// With fewer calls, a run is short even if they take all of its time.
const MANY_CALLS: u64 = 20_000;

/// Runs a command with these models in its catalogue. `files` receives the paths of their sources.
pub(super) fn with_models(
    session: &Session<'_>,
    models: &[Wanted],
    streams: &mut Streams<'_>,
    files: &mut dyn FnMut(Vec<PathBuf>),
    command: impl FnOnce(&Session<'_>, &mut Streams<'_>) -> Result<Exit, Error>,
) -> Result<Exit, Error> {
    if models.is_empty() {
        return command(session, streams);
    }
    let (loader, started) = (loader(session)?, Instant::now());
    let mut loaded: Vec<(Model, DynamicEntry)> = Vec::new();
    for Wanted { path, spellings, is_needed, limits } in models {
        let file = path.display().to_string();
        let mut is_cut = false;
        let mut load = || {
            // Traces have only the name of the file.
            if let Some((_, other)) = loaded.iter().find(|(_, it)| path.file_name() == Some(it.card().name.as_ref())) {
                return Err(format!("{} has the same name; rename one of them", other.file().unwrap_or_default()));
            }
            let memory_bytes = session.runner().memory(limits.memory_bytes).allowance().memory_bytes;
            let model = loader.clone().within(limits.time, memory_bytes).load(&session.folder.join(path))?;
            let entry = model.entry().inspect_err(|_| is_cut = model.is_cut())?.in_file(&file, spellings);
            Ok((model, entry))
        };
        match load() {
            Ok(model) => loaded.push(model),
            Err(error) if session.is_interrupted() => {
                streams.note(&format!("{file}: {error}"));
                return Ok(Exit::Interrupted);
            }
            Err(error) if *is_needed && is_cut => return Err(Error::Undecided(format!("{file}: {error}"))),
            Err(error) if *is_needed => return Err(Error::Usage(format!("{file}: {error}"))),
            Err(error) => streams.note(&format!("{file} is not loaded: {error}")),
        }
    }
    files(loaded.iter().flat_map(|(model, _)| model.files()).collect());
    let entries = loaded.iter().map(|(_, entry)| entry as &dyn Entry);
    let catalogue: Vec<&dyn Entry> = entries.chain(session.catalogue.iter().copied()).collect();
    let exit = command(&session.with(&catalogue, &session.interrupted), streams);
    for (model, entry) in &loaded {
        slow_note(entry.card().name, model.calls(), started.elapsed()).inspect(|note| streams.note(note));
    }
    exit
}

fn loader(session: &Session<'_>) -> Result<Loader, Error> {
    let mut loader = Loader::default().interrupted_by(&session.interrupted);
    if let Some(python) = session.variable(PYTHON) {
        loader = loader.python(python);
    }
    if let Some(timeout) = session.variable(MODEL_TIMEOUT) {
        let invalid = |expected| Error::Usage(format!("{MODEL_TIMEOUT}: expected {expected}"));
        loader = loader.timeout(spec::duration(timeout).map_err(invalid)?);
    }
    Ok(loader)
}

/// A note for a run that has spent most of its time in the model.
fn slow_note(name: &str, (calls, waited): (u64, Duration), elapsed: Duration) -> Option<String> {
    (calls >= MANY_CALLS && waited > elapsed * 3 / 4).then(|| {
        format!(
            "most of the time went into {} calls of {name}: one for each distinct state and event of a node, and for \
             each combination of the fields that a property reads\n  \
             divide the state among more nodes, let properties read fewer fields, or write the model in Rust",
            count(calls)
        )
    })
}
