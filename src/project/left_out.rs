//! Tells a protocol that this build leaves out from a misspelt one.

use std::path::Path;

use super::error::Error;
use super::text;
use crate::program::{LeftOut, left_out, usually_called};

/// The error for the name of such a protocol, or of one of its incidents.
pub(super) fn by_name(name: &str) -> Option<Error> {
    let name = usually_called(name).unwrap_or(name);
    let is_named = |it: &&LeftOut| it.protocol == name || Path::new(it.file).file_stem() == Some(name.as_ref());
    left_out().iter().find(is_named).map(error)
}

/// The error for a file that is the built-in spec of such a protocol, as in a clone of the repository.
pub(super) fn by_file(file: &Path) -> Option<Error> {
    let mut named = left_out().iter().filter(|it| file.ends_with(it.file));
    named.find(|it| text::read(file).is_ok_and(|text| text.lines().eq(it.text.lines()))).map(error)
}

fn error(spec: &LeftOut) -> Error {
    Error::Usage(format!("this build leaves out the protocol `{}`\n  {}", spec.protocol, spec.remedy))
}
