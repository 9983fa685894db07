//! The cargo workspace around a folder.

use std::path::{Path, PathBuf};

use toml_edit::{DocumentMut, Item};

use super::package::MANIFEST;
use crate::project::packages::is_own_package;

/// The root of the workspace around an absolute folder, and then the folders of its members that lie outside of that.
/// Empty if there is none.
pub(crate) fn workspace_folders(folder: &Path) -> Vec<PathBuf> {
    let Some((root, manifest)) = folder.ancestors().find_map(root_named_in) else { return Vec::new() };

    let members = manifest.get("workspace").and_then(|it| it.get("members")).and_then(Item::as_array);
    let patterns = members.into_iter().flatten().filter_map(|member| member.as_str());
    // The part before a wildcard has all that it matches.
    let folders = patterns.filter_map(|it| root.join(it.split(['*', '?', '[']).next()?).canonicalize().ok());
    let outside = Vec::from_iter(folders.filter(|member| !member.starts_with(&root)));
    [vec![root], outside].concat()
}

/// The root of a workspace with its manifest, if the manifest in this folder is one, or points at one.
fn root_named_in(folder: &Path) -> Option<(PathBuf, DocumentMut)> {
    let manifest = manifest_in(folder)?;
    if manifest.contains_key("workspace") {
        return Some((folder.to_owned(), manifest));
    }
    let root = folder.join(manifest.get("package")?.get("workspace")?.as_str()?).canonicalize().ok()?;
    manifest_in(&root).map(|manifest| (root, manifest))
}

/// Whether a folder has the sources of quorate or of its library.
pub(crate) fn is_own_source(folder: &Path) -> bool {
    package_name_in(folder).is_some_and(|name| is_own_package(&name))
}

/// The name of the package whose manifest is in a folder.
pub(super) fn package_name_in(folder: &Path) -> Option<String> {
    Some(manifest_in(folder)?.get("package")?.get("name")?.as_str()?.to_owned())
}

fn manifest_in(folder: &Path) -> Option<DocumentMut> {
    std::fs::read_to_string(folder.join(MANIFEST)).ok()?.parse().ok()
}
