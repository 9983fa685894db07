//! The subcommands. Each takes its arguments and the streams, calls the library, and prints.

mod audit;
mod check;
#[cfg(feature = "cli")]
mod debug;
mod explore;
#[cfg(feature = "cli")]
mod extras;
mod incidents;
mod init;
mod list;
mod logs;
mod merge;
mod replay;
mod schema;
mod show;
mod simulate;
mod trace;
mod variants;

use crate::cli::args::{CheckArgs, Cli, Command, ReportCommand};
use crate::cli::loading::with_models;
use crate::cli::models::Named;
use crate::cli::watch::watch;
use crate::cli::{Error, Session, Streams};
use crate::exit::Exit;

/// Runs a command. `command` is the whole command line, for reports.
pub(super) fn run(
    session: &Session<'_>,
    mut cli: Cli,
    command: String,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    if let Some(Command::Check(args)) = &mut cli.command {
        args.command.clone_from(&command);
    }
    match &cli.command {
        Some(Command::Check(args)) if args.watch => {
            watch(session, &|| Named::by(session, &cli), streams, &|session, streams| {
                check::check(session, args, streams)
            })
        }
        Some(Command::Explore(args)) => explore::explore(session, &|| Named::by(session, &cli), args, streams),
        _ => with_models(session, Named::by(session, &cli).models(), streams, None, |session, streams| {
            dispatch(session, cli, command, streams)
        }),
    }
}

fn dispatch(session: &Session<'_>, cli: Cli, command: String, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    match cli.command.unwrap_or_else(|| Command::Check(Box::default())) {
        Command::Check(args) => check::check(session, &CheckArgs { command, ..*args }, streams),
        Command::Simulate(args) => simulate::simulate(session, &args, streams),
        Command::Trace(command) => trace::trace(session, &command, streams),
        Command::Explore(_) => unreachable!("the explorer loads its models itself"),
        #[cfg(feature = "cli")]
        Command::Replay(args) if args.debug => debug::debug(session, &args, streams),
        Command::Replay(args) => replay::replay(session, &args, streams),
        Command::Report(ReportCommand::Merge(args)) => merge::merge(session, &args, command, streams),
        Command::List(args) => list::list(session, &args, streams),
        Command::Incidents(args) => incidents::incidents(session, &args, streams),
        Command::Show(args) => show::show(session, &args, streams),
        Command::Variants(args) => variants::variants(session, &args, streams),
        Command::Audit(args) => audit::audit(session, &args, streams),
        Command::Init(args) => init::init(session, &args, streams),
        Command::Schema { name } => schema::schema(name.as_deref(), streams),
        #[cfg(feature = "cli")]
        Command::Extra(command) => extras::run(session, command, streams),
    }
}
