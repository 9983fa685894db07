//! Checkpoint locations for the checks of a run.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use quorate_core::engine::{CheckpointError, Checkpoints};
use quorate_core::renamed::checkpoint_name;
use serde_json::Value as Json;

use super::job::Job;
use crate::project::files::{free_name, slug};
use crate::project::{Error, Workspace};
use crate::text::visible::visible;

/// The default checkpoint interval.
const EVERY: Duration = Duration::from_secs(300);

/// Gives each job a folder in `to`, and the one in `from` to resume from. Without `to`, new checkpoints go to `from`.
pub(crate) fn assign(
    workspace: Workspace<'_>,
    jobs: &mut [Job<'_>],
    [to, from]: [Option<&PathBuf>; 2],
    every: Option<Duration>,
    log: &mut dyn Write,
) -> Result<(), Error> {
    let Some(to) = to.or(from).map(|folder| workspace.path(folder)) else { return Ok(()) };
    let from = from.map(|folder| workspace.path(folder));
    if let Some(folder) = from.as_ref().filter(|folder| !folder.is_dir()) {
        return Err(Error::Usage(format!("--resume {}: the folder does not exist", folder.display())));
    }
    let mut taken = BTreeSet::new();
    for Job { check, entry, checkpoints, .. } in jobs {
        let stem = format!("{}.{}", slug(checkpoint_name(*entry)), slug(check.original_name()));
        let name = free_name(&stem, "checkpoint", &mut taken);
        let resume = from.as_ref().map(|from| from.join(&name)).filter(|folder| Checkpoints::is_kept(folder));
        let mut folders = [Some(&to), from.as_ref()].into_iter().flatten().map(|folder| folder.join(&name));
        if let Some(path) = folders.find(|folder| Checkpoints::is_in_use(folder)) {
            return Err(Error::Usage(CheckpointError::InUse { path }.to_string()));
        }
        if from.is_some() && resume.is_none() {
            let protocol = &check.instance.protocol;
            let name = visible(&check.name);
            let _ = writeln!(log, "{protocol}: no checkpoint of `{name}`: it starts from the beginning");
        }
        let every = every.unwrap_or(EVERY);
        *checkpoints = Some(Checkpoints { folder: to.join(&name), every, identity: Json::Null, resume });
    }
    Ok(())
}
