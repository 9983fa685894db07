//! Adds the models in files to the catalogue of a command.

use std::path::Path;
use std::time::{Duration, Instant};

use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;

use super::client_files::{ClientFiles, FILES_MAX};
use super::models::Wanted;
use super::stamps::Stamps;
use super::{Error, Session, Streams};
use crate::external::activity::calls_if_idle;
use crate::external::{Loader, Model, ProgramsEntry};
use crate::project::models::{is_spec, protocol_name};
use crate::project::profile::{MODEL_TIMEOUT, PYTHON};
use crate::report::numbers::count;
use crate::spec::{self, Programs, Source};
use crate::text::file_kind::is_rust;

/// With fewer calls, a run is short even if they take all of its time.
const MANY_CALLS: u64 = 20_000;

/// Runs a command with these models in its catalogue. `stamps` receives the files that they depend on.
pub(super) fn with_models(
    session: &Session<'_>,
    models: &[Wanted],
    streams: &mut Streams<'_>,
    stamps: Option<&Stamps>,
    command: impl FnOnce(&Session<'_>, &mut Streams<'_>) -> Result<Exit, Error>,
) -> Result<Exit, Error> {
    if models.is_empty() {
        return command(session, streams);
    }
    let loader = loader(session)?;
    let started = Instant::now();
    let mut loaded: Vec<(Model, Box<dyn Entry>)> = Vec::new();
    for Wanted { path, spellings, is_needed, limits } in models {
        let file = path.display().to_string();
        let programs = is_spec(path).then(|| programs_in(session, path));
        let programs = match programs.transpose() {
            Err(_) if !is_needed => continue,
            programs => programs?,
        };
        let mut is_cut = false;
        let mut place = None;
        let mut load = || -> Result<(Model, Box<dyn Entry>), String> {
            if is_rust(path) {
                return Err(
                    "a model in Rust is a program of its own: give it its own spec, and run that with `quorate`"
                        .to_owned(),
                );
            }
            // Traces have only the name of the file.
            if let Some((_, other)) = loaded.iter().find(|(_, it)| protocol_name(path) == it.card().name) {
                return Err(format!("{} has the same name; rename one of them", other.file().unwrap_or_default()));
            }
            let memory_bytes = session.runner().memory(limits.memory_bytes).allowance().memory_bytes;
            let loader = loader.clone().within(limits.time, memory_bytes);
            let path = session.folder.join(path);
            let model = programs.as_ref().map_or_else(|| loader.load(&path), |it| loader.load_programs(&path, it))?;
            if let Some(stamps) = stamps.filter(|_| programs.is_some()) {
                let files = ClientFiles::of(&path, calls_if_idle);
                if files.is_partial() {
                    streams.note(&format!("only the {} files nearest to {file} are followed", count(FILES_MAX as u64)));
                }
                stamps.clients().push(files);
            }
            let entry = model.entry().inspect_err(|_| {
                is_cut = model.is_cut();
                place = model.failure_place();
            })?;
            Ok(match programs {
                Some(_) => (model, Box::new(ProgramsEntry::new(entry, &file))),
                None => (model, Box::new(entry.in_file(&file, spellings))),
            })
        };
        match load() {
            Ok(model) => loaded.push(model),
            Err(error) if session.is_interrupted() => {
                streams.note(&format!("{file}: {error}"));
                return Ok(Exit::Interrupted);
            }
            Err(reason) if *is_needed => {
                let place = place.map(|(name, line)| (path.with_file_name(name).display().to_string(), line));
                return Err(Error::NotLoaded { model: file, reason, place, is_cut });
            }
            Err(error) => streams.note(&format!("{file} is not loaded: {error}")),
        }
    }
    if let Some(stamps) = stamps {
        stamps.add(loaded.iter().flat_map(|(model, _)| model.inputs()).collect());
    }
    let entries = loaded.iter().map(|(_, entry)| &**entry);
    let catalogue: Vec<&dyn Entry> = entries.chain(session.catalogue.iter().copied()).collect();
    let exit = command(&session.with(&catalogue, &session.interrupted), streams);
    for (model, entry) in &loaded {
        slow_note(entry.card().name, model.calls(), model.property_calls(), started.elapsed())
            .inspect(|note| streams.note(note));
    }
    exit
}

fn programs_in(session: &Session<'_>, spec: &Path) -> Result<Vec<Programs>, Error> {
    let source = Source::file(spec.display().to_string(), session.workspace().read(spec)?);
    let programs = Programs::all_in(source)?;
    if programs.is_empty() {
        return Err(Error::Usage(format!(
            "{}: expected a model, or a spec whose checks have a `store`",
            spec.display()
        )));
    }
    Ok(programs)
}

pub(super) fn loader(session: &Session<'_>) -> Result<Loader, Error> {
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
fn slow_note(name: &str, (calls, waited): (u64, Duration), of_properties: u64, elapsed: Duration) -> Option<String> {
    let of_handlers = calls.saturating_sub(of_properties);
    let advice = match of_properties > of_handlers {
        true => {
            "a property is called for each combination of the values that it reads: select one with --property, or let it read fewer"
        }
        false => {
            "a handler is called for each distinct state and event of a node: divide the state among more nodes, or bound a field that --stats text lists"
        }
    };
    (calls >= MANY_CALLS && waited > elapsed * 3 / 4).then(|| {
        let [of_handlers, of_properties] = [of_handlers, of_properties].map(count);
        format!("most of the time went into calls of {name}, {of_handlers} of handlers and {of_properties} of properties\n  {advice}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_advice_is_about_the_kind_of_call_that_is_most_frequent() {
        let note = |of_properties, waited| {
            slow_note("a.py", (50_000, Duration::from_secs(waited)), of_properties, Duration::from_secs(10))
        };
        assert!(note(40_000, 9).unwrap().contains("10,000 of handlers and 40,000 of properties\n  a property"));
        assert!(note(1_000, 9).unwrap().contains("a handler is called"));
        assert_eq!(note(40_000, 5), None);
    }
}
