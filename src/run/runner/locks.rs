//! Writes state counts into the specs.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::Path;

use crate::project::{Error, Workspace, files};
use crate::run::result::{CheckResult, lockable_counts};
use crate::spec::{self, CheckRequest, Counted, Source};
use crate::text::visible::visible;

/// Writes the counts of the checks that are as expected into their specs. `as_written` has them as the run has read them.
pub(crate) fn write(
    workspace: Workspace<'_>,
    as_written: &[CheckRequest],
    checked: &[CheckResult],
    log: &mut dyn Write,
) -> Result<(), Error> {
    let mut by_file: BTreeMap<&str, Vec<&CheckResult>> = BTreeMap::new();
    // The states of programs depend on the versions of their server and their driver.
    for checked in checked.iter().filter(|checked| checked.check.programs.is_none()) {
        if let Some(file) = file_of(&checked.check) {
            by_file.entry(file).or_default().push(checked);
        }
    }
    by_file.into_iter().try_for_each(|(file, checked)| write_file(workspace, file, as_written, &checked, log))
}

fn file_of(check: &CheckRequest) -> Option<&str> {
    Some(&check.place.as_ref()?.0)
}

fn counts(checked: &CheckResult) -> Option<Counted> {
    let outcome = checked.outcome().filter(|outcome| outcome.failures.is_empty())?;
    let lock = lockable_counts(&outcome.decisions)?;
    let (name, cell) = match &checked.check.cell {
        Some(cell) => (cell.sweep.clone(), Some(cell.label())),
        None => (checked.check.name.clone(), None),
    };
    Some(Counted { name, cell, lock })
}

fn why_not_counted(checked: &CheckResult) -> &'static str {
    match checked.outcome().filter(|outcome| outcome.failures.is_empty()) {
        None => "is not as expected",
        // Only a pile starts the other searches of such a run.
        Some(outcome) if outcome.decisions.is_overtaken() => {
            "seems to have no finite count, because the copies of a message pile up. If they have a bound, add \
             `search = \"full\"`"
        }
        Some(_) => "has no exact counts, which need a full search that ends by itself or at a depth",
    }
}

/// Writes the locks of one spec. It is read again, because the run may have taken hours. Encoding and line endings are
/// preserved.
fn write_file(
    workspace: Workspace<'_>,
    file: &str,
    as_written: &[CheckRequest],
    checked: &[&CheckResult],
    log: &mut dyn Write,
) -> Result<(), Error> {
    let path = Path::new(file);
    let text = workspace.read(path)?;
    let now = spec::parse(Source::file(file.to_owned(), text.clone()), workspace.catalogue)?;
    let unchanged = unchanged_names(as_written.iter().filter(|check| file_of(check) == Some(file)), &now.checks);

    let mut locks = Vec::new();
    for checked in checked {
        let reason = match counts(checked) {
            Some(counted) if unchanged.contains(checked.check.name.as_str()) => {
                locks.push(counted);
                continue;
            }
            Some(_) => "was edited during the run",
            None => why_not_counted(checked),
        };
        let _ = writeln!(log, "{file}: not locked: `{}` {reason}", visible(&checked.check.name));
    }

    let locked = spec::lock(&text, &locks).map_err(|error| Error::Usage(format!("cannot read {file}: {error}")))?;
    if locked != text {
        let written = files::write(&workspace.path(path), &locked);
        written.map_err(|error| Error::File { verb: "write", path: path.to_owned(), error })?;
        let _ = writeln!(log, "{file}: locks written");
    }
    Ok(())
}

/// The names of the checks that a spec still defines as it did `before`.
fn unchanged_names<'c>(before: impl Iterator<Item = &'c CheckRequest>, now: &[CheckRequest]) -> BTreeSet<&'c str> {
    let now: BTreeMap<&str, CheckRequest> = now.iter().map(|check| (check.name.as_str(), definition(check))).collect();
    before
        .filter(|check| now.get(check.name.as_str()) == Some(&definition(check)))
        .map(|check| check.name.as_str())
        .collect()
}

/// A check without what changes when its neighbours are edited, or another run writes locks.
fn definition(check: &CheckRequest) -> CheckRequest {
    CheckRequest { place: None, cell: None, lock: None, ..check.clone() }
}
