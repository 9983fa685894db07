//! `quorate incidents`: the bug reports that specs reproduce.

use quorate_core::exit::Exit;

use crate::cli::args::{FormatArg, ListArgs};
use crate::cli::{Session, Streams};
use crate::project::{Error, find};
use crate::report::incidents::{Summary, json, list};

pub(super) fn incidents(session: &Session<'_>, args: &ListArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let files: Vec<_> = find::incidents(session.workspace())?.into_values().collect();
    let summaries: Vec<Summary> =
        find::read_specs(session.workspace(), &files)?.iter().filter_map(Summary::of).collect();
    write!(streams.out, "{}", if args.output == FormatArg::Json { json(&summaries) } else { list(&summaries) })?;
    Ok(Exit::Expected)
}
