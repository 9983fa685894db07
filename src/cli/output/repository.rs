//! Paths relative to the repository root.
//!
//! GitHub and other services need these for annotations, whichever folder a step ran in.

use std::path::{Path, PathBuf};

use crate::cli::Session;
use crate::run::against::Places;
use crate::run::{CheckResult, Followup};

/// Names the specs of these checks, and the changed files, from the root of the repository, with `/` between folders. Where there is no
/// root, or a file is not below it, its name stays.
pub(crate) fn name_from_root(session: &Session<'_>, checked: &mut [CheckResult], followup: &mut Followup) {
    let specs = checked.iter_mut().filter_map(|checked| Some(&mut checked.check.place.as_mut()?.0));
    let places = followup.comparison.iter_mut().flat_map(|comparison| {
        let changes = comparison.changes.iter_mut().map(|change| &mut change.places);
        changes.chain(comparison.surveys.iter_mut().map(|survey| &mut survey.places))
    });
    rename(session, specs.chain(places.flat_map(Places::files_mut)));
}

/// Replaces each path by the one from the root of the repository, if the file is below that root.
pub(super) fn rename<'f>(session: &Session<'_>, files: impl Iterator<Item = &'f mut String>) {
    let Some(root) = root(session) else { return };
    for file in files {
        if let Some(name) = from(&root, &session.folder.join(&*file)) {
            *file = name;
        }
    }
}

/// The nearest folder with `.git`, or the one into which GitHub Actions has put the repository.
fn root(session: &Session<'_>) -> Option<PathBuf> {
    let folder = session.folder.canonicalize().ok()?;
    let with_git = folder.ancestors().find(|folder| folder.join(".git").exists()).map(Path::to_owned);
    let workspace = || PathBuf::from(session.variable("GITHUB_WORKSPACE")?).canonicalize().ok();
    with_git.or_else(|| workspace().filter(|workspace| folder.starts_with(workspace)))
}

fn from(root: &Path, file: &Path) -> Option<String> {
    // The file itself may be a link, and is shown where the link is.
    let file = file.parent()?.canonicalize().ok()?.join(file.file_name()?);
    let below = file.strip_prefix(root).ok()?;
    Some(below.iter().map(|name| name.to_string_lossy()).collect::<Vec<_>>().join("/"))
}
