//! Chooses the program for each target of a command.
//!
//! 1. `--load` with a crate or a file in Rust gives that code the whole command.
//! 2. A file in Rust is a program, whether the command line or a spec names it.
//! 3. A protocol's name is first looked up in the crate around its spec or trace, and then in the crate around the
//!    working directory. Only the compiled crate knows its names, so a crate that does not compile is an error.
//! 4. A crate also keeps its own name, and that of the protocol that it was forked from. If the user renames the protocol
//!    and forgets the spec, the spec must fail, and not pass with the library's.
//! 5. If a crate declares the protocol in code that quorate cannot run, such as a test, the error has cargo's command.
//! 6. The rest is for this program: the library, and models in other languages.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::builder::{Builder, shown};
use super::words::Words;
use crate::cli::args::extras::Extra;
use crate::cli::args::{Cli, Command};
use crate::cli::models::{Named, Scope, targets};
use crate::cli::{Error, Session, Streams};
use crate::compile::{Code, Package};
use crate::program;
use crate::project::{Workspace, find, models};
use crate::spec::named;
use crate::text::file_kind::is_rust;
use crate::text::shell::shell_word;
use crate::text::visible::visible;

/// The targets of a command that one program takes.
pub(super) struct Part {
    /// `None` for this program.
    pub(super) code: Option<Code>,
    /// Protocols, models, single specs or runs.
    pub(super) targets: Vec<String>,
    /// Whether the user has written a target in a way that only the library knows, such as `2pc`.
    pub(super) is_renamed: bool,
}

/// Where a command has the name of a protocol from.
#[derive(Clone, Copy)]
enum Mention<'p> {
    CommandLine,
    /// A spec that the command line names, alone or by its folder. That shows that the user trusts its project.
    NamedSpec(&'p Path),
    /// A spec of the project, or a stored run.
    File(&'p Path),
}

pub(super) struct Router<'r, 'b, 'w> {
    session: &'r Session<'r>,
    words: &'r Words,
    builder: &'r mut Builder<'b>,
    streams: &'r mut Streams<'w>,
    /// The crate around each folder that was looked at. A project may have hundreds of specs in one folder.
    packages: BTreeMap<PathBuf, Option<Package>>,
    parts: Vec<Part>,
}

/// Whether a command names a file in Rust, or a protocol or a spec in a crate with a command line. It builds nothing.
pub(super) fn may_be_about_rust(session: &Session<'_>, cli: &Cli) -> bool {
    let workspace = session.workspace();
    let words = targets(cli.command.as_ref()).words;
    let is_other_language = !words.is_empty() && words.iter().all(|it| models::is_model(workspace, it) && !is_rust(it));

    let named = Named::by(session, cli);
    let mut paths = named.files().map(|file| workspace.path(file)).chain([session.folder.clone()]);
    !is_other_language && paths.any(|path| is_rust(&path) || Package::around(&path).is_some_and(|it| it.is_checker()))
}

impl<'r, 'b, 'w> Router<'r, 'b, 'w> {
    pub(super) fn new(
        session: &'r Session<'r>,
        words: &'r Words,
        builder: &'r mut Builder<'b>,
        streams: &'r mut Streams<'w>,
    ) -> Self {
        Self { session, words, builder, streams, packages: BTreeMap::new(), parts: Vec::new() }
    }

    /// Divides a command among programs. There is at least one part.
    pub(super) fn parts(mut self, cli: &Cli) -> Result<Vec<Part>, Error> {
        let mut loaded = cli.load.iter().filter_map(|word| Code::at(&self.session.folder.join(word)));
        if let Some(code) = loaded.next() {
            if loaded.any(|other| other.path() != code.path()) {
                return Err(Error::Usage("--load: a command can run only one crate or file in Rust".to_owned()));
            }
            self.part_of(Some(code));
            return Ok(self.parts);
        }

        let targets = targets(cli.command.as_ref());
        match &targets.scope {
            _ if is_about_catalogue(cli) => {
                self.add_crate_here()?;
                if self.parts.iter().any(|part| part.code.is_some()) {
                    self.streams
                        .note("this command has the protocols of your crate; outside of it, it has the library");
                }
            }
            Scope::Nothing => {}
            Scope::Words => targets.words.iter().try_for_each(|word| self.add_word(word))?,
            Scope::Runs(runs) => {
                let loadable = self.loadable(cli);
                runs.iter().try_for_each(|run| self.add_run(run, &Scope::Runs(vec![run]), &loadable))?;
            }
            Scope::Shares(files) => self.add_run(&files[0].to_string_lossy(), &targets.scope, &self.loadable(cli))?,
            Scope::Project { needs_all } => self.add_project(*needs_all)?,
        }

        if self.parts.is_empty() {
            self.part_of(None);
        }
        Ok(self.parts)
    }

    fn workspace(&self) -> Workspace<'r> {
        self.session.workspace()
    }

    /// The names that stored runs have for the models which this program would load for the command.
    fn loadable(&self, cli: &Cli) -> Vec<String> {
        Named::by(self.session, cli).models().iter().map(|model| models::protocol_name(&model.path)).collect()
    }

    /// The part of a program, which is added if it is new.
    fn part_of(&mut self, code: Option<Code>) -> &mut Part {
        let path = code.as_ref().map(Code::path);
        let ix = self.parts.iter().position(|part| part.code.as_ref().map(Code::path) == path);
        let ix = ix.unwrap_or_else(|| {
            self.parts.push(Part { code, targets: Vec::new(), is_renamed: false });
            self.parts.len() - 1
        });
        &mut self.parts[ix]
    }

    fn add_crate_here(&mut self) -> Result<(), Error> {
        let code = self.owner(&[], Mention::CommandLine)?;
        self.part_of(code);
        Ok(())
    }

    /// Adds all specs of the project. A command that does not need all, such as `explore`, stays in one program.
    fn add_project(&mut self, needs_all: bool) -> Result<(), Error> {
        let specs = find::project_specs(self.workspace());
        if specs.is_empty() || find::are_shipped(&specs) {
            return self.add_crate_here();
        }

        specs.iter().try_for_each(|spec| self.add_spec(spec, Mention::File(spec)))?;
        if !needs_all && self.parts.len() > 1 {
            self.parts.sort_by_key(|part| part.code.is_none());
            let others: Vec<String> = self.parts.drain(1..).flat_map(|part| part.targets).collect();
            self.streams
                .note(&format!("these specs need another program, and are left out: {}", visible(&others.join(", "))));
        }
        Ok(())
    }

    fn add_word(&mut self, word: &str) -> Result<(), Error> {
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
        self.add_protocol(word, of_library)
    }

    /// Adds a protocol by its name. `of_library` is the one that the library would take it for.
    fn add_protocol(&mut self, word: &str, of_library: Option<&str>) -> Result<(), Error> {
        let Some(code) = self.owner(&[word.to_owned()], Mention::CommandLine)? else {
            if Code::at(&self.workspace().path(word)).is_some() {
                let path = shell_word(&format!("./{word}"));
                self.streams.note(&format!(
                    "this is the library's `{word}`; for your crate, `cd` into it, or add `--load {path}`"
                ));
            }
            self.part_of(None).targets.push(word.to_owned());
            return Ok(());
        };

        let own = self.builder.build(&code, self.streams)?.protocols;
        let renamed = of_library.filter(|_| named(word, own.iter().map(String::as_str)).is_none());
        let part = self.part_of(Some(code));
        part.is_renamed |= renamed.is_some();
        part.targets.push(renamed.unwrap_or(word).to_owned());
        Ok(())
    }

    fn add_spec(&mut self, spec: &Path, mention: Mention<'_>) -> Result<(), Error> {
        let workspace = self.workspace();
        let in_files = models::in_spec(workspace, spec);
        let mut in_rust = in_files.iter().filter_map(|(_, model)| Code::at(&workspace.path(model)));

        let code = if let Some(code) = in_rust.next() {
            Some(code)
        } else if find::are_shipped(&[spec.to_owned()]) || self.packages_for(mention)?.is_empty() {
            None
        } else {
            let mut protocols = models::protocols_in(workspace, spec);
            protocols.retain(|name| in_files.iter().all(|(spelling, _)| spelling != name));
            let has_only_files = protocols.is_empty() && !in_files.is_empty();
            if has_only_files { None } else { self.owner(&protocols, mention)? }
        };
        self.part_of(code).targets.push(spec.to_string_lossy().into_owned());
        Ok(())
    }

    /// Adds a trace, a code or a report. `scope` has that run, or all shares of which it is the first.
    fn add_run(&mut self, run: &str, scope: &Scope<'_>, loadable: &[String]) -> Result<(), Error> {
        let protocols = scope.protocols(self.session);

        let code = if protocols.iter().any(|name| loadable.contains(name)) {
            None
        } else if let Some(file) = self.file_of_project_with(&protocols)? {
            Some(file)
        } else {
            self.owner(&protocols, Mention::File(run.as_ref()))?
        };
        self.part_of(code).targets.push(run.to_owned());
        Ok(())
    }

    /// The file in Rust that a spec of the project names, and that has one of these protocols.
    fn file_of_project_with(&mut self, protocols: &[String]) -> Result<Option<Code>, Error> {
        let workspace = self.workspace();
        let in_specs = find::project_specs(workspace).into_iter().flat_map(|spec| models::in_spec(workspace, &spec));
        for code in in_specs.filter_map(|(_, model)| Code::at(&workspace.path(model))) {
            if self.builder.build(&code, self.streams)?.protocols.iter().any(|own| protocols.contains(own)) {
                return Ok(Some(code));
            }
        }
        Ok(None)
    }

    /// The crate that has one of these protocols, by rules 3 to 5.
    ///
    /// A crate also gets what the library cannot have meant: no name at all, or an unknown one. Its error then suggests
    /// the user's own names.
    fn owner(&mut self, protocols: &[String], mention: Mention<'_>) -> Result<Option<Code>, Error> {
        let catalogue = self.session.catalogue;
        let of_library =
            protocols.iter().filter_map(|name| Some(program::protocol_named(catalogue, name)?.card().name));
        let of_library: Vec<&str> = of_library.collect();
        let names: Vec<&str> = protocols.iter().map(String::as_str).chain(of_library.iter().copied()).collect();

        let mut nearest = None;
        for package in self.packages_for(mention)? {
            let code = package.is_checker().then(|| Code::Crate(Box::new(package.clone())));
            if let Some(code) = &code {
                let mut own = self.builder.build(code, self.streams)?.protocols;
                own.extend(models::protocols_in(self.workspace(), &package.folder.join(find::ORIGINAL)));
                own.push(package.name().to_owned());
                if own.iter().any(|own| named(own, names.iter().copied()).is_some()) {
                    return Ok(Some(code.clone()));
                }
            }

            self.refuse_if_declared(&package, &names)?;
            nearest = nearest.or(code);
        }

        if protocols.is_empty() || of_library.len() < protocols.len() {
            return Ok(nearest);
        }
        if nearest.is_some() {
            self.streams.note(&format!("your crate has no `{}`, so this is the library's", of_library.join("` or `")));
        }
        Ok(None)
    }

    /// Rule 5.
    fn refuse_if_declared(&self, package: &Package, names: &[&str]) -> Result<(), Error> {
        let Some((name, file)) = names.iter().find_map(|name| Some((name, package.file_declaring(name)?))) else {
            return Ok(());
        };
        Err(Error::Usage(format!(
            "`{name}` is declared in {file}, and quorate finds no binary of that crate that checks it\n  \
             run this in {folder}: {command}",
            name = visible(name),
            command = package.cargo_command(&file, &self.words.quoted()),
            file = visible(&shown(self.session, &package.folder.join(file))),
            folder = visible(&shown(self.session, &package.folder)),
        )))
    }

    /// The crates around a file and around the working directory. A crate of another user is an error, unless the
    /// command names one of its specs: to build it is to run it.
    fn packages_for(&mut self, mention: Mention<'_>) -> Result<Vec<Package>, Error> {
        let workspace = self.workspace();
        let file = match mention {
            Mention::CommandLine => None,
            Mention::NamedSpec(file) | Mention::File(file) => Some(workspace.path(file)).filter(|it| it.is_file()),
        };
        let named_spec = file.as_deref().filter(|_| matches!(mention, Mention::NamedSpec(_)));

        let mut packages: Vec<Package> = Vec::new();
        for folder in file.iter().filter_map(|file| file.parent()).chain([&*self.session.folder]) {
            let package = self.packages.entry(folder.to_owned()).or_insert_with(|| Package::around(folder));
            packages.extend(package.clone());
        }
        packages.dedup_by(|one, other| one.folder == other.folder);

        for package in &packages {
            let foreign = find::foreign_crate(workspace, &package.folder).filter(|_| package.is_checker());
            if let Some(foreign) = foreign.filter(|it| !named_spec.is_some_and(|spec| it.is_named_by(spec))) {
                return Err(Error::Usage(foreign.sentence("refused")));
            }
        }
        Ok(packages)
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
