//! `quorate incidents`: the bug reports that specs reproduce.

use crate::cli::Session;
use crate::cli::args::{FormatArg, ListArgs};
use crate::cli::terminal::Streams;
use crate::exit::Exit;
use crate::project::{Error, find};
use crate::report::incidents::{Summary, json, list};

pub(super) fn incidents(session: &Session<'_>, args: &ListArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let files: Vec<_> = find::incidents(session.workspace())?.into_values().collect();
    let summaries: Vec<Summary> =
        find::read_specs(session.workspace(), &files)?.iter().filter_map(Summary::of).collect();
    let text = match args.output {
        FormatArg::Text => list(&summaries),
        FormatArg::Json => json(&summaries),
    };
    write!(streams.out, "{text}")?;
    Ok(Exit::Expected)
}
