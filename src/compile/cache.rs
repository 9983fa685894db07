//! The folders of builds, in the user's cache: `~/.cache/quorate/engines/3fa4…` and `~/.cache/quorate/models/07be…`.
//!
//! A command locks a folder while it builds there. It writes the folder's *record* last, so a build that was killed
//! has none, and the next command repeats it.

use std::cmp::Reverse;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::Serialize;
use serde::de::DeserializeOwned;
use sha2::{Digest, Sha256};

use super::error::BuildError;
use super::tools::{POLL_INTERVAL, Tools};
use crate::project::files;
use crate::text::numbers::hex;

const RECORD: &str = "record.json";
/// The extension of the file beside each folder that commands lock. Its time is that of the last use.
const LOCK: &str = "lock";

/// A kind of build.
#[derive(Clone, Copy)]
pub(super) struct Shelf {
    name: &'static str,
    /// How many builds stay. Those that were used longest ago are removed.
    builds_max: usize,
}

/// One for each pair of a compiler and a source of quorate. Each takes hundreds of megabytes.
pub(super) const ENGINES: Shelf = Shelf { name: "engines", builds_max: 4 };
/// One for each crate or file. Each takes tens of megabytes.
pub(super) const MODELS: Shelf = Shelf { name: "models", builds_max: 32 };

/// A folder that only this command uses, until the value is dropped.
pub(super) struct BuildFolder {
    pub(super) path: PathBuf,
    _lock: File,
}

impl BuildFolder {
    /// Opens or creates the folder for `key`. Waits while another command has it.
    pub(super) fn lock(shelf: Shelf, key: &str, tools: &mut Tools<'_>) -> Result<Self, BuildError> {
        let parent = cache_of_user(tools).ok_or(BuildError::NoCache)?.join("quorate").join(shelf.name);
        std::fs::create_dir_all(&parent).map_err(BuildError::at(&parent))?;
        let path = parent.join(digest(key.as_bytes()));

        let lock = File::create(path.with_extension(LOCK)).map_err(BuildError::at(&parent))?;
        if !try_lock(&lock) {
            tools.note(&format!("waiting for another command that builds in {}", path.display()));
        }
        while !try_lock(&lock) {
            if tools.is_interrupted() {
                return Err(BuildError::Interrupted);
            }
            std::thread::park_timeout(POLL_INTERVAL);
        }

        if !path.is_dir() {
            remove_oldest(&parent, shelf.builds_max - 1);
            std::fs::create_dir(&path).map_err(BuildError::at(&path))?;
        }
        Ok(Self { path, _lock: lock })
    }

    /// The record of the last build. `None` if that has not ended, or has another format.
    pub(super) fn record<R: DeserializeOwned>(&self) -> Option<R> {
        serde_json::from_slice(&std::fs::read(self.path.join(RECORD)).ok()?).ok()
    }

    /// Empties the record before a build.
    pub(super) fn begin_build(&self) -> Result<(), BuildError> {
        let record = self.path.join(RECORD);
        File::create(&record).map(drop).map_err(BuildError::at(&record))
    }

    /// The present time by the file system, whose clock is coarse.
    pub(super) fn now(&self) -> Result<SystemTime, BuildError> {
        let file = tempfile::tempfile_in(&self.path);
        file.and_then(|file| file.metadata()?.modified()).map_err(BuildError::at(&self.path))
    }

    pub(super) fn end_build(&self, record: &impl Serialize) -> Result<(), BuildError> {
        // JSON has no paths that are not Unicode. Such a build stays without a record.
        self.write(RECORD, serde_json::to_vec(record).unwrap_or_default())
    }

    pub(super) fn write(&self, name: &str, bytes: impl AsRef<[u8]>) -> Result<(), BuildError> {
        let file = self.path.join(name);
        files::write(&file, bytes).map_err(BuildError::at(&file))
    }
}

/// A hash of 128 bits, in hexadecimal digits.
pub(super) fn digest(bytes: &[u8]) -> String {
    hex(&Sha256::digest(bytes)[..16])
}

/// When the running command was built or installed. Another command may have other sources in the same place, so a
/// record counts only for the one that wrote it.
pub(super) fn time_of_command() -> Option<SystemTime> {
    modified(&std::env::current_exe().ok()?)
}

pub(super) fn modified(file: &Path) -> Option<SystemTime> {
    file.metadata().ok()?.modified().ok()
}

fn cache_of_user(tools: &Tools<'_>) -> Option<PathBuf> {
    let places = [("XDG_CACHE_HOME", ""), ("HOME", ".cache"), ("LOCALAPPDATA", "")];
    let mut folders = places.into_iter().filter_map(|(name, below)| Some(Path::new(tools.variable(name)?).join(below)));
    folders.find(|folder| folder.is_absolute())
}

/// Removes all but the `kept_count` most recent builds, unless they are in use. The empty lock files stay: another command
/// may have opened one, and would then lock a file that no later command sees.
fn remove_oldest(parent: &Path, kept_count: usize) {
    let members = parent.read_dir().into_iter().flatten().flatten().map(|member| member.path());
    let mut builds: Vec<PathBuf> = members.filter(|path| path.is_dir()).collect();
    builds.sort_by_cached_key(|build| Reverse(modified(&build.with_extension(LOCK))));

    for build in builds.iter().skip(kept_count) {
        if let Ok(lock) = File::open(build.with_extension(LOCK))
            && try_lock(&lock)
        {
            let _ = std::fs::remove_dir_all(build);
        }
    }
}

/// Locks a file until it is closed. False only if another process has locked it.
fn try_lock(file: &File) -> bool {
    !matches!(file.try_lock(), Err(std::fs::TryLockError::WouldBlock))
}

#[cfg(all(test, unix))]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_oldest_builds_are_removed_unless_they_are_locked() {
        let parent = tempfile::tempdir().unwrap();
        let builds = [0, 1, 2, 3].map(|second| {
            let build = parent.path().join(second.to_string());
            std::fs::create_dir(&build).unwrap();
            let lock = File::create(build.with_extension(LOCK)).unwrap();
            lock.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(second)).unwrap();
            (build, lock)
        });
        assert!(try_lock(&builds[0].1));

        remove_oldest(parent.path(), 2);
        assert_eq!(builds.map(|(build, _)| build.exists()), [true, false, true, true]);
    }
}
