//! The subcommands. Each takes its arguments and the streams, calls the library, and prints.

mod audit;
mod check;
#[cfg(feature = "cli")]
mod debug;
pub(super) mod explore;
#[cfg(feature = "cli")]
mod extras;
mod grow;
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

use quorate_core::exit::Exit;

use crate::cli::args::{Cli, Command, ReportCommand};
use crate::cli::hints::after_error;
use crate::cli::loading::with_models;
use crate::cli::models::Named;
use crate::cli::output::unstarted::fail;
use crate::cli::stamps::Stamps;
use crate::cli::watch::{require_files, watch};
use crate::cli::{Error, Session, Streams, base};

/// Runs a command. `command` is the whole command line, for reports, and `words` are its arguments.
pub(super) fn run(
    session: &Session<'_>,
    cli: Cli,
    command: String,
    words: &[String],
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    match &cli.command {
        Some(Command::Check(args)) if args.followup.as_base => base::serve(session, &Named::by(session, &cli), streams),
        Some(Command::Check(args)) => {
            let once = |session: &Session<'_>, named: &Named, stamps: Option<&Stamps>, streams: &mut Streams<'_>| {
                // The hints need the names of the models, which are only known while these are loaded.
                let mut hints = String::new();
                let checked = with_models(session, named.models(), streams, stamps, |session, streams| {
                    check::check(session, args, streams).inspect_err(|error| hints = after_error(session, error, words))
                });

                let exit = checked.unwrap_or_else(|error| fail(session, args, named, &error, streams));
                let _ = write!(streams.err, "{hints}");
                exit
            };
            let named = || Named::by(session, &cli);
            if !args.watch {
                return Ok(once(session, &named(), None, streams));
            }
            require_files(session, &named())?;
            watch(session, &named, streams, once)
        }
        Some(Command::Explore(args)) => explore::explore(session, &|| Named::by(session, &cli), args, streams),
        Some(Command::Audit(args)) => audit::load_and_audit(session, &Named::by(session, &cli), args, streams),
        _ => with_models(session, Named::by(session, &cli).models(), streams, None, |session, streams| {
            dispatch(session, cli, command, streams)
        }),
    }
}

fn dispatch(session: &Session<'_>, cli: Cli, command: String, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    match cli.command.unwrap_or_else(|| Command::Check(Box::default())) {
        Command::Simulate(args) => simulate::simulate(session, &args, streams),
        Command::Trace(command) => trace::trace(session, &command, streams),
        #[cfg(feature = "cli")]
        Command::Replay(args) if args.debug => debug::debug(session, &args, streams),
        Command::Check(_) | Command::Explore(_) | Command::Audit(_) => {
            unreachable!("these load their models themselves")
        }
        Command::Replay(args) => replay::replay(session, &args, streams),
        Command::Report(ReportCommand::Merge(args)) => merge::merge(session, &args, command, streams),
        Command::List(args) => list::list(session, &args, streams),
        Command::Incidents(args) => incidents::incidents(session, &args, streams),
        Command::Show(args) => show::show(session, &args, streams),
        Command::Variants(args) => variants::variants(session, &args, streams),
        Command::Init(args) => init::init(session, &args, streams),
        Command::Schema { name } => schema::schema(name.as_deref(), streams),
        #[cfg(feature = "cli")]
        Command::Extra(command) => extras::run(session, command, streams),
    }
}
