//! The commands that need the feature `cli`. A crate that checks its own protocols builds faster without them.

mod docs;
mod history;
mod manual;
mod new;
mod worker;

use quorate_core::exit::Exit;

use crate::cli::args::extras::{Extra, HistoryCommand};
use crate::cli::{Error, Session, Streams};

pub(super) fn run(session: &Session<'_>, command: Extra, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    match command {
        Extra::History(HistoryCommand::Check(args)) => history::check(session, &args, streams),
        Extra::Worker(args) => worker::worker(session, &args, streams),
        Extra::New(args) => new::new(session, &args, streams),
        Extra::Completions { shell } => manual::completions(shell, streams),
        Extra::Man { folder } => manual::man(session, folder.as_deref(), streams),
        Extra::Docs(args) => docs::docs(session, &args, streams),
    }
}
