//! The models in files that a command names.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use super::Session;
use super::args::{Cli, Command, ReportCommand, TraceCommand};
use super::saved::{self, is_run};
use crate::program::LIBRARY_PREFIX;
use crate::project::{Workspace, find, models};
use crate::run::share;

/// A file to load.
pub(super) struct Wanted {
    /// As the user would write it here.
    pub(super) path: PathBuf,
    /// Its spellings on the command line and in specs.
    pub(super) spellings: Vec<String>,
    /// Whether the command cannot do without it.
    pub(super) is_needed: bool,
    #[cfg_attr(not(feature = "cli"), allow(dead_code))]
    pub(super) limits: LoadLimits,
}

/// The limits of a command, which also apply while its models load.
#[derive(Clone, Copy, Default)]
#[cfg_attr(not(feature = "cli"), allow(dead_code))]
pub(super) struct LoadLimits {
    pub(super) time: Option<Duration>,
    pub(super) memory_bytes: Option<u64>,
}

/// The models and specs that a command names.
pub(super) struct Named {
    models: Vec<Wanted>,
    specs: Vec<PathBuf>,
    scenario: Option<PathBuf>,
    limits: LoadLimits,
}

/// What a command works on.
pub(super) struct Targets<'a> {
    /// Protocols, models and specs.
    pub(super) words: Vec<&'a str>,
    pub(super) scope: Scope<'a>,
}

/// Which models of the project a command runs.
pub(super) enum Scope<'a> {
    /// None, and it does not read the project.
    Nothing,
    /// Only those that its words name.
    Words,
    /// Those that these traces, reports or codes name.
    Runs(Vec<&'a str>),
    /// Those that these shares name.
    Shares(&'a [PathBuf]),
    /// All, because the command is about the project.
    Project { needs_all: bool },
}

pub(super) fn targets(command: Option<&Command>) -> Targets<'_> {
    fn of<'a>(words: impl IntoIterator<Item = &'a String>) -> Targets<'a> {
        let words: Vec<&str> = words.into_iter().map(String::as_str).collect();
        Targets { scope: if words.is_empty() { Scope::Project { needs_all: true } } else { Scope::Words }, words }
    }
    fn of_runs<'a>(sources: impl IntoIterator<Item = &'a String>) -> Targets<'a> {
        Targets { words: Vec::new(), scope: Scope::Runs(sources.into_iter().map(String::as_str).collect()) }
    }
    let only = |scope| Targets { words: Vec::new(), scope };
    let Some(command) = command else { return of([]) };
    match command {
        Command::Check(args) if !args.followup.as_base => of(&args.targets),
        Command::Simulate(args) if !args.share.job_from_stdin => of(&args.targets),
        Command::Audit(args) => of(&args.targets),
        Command::Explore(args) if args.target.is_none() => only(Scope::Project { needs_all: false }),
        Command::Explore(args) if args.target.as_deref().is_some_and(is_run) => of_runs(&args.target),
        Command::Explore(args) => of(&args.target),
        Command::Show(args) => of([&args.protocol]),
        Command::Variants(args) => of([&args.protocol]),
        Command::Init(args) => of([&args.protocol]),
        Command::Trace(TraceCommand::Check(args)) => of([&args.own.protocol]),
        Command::Trace(TraceCommand::Template(args)) => of([&args.own.protocol]),
        Command::Trace(TraceCommand::Compare(args)) => of([&args.own.implementation, &args.own.model]),
        Command::Trace(TraceCommand::Diff { before, after }) => of_runs([before, after]),
        Command::Trace(
            TraceCommand::Show { trace, .. }
            | TraceCommand::Minimise { trace, .. }
            | TraceCommand::Convert { trace, .. }
            | TraceCommand::ToTest { trace, .. },
        ) => of_runs([trace]),
        Command::Replay(args) => of_runs(&args.files),
        Command::Report(ReportCommand::Merge(args)) => only(Scope::Shares(&args.files)),
        Command::List(_) | Command::Incidents(_) => only(Scope::Words),
        #[cfg(feature = "cli")]
        Command::Extra(super::args::extras::Extra::Docs(_)) => only(Scope::Project { needs_all: false }),
        _ => only(Scope::Nothing),
    }
}

fn limits(command: Option<&Command>) -> LoadLimits {
    let (times, memory_bytes) = match command {
        Some(Command::Check(args)) => ([args.search.time, args.search.time_in_all], args.search.memory),
        Some(Command::Simulate(args)) => ([args.walk.time, args.walk.time_in_all], args.walk.memory),
        Some(Command::Variants(args)) => ([args.time, args.time_in_all], args.memory),
        Some(Command::Audit(args)) => ([args.time, None], args.memory),
        Some(Command::Explore(args)) => ([None; 2], args.memory),
        _ => return LoadLimits::default(),
    };
    LoadLimits { time: times.into_iter().flatten().min(), memory_bytes }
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
    if models::is_spec(&short) || models::is_model(workspace, &short.to_string_lossy()) {
        short
    } else {
        Path::new(".").join(short)
    }
}

impl Scope<'_> {
    /// The protocols of the saved runs. A pipe can be read only once, so its models must be named.
    pub(super) fn protocols(&self, session: &Session<'_>) -> Vec<String> {
        let workspace = session.workspace();
        let is_pipe = |path: &Path| {
            workspace.path(path).metadata().is_ok_and(|file| !file.is_file()) || path.starts_with("/dev/stdin")
        };
        match self {
            Self::Runs(sources) => {
                let sources = sources.iter().filter(|source| !is_pipe(source.as_ref()));
                sources.flat_map(|source| saved::protocols(session, source)).collect()
            }
            Self::Shares(files) if !files.iter().any(|file| is_pipe(file)) => share::protocols(workspace, files),
            Self::Shares(_) | Self::Nothing | Self::Words | Self::Project { .. } => Vec::new(),
        }
    }
}

/// The models that the specs of the project name, and that are not loaded.
pub(super) fn not_loaded(workspace: Workspace<'_>) -> BTreeSet<PathBuf> {
    let named = find::project_specs(workspace).into_iter().flat_map(|spec| models::in_spec(workspace, &spec));
    named
        .filter(|(name, path)| workspace.entry(name).is_none() && !models::is_spec(path))
        .map(|(_, path)| shortened(workspace, &path))
        .collect()
}

impl Named {
    /// Only reads specs, and runs nothing.
    pub(super) fn by(session: &Session<'_>, cli: &Cli) -> Self {
        let workspace = session.workspace();
        let targets = targets(cli.command.as_ref());
        let scenario = if let Some(Command::Check(args)) = &cli.command { args.scenario.clone() } else { None };
        let mut named = Self { models: Vec::new(), specs: Vec::new(), scenario, limits: limits(cli.command.as_ref()) };
        let (files, others): (Vec<&str>, _) = targets.words.iter().partition(|word| models::is_model(workspace, word));
        let loaded = cli.load.iter().map(String::as_str).filter(|word| !word.starts_with(LIBRARY_PREFIX));
        for file in files.into_iter().chain(loaded) {
            named.add(workspace, file.to_owned(), file.as_ref(), Some(true));
        }
        let mut protocols = targets.scope.protocols(session);
        // A trace has only the name of its model's file. If the user has named such a file, that is the one.
        let has_name = |path: &Path, name: &String| models::protocol_name(path) == *name;
        protocols
            .retain(|name| workspace.entry(name).is_none() && !named.models.iter().any(|it| has_name(&it.path, name)));
        let of_project = match targets.scope {
            Scope::Project { needs_all } => (needs_all || cli.load.is_empty()).then_some(needs_all),
            Scope::Nothing | Scope::Words | Scope::Runs(_) | Scope::Shares(_) => None,
        };
        let own = others.into_iter().filter(|word| workspace.path(word).exists());
        named.specs = own.filter_map(|word| find::target(workspace, word).ok()).flatten().collect();
        let mut specs: Vec<_> = named.specs.iter().map(|spec| (spec.clone(), Some(true))).collect();
        if of_project.is_some() || !named.models.is_empty() || !protocols.is_empty() {
            let all = find::project_specs(workspace);
            specs.extend(all.iter().map(|spec| (spec.clone(), of_project)));
            named.specs.extend(all);
        }
        // The project of a model has other spellings of it.
        for spec in named.models.iter().flat_map(|model| find::project_specs(workspace.around(&model.path))) {
            if !named.specs.contains(&spec) {
                specs.push((spec.clone(), None));
                named.specs.push(spec);
            }
        }
        for (spec, is_needed) in specs {
            for (spelling, path) in models::in_spec(workspace, &spec) {
                let is_needed = is_needed.or(protocols.iter().any(|name| has_name(&path, name)).then_some(false));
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
                self.models.push(Wanted {
                    path: shortened(workspace, path),
                    spellings: vec![spelling],
                    is_needed,
                    limits: self.limits,
                });
            }
            (None, None) => {}
        }
    }

    /// The models, the scenario, and the specs that may be read.
    pub(super) fn files(&self) -> impl Iterator<Item = &PathBuf> {
        self.models.iter().map(|model| &model.path).chain(&self.specs).chain(&self.scenario)
    }

    pub(super) fn models(&self) -> &[Wanted] {
        &self.models
    }
}

/// The arguments that give another process of this program the same models.
pub(super) fn arguments<'a>(session: &Session<'a>) -> impl Iterator<Item = String> + 'a {
    session.catalogue.iter().filter_map(|entry| entry.file()).map(|file| format!("--load={file}"))
}
