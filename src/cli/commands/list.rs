//! `quorate list`: the protocols of the catalogue, and the files of the project's models. It runs none of these.

use crate::cli::args::{FormatArg, ListArgs};
use crate::cli::models::not_loaded;
use crate::cli::{Error, Session, Streams};
use crate::exit::Exit;
use crate::report::{protocols, visible};

pub(super) fn list(session: &Session<'_>, args: &ListArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let format = if args.output == FormatArg::Json { protocols::list_json } else { protocols::list };
    write!(streams.out, "{}", format(session.catalogue))?;
    let models = not_loaded(session.workspace());
    if args.output == FormatArg::Text && !models.is_empty() {
        writeln!(streams.out, "\nModels in files, which `quorate show FILE` runs and describes:")?;
        models.iter().try_for_each(|path| writeln!(streams.out, "  {}", visible(&path.display().to_string())))?;
    }
    Ok(Exit::Expected)
}
