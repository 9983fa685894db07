//! Builds a crate through cargo, in the crate's own `target` folder.

use std::path::PathBuf;

use toml_edit::Item;

use super::direct::Built;
use super::error::BuildError;
use super::package::{MANIFEST, Package};
use super::tools::Tools;

/// Builds the binary of a crate that starts quorate's command line.
pub(super) fn build(package: &Package, tools: &mut Tools<'_>) -> Result<Built, BuildError> {
    let sources = package.get(&["dependencies", "quorate", "path"]).and_then(Item::as_str);
    if let Some(gone) = sources.filter(|sources| !package.folder.join(sources).join(MANIFEST).exists()) {
        return Err(BuildError::NoSources(gone.into()));
    }

    // Without such a binary, or without a valid manifest, the errors of the build say best what is wrong.
    let name = package.checker().map(|binary| binary.name).filter(|name| !name.is_empty());
    let mut cargo = tools.cargo_build(&package.folder);
    cargo.args(name.iter().map(|name| format!("--bin={name}")));

    let artifacts = tools.run(cargo)?.into_iter();
    let mut of_checker = artifacts.filter(|artifact| Some(&artifact.target.name) == name.as_ref());
    let program = of_checker.find_map(|artifact| artifact.executable).ok_or(BuildError::NoBinary)?;

    let rule = std::fs::read_to_string(program.with_extension("d")).unwrap_or_default();
    Ok(Built { program, sources: prerequisites(&rule) })
}

/// The files in the rule `PROGRAM: FILE…` that cargo writes beside a program. It includes those of local dependencies.
fn prerequisites(rule: &str) -> Vec<PathBuf> {
    let files = rule.split_once(": ").and_then(|(_, files)| shlex::split(files));
    files.into_iter().flatten().map(PathBuf::from).collect()
}
