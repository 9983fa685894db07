//! The results of a whole run from those of its shares.

use std::path::PathBuf;

use quorate_core::cluster::Entry;
use quorate_core::simulate::WalkSettings;
use quorate_core::sort::Arrange;

use super::file::{Results, Searches, Share, Walks};
use super::set::{Expectation, read_all};
use crate::project::{Error, Workspace};
use crate::run::result::CheckResult;
use crate::run::search::walks::WalkResult;
use crate::spec::CheckRequest;
use crate::text::visible::visible;

/// The results of all shares of a run, in its order.
pub(crate) enum MergedShares {
    /// Those of searches, and the microseconds of the slowest share.
    Searches(Vec<CheckResult>, u64),
    /// Those of random walks.
    Walks {
        /// The result of each check, with the settings of its walks.
        simulated: Vec<(WalkResult, WalkSettings)>,
        /// The limit on steps of the whole run.
        steps_max: u32,
        /// `false` if a share was interrupted.
        is_complete: bool,
    },
}

/// The protocols of the checks in these shares. None if they are invalid, which [`merge_shares`] reports.
pub(crate) fn protocols(workspace: Workspace<'_>, files: &[PathBuf]) -> Vec<String> {
    let checks = read_all(workspace, files, None).into_iter().flatten().flat_map(|share| match share.results {
        Results::Searches(searches) => searches.records.into_iter().map(|(_, record)| record.check).collect(),
        Results::Walks(walks) => walks.results.into_iter().map(|(job, _)| job.check).collect::<Vec<_>>(),
        Results::Ledger(_) => Vec::new(),
    });
    checks.map(|check| check.instance.protocol.clone()).collect()
}

/// Reads the JSON reports of all shares of a run.
///
/// # Errors
/// If a share is missing, given twice, damaged, or from another run.
pub(crate) fn merge_shares(workspace: Workspace<'_>, files: &[PathBuf]) -> Result<MergedShares, Error> {
    let shares = read_all(workspace, files, None)?;
    // Those of a folder count only once they are compared with the code that is here.
    if shares.iter().any(|share| share.header.provenance.as_ref().is_some_and(|it| it.folder.is_some())) {
        return Err(needs_its_command());
    }
    combine(workspace, shares)
}

/// Like [`merge_shares`], for the files in a folder of shares.
///
/// # Errors
/// Also if a share has other code or other checks than expected.
pub(crate) fn merge_expected_shares(
    workspace: Workspace<'_>,
    files: &[PathBuf],
    expected: Expectation<'_>,
) -> Result<MergedShares, Error> {
    combine(workspace, read_all(workspace, files, Some(expected))?)
}

fn needs_its_command() -> Error {
    Error::Usage("only `report merge` can merge these shares, and it needs them as files".to_owned())
}

fn combine(workspace: Workspace<'_>, shares: Vec<Share>) -> Result<MergedShares, Error> {
    let check_count = shares[0].header.check_count;
    // The shares of one run are all of one kind.
    let mut searches = Vec::new();
    let mut walks = Vec::new();
    for share in shares {
        match share.results {
            Results::Searches(results) => searches.push(results),
            Results::Walks(results) => walks.push(results),
            Results::Ledger(_) => return Err(needs_its_command()),
        }
    }
    if let Some(elapsed_us) = searches.iter().map(|share| share.elapsed_us).max() {
        return Ok(MergedShares::Searches(restore(workspace, searches, check_count)?, elapsed_us));
    }
    let Walks { steps_max, reporting, .. } = walks[0];
    let is_complete = walks.iter().all(|share| share.results.len() == check_count);
    let mut shares: Vec<_> = walks.into_iter().map(|share| share.results.into_iter()).collect();
    let mut simulated = Vec::new();
    loop {
        let (jobs, answers): (Vec<_>, Vec<_>) = shares.iter_mut().filter_map(Iterator::next).unzip();
        let Some(job) = jobs.first() else { return Ok(MergedShares::Walks { simulated, steps_max, is_complete }) };
        simulated.push((job.conclude(entry(workspace, &job.check)?, answers, reporting), job.settings.clone()));
    }
}

/// The checks of all shares, in the order of the whole run.
fn restore(workspace: Workspace<'_>, shares: Vec<Searches>, check_count: usize) -> Result<Vec<CheckResult>, Error> {
    let mut records: Vec<_> = shares.into_iter().flat_map(|share| share.records).collect();
    records.arrange_by_key(|(position, _)| *position);
    if !records.iter().map(|(position, _)| *position).eq(0..check_count) {
        let message = "some checks ran twice or not at all; give every share the same `--balance-by` file";
        return Err(Error::Usage(message.to_owned()));
    }
    let restored = records.into_iter().map(|(_, record)| {
        let entry = entry(workspace, &record.check)?;
        record.restore(entry).map_err(Error::Usage)
    });
    restored.collect()
}

fn entry<'c>(workspace: Workspace<'c>, check: &CheckRequest) -> Result<&'c dyn Entry, Error> {
    workspace.entry(&check.instance.protocol).ok_or_else(|| {
        let protocol = visible(&check.instance.protocol);
        Error::Usage(format!("unknown protocol `{protocol}`; merge with the program that ran the shares"))
    })
}
