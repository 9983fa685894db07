//! Writes state counts into the specs.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;

use super::checked::CheckResult;
use crate::project::{Error, Workspace, files};
use crate::spec::{self, Counted};
use crate::text::visible::visible;

/// Writes the counts of the checks that are as expected into their specs.
pub(crate) fn write(workspace: Workspace<'_>, checked: &[CheckResult], log: &mut dyn Write) -> Result<(), Error> {
    let file_of = |checked: &CheckResult| checked.check.place.as_ref().map(|(file, _)| file.clone());
    // The states of programs depend on the versions of their server and their driver.
    let checked: Vec<&CheckResult> = checked.iter().filter(|checked| checked.check.programs.is_none()).collect();
    let files: BTreeSet<String> = checked.iter().copied().filter_map(file_of).collect();
    for file in files {
        let of_file = || checked.iter().copied().filter(|checked| file_of(checked).as_ref() == Some(&file));
        let locks: Vec<Counted> = of_file().filter_map(counts).collect();
        for checked in of_file().filter(|checked| counts(checked).is_none()) {
            let name = visible(&checked.check.name);
            let reason = match checked.outcome().is_some_and(|outcome| outcome.failures.is_empty()) {
                true => "has no exact counts, which need a full search that ends by itself or at a depth",
                false => "is not as expected",
            };
            let _ = writeln!(log, "{file}: not locked: `{name}` {reason}");
        }
        if write_file(workspace, &file, &locks)? {
            let _ = writeln!(log, "{file}: locks written");
        }
    }
    Ok(())
}

fn counts(checked: &CheckResult) -> Option<Counted> {
    let outcome = checked.outcome().filter(|outcome| outcome.failures.is_empty())?;
    let lock = super::judge::lockable_counts(&outcome.decisions)?;
    let (name, cell) = match &checked.check.cell {
        Some(cell) => (cell.sweep.clone(), Some(cell.label())),
        None => (checked.check.name.clone(), None),
    };
    Some(Counted { name, cell, lock })
}

/// Writes the locks and returns whether the file changed. It is read again, because the run may have taken hours.
/// Encoding and line endings are preserved.
fn write_file(workspace: Workspace<'_>, file: &str, locks: &[Counted]) -> Result<bool, Error> {
    let name = Path::new(file);
    let read = workspace.read(name)?;
    let locked = spec::lock(&read.text, locks);
    let locked = locked.map_err(|error| Error::Usage(format!("cannot read {file}: {error}")))?;
    if locked == read.text {
        return Ok(false);
    }
    files::write(&workspace.path(name), read.encode(&locked)).map_err(|error| Error::File {
        verb: "write",
        path: name.to_owned(),
        error,
    })?;
    Ok(true)
}
