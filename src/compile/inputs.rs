//! What the compiler has read for a program, and whether that has changed.
//!
//! The compiler lists it in the format of make. Each file has a line of its own, and so has each variable of `env!`:
//!
//! ```text
//! out/raft: src/main.rs src/my\ log.rs
//!
//! src/main.rs:
//! src/my\ log.rs:
//!
//! # env-dep:SERVERS=5
//! ```
//!
//! Files are compared by their contents. A time of modification can go back, as with `mv raft.rs.orig raft.rs`. That can
//! also happen while the compiler runs, so a file counts only if it is the same before and after the build.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use super::cache::digest;
use crate::project::profile::Variables;

/// The hash of each file, by its absolute path. `None` if it is not known what the compiler saw.
pub(super) type Hashes = BTreeMap<PathBuf, Option<String>>;

/// The files and variables of one program.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Inputs {
    /// As [`Hashes`], but by the path from the folder of the code. The base of a comparison has another folder each time.
    files: BTreeMap<PathBuf, Option<String>>,
    /// The hash of each value, which may be a secret. `None` if the variable was not set.
    variables: BTreeMap<String, Option<String>>,
}

/// The sources at the start of a build.
pub(super) struct Before {
    /// The folder of the code.
    folder: PathBuf,
    /// Of the files that the build will probably read.
    hashes: Hashes,
    /// By the clock of the file system.
    started: SystemTime,
}

impl Before {
    pub(super) fn of(folder: &Path, likely: impl IntoIterator<Item = PathBuf>, started: SystemTime) -> Self {
        let hashes = likely.into_iter().map(|file| (file.clone(), hash_of_file(&file))).collect();
        Self { folder: folder.to_owned(), hashes, started }
    }

    /// The hash of a file that the build has read. `None` if the file was not the same throughout.
    pub(super) fn hash_if_stable(&self, file: &Path) -> Option<String> {
        let hash = hash_of_file(file)?;
        let is_stable = match self.hashes.get(file) {
            // The time also reveals an edit that was undone, as by `git stash` and `git stash pop`.
            Some(before) => before.as_ref() == Some(&hash) && !self.is_touched(file),
            // Only the build has revealed this file. A folder on the way to it may have been replaced as a whole.
            None => !file.ancestors().take_while(|it| !self.folder.starts_with(it)).any(|it| self.is_touched(it)),
        };
        is_stable.then_some(hash)
    }

    fn is_touched(&self, path: &Path) -> bool {
        let times = [path.metadata(), path.symlink_metadata()].into_iter().flatten().filter_map(|it| changed(&it));
        times.into_iter().any(|at| (self.started..=SystemTime::now()).contains(&at))
    }
}

impl Inputs {
    /// Adds the `list` of a call of the compiler.
    pub(super) fn add(&mut self, list: &str, before: &Before, variables: &Variables) {
        for line in list.lines() {
            if let Some(setting) = line.strip_prefix("# env-dep:") {
                let name = setting.split('=').next().unwrap_or(setting);
                self.variables.insert(name.to_owned(), hash_of_variable(variables, name));
            } else if let Some(escaped) = line.strip_suffix(':') {
                let file = PathBuf::from(escaped.replace("\\ ", " "));
                let hash = before.hash_if_stable(&before.folder.join(&file));
                self.files.insert(file, hash);
            }
        }
    }

    pub(super) fn are_unchanged(&self, folder: &Path, variables: &Variables) -> bool {
        self.files.iter().all(|(file, hash)| hash.is_some() && *hash == hash_of_file(&folder.join(file)))
            && self.variables.iter().all(|(name, hash)| *hash == hash_of_variable(variables, name))
    }

    /// The absolute paths of the files, for the code in `folder`.
    pub(super) fn files(&self, folder: &Path) -> Vec<PathBuf> {
        self.files.keys().map(|file| folder.join(file)).collect()
    }
}

pub(super) fn hash_of_file(file: &Path) -> Option<String> {
    Some(digest(&std::fs::read(file).ok()?))
}

fn hash_of_variable(variables: &Variables, name: &str) -> Option<String> {
    Some(digest(variables.get(name)?.as_bytes()))
}

/// When a file was last written or renamed. Unlike the time of modification, no program can set it back.
#[cfg(unix)]
fn changed(file: &std::fs::Metadata) -> Option<SystemTime> {
    use std::os::unix::fs::MetadataExt;
    let since_epoch = std::time::Duration::new(file.ctime().try_into().ok()?, file.ctime_nsec().try_into().ok()?);
    Some(SystemTime::UNIX_EPOCH + since_epoch)
}

#[cfg(not(unix))]
fn changed(file: &std::fs::Metadata) -> Option<SystemTime> {
    file.modified().ok()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const FILE: &str = "my log.rs";

    /// Writes the file with an old time.
    fn save(folder: &Path, text: &str) {
        std::fs::write(folder.join(FILE), text).unwrap();
        let file = std::fs::File::options().write(true).open(folder.join(FILE)).unwrap();
        file.set_modified(SystemTime::UNIX_EPOCH).unwrap();
    }

    /// A time after which nothing was changed, so that only contents count.
    fn future() -> SystemTime {
        SystemTime::now() + Duration::from_secs(3_600)
    }

    fn after_build(before: &Before) -> Inputs {
        let mut inputs = Inputs::default();
        inputs.add("out: my\\ log.rs\n\nmy\\ log.rs:\n\n# env-dep:SERVERS\n", before, &Variables::new());
        inputs
    }

    #[test]
    fn a_variable_or_other_contents_with_the_same_time_are_a_change() {
        let scratch = tempfile::tempdir().unwrap();
        let folder = scratch.path();
        save(folder, "old");
        let inputs = after_build(&Before::of(folder, [folder.join(FILE)], future()));
        assert!(inputs.are_unchanged(folder, &Variables::new()));
        assert!(!inputs.are_unchanged(folder, &Variables::from([("SERVERS".into(), "5".into())])));

        save(folder, "new");
        assert!(!inputs.are_unchanged(folder, &Variables::new()));
    }

    #[test]
    fn a_file_that_is_replaced_during_the_build_is_compiled_again() {
        let scratch = tempfile::tempdir().unwrap();
        let folder = scratch.path();
        save(folder, "old");
        let before = Before::of(folder, [folder.join(FILE)], future());
        save(folder, "new");
        assert!(!after_build(&before).are_unchanged(folder, &Variables::new()));
    }

    #[cfg(unix)]
    #[test]
    fn a_write_during_the_build_counts_where_contents_cannot_tell() {
        let scratch = tempfile::tempdir().unwrap();
        let folder = scratch.path();
        save(folder, "the same");
        for likely in [vec![], vec![folder.join(FILE)]] {
            let before = Before::of(folder, likely, SystemTime::UNIX_EPOCH + Duration::from_secs(1));
            assert!(!after_build(&before).are_unchanged(folder, &Variables::new()));
        }
    }
}
