//! `quorate list`: the protocols of the catalogue.

use crate::cli::Session;
use crate::cli::args::{FormatArg, ListArgs};
use crate::cli::terminal::Streams;
use crate::exit::Exit;
use crate::project::Error;
use crate::report::protocols;

pub(super) fn list(session: &Session<'_>, args: &ListArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let text = match args.output {
        FormatArg::Text => protocols::list(session.catalogue),
        FormatArg::Json => protocols::list_json(session.catalogue),
    };
    write!(streams.out, "{text}")?;
    Ok(Exit::Expected)
}
