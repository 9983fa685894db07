//! `quorate show`: describes a protocol.

use quorate_core::exit::Exit;

use crate::cli::args::{FormatArg, ShowArgs};
use crate::cli::{Session, Streams};
use crate::project::recipes::Recipes;
use crate::project::{Error, find};
use crate::report::{Detail, outline, protocols};

pub(super) fn show(session: &Session<'_>, args: &ShowArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let entry = session.workspace().protocol(&args.protocol)?;
    match args.output {
        FormatArg::Text => {
            let recipes = Recipes::as_far_as_readable(session.workspace(), entry);
            // An invalid spec must not hide the names needed to fix it.
            let checks = find::checks_of(session.workspace(), entry).unwrap_or_else(|_| {
                streams.note("the specs have errors, so no checks are listed; see `quorate check`");
                Vec::new()
            });
            let layout = session.layout(if args.verbose { Detail::Full } else { Detail::Brief });
            write!(streams.out, "{}", outline::show(entry, &checks, &|card| recipes.command(card), layout))?;
        }
        FormatArg::Json => write!(streams.out, "{}", protocols::show_json(entry))?,
    }
    Ok(Exit::Expected)
}
