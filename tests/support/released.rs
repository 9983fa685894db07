//! The files in `tests/released`, which stores identical files only once.

use std::fs;
use std::path::{Path, PathBuf};

use crate::root;

/// The folder in the repository. Its subfolders are incomplete, so tests open a [`copy`].
pub fn folder() -> PathBuf {
    root().join("tests/released")
}

/// The files that are really there, relative to the [`folder`], and sorted.
pub fn stored_files() -> Vec<PathBuf> {
    let (mut files, mut open) = (Vec::new(), vec![folder()]);
    while let Some(path) = open.pop() {
        if path.is_dir() {
            open.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else {
            files.push(path.strip_prefix(folder()).unwrap().to_owned());
        }
    }

    files.sort();
    files
}

/// Writes all files of a subfolder, such as `python/0.4/tasks`, to `target`.
///
/// # Panics
///
/// If there is no such subfolder.
pub fn copy(subfolder: &str, target: &Path) {
    let identical = fs::read_to_string(folder().join("identical.txt")).unwrap();
    let left_out = identical.lines().map(|line| line.split_once(" = ").unwrap());
    let mut files = Vec::from_iter(left_out.map(|(name, source)| (PathBuf::from(name), PathBuf::from(source))));
    files.extend(stored_files().into_iter().map(|file| (file.clone(), file)));

    files.retain(|(name, _)| name.starts_with(subfolder));
    assert!(!files.is_empty(), "tests/released has no folder {subfolder}");

    for (name, source) in files {
        let file = target.join(name.strip_prefix(subfolder).unwrap());
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::copy(folder().join(source), file).unwrap();
    }
}
