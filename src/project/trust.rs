//! Whether a project that was found, and not named, may be used.
//!
//! Its specs name programs, and its profiles name files to write. Anyone can put a `specs` folder into a shared folder
//! such as `/tmp`. So, as in git, a project counts only if it belongs to the user or a variable allows it.

use std::path::{Path, PathBuf};

/// The variable with the projects of other users that are allowed: a list like `PATH`, or `*`.
pub(crate) const SAFE_ROOTS: &str = "QUORATE_SAFE_ROOTS";

/// Which projects may be used.
#[derive(Clone, Copy)]
pub(crate) enum Trust<'a> {
    /// A program that calls the library has chosen its folder.
    All,
    Own {
        /// The value of [`SAFE_ROOTS`].
        safe_roots: Option<&'a str>,
        /// The value of `SUDO_UID`: under `sudo`, the projects of the user who called it count too.
        sudo_user: Option<&'a str>,
    },
}

impl Trust<'_> {
    /// The first of the `parts` of the project in `root` that has another owner, unless the project is allowed.
    pub(super) fn foreign_part(self, root: &Path, parts: &[&str]) -> Option<PathBuf> {
        let Self::Own { safe_roots, sudo_user } = self else { return None };
        // A relative path would mean another project in each folder.
        let is_root = |path: &Path| path.is_absolute() && is_same_file(path, root);
        if safe_roots.into_iter().flat_map(std::env::split_paths).any(|path| path == Path::new("*") || is_root(&path)) {
            return None;
        }
        let mut paths = parts.iter().map(|part| root.join(part)).chain([root.to_owned()]);
        paths.find(|path| is_foreign(path, sudo_user))
    }
}

pub(super) fn is_same_file(one: &Path, other: &Path) -> bool {
    one.canonicalize().is_ok_and(|one| other.canonicalize().is_ok_and(|other| one == other))
}

/// Whether a file exists, and it or a link to it has another owner.
#[cfg(unix)]
fn is_foreign(path: &Path, sudo_user: Option<&str>) -> bool {
    use std::os::unix::fs::MetadataExt;
    // The standard library has no `geteuid`, but a new pipe belongs to the effective user.
    let pipe =
        std::io::pipe().and_then(|(reader, _)| std::fs::File::from(std::os::fd::OwnedFd::from(reader)).metadata());
    let user = pipe.ok().map(|pipe| pipe.uid());
    let users = [user, sudo_user.filter(|_| user == Some(0)).and_then(|user| user.parse().ok())];
    [path.symlink_metadata(), path.metadata()].into_iter().flatten().any(|file| !users.contains(&Some(file.uid())))
}

#[cfg(not(unix))]
fn is_foreign(_: &Path, _: Option<&str>) -> bool {
    false
}
