//! A user's Rust, and the program that it becomes.

use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::cargo;
use super::direct::{self, Built};
use super::error::BuildError;
use super::package::{MANIFEST, Package};
use super::recipe::Recipe;
use super::tools::{Tools, command_in};
use crate::project::files::sources_below;
use crate::text::file_kind::is_rust;

/// The sources of one program.
#[derive(Clone)]
pub(crate) enum Code {
    Crate(Box<Package>),
    /// A file without a crate, by its absolute path.
    File(PathBuf),
}

/// What `list --output json` prints, in every release.
#[derive(Deserialize)]
struct Listing {
    protocols: Vec<Listed>,
}

#[derive(Deserialize)]
struct Listed {
    name: String,
}

impl Code {
    /// The code that an absolute path names: a file in Rust, the folder of a crate, or its manifest.
    pub(crate) fn at(path: &Path) -> Option<Self> {
        let real = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        if is_rust(path) && !path.is_dir() {
            return Some(Self::File(real));
        }

        let package = Package::around(&real).filter(|it| real == it.folder || real == it.folder.join(MANIFEST))?;
        Some(Self::Crate(Box::new(package)))
    }

    /// The file, or the folder of the crate.
    pub(crate) fn path(&self) -> &Path {
        match self {
            Self::Crate(package) => &package.folder,
            Self::File(file) => file,
        }
    }

    /// The folder in which the compiler runs.
    pub(crate) fn folder(&self) -> &Path {
        match self {
            Self::Crate(package) => &package.folder,
            Self::File(file) => file.parent().unwrap_or(file),
        }
    }

    /// The files that it probably consists of. Only a build that succeeds lists them exactly.
    pub(crate) fn likely_sources(&self) -> Vec<PathBuf> {
        let folder = self.folder();
        match self {
            Self::Crate(_) => [sources_below(&folder.join("src"), "rs"), vec![folder.join(MANIFEST)]].concat(),
            Self::File(file) => vec![file.clone()],
        }
    }

    /// Compiles what has changed.
    pub(crate) fn build(&self, tools: &mut Tools<'_>) -> Result<Built, BuildError> {
        let key = self.path().to_string_lossy();
        match self {
            Self::Crate(package) => {
                self.build_without_cargo(&key, tools)?.map_or_else(|| cargo::build(package, tools), Ok)
            }
            Self::File(file) => direct::build(&Recipe::of_file(file)?, self.folder(), &key, tools),
        }
    }

    /// Compiles into the cache's folder for `key`. `None` for a crate that needs cargo.
    pub(crate) fn build_without_cargo(&self, key: &str, tools: &mut Tools<'_>) -> Result<Option<Built>, BuildError> {
        let recipe = match self {
            Self::Crate(package) => Recipe::of_package(package),
            Self::File(file) => Some(Recipe::of_file(file)?),
        };
        let Some(recipe) = recipe else { return Ok(None) };
        let built = direct::build(&recipe, self.folder(), key, tools)?;

        // This comes after the build, so that a `main` with a slip gets the compiler's error.
        match self {
            Self::Crate(package) if package.checker().is_none() => Err(BuildError::NoBinary),
            Self::Crate(_) | Self::File(_) => Ok(Some(built)),
        }
    }
}

impl Built {
    /// Asks the program for the names of its protocols.
    pub(crate) fn protocols(&self, folder: &Path) -> Result<Vec<String>, BuildError> {
        let mut list = command_in(folder, &self.program);
        let output = list.args(["list", "--output", "json"]).output().map_err(BuildError::at(&self.program))?;

        let printed = String::from_utf8_lossy(&output.stdout);
        // A `main` may print lines of its own before the list, or after it.
        let mut starts = printed.match_indices('{').map(|(start, _)| &printed[start..]);
        let listing = starts.find_map(|text| Listing::deserialize(&mut serde_json::Deserializer::from_str(text)).ok());

        let errors = String::from_utf8_lossy(&output.stderr).trim_end().to_owned();
        let listing = listing.ok_or(BuildError::NoCommandLine { errors })?;
        Ok(listing.protocols.into_iter().map(|protocol| protocol.name).collect())
    }
}
