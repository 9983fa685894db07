//! Whose code is a command about? If it is the user's Rust, this builds it, and runs the command in that program.
//!
//! A fork of Raft has the spec `specs/raft.toml`, which says `protocol = "raft"`. The library has a protocol of that
//! name too, and would pass the spec whatever the user has changed. In the folder of that fork:
//!
//! | command | runs in |
//! |---|---|
//! | `quorate check`, `quorate check raft`, `quorate replay raft.q1` | the fork |
//! | `quorate check paxos`, `quorate check library:raft`, `quorate check seats.py` | this program |
//! | `quorate check ../lock.rs` | a program with only that file |
//!
//! Only the command with the protocol library does this. A user's program runs every command itself.
//!
//! | file | contains |
//! |---|---|
//! | `meaning` | the rule for what the name of a protocol means |
//! | `nearby`, `spelling` | the user's protocols in a project; whether one of them has a name |
//! | `route` | dividing the targets among programs |
//! | `builder` | building each program once, and the errors of that |
//! | `words` | edits of the command line for that program |
//! | `base` | an earlier version of the user's code, for `--against` |
//! | `child`, `ending` | starting the program; waiting for it, and why it has ended |
//! | `exploring` | a new program for each save, behind one page |
//! | `in_turn` | several programs with one report |

mod base;
mod builder;
mod child;
mod ending;
mod exploring;
mod in_turn;
mod meaning;
mod nearby;
mod route;
mod spelling;
mod words;

use std::ffi::OsString;

use quorate_core::exit::Exit;

use self::builder::Builder;
use self::child::Handover;
use self::route::{Part, Router};
use self::words::Words;
use super::args::{CheckArgs, Cli, Command};
use super::models::Named;
use super::output::unstarted::fail;
use super::stamps::Stamps;
use super::watch::watch;
use super::{Error, Session, Streams};
use crate::program::{self, LIBRARY_PREFIX, Launch, Linked};
use crate::text::visible::visible;

/// One command, before it is known which program runs it.
#[derive(Clone, Copy)]
struct Request<'a> {
    cli: &'a Cli,
    words: &'a Words,
    linked: Linked,
}

/// Runs a command that is about the user's Rust. `None` if this program is to run it. `args` begin with its name.
pub(super) fn run_elsewhere(
    session: &Session<'_>,
    cli: &Cli,
    args: &[OsString],
    streams: &mut Streams<'_>,
) -> Option<Exit> {
    let linked = program::linked().filter(|_| Launch::received().is_none())?;
    let request = Request { cli, words: &Words::new(&args[1..]), linked };

    // An edit can give a crate the protocol that the command names, so each round of a watch chooses again.
    if request.check_args().is_some_and(|check| check.watch) && route::may_be_about_rust(session, cli, request.words) {
        return Some(request.watch(session, streams).unwrap_or_else(|error| streams.error(&error)));
    }

    let explored = if let Some(Command::Explore(args)) = &cli.command { Some(args) } else { None };
    let stamps = Stamps::default();
    let mut builder = Builder::new(session, cli, linked, explored.map(|_| &stamps));
    let parts = Router::new(session, cli, request.words, &mut builder, streams).parts();
    if parts.as_ref().is_ok_and(|parts| parts.iter().all(Part::is_plain)) {
        return None;
    }

    let handovers = parts.and_then(|parts| request.prepare(session, &parts, &mut builder, streams));
    let ended = handovers.and_then(|handovers| match (<[Handover; 1]>::try_from(handovers), explored) {
        (Ok([only]), Some(args)) if only.is_built() => {
            let build = |stamps: &Stamps, streams: &mut Streams<'_>| {
                Ok(request.handovers(session, Some(stamps), streams)?.swap_remove(0))
            };
            exploring::explore(session, args.port, only, stamps, &build, streams)
        }
        (Ok([only]), _) => only.run_alone(session),
        (Err(several), _) => request.run_in_turn(session, &several, streams),
    });
    Some(ended.unwrap_or_else(|error| request.fail(session, &error, streams)))
}

impl Request<'_> {
    fn check_args(&self) -> Option<&CheckArgs> {
        match &self.cli.command {
            Some(Command::Check(args)) => Some(args),
            _ => None,
        }
    }

    /// Builds and checks again whenever a source file or a spec is saved.
    fn watch(self, session: &Session<'_>, streams: &mut Streams<'_>) -> Result<Exit, Error> {
        let once = Request { words: &self.words.without_watch(), ..self };
        watch(session, &|| Named::by(session, self.cli), streams, |round, _, stamps, streams| {
            once.run_round(round, stamps, streams).unwrap_or_else(|error| once.fail(round, &error, streams))
        })
    }

    /// Runs the command in child processes. `stamps` receives the source files.
    fn run_round(
        self,
        session: &Session<'_>,
        stamps: Option<&Stamps>,
        streams: &mut Streams<'_>,
    ) -> Result<Exit, Error> {
        let handovers = self.handovers(session, stamps, streams)?;
        streams.out.flush()?;
        match &handovers[..] {
            [only] => only.run(session),
            several => self.run_in_turn(session, several, streams),
        }
    }

    /// Chooses and builds the programs of the command. `stamps` receives the source files.
    fn handovers(
        self,
        session: &Session<'_>,
        stamps: Option<&Stamps>,
        streams: &mut Streams<'_>,
    ) -> Result<Vec<Handover>, Error> {
        let mut builder = Builder::new(session, self.cli, self.linked, stamps);
        let parts = Router::new(session, self.cli, self.words, &mut builder, streams).parts()?;
        self.prepare(session, &parts, &mut builder, streams)
    }

    fn run_in_turn(
        self,
        session: &Session<'_>,
        handovers: &[Handover],
        streams: &mut Streams<'_>,
    ) -> Result<Exit, Error> {
        match self.check_args() {
            Some(check) => in_turn::check(session, check, &Named::by(session, self.cli), handovers, streams),
            None => in_turn::run(session, handovers, streams),
        }
    }

    /// Builds the program of each part, and writes its command line.
    fn prepare(
        self,
        session: &Session<'_>,
        parts: &[Part],
        builder: &mut Builder<'_>,
        streams: &mut Streams<'_>,
    ) -> Result<Vec<Handover>, Error> {
        if parts.len() > 1 && !route::can_run_in_turn(session, self.cli) {
            return Err(self.needs_one_program(parts));
        }

        let mut handovers = Vec::new();
        let mut earlier_protocols = Vec::new();
        for part in parts {
            let keeps_targets = parts.len() == 1 && !part.is_renamed;
            let mut words = if keeps_targets { self.words.clone() } else { self.words.with_targets(&part.targets) };
            // The program learns of these from its launch.
            let qualified = self.cli.load.iter().filter(|word| word.starts_with(LIBRARY_PREFIX));
            words = qualified.fold(words, |words, word| words.without("--load", word));
            let Some(code) = &part.code else {
                handovers.push(Handover::to_this_program(part, words)?);
                continue;
            };

            let compiled = builder.build(code, streams)?;
            if let Some(check) = self.check_args() {
                words = base::with_built_base(session, code, &check.followup.against, words, builder, streams)?;
            }

            let mut handover = Handover::to_code(session, self.cli, part, code, &compiled, &words)?;
            if compiled.protocols.iter().any(|name| earlier_protocols.contains(name)) {
                handover.subfolder = Some(format!("program-{}", handovers.len() + 1));
            }
            earlier_protocols.extend(compiled.protocols);
            handovers.push(handover);
        }
        Ok(handovers)
    }

    /// The error for a command that cannot run its parts in turn.
    fn needs_one_program(self, parts: &[Part]) -> Error {
        if let Some(spec) = parts.iter().find_map(|part| part.elsewhere.keys().next()) {
            return Error::Usage(format!(
                "the checks of {} are in several programs, and this command or its options need one\n  \
                 move the checks of each crate or file in Rust into a spec of their own",
                visible(spec)
            ));
        }

        let commands = parts.iter().map(|part| format!("\n  {}", self.words.with_targets(&part.targets).command()));
        Error::Usage(format!(
            "these targets are in {} programs, and this command or its options need one; run a command for each:{}",
            parts.len(),
            commands.collect::<String>()
        ))
    }

    /// Prints an error. For `check`, the reports of CI get it too.
    fn fail(self, session: &Session<'_>, error: &Error, streams: &mut Streams<'_>) -> Exit {
        if session.is_interrupted() {
            return Exit::Interrupted;
        }
        match self.check_args() {
            Some(check) => fail(session, check, &Named::by(session, self.cli), error, streams),
            None => streams.error(error),
        }
    }
}
