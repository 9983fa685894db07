//! Writes traces to files, for `--trace-dir` and `--artifacts`.

use std::collections::BTreeSet;
use std::path::Path;

use quorate_core::trace::{Outcome, Trace};

use crate::account::{Account, RunResult, failing_traces};
use crate::cli::{Error, Session, Streams};
use crate::project::files::{self, free_name, slug};
use crate::report::style::{FAINT, paint};
use crate::report::{Artifact, INDEX_FORMAT, labelled_page, trace_page};
use crate::run::{CheckResult, WalkResult};
use crate::spec::CheckRequest;

/// The page of a folder of artifacts that a reader opens first.
pub(crate) const INDEX: &str = "index.html";

/// Writes a file for each trace that was made.
pub(crate) fn write_traces<'t>(
    session: &Session<'_>,
    folder: &Path,
    traces: impl Iterator<Item = (&'t CheckRequest, &'t Trace)>,
    streams: &mut Streams<'_>,
) -> Result<(), Error> {
    let mut folder = Folder::make(session, folder)?;
    for (check, trace) in traces {
        let file = folder.write(check, trace, "json", &trace.to_json())?;
        // The file exists even if this line cannot be written.
        let _ = writeln!(streams.err, "{} {file}", paint(FAINT, "trace:"));
    }
    Ok(())
}

/// Writes the index, each violation as JSON and Markdown, and an offline page for each finding. Adds the latter to `pages`.
///
/// With a folder for [`parts`](super::Outputs::parts), it writes its part of the index there instead.
pub(crate) fn write_artifacts<'r>(
    session: &Session<'_>,
    folder: &Path,
    parts: Option<&Path>,
    account: &Account<'r>,
    pages: &mut Vec<Artifact<'r>>,
) -> Result<(), Error> {
    let run = &account.run;
    let mut folder = Folder::make(session, folder)?;
    for (checked, trace) in traces(run).filter(|(_, trace)| trace.verdict == Outcome::Violated) {
        folder.write_violation(checked, trace)?;
    }
    match parts {
        Some(parts) => session.workspace().write(&parts.join(INDEX_FORMAT.name), INDEX_FORMAT.part(account))?,
        None => session.workspace().write(&folder.path.join(INDEX), INDEX_FORMAT.end(account))?,
    }

    for (checked, trace) in findings(account) {
        if let Some(html) = trace_page(run, checked, trace, &account.changes) {
            pages.push(Artifact { trace, file: folder.write(&checked.check, trace, "html", &html)? });
        }
    }
    Ok(())
}

/// The runs that a report shows. The index also has those that repeat them.
fn findings<'r>(account: &Account<'r>) -> Vec<(&'r CheckResult, &'r Trace)> {
    let of_changes = Vec::from_iter(account.changes.iter().filter_map(|change| Some(change.finding.as_ref()?.trace)));

    let mut findings = Vec::new();
    for check in &account.checks {
        for trace in failing_traces(check.result) {
            if of_changes.contains(&trace) || !check.is_explained && !check.is_repeated(trace) {
                findings.push((check.result, trace));
            }
        }
    }
    for checked in regressions(&account.run) {
        findings.extend(checked.traces().map(|trace| (checked, trace)));
    }
    findings
}

/// The neighbours that an edit breaks.
fn regressions<'r>(run: &RunResult<'r>) -> impl Iterator<Item = &'r CheckResult> + use<'r> {
    run.followup.surveys().iter().filter_map(|survey| Some(&survey.regression.as_ref()?.checked))
}

pub(crate) fn traces<'r>(run: &RunResult<'r>) -> impl Iterator<Item = (&'r CheckResult, &'r Trace)> + use<'r> {
    let RunResult { checks, followup, .. } = *run;
    let own =
        checks.iter().chain(regressions(run)).flat_map(|checked| checked.traces().map(move |trace| (checked, trace)));
    own.chain(followup.causes.iter().flat_map(|it| it.others.iter().map(|(trace, _)| (&checks[it.check_ix], trace))))
}

pub(crate) fn traces_of_walks(all: &[WalkResult]) -> impl Iterator<Item = (&CheckRequest, &Trace)> {
    all.iter().flat_map(|one| one.walked.iter().flat_map(|walked| &walked.told).map(|found| (&one.check, &found.trace)))
}

/// Creates the folder, and checks that it is writable.
pub(crate) fn prepare(session: &Session<'_>, folder: &Path) -> Result<(), Error> {
    let cannot = |error| Error::File { verb: "write", path: folder.to_owned(), error };
    files::prepare_folder(&session.folder.join(folder)).map_err(cannot)
}

/// A folder that gives each file of this run a unique name.
pub(super) struct Folder<'s> {
    session: &'s Session<'s>,
    path: &'s Path,
    taken: BTreeSet<String>,
}

impl<'s> Folder<'s> {
    pub(super) fn make(session: &'s Session<'s>, path: &'s Path) -> Result<Self, Error> {
        prepare(session, path)?;
        Ok(Self { session, path, taken: BTreeSet::new() })
    }

    /// Writes a trace as JSON and as Markdown.
    pub(super) fn write_violation(&mut self, checked: &CheckResult, trace: &Trace) -> Result<(), Error> {
        self.write(&checked.check, trace, "json", &trace.to_json())?;
        self.write(&checked.check, trace, "md", &labelled_page(trace, checked, self.session.catalogue)).map(drop)
    }

    /// Writes a file, and returns its name.
    pub(super) fn write(
        &mut self,
        check: &CheckRequest,
        trace: &Trace,
        ending: &str,
        text: &str,
    ) -> Result<String, Error> {
        let words = [&check.instance.protocol, &check.name, &trace.property];
        let stem = words.map(|word| slug(word)).join(".");
        let file = self.path.join(free_name(&stem, ending, &mut self.taken));
        self.session.workspace().write(&file, text)?;
        Ok(file.display().to_string())
    }
}
