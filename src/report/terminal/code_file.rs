//! Saves a run under a short name, so that a report needs only one line for it.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use sha2::{Digest, Sha256};

/// The folder of the files, below the working directory.
const FOLDER: &str = ".quorate";

/// Writes `content` to a file that is named after its hash, and returns the file's path from `folder`.
pub(super) fn save(folder: &Path, content: &str, extension: &str) -> io::Result<String> {
    let hash: String = Sha256::digest(content)[..4].iter().map(|byte| format!("{byte:02x}")).collect();
    let name = format!("{FOLDER}/{hash}.{extension}");
    let text = format!("{content}\n");
    // Nothing is overwritten: a file of this name may be a link that came with a checkout.
    let create = |name: &str, text: &str| File::create_new(folder.join(name))?.write_all(text.as_bytes());
    if fs::create_dir(folder.join(FOLDER)).is_ok() {
        create(&format!("{FOLDER}/.gitignore"), "*\n")?;
    }
    match create(&name, &text) {
        Err(error) if fs::read_to_string(folder.join(&name)).ok() != Some(text) => Err(error),
        _ => Ok(name),
    }
}
