//! `quorate new`: writes a crate, or a Python file, with a small protocol.

use crate::cli::args::extras::NewArgs;
use crate::cli::{Session, Streams};
use crate::exit::Exit;
use crate::external::LIBRARY;
use crate::project::scaffold::library::write_library;
use crate::project::scaffold::python::write_python;
use crate::project::{Error, NewCrate, Origin};

pub(super) fn new(session: &Session<'_>, args: &NewArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    if args.library {
        let package = write_library(session.workspace(), &args.name, LIBRARY)?;
        writeln!(streams.err, "{} written", package.display())?;
        return Ok(Exit::Expected);
    }
    let origin = Origin::find(args.quorate.as_deref(), &session.folder);
    if args.python {
        // A model needs no source of quorate, and a binary from a wheel has none.
        let origin = if args.quorate.is_some() { Some(origin?) } else { origin.ok() };
        write!(streams.err, "{}", write_python(session.workspace(), &args.name, origin.as_ref())?)?;
        return Ok(Exit::Expected);
    }
    let advice = NewCrate::new(&args.name, origin?)?.with_first_protocol().write(&session.folder)?;
    write!(streams.err, "{advice}")?;
    Ok(Exit::Expected)
}
