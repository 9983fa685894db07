//! Adds the models in files to the catalogue of a command.

use std::path::{Component, Path, PathBuf};
use std::time::{Duration, Instant};

use super::args::{Cli, Command, TraceCommand};
use super::saved::is_run;
use super::{Error, Session, Streams};
use crate::cluster::{DynamicEntry, Entry};
use crate::exit::Exit;
use crate::external::{Loader, Model};
use crate::project::profile::{MODEL_TIMEOUT, PYTHON};
use crate::project::{Workspace, find, models};
use crate::report::numbers::count;
use crate::spec;

/// With fewer calls, a run is short even if they take all of its time.
const MANY_CALLS: u64 = 20_000;

/// A file to load.
struct Wanted {
    /// As the user would write it here.
    path: PathBuf,
    /// Its spellings on the command line and in specs.
    spellings: Vec<String>,
    /// Whether the command cannot do without it.
    is_needed: bool,
}

/// The models and specs that a command names.
pub(super) struct Named {
    models: Vec<Wanted>,
    specs: Vec<PathBuf>,
}

/// What a command works on.
struct Targets<'a> {
    /// Protocols, models and specs.
    words: Vec<&'a str>,
    /// Whether it uses the specs of the project, and whether it cannot do without their models.
    project: Option<bool>,
}

fn targets(command: Option<&Command>) -> Targets<'_> {
    fn of<'a>(words: impl IntoIterator<Item = &'a String>) -> Targets<'a> {
        let words: Vec<&str> = words.into_iter().map(String::as_str).collect();
        Targets { project: words.is_empty().then_some(true), words }
    }
    let any_of_project = Targets { words: Vec::new(), project: Some(false) };
    let Some(command) = command else { return of([]) };
    match command {
        Command::Check(args) => of(&args.targets),
        Command::Simulate(args) if !args.share.job_from_stdin => of(&args.targets),
        Command::Audit(args) => of(&args.targets),
        Command::Explore(args) if args.target.as_deref().is_none_or(is_run) => any_of_project,
        Command::Explore(args) => of(&args.target),
        Command::Show(args) => of([&args.protocol]),
        Command::Variants(args) => of([&args.protocol]),
        Command::Init(args) => of([&args.protocol]),
        Command::Trace(TraceCommand::Check(args)) => of([&args.own.protocol]),
        Command::Trace(TraceCommand::Template(args)) => of([&args.own.protocol]),
        Command::Trace(TraceCommand::Compare(args)) => of([&args.own.implementation, &args.own.model]),
        Command::Trace(_) | Command::Replay(_) | Command::Report(_) | Command::List(_) | Command::Docs(_) => {
            any_of_project
        }
        _ => Targets { words: Vec::new(), project: None },
    }
}

/// The path without `.`, and without `folder/..` where that is the same file.
fn shortened(workspace: Workspace<'_>, path: &Path) -> PathBuf {
    let mut short = PathBuf::new();
    for part in path.components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir if short.file_name().is_some() && !workspace.path(&short).is_symlink() => {
                _ = short.pop();
            }
            part => short.push(part),
        }
    }
    // A bare name would not be taken for an executable.
    if models::is_model(workspace, &short.to_string_lossy()) { short } else { Path::new(".").join(short) }
}

impl Named {
    /// Only reads specs, and runs nothing.
    pub(super) fn by(session: &Session<'_>, cli: &Cli) -> Self {
        let (workspace, targets) = (session.workspace(), targets(cli.command.as_ref()));
        let mut named = Self { models: Vec::new(), specs: Vec::new() };
        let (files, others): (Vec<&str>, _) = targets.words.iter().partition(|word| models::is_model(workspace, word));
        for file in files.into_iter().chain(cli.load.iter().map(String::as_str)) {
            named.add(workspace, file.to_owned(), file.as_ref(), Some(true));
        }
        let project = || find::root(workspace).and_then(|root| find::project_manifests(workspace, root.as_ref()));
        // A trace needs one model. If the user has named it, there is no reason to run the others.
        let of_project = targets.project.filter(|is_needed| *is_needed || cli.load.is_empty());
        let own = others.into_iter().filter(|word| workspace.path(word).exists());
        named.specs = own.filter_map(|word| find::target(workspace, word).ok()).flatten().collect();
        let mut specs: Vec<_> = named.specs.iter().map(|spec| (spec.clone(), Some(true))).collect();
        if of_project.is_some() || !named.models.is_empty() {
            let all = project().unwrap_or_default();
            specs.extend(all.iter().map(|spec| (spec.clone(), of_project)));
            named.specs.extend(all);
        }
        for (spec, is_needed) in specs {
            for (spelling, path) in models::in_spec(workspace, &spec) {
                named.add(
                    workspace,
                    spelling.clone(),
                    &path,
                    is_needed.filter(|_| workspace.entry(&spelling).is_none()),
                );
            }
        }
        named
    }

    /// With `None`, it only adds the spelling to a model that is wanted already.
    fn add(&mut self, workspace: Workspace<'_>, spelling: String, path: &Path, is_needed: Option<bool>) {
        let real = |path: &Path| workspace.path(path).canonicalize().unwrap_or_else(|_| path.to_owned());
        match (self.models.iter_mut().find(|known| real(&known.path) == real(path)), is_needed) {
            (Some(known), _) => known.spellings.push(spelling),
            (None, Some(is_needed)) => {
                self.models.push(Wanted { path: shortened(workspace, path), spellings: vec![spelling], is_needed });
            }
            (None, None) => {}
        }
    }

    /// The models, and the specs that may be read.
    pub(super) fn files(&self) -> impl Iterator<Item = &PathBuf> {
        self.models.iter().map(|model| &model.path).chain(&self.specs)
    }

    /// Runs a command with these models in its catalogue. `files` receives the paths of their sources.
    pub(super) fn run(
        &self,
        session: &Session<'_>,
        streams: &mut Streams<'_>,
        files: &mut dyn FnMut(Vec<PathBuf>),
        command: impl FnOnce(&Session<'_>, &mut Streams<'_>) -> Result<Exit, Error>,
    ) -> Result<Exit, Error> {
        if self.models.is_empty() {
            return command(session, streams);
        }
        let (loader, started) = (loader(session)?, Instant::now());
        let mut loaded: Vec<(Model, DynamicEntry)> = Vec::new();
        for Wanted { path, spellings, is_needed } in &self.models {
            let file = path.display().to_string();
            let load = || {
                // Traces have only the name of the file.
                if let Some((_, other)) =
                    loaded.iter().find(|(_, it)| path.file_name() == Some(it.card().name.as_ref()))
                {
                    return Err(format!("{} has the same name; rename one of them", other.file().unwrap_or_default()));
                }
                let model = loader.load(&session.folder.join(path))?;
                let entry = model.entry()?.in_file(&file, spellings);
                Ok((model, entry))
            };
            match load() {
                Ok(model) => loaded.push(model),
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
}

fn loader(session: &Session<'_>) -> Result<Loader, Error> {
    let mut loader = Loader::default();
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

/// The arguments that give another process of this program the same models.
pub(super) fn arguments<'a>(session: &Session<'a>) -> impl Iterator<Item = String> + 'a {
    session.catalogue.iter().filter_map(|entry| entry.file()).map(|file| format!("--load={file}"))
}
