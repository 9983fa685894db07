//! A user's Rust, and the program that it becomes.

use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::config::Configuration;
use super::direct::{self, Built, Sources};
use super::error::{BuildError, NeedsCargo};
use super::package::{MANIFEST, Package, WITHOUT_ORIGINAL};
use super::recipe::Recipe;
use super::tools::{Tools, command_in};
use super::{cargo, clock, flags};
use crate::text::file_kind::is_rust;
use crate::text::visible::visible;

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

impl PartialEq for Code {
    fn eq(&self, other: &Self) -> bool {
        self.path() == other.path()
    }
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
        match self {
            Self::Crate(package) => package.likely_sources(),
            Self::File(file) => vec![file.clone()],
        }
    }

    /// Compiles what has changed. A fork gets the copy of its original only if the command `needs_original`.
    pub(crate) fn build(&self, needs_original: bool, tools: &mut Tools<'_>) -> Result<Built, BuildError> {
        let configuration = Configuration::read(self.folder(), tools.variables);
        flags::require_checks(&configuration, matches!(self, Self::Crate(_)))?;

        let direct = self.build_directly(&self.path().to_string_lossy(), needs_original, tools)?;
        let mut built = direct.or_else(|reason| {
            let Self::Crate(package) = self else { unreachable!("a file needs no cargo") };
            let name = Some(package.name()).filter(|name| !name.is_empty()).unwrap_or("the crate");
            tools.note(&visible(&format!("cargo builds {name}, because {reason}")));
            cargo::build(package, tools)
        })?;
        if let Self::Crate(_) = self {
            built.variables.extend(configuration.environment());
        }

        clock::require_no_reads(&self.own_sources(&built))?;
        Ok(built)
    }

    /// The files in Rust that `built` was compiled from, without those of other crates.
    fn own_sources(&self, built: &Built) -> Vec<PathBuf> {
        let is_own = |file: &Path| match self {
            Self::Crate(package) => file.ancestors().find(|it| it.join(MANIFEST).is_file()) == Some(&package.folder),
            Self::File(_) => true,
        };
        built.sources.iter().filter(|file| is_rust(file) && is_own(file)).cloned().collect()
    }

    /// Compiles into the cache's folder for `key`. `None` for a crate that needs cargo.
    pub(crate) fn build_without_cargo(&self, key: &str, tools: &mut Tools<'_>) -> Result<Option<Built>, BuildError> {
        Ok(self.build_directly(key, false, tools)?.ok())
    }

    /// The inner error is no failure: it says why the crate needs cargo.
    fn build_directly(
        &self,
        key: &str,
        needs_original: bool,
        tools: &mut Tools<'_>,
    ) -> Result<Result<Built, NeedsCargo>, BuildError> {
        let mut compiler = None;
        let mut recipe = match self {
            Self::Crate(package) => {
                let version = compiler.insert(tools.compiler_version(&package.folder)?);
                let host = version.lines().find_map(|line| line.strip_prefix("host: ")).unwrap_or_default();
                match Recipe::of_package(package, tools.variables, host) {
                    Ok(recipe) => recipe,
                    Err(reason) => return Ok(Err(reason)),
                }
            }
            Self::File(file) => Recipe::of_file(file)?,
        };

        // A fork with and without its original may be in use at once, so each has its own place in the cache.
        let mut key = key.to_owned();
        if matches!(self, Self::Crate(package) if package.has_optional_original()) {
            if needs_original {
                key += " with its original";
            } else {
                recipe.options.push(format!("--cfg={WITHOUT_ORIGINAL}"));
            }
        }

        let sources = Sources { recipe: &recipe, folder: self.folder(), likely: self.likely_sources(), compiler };
        let built = direct::build(&sources, &key, tools)?;

        // This comes after the build, so that a `main` with a slip gets the compiler's error.
        match self {
            Self::Crate(package) if package.checker().is_none() => Err(BuildError::NoBinary),
            Self::Crate(_) | Self::File(_) => Ok(Ok(built)),
        }
    }
}

impl Built {
    /// Asks the program for the names of its protocols.
    pub(crate) fn protocols(&self, folder: &Path) -> Result<Vec<String>, BuildError> {
        let mut list = command_in(folder, &self.program);
        list.envs(&self.variables);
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
