//! `quorate new`: writes a crate, or a Python file, with a small protocol.

use quorate_core::exit::Exit;

use crate::cli::args::extras::NewArgs;
use crate::cli::{Session, Streams};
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
    if args.python {
        write!(streams.err, "{}", write_python(session.workspace(), &args.name, args.quorate.as_deref())?)?;
        return Ok(Exit::Expected);
    }
    let origin = Origin::find(args.quorate.as_deref(), &session.folder)?;
    let advice = NewCrate::new(&args.name, origin)?.with_first_protocol().write(&session.folder)?;
    write!(streams.err, "{advice}")?;
    Ok(Exit::Expected)
}
