//! Writes a copy of the Python library. A wheel installs one, and `cargo install` does not.

use std::path::{Path, PathBuf};

use crate::project::{Error, Workspace};

/// The `.gitignore` of a copy. Only a folder that has it is replaced.
const MARKER: &str = "# Written by `quorate new --library`, which replaces this folder.\n*\n";

/// Writes the package into `folder`, or among the packages of that virtual environment. Returns its path.
pub(crate) fn write_library(
    workspace: Workspace<'_>,
    folder: &Path,
    modules: &[(&str, &str)],
) -> Result<PathBuf, Error> {
    let is_environment = workspace.path(folder).join("pyvenv.cfg").is_file();
    let package = if is_environment { site_packages(workspace, folder)? } else { folder.to_owned() }.join("quorate");
    let place = workspace.path(&package);
    if place.exists() {
        let shown = package.display();
        if !std::fs::read_to_string(place.join(".gitignore")).is_ok_and(|text| text == MARKER) {
            let problem = "exists, and this command has not written it: remove it, or name another folder";
            return Err(Error::Usage(format!("{shown} {problem}")));
        }
        std::fs::remove_dir_all(&place).map_err(|error| Error::Usage(format!("cannot replace {shown}: {error}")))?;
    }
    workspace.write(&package.join(".gitignore"), MARKER)?;
    workspace.write(&package.join("py.typed"), "")?;
    for (name, source) in modules {
        workspace.write(&package.join(format!("{name}.py")), source)?;
    }
    Ok(package)
}

fn site_packages(workspace: Workspace<'_>, environment: &Path) -> Result<PathBuf, Error> {
    let versions = workspace.path(environment).join("lib").read_dir().into_iter().flatten().flatten();
    let folders = versions.map(|version| environment.join("lib").join(version.file_name()).join("site-packages"));
    match &folders.filter(|folder| workspace.path(folder).is_dir()).collect::<Vec<_>>()[..] {
        [only] => Ok(only.clone()),
        _ => Err(Error::Usage(format!(
            "{}: expected one folder lib/*/site-packages in a virtual environment; name that folder instead",
            environment.display()
        ))),
    }
}
