//! Writes a folder with a model in Python, its spec, and a workflow for CI.

use std::path::Path;

use super::origin::Origin;
use crate::program;
use crate::project::{Error, Workspace};
use crate::text::shell::shell_word;

/// Returns what to print: the next commands. `origin` names where the workflow gets quorate.
pub(crate) fn write_python(workspace: Workspace<'_>, folder: &Path, origin: Option<&str>) -> Result<String, Error> {
    let (workflow, note) = Origin::workflow_for_models(origin, &workspace.path(""))?;
    let (name, shown) = (folder.file_name().unwrap_or_default().to_string_lossy(), folder.display().to_string());
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_".contains(letter);
    if !name.starts_with(|letter: char| letter.is_ascii_alphabetic()) || !name.chars().all(is_plain) {
        let rule = "begin with a letter, and use letters, digits, `-` and `_`, as in `my-lock`";
        return Err(Error::Usage(format!("{name:?} is no name for a model: {rule}")));
    }
    let root = workspace.path(folder);
    if root.exists() && !root.read_dir().is_ok_and(|mut files| files.next().is_none()) {
        return Err(Error::Usage(format!("{shown} exists, and is not an empty folder: choose another name")));
    }
    let model = format!("{}.py", name.replace('-', "_"));
    let spec = include_str!("templates/spec.toml").replace("NAME", &format!("../{model}"));
    workspace.write(&folder.join(&model), include_str!("templates/model.py"))?;
    workspace.write(&folder.join(format!("specs/{name}.toml")), spec)?;
    workspace.write(&folder.join(".gitignore"), "/quorate-out\n/.quorate\n")?;
    workspace.write(&folder.join("quorate.toml"), super::project_settings())?;
    let enter = shell_word(&shown);
    let check = format!("{} check", program::command_anywhere());
    workspace.write(&folder.join(".github/workflows/check.yml"), workflow)?;
    Ok(format!("{shown} written, 5 files\n  cd {enter}\n  {check}\n  {check} {model} --watch\n{note}"))
}
