//! Which code and which specs does a share check?
//!
//! A share stores hashes of both, and the merge computes them again. So a merge after an edit cannot report the verdicts of
//! the model as it was.

use std::collections::{BTreeMap, BTreeSet};

use quorate_core::engine;
use sha2::{Digest, Sha256};

use crate::project::Workspace;
use crate::run::trial::{CodeOf, load_key};
use crate::spec::CheckRequest;
use crate::text::numbers::hex;

/// A hash of the code that runs these checks. `base` identifies what the command compares them with.
pub(crate) fn code_of<'c>(
    workspace: Workspace<'_>,
    checks: impl IntoIterator<Item = &'c CheckRequest>,
    base: &str,
) -> String {
    let mut code = Sha256::new_with_prefix(base);
    let mut loaded = BTreeSet::new();
    for check in checks.into_iter().filter(|check| loaded.insert(load_key(CodeOf::Checked, &check.instance))) {
        let entry = workspace.entry(&check.instance.protocol);
        code.update(entry.and_then(|entry| entry.revision(&check.instance)).unwrap_or_default());
    }

    // Only the executable identifies compiled protocols and stores.
    code.update(engine::build());
    hex(&code.finalize())
}

/// A hash of each spec of these checks, by its path. The specs inside the executable have none.
pub(crate) fn spec_hashes(workspace: Workspace<'_>, checks: &[CheckRequest]) -> BTreeMap<String, String> {
    let paths = BTreeSet::from_iter(checks.iter().filter_map(|check| Some(&check.place.as_ref()?.0)));
    paths.into_iter().filter_map(|path| Some((path.clone(), spec_hash(workspace, path)?))).collect()
}

/// The first of these specs that has another text here. A merge of reports needs no specs, so a missing one is no change.
pub(super) fn changed_spec<'s>(workspace: Workspace<'_>, hashes: &'s BTreeMap<String, String>) -> Option<&'s str> {
    let mut changed =
        hashes.iter().filter(|(path, hash)| spec_hash(workspace, path).is_some_and(|here| here != **hash));
    changed.next().map(|(path, _)| path.as_str())
}

fn spec_hash(workspace: Workspace<'_>, path: &str) -> Option<String> {
    // A pipe can be read only once.
    let file = Some(workspace.path(path)).filter(|file| file.is_file())?;
    Some(hex(&Sha256::digest(std::fs::read(file).ok()?)))
}
