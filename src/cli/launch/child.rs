//! Starts the program that runs a command.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::process::{Command, ExitStatus};

use quorate_core::exit::Exit;

use super::builder::{Compiled, shown};
use super::ending;
use super::route::Part;
use super::words::Words;
use crate::cli::args::Cli;
use crate::cli::models::{Named, targets};
use crate::cli::{Error, Session};
use crate::compile::{BuildError, Code, Package};
use crate::program::{self, CodeOrigin, Exploring, Launch, Naming, Supervisor};
use crate::text::shell::shell_word;
use crate::text::visible::visible;

/// A program, and the command that it is to run.
#[derive(Clone)]
pub(super) struct Handover {
    launch: Launch,
    pub(super) words: Words,
    variables: BTreeMap<String, String>,
    /// What errors call the program.
    model: String,
    /// The file at which reports show such an error.
    file: String,
    /// Where its files go within a folder that all programs share, if another one may have checks of the same names.
    pub(super) subfolder: Option<String>,
}

impl Handover {
    pub(super) fn to_this_program(part: &Part, words: Words) -> io::Result<Self> {
        let names = |all: &[&str]| all.iter().map(|name| (*name).to_owned()).collect();
        let launch = Launch {
            of_library: names(&part.chosen_of_library),
            loaded_of_library: names(&part.loaded_of_library),
            elsewhere: part.elsewhere.clone(),
            ..Launch::of_this_program()?
        };

        let file = part.targets.first().cloned().unwrap_or_default();
        // A fork and its original have checks of the same names.
        let subfolder = (!part.chosen_of_library.is_empty()).then(|| "library".to_owned());
        Ok(Self { launch, words, variables: BTreeMap::new(), model: program::file_name(), file, subfolder })
    }

    pub(super) fn to_code(
        session: &Session<'_>,
        cli: &Cli,
        part: &Part,
        code: &Code,
        compiled: &Compiled,
        words: &Words,
    ) -> Result<Self, Error> {
        let path = shown(session, code.path());
        let (origin, model, file, files) = match code {
            Code::File(root) => {
                let files = [root].into_iter().chain(compiled.sources.iter().filter(|it| *it != root)).cloned();
                (CodeOrigin::File { path: path.clone() }, path.clone(), path, files.collect())
            }
            Code::Crate(package) => {
                let name = package.name().to_owned();
                let manifest = shown(session, &package.folder.join("Cargo.toml"));
                (CodeOrigin::Crate { name: name.clone(), path }, name, manifest, Vec::new())
            }
        };
        let launch = Launch {
            program: compiled.program.clone(),
            command: std::env::current_exe()?,
            folder: Some(code.folder().to_owned()),
            files,
            naming: naming(session, cli, part, code, compiled)?,
            elsewhere: part.elsewhere.clone(),
            origin: Some(origin),
            named_bases: match &cli.command {
                Some(crate::cli::args::Command::Check(check)) => check.followup.against.clone(),
                _ => Vec::new(),
            },
            ..Launch::default()
        };

        // The program has this code inside it, and has nothing to load.
        let loaded = cli.load.iter().filter(|word| names(session, word, code));
        let words = loaded.fold(words.clone(), |words, word| words.without("--load", word));
        Ok(Self { launch, words, variables: compiled.variables.clone(), model, file, subfolder: None })
    }

    /// The same program as one of several: with another command line, and places for what it returns.
    pub(super) fn among_others(&self, words: Words, property_names: PathBuf, parts: PathBuf) -> Self {
        Self {
            words,
            launch: Launch { property_names: Some(property_names), parts: Some(parts), ..self.launch.clone() },
            ..self.clone()
        }
    }

    /// Whether the program has code of the user.
    pub(super) fn is_built(&self) -> bool {
        self.launch.origin.is_some()
    }

    /// The same program as one of those that serve a page in turn.
    pub(super) fn exploring(&self, exploring: &Exploring) -> Self {
        Self { launch: Launch { exploring: Some(exploring.clone()), ..self.launch.clone() }, ..self.clone() }
    }

    /// Runs the only program of a command. This process gets its exit code, also one that quorate does not have.
    pub(super) fn run_alone(&self, session: &Session<'_>) -> Result<Exit, Error> {
        // The library needs no supervisor, so it takes over the process.
        #[cfg(unix)]
        if !self.is_built() && !session.is_interrupted() {
            let failure = std::os::unix::process::CommandExt::exec(&mut self.command(session, &self.launch)?);
            return Err(self.cannot_start(failure));
        }

        let Some(status) = self.supervise(session)? else { return Ok(Exit::Interrupted) };
        Ok(ending::exit_of(status).unwrap_or_else(|| std::process::exit(status.code().unwrap_or(1))))
    }

    /// Runs the program in a child process.
    ///
    /// # Errors
    /// If it does not start, or ends without a result.
    pub(super) fn run(&self, session: &Session<'_>) -> Result<Exit, Error> {
        let status = self.supervise(session)?;
        Ok(status.map_or(Exit::Interrupted, |status| ending::exit_of(status).unwrap_or(Exit::Internal)))
    }

    /// The error for a program that has ended with `exit`, and has not written the reports that it was asked for.
    pub(super) fn without_reports(&self, exit: Exit) -> Error {
        let reason = format!("its checks have ended with exit code {}, and without a report", exit.code());
        Error::Ended {
            model: self.model.clone(),
            reason,
            place: (self.file.clone(), 1),
            is_cut: exit == Exit::Undecided,
        }
    }

    /// `None` if an interruption has ended the program before it had a result.
    fn supervise(&self, session: &Session<'_>) -> Result<Option<ExitStatus>, Error> {
        if session.is_interrupted() {
            return Ok(None);
        }

        let notes = scratch()?;
        let supervisor = Supervisor { process_id: std::process::id(), folder: notes.path().to_owned() };
        let launch = Launch { supervisor: Some(supervisor), ..self.launch.clone() };
        let mut child = self.command(session, &launch)?.spawn().map_err(|error| self.cannot_start(error))?;
        let status = ending::wait(&mut child, session)?;

        match ending::failure(&self.model, (self.file.clone(), 1), status, notes.path()) {
            None => Ok(Some(status)),
            Some(_) if session.is_interrupted() => Ok(None),
            Some(error) => Err(error),
        }
    }

    fn command(&self, session: &Session<'_>, launch: &Launch) -> Result<Command, Error> {
        let typed = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
        let launch = &Launch { typed, ..launch.clone() };
        let message = serde_json::to_string(launch).map_err(|error| self.cannot_start(error.into()))?;
        let mut command = Command::new(&launch.program);
        command.args(self.words.args()).current_dir(&session.folder).env(Launch::VARIABLE, message);

        // As under `cargo run`. The explorer finds the sources by their folder.
        command.envs(&self.variables).envs(launch.folder.iter().map(|folder| ("CARGO_MANIFEST_DIR", folder)));
        // Reports suggest commands by this name.
        #[cfg(unix)]
        if let Some(name) = std::env::args_os().next() {
            std::os::unix::process::CommandExt::arg0(&mut command, name);
        }
        Ok(command)
    }

    fn cannot_start(&self, error: io::Error) -> Error {
        Error::File { verb: "start", path: self.launch.program.clone(), error }
    }
}

/// A temporary folder for what a program leaves to this command.
pub(super) fn scratch() -> Result<tempfile::TempDir, Error> {
    tempfile::tempdir().map_err(|error| Error::Usage(BuildError::no_scratch(error).to_string()))
}

/// Whether a word of the command line is a path of this code.
fn names(session: &Session<'_>, word: &str, code: &Code) -> bool {
    Code::at(&session.folder.join(word)).is_some_and(|named| named.path() == code.path())
}

/// How the commands in the program's reports reach its code.
fn naming(session: &Session<'_>, cli: &Cli, part: &Part, code: &Code, compiled: &Compiled) -> Result<Naming, Error> {
    let path = shown(session, code.path());
    if let Code::Crate(package) = code {
        let is_here = Package::around(&session.folder).is_some_and(|here| here.folder == package.folder);
        return Ok(if is_here { Naming::Implicit } else { Naming::Loaded(path) });
    }

    let is_target = targets(cli.command.as_ref()).words.iter().any(|word| names(session, word, code));
    let is_loaded = cli.load.iter().any(|word| names(session, word, code));
    if is_loaded && !is_target {
        return Ok(Naming::Loaded(path));
    }

    if let [first, _, ..] = &compiled.protocols[..] {
        let example = format!("{} check {} --load {}", program::name(), shell_word(first), shell_word(&path));
        let sentence = format!("{path} has several protocols: {}", compiled.protocols.join(", "));
        return Err(Error::Usage(format!("{}\n  name one, as in `{example}`", visible(&sentence))));
    }
    let named = Named::by(session, cli);
    let same = named.models().iter().filter(|model| names(session, &model.path.to_string_lossy(), code));
    let targets = part.targets.iter().filter(|word| names(session, word, code));
    Ok(Naming::Target { path, spellings: same.flat_map(|model| &model.spellings).chain(targets).cloned().collect() })
}
