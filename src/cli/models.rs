//! The models in files that a command names.

use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use super::Session;
use super::args::{Cli, Command, TraceCommand};
use super::saved::is_run;
use crate::project::{Workspace, find, models};

/// A file to load.
pub(super) struct Wanted {
    /// As the user would write it here.
    pub(super) path: PathBuf,
    /// Its spellings on the command line and in specs.
    pub(super) spellings: Vec<String>,
    /// Whether the command cannot do without it.
    pub(super) is_needed: bool,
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
    limits: LoadLimits,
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
        Command::Trace(_) | Command::Replay(_) | Command::Report(_) | Command::List(_) => any_of_project,
        #[cfg(feature = "cli")]
        Command::Extra(super::args::extras::Extra::Docs(_)) => any_of_project,
        _ => Targets { words: Vec::new(), project: None },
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
    if models::is_model(workspace, &short.to_string_lossy()) { short } else { Path::new(".").join(short) }
}

impl Named {
    /// Only reads specs, and runs nothing.
    pub(super) fn by(session: &Session<'_>, cli: &Cli) -> Self {
        let (workspace, targets) = (session.workspace(), targets(cli.command.as_ref()));
        let mut named = Self { models: Vec::new(), specs: Vec::new(), limits: limits(cli.command.as_ref()) };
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

    /// The models, and the specs that may be read.
    pub(super) fn files(&self) -> impl Iterator<Item = &PathBuf> {
        self.models.iter().map(|model| &model.path).chain(&self.specs)
    }

    pub(super) fn models(&self) -> &[Wanted] {
        &self.models
    }
}

/// The arguments that give another process of this program the same models.
pub(super) fn arguments<'a>(session: &Session<'a>) -> impl Iterator<Item = String> + 'a {
    session.catalogue.iter().filter_map(|entry| entry.file()).map(|file| format!("--load={file}"))
}
