//! Writes a folder with a model in Python, its spec, and a workflow for CI.

use std::path::Path;

use crate::program;
use crate::project::{Error, Workspace};

/// Returns what to print: the next commands. `origin` names where the workflow gets quorate.
pub(crate) fn write_python(workspace: Workspace<'_>, folder: &Path, origin: Option<&str>) -> Result<String, Error> {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
    if !name.starts_with(|letter: char| letter.is_ascii_alphabetic()) || !name.chars().all(is_plain) {
        let rule = "begin with a letter, and use letters, digits, `-` and `_`, as in `my-lock`";
        return Err(Error::Usage(format!("{name:?} is no name for a model: {rule}")));
    }
    let model = format!("{}.py", name.replace('-', "_"));
    let spec = include_str!("templates/spec.toml").replace("NAME", &format!("../{model}"));
    let files = [(model.as_str(), include_str!("templates/model.py")), (&format!("specs/{name}.toml"), &spec)];
    let check = format!("{} check", program::command_anywhere());
    super::write_models(&workspace.path(""), folder, &files, origin, &format!("  {check}\n  {check} {model} --watch\n"))
}
