//! `quorate show`: a protocol in full.

use crate::cli::args::{FormatArg, ShowArgs};
use crate::cli::{Session, Streams};
use crate::exit::Exit;
use crate::project::recipes::Recipes;
use crate::project::{Error, find};
use crate::report::protocols;

pub(super) fn show(session: &Session<'_>, args: &ShowArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let entry = session.workspace().protocol(&args.protocol)?;
    match args.output {
        FormatArg::Text => {
            let recipes = Recipes::as_far_as_readable(session.workspace(), entry);
            write!(streams.out, "{}", protocols::show_with(entry, &|card| recipes.command(card)))?;
            match find::checks(session.workspace()) {
                Ok(mut checks) => {
                    checks.retain(|check| check.instance.protocol == entry.card().name);
                    write!(streams.out, "{}", protocols::check_list(entry, &checks))?;
                }
                // An invalid spec must not hide the names needed to fix it.
                Err(_) => streams.note("the specs have errors, so no checks are listed; see `quorate check`"),
            }
        }
        FormatArg::Json => write!(streams.out, "{}", protocols::show_json(entry))?,
    }
    Ok(Exit::Expected)
}
