//! `quorate list`: the protocols of the catalogue.

use crate::cli::args::{FormatArg, ListArgs};
use crate::cli::{Error, Session, Streams};
use crate::exit::Exit;
use crate::report::protocols;

pub(super) fn list(session: &Session<'_>, args: &ListArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let format = if args.output == FormatArg::Json { protocols::list_json } else { protocols::list };
    write!(streams.out, "{}", format(session.catalogue))?;
    Ok(Exit::Expected)
}
