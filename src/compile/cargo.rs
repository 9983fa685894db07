//! Builds a crate through cargo, in the crate's own `target` folder.
//!
//! Cargo reuses a build if no source has a later time of modification. After `mv main.rs.orig main.rs` that is the wrong
//! build. So quorate records the contents of the sources, and what cargo has made of them. If cargo reuses the build of a
//! local package that this record does not confirm, quorate cleans that package, and builds again.
//!
//! The user's packages get overflow checks and debug assertions, each by its name, so that the engine is not compiled again.
//! Only a build shows which packages those are. So the first one is repeated if it has more than the crate itself.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use toml_edit::Item;

use super::cache::{BuildFolder, MODELS, digest, modified};
use super::direct::Built;
use super::error::BuildError;
use super::inputs::{Before, Hashes, hash_of_file};
use super::package::{MANIFEST, Package};
use super::profile::CHECKS;
use super::tools::{Artifact, Tools};
use super::workspace::{is_own_source, package_name_in};

/// The folder from which cargo lists the sources of a program.
const ROOT: &str = "/";

/// The last build of a crate that has succeeded.
#[derive(Default, Serialize, Deserialize)]
struct CargoRecord {
    sources: Hashes,
    /// When each file was written that cargo has built from them. Another call of cargo may have replaced it since.
    outputs: BTreeMap<PathBuf, Option<SystemTime>>,
    /// The names of the user's packages.
    #[serde(default)]
    packages: BTreeSet<String>,
}

/// The packages of a build that are folders of this machine. Those from a registry or a commit never change.
struct LocalPackages<'a>(BTreeMap<&'a Path, Vec<&'a Artifact>>);

/// Builds the binary of a crate that starts quorate's command line.
pub(super) fn build(package: &Package, tools: &mut Tools<'_>) -> Result<Built, BuildError> {
    let sources = package.get(&["dependencies", "quorate", "path"]).and_then(Item::as_str);
    if let Some(gone) = sources.filter(|sources| !package.folder.join(sources).join(MANIFEST).exists()) {
        return Err(BuildError::NoSources(gone.into()));
    }

    // Cargo needs no cache of quorate. Without one, no earlier build is confirmed.
    let cache = match BuildFolder::lock(MODELS, &format!("{} by cargo", package.folder.display()), tools) {
        Err(BuildError::Interrupted) => return Err(BuildError::Interrupted),
        cache => cache.ok(),
    };
    let last: CargoRecord = cache.as_ref().and_then(BuildFolder::record).unwrap_or_default();
    let started = cache.as_ref().and_then(|cache| cache.now().ok()).unwrap_or_else(SystemTime::now);
    let before = Before::of(&package.folder, last.sources.keys().cloned().chain(package.likely_sources()), started);

    // Without such a binary, or without a valid manifest, the errors of the build say best what is wrong.
    let name = package.checker().map(|binary| binary.name).filter(|name| !name.is_empty());
    let mut checked = last.packages.clone();
    checked.extend(package_name_in(&package.folder));
    let mut artifacts = run(package, name.as_deref(), &checked, tools)?;

    let local = LocalPackages::of(&artifacts);
    let doubtful = local.doubtful(&last);
    let of_user = local.names_of_user();
    if !doubtful.is_empty() {
        tools.note("cargo has reused a build that may be of other sources, so it compiles your code again");
        let mut clean = tools.cargo(&package.folder);
        clean.args(["clean", "--release", "--quiet"]).args(doubtful.iter().map(|id| format!("--package={id}")));
        tools.run(clean)?;
    }
    if !doubtful.is_empty() || !of_user.is_subset(&checked) {
        artifacts = run(package, name.as_deref(), &of_user, tools)?;
    }

    let mut of_checker = artifacts.iter().filter(|artifact| Some(&artifact.target.name) == name.as_ref());
    let program = of_checker.find_map(|artifact| artifact.executable.clone()).ok_or(BuildError::NoBinary)?;
    let sources = prerequisites(&std::fs::read_to_string(program.with_extension("d")).unwrap_or_default());
    if let Some(cache) = cache {
        let all = sources.iter().cloned().chain(package.likely_sources());
        cache.end_build(&LocalPackages::of(&artifacts).record(all, &before))?;
    }
    let program = under_own_name(&program, package).map_err(BuildError::at(&program))?;
    Ok(Built { program, sources, has_cli: package.has_cli(), variables: BTreeMap::new() })
}

/// Gives a program a second name that no other crate has. Crates that share a target folder may each have a binary
/// `check`, and cargo replaces one by the other without a word.
fn under_own_name(program: &Path, package: &Package) -> io::Result<PathBuf> {
    let of_crate = digest(package.folder.as_os_str().as_encoded_bytes());
    let own = program.with_file_name(format!("quorate-{of_crate}")).with_extension(std::env::consts::EXE_EXTENSION);

    // Another command may be about to start the old one, so the name is never missing.
    let new = own.with_extension(std::process::id().to_string());
    std::fs::hard_link(program, &new).or_else(|_| std::fs::copy(program, &new).map(drop))?;
    let renamed = std::fs::rename(&new, &own);
    // Renaming does nothing if both names are of one file.
    let _ = std::fs::remove_file(new);
    renamed.map(|()| own)
}

/// Runs cargo. The packages with the `checked` names get overflow checks and debug assertions.
fn run(
    package: &Package,
    binary: Option<&str>,
    checked: &BTreeSet<String>,
    tools: &mut Tools<'_>,
) -> Result<Vec<Artifact>, BuildError> {
    let mut cargo = tools.cargo_build(&package.folder);
    for name in checked {
        // Cargo refuses two keys for one package, and the manifest may have one such as `demo@0.1.0`.
        let mut keys = package.keys(&["profile", "release", "package"]);
        let spec = keys.find(|spec| spec.split(['@', ':']).next() == Some(name)).unwrap_or(name);
        cargo.args(CHECKS.map(|key| format!("--config=profile.release.package.'{spec}'.{key}=true")));
    }

    // The user's setting would make the paths of the sources relative to an unknown folder.
    cargo.env("CARGO_BUILD_DEP_INFO_BASEDIR", ROOT);
    cargo.args(binary.map(|name| format!("--bin={name}")));
    tools.run(cargo).map_err(|error| error.or_full_disk(&package.folder))
}

impl<'a> LocalPackages<'a> {
    fn of(artifacts: &'a [Artifact]) -> Self {
        let mut packages: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for artifact in artifacts.iter().filter(|artifact| artifact.package_id.starts_with("path+")) {
            packages.entry(artifact.manifest_path.parent().unwrap_or(Path::new(""))).or_default().push(artifact);
        }
        Self(packages)
    }

    /// The folder of the package that has a file. `None` for a file that is included from outside.
    fn owner(&self, file: &Path) -> Option<&'a Path> {
        file.ancestors().find_map(|folder| Some(*self.0.get_key_value(folder)?.0))
    }

    /// The user's packages. Those of quorate are left to cargo, because they take minutes to compile.
    fn of_user(&self) -> impl Iterator<Item = (&'a Path, &[&'a Artifact])> {
        self.0.iter().filter(|(folder, _)| !is_own_source(folder)).map(|(folder, all)| (*folder, &all[..]))
    }

    fn names_of_user(&self) -> BTreeSet<String> {
        self.of_user().filter_map(|(folder, _)| package_name_in(folder)).collect()
    }

    /// The ids of the packages of which cargo has reused something that the `last` build does not confirm.
    fn doubtful(&self, last: &CargoRecord) -> Vec<String> {
        let hidden = Vec::from_iter(last.hidden_changes().map(|file| self.owner(file)));
        let is_recorded = |output: &PathBuf| last.outputs.get(output) == Some(&modified(output));

        let mut ids = Vec::new();
        for (folder, artifacts) in self.of_user() {
            let has_hidden_change = hidden.iter().any(|owner| owner.is_none_or(|owner| owner == folder));
            let mut reused = artifacts.iter().filter(|artifact| artifact.fresh);
            let doubtful = reused.find(|it| has_hidden_change || !it.filenames.iter().all(is_recorded));
            ids.extend(doubtful.map(|artifact| artifact.package_id.clone()));
        }
        ids
    }

    fn record(&self, sources: impl Iterator<Item = PathBuf>, before: &Before) -> CargoRecord {
        let of_user = BTreeSet::from_iter(self.of_user().map(|(folder, _)| folder));
        let sources = sources.filter(|file| self.owner(file).is_none_or(|owner| of_user.contains(owner)));
        let sources = sources.filter(|file| file.is_file() && !is_generated(file));
        let outputs = self.of_user().flat_map(|(_, artifacts)| artifacts).flat_map(|artifact| &artifact.filenames);
        CargoRecord {
            sources: sources.map(|file| (file.clone(), before.hash_if_stable(&file))).collect(),
            outputs: outputs.map(|file| (file.clone(), modified(file))).collect(),
            packages: self.names_of_user(),
        }
    }
}

impl CargoRecord {
    /// The sources that may have other contents than this build has seen, and whose time does not tell cargo so.
    fn hidden_changes(&self) -> impl Iterator<Item = &PathBuf> {
        let ended = self.outputs.values().copied().max().flatten();
        let is_hidden = move |(file, hash): &(&PathBuf, &Option<String>)| match hash_of_file(file) {
            // Cargo notices that a file is gone.
            None => false,
            now => hash.is_none() || now != **hash && modified(file) <= ended,
        };
        self.sources.iter().filter(is_hidden).map(|(file, _)| file)
    }
}

/// Whether a build script has written a file into cargo's own folder.
fn is_generated(file: &Path) -> bool {
    let is_out_dir =
        |folder: &Path| folder.ends_with("out") && folder.ancestors().any(|it| it.ends_with("release/build"));
    file.ancestors().any(is_out_dir)
}

/// The files in the rule `PROGRAM: FILE…` that cargo writes beside a program. It includes those of local dependencies.
fn prerequisites(rule: &str) -> Vec<PathBuf> {
    // No path has this character, so it can stand for an escaped space.
    const SPACE: &str = "\0";
    let files = rule.split_once(": ").map_or("", |(_, files)| files).replace("\\ ", SPACE);
    files.split_whitespace().map(|file| Path::new(ROOT).join(file.replace(SPACE, " "))).collect()
}
