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
//! Files are compared by their contents. A time of modification can go back, as with `mv raft.rs.orig raft.rs`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use super::cache::{digest, modified};
use crate::project::profile::Variables;

/// The files and variables of one program.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Inputs {
    /// The hash of each file, by its path from the folder of the code. `None` if it is not known what the compiler saw.
    files: BTreeMap<PathBuf, Option<String>>,
    /// The hash of each value, which may be a secret. `None` if the variable was not set.
    variables: BTreeMap<String, Option<String>>,
}

impl Inputs {
    /// Adds the `list` of a call of the compiler in `folder`, which has begun after `started`.
    pub(super) fn add(&mut self, list: &str, folder: &Path, started: SystemTime, variables: &Variables) {
        for line in list.lines() {
            if let Some(setting) = line.strip_prefix("# env-dep:") {
                let name = setting.split('=').next().unwrap_or(setting);
                self.variables.insert(name.to_owned(), hash_of_variable(variables, name));
            } else if let Some(escaped) = line.strip_suffix(':') {
                let file = PathBuf::from(escaped.replace("\\ ", " "));
                let hash = hash_of_file(&folder.join(&file));

                // If the user has saved the file during the build, the program may have its old text.
                let is_edited =
                    modified(&folder.join(&file)).is_some_and(|at| (started..=SystemTime::now()).contains(&at));
                self.files.insert(file, hash.filter(|_| !is_edited));
            }
        }
    }

    pub(super) fn are_unchanged(&self, folder: &Path, variables: &Variables) -> bool {
        self.files.iter().all(|(file, hash)| hash.is_some() && *hash == hash_of_file(&folder.join(file)))
            && self.variables.iter().all(|(name, hash)| *hash == hash_of_variable(variables, name))
    }

    pub(super) fn files(&self) -> impl Iterator<Item = &PathBuf> {
        self.files.keys()
    }
}

fn hash_of_file(file: &Path) -> Option<String> {
    Some(digest(&std::fs::read(file).ok()?))
}

fn hash_of_variable(variables: &Variables, name: &str) -> Option<String> {
    Some(digest(variables.get(name)?.as_bytes()))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn second(count: u64) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(count)
    }

    fn save(folder: &Path, text: &str) {
        let file = folder.join("my log.rs");
        std::fs::write(&file, text).unwrap();
        std::fs::File::options().write(true).open(file).unwrap().set_modified(second(10)).unwrap();
    }

    fn of_build(folder: &Path, started: SystemTime) -> Inputs {
        save(folder, "old");
        let mut inputs = Inputs::default();
        inputs.add("out: my\\ log.rs\n\nmy\\ log.rs:\n\n# env-dep:SERVERS\n", folder, started, &Variables::new());
        inputs
    }

    #[test]
    fn a_variable_or_other_contents_with_the_same_time_are_a_change() {
        let folder = tempfile::tempdir().unwrap();
        let inputs = of_build(folder.path(), second(20));
        assert!(inputs.are_unchanged(folder.path(), &Variables::new()));
        assert!(!inputs.are_unchanged(folder.path(), &Variables::from([("SERVERS".into(), "5".into())])));

        save(folder.path(), "new");
        assert!(!inputs.are_unchanged(folder.path(), &Variables::new()));
    }

    #[test]
    fn a_file_that_was_saved_during_the_build_is_compiled_again() {
        let folder = tempfile::tempdir().unwrap();
        assert!(!of_build(folder.path(), second(5)).are_unchanged(folder.path(), &Variables::new()));
    }
}
