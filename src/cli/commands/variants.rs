//! `quorate variants`: runs a protocol with and without each deviation, and prints which verdicts differ.

use quorate_core::cluster::Entry;
use quorate_core::engine::Limits;
use quorate_core::exit::Exit;

use crate::cli::args::{FormatArg, UndecidedArg, VariantsArgs};
use crate::cli::progress::shown;
use crate::cli::shares::Sharing;
use crate::cli::{Error, Session, Streams};
use crate::program;
use crate::project::unknown_target;
use crate::report::origin;
use crate::report::variants::{as_json, as_text};
use crate::run::audit::checks;
use crate::run::variants::{TriedDeviations, try_each};
use crate::run::{EventListener, RunEvent};

pub(super) fn variants(session: &Session<'_>, args: &VariantsArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let workspace = session.workspace();
    let model = args.instance.options();
    let entry = workspace.protocol(&args.protocol)?;
    if let Some(sentence) = unknown_target(entry) {
        return Err(Error::Usage(sentence));
    }
    let limits = Limits { states: args.max_states, depth: args.max_depth, time: args.time, memory_bytes: args.memory };
    let targets = std::slice::from_ref(&args.protocol);
    let given = if args.share.has_ledger() { checks(workspace, targets, Some(&model))? } else { Vec::new() };
    let sharing = Sharing::begin(session, &args.share, &given, None)?;

    let runner = session.runner().threads(args.threads).total_time(args.time_in_all).dividing(sharing.division());
    let finish = |found: &TriedDeviations, streams: &mut Streams<'_>| {
        if !sharing.division().is_share() {
            return print(found, entry, args, streams);
        }
        found.keep(sharing.division());
        sharing.end(session, Exit::Expected, streams)
    };
    let run = |listen: EventListener<'_>| try_each(workspace, &args.protocol, &model, limits, runner, listen);
    let found = shown(session, streams, run, |update, _, streams| {
        if let RunEvent::Abandoned(checked) = update {
            let exit = finish(&TriedDeviations::among(entry, checked), streams).unwrap_or_else(|error| error.exit());
            streams.leave(exit);
        }
    });
    finish(&found?, streams)
}

fn print(
    found: &TriedDeviations,
    entry: &dyn Entry,
    args: &VariantsArgs,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    match args.output {
        FormatArg::Text => write!(streams.out, "{}{}", origin::line(&program::origin(entry)), as_text(&found.list()))?,
        FormatArg::Json => write!(streams.out, "{}", as_json(&found.list(), program::origin(entry)))?,
    }
    Ok(found.exit(args.undecided.is_some_and(UndecidedArg::is_allowed)))
}
