//! The command line.
//!
//! [`main`] is a complete program for a catalogue of protocols. [`run`] runs one command and writes to the streams that
//! you pass, so that tests need no process. To read the results in a program, pass `--output json`.

// The files of this folder:
//
// | file | what |
// |---|---|
// | `args/` | the command line, as clap reads it |
// | `session` | the environment in which a command line runs |
// | `commands/`, `added` | a file for each subcommand, which calls the library and prints; those of the program |
// | `terminal/`, `progress/` | the streams and signals; the progress line |
// | `output/` | reports and their destinations; artifacts |
// | `saved`, `stream`, `unpacking` | traces, reports and codes as input; logs and histories as input |
// | `models`, `loading`, `watch` | the models in files that a command names; running them; checking them again when they change |
// | `launch/` | commands about a user's Rust, which run in the program that it becomes |
// | `base/` | the earlier version for `--against`: a revision, a model, an executable or the library |
// | `start`, `hints/` | what new users see; the commands that a wrong one may have meant |
// | `trust` | projects of other users |
// | `bounded` | the limits of the commands that read them |
// | `hardware`, `workers`, `walkers` | the disk and the workers of a search; random walks in child processes |
// | `shares/` | a command as one share of a scheduler's job, or as the merge of all |
// | `assert` | a spec as a test |
// | `absent` | errors in the place of what needs the feature `cli` |

#[cfg(not(feature = "cli"))]
mod absent;
mod added;
mod args;
pub(crate) mod assert;
mod base;
mod bounded;
#[cfg_attr(not(feature = "cli"), allow(dead_code, reason = "only that feature loads programs"))]
mod client_files;
mod commands;
mod hardware;
mod hints;
mod history;
#[cfg(feature = "cli")]
mod launch;
#[cfg(feature = "cli")]
mod loading;
mod models;
mod output;
mod progress;
mod saved;
pub(crate) mod session;
mod shares;
mod stamps;
mod start;
mod stream;
mod terminal;
#[cfg(test)]
mod tests;
mod trust;
#[cfg(feature = "cli")]
mod unpacking;
mod walkers;
mod watch;
#[cfg(feature = "cli")]
mod workers;

use std::cell::Cell;
use std::ffi::OsString;
use std::io::Write;
use std::process::ExitCode;

use clap::FromArgMatches;
use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;
use quorate_core::running::{print_caught_panics_once, unless_refused};

#[cfg(not(feature = "cli"))]
use self::absent::{loading, unpacking, workers};
use self::args::Cli;
pub(crate) use self::session::Session;
pub(in crate::cli) use self::terminal::Streams;
use self::terminal::guarded::{Guarded, escape_panics};
use self::terminal::plain::Plain;
use self::terminal::process::{Supervised, streams_of_process};
use self::terminal::{overflow, signals, terminal_width};
#[cfg(test)]
pub(crate) use self::tests::CATALOGUE as CATALOGUE_OF_TESTS;
pub use crate::program::Program;
pub(in crate::cli) use crate::project::Error;
use crate::project::profile::PRINT;
use crate::report;

/// The program: reads the command line of the process, and ends with the code of its [`Exit`].
///
/// Ctrl-C and SIGTERM stop the running searches and report their results. A second Ctrl-C stops waiting for stuck
/// searches, and a third ends the process.
pub fn main(catalogue: &[&dyn Entry]) -> ExitCode {
    main_with(catalogue, Program::default())
}

/// Like [`main`], with extra information about the program.
///
/// ```no_run
/// # const CATALOGUE: &[&dyn quorate::cluster::Entry] = &[];
/// use quorate::cli::{Program, main_with};
///
/// fn main() -> std::process::ExitCode {
///     let program = Program::default().catalogue_path("my_protocols::CATALOGUE");
///     main_with(CATALOGUE, program)
/// }
/// ```
pub fn main_with(catalogue: &[&dyn Entry], program: Program) -> ExitCode {
    program.register();
    process(catalogue, std::env::args_os().skip(1)).into()
}

/// The program with this command line.
fn process(catalogue: &[&dyn Entry], args: impl IntoIterator<Item = OsString>) -> Exit {
    let args: Vec<OsString> = args.into_iter().collect();
    quorate_core::hash_maps::count_seeds();
    if let Some(refusal) = overflow::refusal(catalogue) {
        let _ = writeln!(std::io::stderr(), "error: {refusal}");
        return Exit::Usage;
    }

    let mut session = Session::new(catalogue);
    let text = |(name, value): (OsString, OsString)| Some((name.into_string().ok()?, value.into_string().ok()?));
    session.variables = std::env::vars_os().filter_map(text).collect();
    session.live_width = terminal_width().filter(|_| session.variable("TERM") != Some("dumb"));
    if output::github::is_here(&session) {
        escape_panics();
    }
    let _supervised = Supervised::begin();
    let [mut out, mut err] =
        streams_of_process(session.variable(PRINT) == Some("all"), output::github::is_here(&session));
    print_caught_panics_once();
    signals::listen(&session.interrupted);
    if args.is_empty() {
        if let Some(greeting) = start::greeting(&session) {
            let _ = write!(out, "{greeting}");
            return Exit::Expected;
        }
        let _ = writeln!(err, "{}", start::announcement());
    }
    session.run_styled(args, &mut out, &mut err)
}

/// Runs a command line (without the name of the program) and writes to the given streams, without colours.
pub fn run<A: Into<OsString>>(
    catalogue: &[&dyn Entry],
    args: impl IntoIterator<Item = A>,
    out: &mut dyn Write,
    err: &mut dyn Write,
) -> Exit {
    Session::new(catalogue).run(args, out, err)
}

/// The value of `--grow` is optional, so the parser takes the `5` of `--grow 5` for a target.
fn refuse_detached_steps(session: &Session<'_>, words: &[String]) -> Result<(), Error> {
    let is_steps = |word: &String| word.parse::<u32>().is_ok() && !session.folder.join(word).exists();
    match words.windows(2).find(|pair| pair[0] == "--grow" && is_steps(&pair[1])) {
        Some(pair) => Err(Error::Usage(format!("--grow takes its steps after `=`: write `--grow={}`", pair[1]))),
        None => Ok(()),
    }
}

impl Session<'_> {
    /// Runs a command line (without the name of the program) and writes to the given streams, without colours.
    pub fn run<A: Into<OsString>>(
        &self,
        args: impl IntoIterator<Item = A>,
        out: &mut dyn Write,
        err: &mut dyn Write,
    ) -> Exit {
        self.run_styled(args, &mut Plain::new(out), &mut Plain::new(err))
    }

    fn run_styled<A: Into<OsString>>(
        &self,
        args: impl IntoIterator<Item = A>,
        out: &mut dyn Write,
        err: &mut dyn Write,
    ) -> Exit {
        let args = std::iter::once(OsString::from("quorate")).chain(args.into_iter().map(Into::into));
        let args: Vec<OsString> = args.collect();
        let words: Vec<_> = args.iter().map(|word| word.to_string_lossy().into_owned()).collect();
        let command = report::command_line(words.iter().map(AsRef::as_ref)) + &crate::program::load_of_program();
        let allows_commands = &Cell::new(!output::github::is_here(self));
        let out = &mut Guarded::new(out, allows_commands);
        let err = &mut Guarded::new(err, allows_commands);
        let mut streams = Streams { out, err, allows_commands };
        let parsed = added::command_line_for(&args).try_get_matches_from(&args).and_then(|matches| {
            match added::find(&matches) {
                Some((subcommand, args)) => Ok(added::run(self, subcommand, args, &mut streams)),
                None => {
                    let mut cli = Cli::from_arg_matches(&matches)?.with_command_line(&command);
                    let admitted = refuse_detached_steps(self, &words)
                        .and_then(|()| shares::complete(self, &mut cli, &words[1..]))
                        .and_then(|()| trust::admit(self, &cli, &mut streams));
                    Ok(admitted.and_then(|session| {
                        if let Some(merging) = shares::merging_command(&session, &cli, &words[1..], &mut streams)? {
                            return Ok(self.run_styled(merging, streams.out, streams.err));
                        }
                        #[cfg(feature = "cli")]
                        if let Some(exit) = launch::run_elsewhere(&session, &cli, &args, &mut streams) {
                            return Ok(exit);
                        }
                        // A debugger needs the terminal.
                        let _diverted = (!cli.is_debugged()).then(crate::program::printing::diversion::begin);
                        unless_refused(|| commands::run(&session, cli, command, &words[1..], &mut streams))
                            .unwrap_or_else(|refusal| Err(Error::Usage(refusal.to_string())))
                    }))
                }
            }
        });
        let exit = match parsed {
            Ok(ended) => ended.unwrap_or_else(|error| {
                let exit = streams.error(&error);
                let _ = write!(streams.err, "{}", hints::after_error(self, &error, &words[1..]));
                exit
            }),
            Err(error) => {
                let (stream, exit) = if error.use_stderr() {
                    (&mut streams.err, Exit::Usage)
                } else {
                    (&mut streams.out, Exit::Expected)
                };
                let _ = write!(stream, "{}", hints::parser_error(self, error, &words[1..]));
                exit
            }
        };
        let _ = streams.out.flush();
        let _ = streams.err.flush();
        exit
    }
}
