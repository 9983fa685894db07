//! Saves a run under a short name, so that a report needs only one line for it.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use sha2::{Digest, Sha256};

use crate::account::Cause;
use crate::text::numbers::hex;

/// The folder of the files, below the working directory.
pub(crate) const OWN_FOLDER: &str = ".quorate";

/// Makes that folder if it is missing, and lets git ignore it.
pub(crate) fn make_own_folder(folder: &Path) -> io::Result<()> {
    match fs::create_dir(folder.join(OWN_FOLDER)) {
        Ok(()) => File::create_new(folder.join(OWN_FOLDER).join(".gitignore"))?.write_all(b"*\n"),
        Err(_) => Ok(()),
    }
}

/// Puts a cause beside the saved code `name`, or only removes that of an earlier check. The explorer has no base, so it
/// could not compute the cause of a change.
pub(super) fn set_cause(folder: &Path, name: &str, cause: Option<&Cause>) -> io::Result<()> {
    let file = folder.join(name).with_extension(Cause::EXTENSION);
    match (fs::remove_file(&file), cause) {
        (Err(error), _) if error.kind() != io::ErrorKind::NotFound => Err(error),
        (_, Some(cause)) => File::create_new(file)?.write_all(serde_json::to_string(cause)?.as_bytes()),
        (_, None) => Ok(()),
    }
}

/// Writes `content` to a file that is named after its hash, and returns the file's path from `folder`.
pub(super) fn save(folder: &Path, content: &str, extension: &str) -> io::Result<String> {
    let hash = hex(&Sha256::digest(content)[..4]);
    let name = format!("{OWN_FOLDER}/{hash}.{extension}");
    let text = format!("{content}\n");
    // Nothing is overwritten: a file of this name may be a link that came with a checkout.
    let create = |name: &str, text: &str| File::create_new(folder.join(name))?.write_all(text.as_bytes());
    make_own_folder(folder)?;
    match create(&name, &text) {
        Err(error) if fs::read_to_string(folder.join(&name)).ok() != Some(text) => Err(error),
        _ => Ok(name),
    }
}
