//! The file in which `check` keeps the [history](History) of its checks. It only sets their order, so errors are ignored.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use crate::report::{OWN_FOLDER, make_own_folder};
use crate::run::{CheckResult, History};

const FILE: &str = "last-checks.json";

/// The history of the runs in a working directory. It is empty if its file is missing or damaged.
pub(super) fn read(folder: &Path) -> History {
    let file = folder.join(OWN_FOLDER).join(FILE);
    // A link that came with a checkout could lead to a device.
    let is_plain = file.symlink_metadata().is_ok_and(|file| file.is_file());

    let text = is_plain.then(|| fs::read_to_string(file).ok()).flatten();
    text.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
}

/// Adds the results of a run. A project with only quick checks that pass gets no file.
pub(super) fn update(folder: &Path, results: &[CheckResult]) {
    let mut history = read(folder);
    let is_new = history.is_empty();

    history.record(results);
    if !is_new || history.is_useful() {
        let _ = write(folder, &history);
    }
}

fn write(folder: &Path, history: &History) -> io::Result<()> {
    make_own_folder(folder)?;

    // Writing into the old file would follow a link.
    let file = folder.join(OWN_FOLDER).join(FILE);
    let _ = fs::remove_file(&file);
    File::create_new(file)?.write_all(serde_json::to_string(history)?.as_bytes())
}
