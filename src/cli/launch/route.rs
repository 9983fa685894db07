//! Divides the targets of a command among programs.
//!
//! `--load` with a crate or a file in Rust gives that code the whole command. Otherwise a path names its own code, and
//! [`meaning`](super::meaning) decides for each name. A crate and a file in Rust are programs of their own. This program
//! has the library, and the models in other languages.
//!
//! The checks of one spec may need several programs. Each of them then gets the spec, and skips the checks of the others.

use std::collections::BTreeMap;
use std::path::Path;

use super::builder::{Builder, shown};
use super::meaning::{Meaning, Mention, Resolver};
use super::nearby::Place;
use super::spelling::Spellings;
use super::words::Words;
use crate::cli::args::extras::Extra;
use crate::cli::args::{Cli, Command};
use crate::cli::models::{Named, Scope, targets};
use crate::cli::{Error, Session, Streams, saved};
use crate::compile::Code;
use crate::program::CodeOrigin;
use crate::project::{Workspace, find, models};
use crate::spec::named;
use crate::text::file_kind::is_rust;
use crate::text::shell::shell_word;
use crate::text::visible::visible;

/// The targets of a command that one program takes.
#[derive(Default)]
pub(super) struct Part {
    /// `None` for this program.
    pub(super) code: Option<Code>,
    /// Protocols, models, single specs or runs.
    pub(super) targets: Vec<String>,
    /// Whether a target is no longer as the user has written it: `2pc` may have become `two_phase_commit.py`.
    pub(super) is_renamed: bool,
    /// For each spec that is divided, the protocols whose checks other programs run.
    pub(super) elsewhere: BTreeMap<String, Vec<String>>,
    /// The protocols of the library that this part checks, although the user's code has their names.
    pub(super) chosen_of_library: Vec<&'static str>,
    /// Those among them for which `--load` asks.
    pub(super) loaded_of_library: Vec<&'static str>,
}

impl Part {
    /// Whether this program can run it as the user has written it.
    pub(super) fn is_plain(&self) -> bool {
        self.code.is_none() && !self.is_renamed && self.chosen_of_library.is_empty()
    }
}

pub(super) struct Router<'r, 'b, 'w> {
    session: &'r Session<'r>,
    cli: &'r Cli,
    resolver: Resolver<'r>,
    builder: &'r mut Builder<'b>,
    streams: &'r mut Streams<'w>,
    parts: Vec<Part>,
}

/// Whether a command may be about the user's Rust. It builds nothing.
pub(super) fn may_be_about_rust(session: &Session<'_>, cli: &Cli, words: &Words) -> bool {
    let workspace = session.workspace();
    let targets = targets(cli.command.as_ref()).words;
    if !targets.is_empty() && targets.iter().all(|it| models::is_model(workspace, it) && !is_rust(it)) {
        return false;
    }

    let loads_rust = cli.load.iter().any(|word| Code::at(&session.folder.join(word)).is_some());
    let mut resolver = Resolver::new(session, words, &cli.load);
    let named = Named::by(session, cli);
    let mut mentions = named.files().map(|file| Mention::Spec(file)).chain([Mention::CommandLine]);
    loads_rust || named.files().any(is_rust) || mentions.any(|mention| resolver.may_run_rust(mention))
}

/// Whether several programs can run a command one after the other: it ends, and what it writes can be joined.
pub(super) fn can_run_in_turn(session: &Session<'_>, cli: &Cli) -> bool {
    let Some(Command::Check(check)) = &cli.command else { return matches!(cli.command, Some(Command::Replay(_))) };

    let settings = check.selection().variables(session.variables.clone()).settings(session.workspace());
    let has_outputs = settings.is_ok_and(|(it, _)| it.outputs.is_some_and(|all| !all.is_empty()));
    let writes_growth = check.followup.grow.is_some() && has_outputs;
    !writes_growth && check.report.stats.is_empty() && check.share.own.share.is_none()
}

impl<'r, 'b, 'w> Router<'r, 'b, 'w> {
    pub(super) fn new(
        session: &'r Session<'r>,
        cli: &'r Cli,
        words: &'r Words,
        builder: &'r mut Builder<'b>,
        streams: &'r mut Streams<'w>,
    ) -> Self {
        Self { session, cli, resolver: Resolver::new(session, words, &cli.load), builder, streams, parts: Vec::new() }
    }

    /// Divides the command among programs. There is at least one part.
    pub(super) fn parts(mut self) -> Result<Vec<Part>, Error> {
        let mut loaded = self.cli.load.iter().filter_map(|word| Code::at(&self.session.folder.join(word)));
        if let Some(code) = loaded.next() {
            if loaded.any(|other| other.path() != code.path()) {
                return Err(Error::Usage("--load: a command can run only one crate or file in Rust".to_owned()));
            }
            self.part_of(Some(code));
            return Ok(self.parts);
        }

        let targets = targets(self.cli.command.as_ref());
        match &targets.scope {
            _ if is_about_catalogue(self.cli) => {
                self.add_crate_here()?;
                if self.parts.iter().any(|part| part.code.is_some()) {
                    self.streams
                        .note("this command has the protocols of your crate; outside of it, it has the library");
                }
            }
            Scope::Nothing => {}
            Scope::Words => targets.words.iter().try_for_each(|word| self.add_word(word, &targets.words))?,
            Scope::Runs(runs) => runs.iter().try_for_each(|run| self.add_run(run, &Scope::Runs(vec![run])))?,
            Scope::Shares(files) => self.add_run(&files[0].to_string_lossy(), &targets.scope)?,
            Scope::Project { needs_all } => self.add_project(*needs_all)?,
        }

        if self.parts.is_empty() {
            self.part_of(None);
        }
        if let Some(of_this_program) = self.parts.iter_mut().find(|part| part.code.is_none()) {
            let chosen = self.resolver.chosen_of_library.clone();
            of_this_program.loaded_of_library = chosen.iter().copied().filter(|it| self.resolver.loads(it)).collect();
            of_this_program.chosen_of_library = chosen;
        }
        Ok(self.parts)
    }

    fn workspace(&self) -> Workspace<'r> {
        self.session.workspace()
    }

    fn meaning(&mut self, name: &str, mention: Mention<'_>) -> Result<Meaning, Error> {
        self.resolver.meaning(name, mention, self.builder, self.streams)
    }

    /// The part of a program, which is added if it is new.
    fn part_of(&mut self, code: Option<Code>) -> &mut Part {
        let ix = self.parts.iter().position(|part| part.code == code).unwrap_or_else(|| {
            self.parts.push(Part { code, ..Part::default() });
            self.parts.len() - 1
        });
        &mut self.parts[ix]
    }

    fn nearest_checker(&mut self, mention: Mention<'_>) -> Result<Option<Code>, Error> {
        Ok(self.resolver.nearest_checker(mention)?.map(|package| Code::Crate(Box::new(package))))
    }

    fn add_crate_here(&mut self) -> Result<(), Error> {
        let code = self.nearest_checker(Mention::CommandLine)?;
        self.part_of(code);
        Ok(())
    }

    /// Adds all specs of the project. A command that does not need all, such as `explore`, stays in one program.
    fn add_project(&mut self, needs_all: bool) -> Result<(), Error> {
        let specs = find::project_specs(self.workspace());
        if specs.is_empty() {
            return self.add_crate_here();
        }

        specs.iter().try_for_each(|spec| self.add_spec(spec, Mention::Spec(spec)))?;
        if !needs_all && self.parts.len() > 1 {
            self.parts.sort_by_key(|part| part.code.is_none());
            let others: Vec<String> = self.parts.drain(1..).flat_map(|part| part.targets).collect();
            self.streams
                .note(&format!("these specs need another program, and are left out: {}", visible(&others.join(", "))));
        }
        Ok(())
    }

    /// Adds one of `all` the targets on the command line.
    fn add_word(&mut self, word: &str, all: &[&str]) -> Result<(), Error> {
        let workspace = self.workspace();
        if models::is_model(workspace, word) {
            self.part_of(Code::at(&workspace.path(word))).targets.push(word.to_owned());
            return Ok(());
        }

        let of_library = workspace.entry(word).map(|entry| entry.card().name);
        let is_protocol = of_library.is_some_and(|name| name == word || !workspace.path(word).exists());
        if !is_protocol && let Ok(specs) = find::target(workspace, word) {
            return specs.iter().try_for_each(|spec| self.add_spec(spec, Mention::NamedSpec(spec)));
        }

        let (code, target) = match self.meaning(word, Mention::CommandLine)? {
            Meaning::Library => {
                self.note_folder_named(word);
                (None, word.to_owned())
            }
            Meaning::Crate(package) => {
                // Only the library knows usual names such as `2pc`.
                let code = Code::Crate(package);
                let own = self.builder.build(&code, self.streams)?.protocols;
                let renamed = of_library.filter(|_| named(word, own.iter().map(String::as_str)).is_none());
                (Some(code), renamed.unwrap_or(word).to_owned())
            }
            Meaning::File(file) => (Code::at(&file), self.path_for(word, &file, all)?),
        };
        let part = self.part_of(code);
        part.is_renamed |= target != word;
        part.targets.push(target);
        Ok(())
    }

    /// The target that takes the place of a name which means a file.
    ///
    /// # Errors
    /// If that file is another of `all` the targets. `trace compare raft.py raft` must not compare it with itself.
    fn path_for(&self, name: &str, file: &Path, all: &[&str]) -> Result<String, Error> {
        if all.iter().any(|other| self.workspace().path(other).canonicalize().is_ok_and(|other| other == file)) {
            let name = Spellings::new(name, self.session.catalogue);
            return Err(self.resolver.refusal(&name, Mention::CommandLine, [Place::File(file.to_owned())].iter()));
        }

        let path = shown(self.session, file);
        Ok(if models::is_model(self.workspace(), &path) { path } else { format!("./{path}") })
    }

    /// Outside of a project, `fork raft` and then `check raft` is the library, although there is a folder `raft`.
    fn note_folder_named(&mut self, word: &str) {
        let folder = self.workspace().path(word);
        let path = shell_word(&format!("./{word}"));
        if Code::at(&folder).is_some() {
            self.streams
                .note(&format!("this is the library's `{word}`; for your crate, `cd` into it, or add `--load {path}`"));
        } else if folder.join(find::ORIGINAL).is_file() {
            self.streams.note(&format!("this is the library's `{word}`; for your fork, `cd` into {path}"));
        }
    }

    fn add_spec(&mut self, spec: &Path, mention: Mention<'_>) -> Result<(), Error> {
        let target = spec.to_string_lossy().into_owned();
        let owners = self.owners_in(spec, mention)?;
        if owners.is_empty() {
            self.part_of(None).targets.push(target);
            return Ok(());
        }

        for (_, code) in &owners {
            let others = owners.iter().filter(|(_, other)| other != code).map(|(name, _)| name.clone());
            let others: Vec<String> = others.collect();
            let part = self.part_of(code.clone());
            if part.targets.last() != Some(&target) {
                part.targets.push(target.clone());
                part.elsewhere.extend((!others.is_empty()).then(|| (target.clone(), others)));
            }
        }
        Ok(())
    }

    /// Each protocol of a spec as the spec writes it, with the code of its program. Empty if this program has them all.
    fn owners_in(&mut self, spec: &Path, mention: Mention<'_>) -> Result<Vec<(String, Option<Code>)>, Error> {
        if find::are_shipped(&[spec.to_owned()]) {
            return Ok(Vec::new());
        }

        let workspace = self.workspace();
        let in_files = models::in_spec(workspace, spec).into_iter();
        let mut of_files =
            Vec::from_iter(in_files.map(|(spelling, model)| (spelling, Code::at(&workspace.path(model)))));
        let mut of_names = Vec::new();
        for name in models::protocols_in(workspace, spec) {
            if of_files.iter().all(|(spelling, _)| *spelling != name) {
                let code = code_of(self.meaning(&name, mention)?);
                of_names.push((name, code));
            }
        }

        // A spec that cannot be read here, such as a pipe, is most likely about the crate.
        if of_files.is_empty() && of_names.is_empty() {
            return Ok(vec![(String::new(), self.nearest_checker(mention)?)]);
        }

        // Only this program has the stores. But if the command needs one program, a crate loads the other models itself.
        if let [(_, Some(code)), rest @ ..] = &of_names[..]
            && !of_files.is_empty()
            && !can_run_in_turn(self.session, self.cli)
            && rest.iter().all(|(_, other)| other.as_ref() == Some(code))
            && self.builder.build(code, self.streams)?.loads_models
        {
            of_files.iter_mut().for_each(|(_, owner)| _ = owner.get_or_insert_with(|| code.clone()));
        }
        Ok([of_names, of_files].concat())
    }

    /// Adds a trace, a code or a report. `scope` has that run, or all shares of which it is the first.
    fn add_run(&mut self, run: &str, scope: &Scope<'_>) -> Result<(), Error> {
        self.require_one_program(run)?;
        let mention = Mention::Run(run.as_ref());
        let named = Named::by(self.session, self.cli);
        let loadable = Vec::from_iter(named.models().iter().map(|model| models::protocol_name(&model.path)));

        let mut protocols = scope.protocols(self.session);
        protocols.sort();
        protocols.dedup();
        let mut code = if protocols.is_empty() { self.nearest_checker(mention)? } else { None };
        for name in protocols.iter().filter(|name| !loadable.contains(name)) {
            code = code.or(code_of(self.meaning(name, mention)?));
        }
        self.part_of(code).targets.push(run.to_owned());
        Ok(())
    }

    /// Refuses a report with runs of several crates or files in Rust. Their protocols may have one name, so a program
    /// would take the runs of the others for its own.
    fn require_one_program(&self, report: &str) -> Result<(), Error> {
        let mut origins = saved::origins(self.session, report);
        origins.retain(|origin| match origin {
            CodeOrigin::Crate { .. } => true,
            CodeOrigin::File { path } => is_rust(path),
            CodeOrigin::Library | CodeOrigin::Program { .. } => false,
        });

        let [first, second, ..] = &origins[..] else { return Ok(()) };
        let sentence = format!("{report} has runs of {first} and of {second}, which are separate programs");
        let advice = "`quorate check --trace-dir FOLDER` writes a file for each run, and `--load` names its code";
        Err(Error::Usage(format!("{}\n  {advice}", visible(&sentence))))
    }
}

/// The code of the program that has a protocol. `None` for this program.
fn code_of(meaning: Meaning) -> Option<Code> {
    match meaning {
        Meaning::Library => None,
        Meaning::Crate(package) => Some(Code::Crate(package)),
        Meaning::File(file) => Code::at(&file),
    }
}

/// Whether a command has no target, and still depends on which protocols its program has.
fn is_about_catalogue(cli: &Cli) -> bool {
    match &cli.command {
        // With words, the user searches the library.
        Some(Command::List(args)) => args.words.is_empty(),
        Some(Command::Extra(Extra::Worker(_))) => cli.load.is_empty(),
        _ => false,
    }
}
