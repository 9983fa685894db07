//! Whether the compiler alone can build what a manifest describes.
//!
//! Each table is compared with a list of known keys. An unknown key, such as `build` or a fifth dependency, may change the
//! program. It leaves the crate to cargo.

use std::collections::BTreeMap;
use std::path::Path;

use toml_edit::{DocumentMut, Item};

use super::engine::LIBRARIES;
use super::error::NeedsCargo;
use super::package::{MAIN, MANIFEST, Package};
use super::workspace::workspace_folders;
use crate::project::Origin;

const TABLES: &str =
    "package workspace dependencies dev-dependencies profile patch lints features badges test bench example";
const PACKAGE_KEYS: &str = "name version edition publish description license license-file authors repository rust-version \
    readme homepage documentation keywords categories include exclude metadata resolver default-run autotests autobenches \
    autoexamples";
const WORKSPACE_KEYS: &str = "resolver metadata exclude";
const DEPENDENCY_KEYS: &str = "path git rev version features default-features";
/// The features of its libraries that each engine has.
const FEATURES: &str = "cli commands explorer histories python derive serde_derive alloc std default";

/// Requires a crate that is its own workspace, has its program in `src/main.rs`, and has no build script or unknown key.
pub(super) fn require_plain_layout(package: &Package) -> Result<(), NeedsCargo> {
    if package.manifest.is_none() {
        return Err(NeedsCargo::Invalid(MANIFEST.into()));
    }
    if workspace_folders(&package.folder).first().is_some_and(|root| *root != package.folder) {
        return Err(NeedsCargo::Member);
    }
    if package.folder.join("build.rs").exists() {
        return Err(NeedsCargo::BuildScript);
    }

    require_known(package, &[], TABLES)?;
    require_known(package, &["package"], PACKAGE_KEYS)?;
    require_known(package, &["workspace"], WORKSPACE_KEYS)?;
    // Without this key, no feature is on.
    if package.get(&["features", "default"]).is_some_and(|it| it.as_array().is_none_or(|all| !all.is_empty())) {
        return Err(NeedsCargo::Key("features.default".to_owned()));
    }

    match package.checker() {
        Some(binary) if binary.root != Path::new(MAIN) => Err(NeedsCargo::Binary(binary.root)),
        _ => Ok(()),
    }
}

/// Where the crate gets quorate from, and whether that is the source of the running command.
pub(super) fn origin(package: &Package) -> Result<(Origin, bool), NeedsCargo> {
    let line = package.get(&["dependencies", "quorate"]);
    let origin = line.and_then(|line| Origin::of_dependency(line, &package.folder)).ok_or(NeedsCargo::OtherQuorate)?;
    let is_own = Origin::find(None, &package.folder).is_ok_and(|own| own == origin);
    // Only cargo notices when another folder or a branch changes.
    if !is_own && !origin.is_commit() {
        return Err(NeedsCargo::OtherQuorate);
    }

    let expected: DocumentMut = origin.patches().parse().unwrap_or_default();
    let [own, expected] = [package.get(&["patch"]), expected.get("patch")]
        .map(|patch| patch.map(|patch| patch.get("crates-io").map(Item::to_string)));
    if own != expected || package.keys(&["patch"]).count() > 1 {
        return Err(NeedsCargo::Key("patch".to_owned()));
    }

    let locked = std::fs::read_to_string(package.folder.join("Cargo.lock")).ok().and_then(|it| stateright_in(&it));
    match (locked, origin.versions().and_then(|lock| stateright_in(&lock))) {
        (Some(own), Some(of_engine)) if own != of_engine => Err(NeedsCargo::Locked(own)),
        _ => Ok((origin, is_own)),
    }
}

/// The libraries of the engine that `[dependencies]` asks for.
pub(super) fn dependencies(package: &Package, origin: &Origin) -> Result<Vec<&'static str>, NeedsCargo> {
    let lines = package.get(&["dependencies"]).and_then(Item::as_table_like).into_iter().flat_map(|it| it.iter());
    let library = |(name, line): (&str, &Item)| {
        library_of_engine(name, line, origin, &package.folder).ok_or_else(|| NeedsCargo::Dependency(name.to_owned()))
    };
    lines.map(library).collect()
}

/// The variables with which cargo describes a package to its code.
pub(super) fn variables(package: &Package) -> BTreeMap<String, String> {
    let text = |key| package.get(&["package", key]).and_then(Item::as_str);
    let version = text("version").unwrap_or("0.0.0");
    let release = version.split('+').next().unwrap_or(version);
    let (numbers, pre_release) = release.split_once('-').unwrap_or((release, ""));
    let authors = package.get(&["package", "authors"]).and_then(Item::as_array).into_iter().flatten();
    let authors = Vec::from_iter(authors.filter_map(|author| author.as_str())).join(":");
    let found_readme = ["README.md", "README.txt", "README"].into_iter().find(|it| package.folder.join(it).is_file());
    let readme = text("readme").or(found_readme.filter(|_| package.get(&["package", "readme"]).is_none()));

    let mut keys = vec![("version", version), ("version-pre", pre_release), ("authors", &authors)];
    keys.push(("readme", readme.unwrap_or_default()));
    keys.extend(["version-major", "version-minor", "version-patch"].into_iter().zip(numbers.split('.')));
    let copied = ["name", "description", "homepage", "repository", "license", "license-file", "rust-version"];
    keys.extend(copied.map(|key| (key, text(key).unwrap_or_default())));

    let name = |key: &str| format!("CARGO_PKG_{}", key.to_uppercase().replace('-', "_"));
    let mut all = BTreeMap::from_iter(keys.into_iter().map(|(key, value)| (name(key), value.to_owned())));
    all.insert("CARGO_CRATE_NAME".to_owned(), package.name().replace('-', "_"));
    all.insert("CARGO_MANIFEST_PATH".to_owned(), package.folder.join(MANIFEST).display().to_string());
    all.insert("CARGO_PRIMARY_PACKAGE".to_owned(), "1".to_owned());
    all
}

fn is_among(word: &str, list: &str) -> bool {
    list.split(' ').any(|known| known == word)
}

fn require_known(package: &Package, table: &[&str], known: &str) -> Result<(), NeedsCargo> {
    match package.keys(table).find(|key| !is_among(key, known)) {
        Some(key) => Err(NeedsCargo::Key([table, &[key]].concat().join("."))),
        None => Ok(()),
    }
}

/// The version of stateright in the text of a `Cargo.lock`. Actors are its types, so their meaning depends on it.
fn stateright_in(lock: &str) -> Option<String> {
    let mut lines = lock.lines().skip_while(|line| *line != r#"name = "stateright""#);
    Some(lines.nth(1)?.strip_prefix("version = ")?.trim_matches('"').to_owned())
}

/// The library that a line of `[dependencies]` asks for, if the engine has it from that source and with those features.
fn library_of_engine(name: &str, line: &Item, origin: &Origin, folder: &Path) -> Option<&'static str> {
    let mut features = line.get("features").and_then(Item::as_array).into_iter().flatten();
    let has_known_keys = line.as_table_like().is_none_or(|it| it.iter().all(|(key, _)| is_among(key, DEPENDENCY_KEYS)));
    let has_known_features = features.all(|feature| feature.as_str().is_some_and(|it| is_among(it, FEATURES)));

    let is_from_registry = line.get("path").is_none() && line.get("git").is_none();
    let version = line.get("version").unwrap_or(line).as_str().filter(|_| is_from_registry);
    let version = version.map(|version| version.trim_start_matches('^'));
    let has_same_source = match name {
        // `cargo add` writes the newest release of the day. Serde only shows values, so no verdict depends on its release.
        "serde" => version.is_some_and(is_any_release_of_serde),
        "stateright" => matches!(version, Some("0.31" | "0.31.0")),
        _ => origin.provides(name, line, folder),
    };

    let library = LIBRARIES.into_iter().find(|library| *library == name.replace('-', "_"));
    library.filter(|_| has_known_keys && has_known_features && has_same_source)
}

/// Whether a requirement is `1`, `1.0` or `1.0.N`, and so leaves the choice of the release open.
fn is_any_release_of_serde(requirement: &str) -> bool {
    matches!(requirement, "1" | "1.0") || requirement.strip_prefix("1.0.").is_some_and(|it| it.parse::<u32>().is_ok())
}
