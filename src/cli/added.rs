//! Runs the subcommands that the program has added.

use std::ffi::OsString;
use std::io;
use std::path::Path;

use clap::{ArgMatches, CommandFactory};
use quorate_core::exit::Exit;

use super::args::{Cli, with_groups, with_option_table, with_short_help};
use super::{Error, Session, Streams};
use crate::program::subcommands;
use crate::subcommand::{Invocation, Subcommand};

/// The whole command line. An added subcommand replaces a built-in one of the same name, so that a new built-in command
/// does not break a program.
pub(crate) fn command_line() -> clap::Command {
    command_line_for(&[])
}

/// The [`command_line`] that parses these arguments. clap has only two sizes of help, so they choose which two.
pub(crate) fn command_line_for(args: &[OsString]) -> clap::Command {
    let mut built_in = Cli::command().mut_subcommand("check", with_short_help);
    if args.iter().any(|arg| arg == "--help") {
        built_in =
            built_in.mut_subcommand("check", with_option_table).mut_arg("load", |arg| arg.hide_short_help(false));
    }

    let all = subcommands().iter().map(|added| (added.describe)()).fold(built_in, |all, added| {
        let name = added.get_name().to_owned();
        if all.find_subcommand(&name).is_some() { all.mut_subcommand(name, |_| added) } else { all.subcommand(added) }
    });
    with_groups(all)
}

/// The added subcommand that was called, with its arguments.
pub(crate) fn find(matches: &ArgMatches) -> Option<(&'static Subcommand, &ArgMatches)> {
    let (name, args) = matches.subcommand()?;
    Some((subcommands().iter().rfind(|added| (added.describe)().get_name() == name)?, args))
}

pub(crate) fn run(
    session: &Session<'_>,
    subcommand: &Subcommand,
    args: &ArgMatches,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let read = &|path: &Path| session.workspace().read(path).map_err(|error| io::Error::other(error.to_string()));
    let folder = &session.folder;
    let interrupted = &session.interrupted;
    let mut invocation = Invocation { args, out: streams.out, err: streams.err, folder, interrupted, read };
    (subcommand.run)(&mut invocation).map_err(|error| match error.kind() {
        io::ErrorKind::BrokenPipe => Error::Output(error),
        _ => Error::Usage(error.to_string()),
    })
}
