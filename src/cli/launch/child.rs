//! Starts the program that runs a command.

use std::io;
use std::process::{Child, Command};
use std::time::Duration;

use super::builder::{Compiled, shown};
use super::words::Words;
use crate::cli::args::Cli;
use crate::cli::models::{Named, targets};
use crate::cli::{Error, Session, Streams};
use crate::compile::{Code, Package};
use crate::exit::Exit;
use crate::program::{self, Launch, Naming};
use crate::text::shell::shell_word;
use crate::text::style::{STRONG, paint};
use crate::text::visible::visible;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A program, and the command that it is to run.
pub(super) struct Handover {
    launch: Launch,
    words: Words,
}

impl Handover {
    pub(super) fn to_this_program(words: Words) -> io::Result<Self> {
        Ok(Self { launch: Launch::of_this_program()?, words })
    }

    pub(super) fn to_code(
        session: &Session<'_>,
        cli: &Cli,
        code: &Code,
        compiled: &Compiled,
        words: &Words,
    ) -> Result<Self, Error> {
        let launch = Launch {
            program: compiled.program.clone(),
            command: std::env::current_exe()?,
            folder: Some(code.folder().to_owned()),
            files: match code {
                Code::File(root) => {
                    [root].into_iter().chain(compiled.sources.iter().filter(|it| *it != root)).cloned().collect()
                }
                Code::Crate(_) => Vec::new(),
            },
            naming: naming(session, cli, code, compiled)?,
        };

        // The program has this code inside it, and has nothing to load.
        let loaded = cli.load.iter().filter(|word| names(session, word, code));
        Ok(Self { launch, words: loaded.fold(words.clone(), |words, word| words.without("--load", word)) })
    }

    /// Lets the program take over the process, with its signals, its terminal and its exit code.
    #[cfg(unix)]
    pub(super) fn replace_this_process(self, session: &Session<'_>) -> Result<Exit, Error> {
        if session.is_interrupted() {
            return Ok(Exit::Interrupted);
        }
        let failure = std::os::unix::process::CommandExt::exec(&mut self.command(session)?);
        Err(self.cannot_start(failure))
    }

    #[cfg(not(unix))]
    pub(super) fn replace_this_process(self, session: &Session<'_>) -> Result<Exit, Error> {
        self.run(session)
    }

    /// Runs the program in a child process, and passes an interruption on to it.
    fn run(&self, session: &Session<'_>) -> Result<Exit, Error> {
        let mut child = self.command(session)?.spawn().map_err(|error| self.cannot_start(error))?;
        while child.try_wait()?.is_none() {
            if session.is_interrupted() {
                ask_to_stop(&mut child);
                break;
            }
            std::thread::park_timeout(POLL_INTERVAL);
        }

        let code = child.wait()?.code();
        let known =
            [Exit::Expected, Exit::Differs, Exit::Usage, Exit::Undecided, Exit::NothingSelected, Exit::Interrupted];
        Ok(known.into_iter().find(|exit| code == Some(exit.code().into())).unwrap_or(Exit::Internal))
    }

    fn command(&self, session: &Session<'_>) -> Result<Command, Error> {
        let message = serde_json::to_string(&self.launch).map_err(|error| self.cannot_start(error.into()))?;
        let mut command = Command::new(&self.launch.program);
        command.args(self.words.args()).current_dir(&session.folder).env(Launch::VARIABLE, message);

        // As under `cargo run`. The explorer finds the sources by it.
        command.envs(self.launch.folder.iter().map(|folder| ("CARGO_MANIFEST_DIR", folder)));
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

/// Runs the programs one after the other, and returns the worst of their results.
pub(super) fn run_in_turn(
    session: &Session<'_>,
    handovers: &[Handover],
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let mut exits = Vec::new();
    for handover in handovers {
        if session.is_interrupted() {
            return Ok(Exit::Interrupted);
        }
        if handovers.len() > 1 {
            writeln!(streams.out, "\n{}", paint(STRONG, format!("$ {}", handover.words.command())))?;
        }
        streams.out.flush()?;
        exits.push(handover.run(session)?);
    }

    // A filter such as `--name` needs a match in only one of them.
    exits.retain(|exit| *exit != Exit::NothingSelected);
    if exits.len() > 1 {
        let passed_count = exits.iter().filter(|exit| **exit == Exit::Expected).count();
        writeln!(streams.out, "\n{passed_count} of these {} commands have passed", exits.len())?;
    }
    Ok(exits.into_iter().reduce(Exit::and).unwrap_or(Exit::NothingSelected))
}

/// Whether a word of the command line is a path of this code.
fn names(session: &Session<'_>, word: &str, code: &Code) -> bool {
    Code::at(&session.folder.join(word)).is_some_and(|named| named.path() == code.path())
}

/// How the commands in the program's reports reach its code.
fn naming(session: &Session<'_>, cli: &Cli, code: &Code, compiled: &Compiled) -> Result<Naming, Error> {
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
    Ok(Naming::Target { path, spellings: same.flat_map(|model| model.spellings.clone()).collect() })
}

/// Sends SIGTERM, after which a check still writes its reports. The standard library can send only SIGKILL.
fn ask_to_stop(child: &mut Child) {
    let sent = Command::new("sh").args(["-c", "kill \"$0\"", &child.id().to_string()]).output();
    if !sent.is_ok_and(|shell| shell.status.success()) {
        let _ = child.kill();
    }
}
