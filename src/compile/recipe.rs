//! What the compiler needs to know about a single file, or about a crate that can be built without cargo.
//!
//! Each table of the manifest is compared with a list of known keys. An unknown key, such as `features` or a fifth
//! dependency, may change the program. It leaves the crate to cargo.

use std::path::{Path, PathBuf};

use toml_edit::{DocumentMut, Item};

use super::engine::LIBRARIES;
use super::error::BuildError;
use super::outline::Outline;
use super::package::{LIBRARY_ROOT, MAIN, Package};
use crate::program::Launch;
use crate::project::Origin;

const TABLES: [&str; 6] = ["package", "workspace", "dependencies", "dev-dependencies", "profile", "patch"];
const PACKAGE_KEYS: [&str; 9] =
    ["name", "version", "edition", "publish", "description", "license", "authors", "repository", "rust-version"];
/// The first three are passed on. The others change only speed, or apply to the dependencies.
const PROFILE_KEYS: [&str; 7] =
    ["opt-level", "overflow-checks", "debug-assertions", "lto", "incremental", "codegen-units", "package"];
const DEPENDENCY_KEYS: [&str; 6] = ["path", "git", "rev", "version", "features", "default-features"];
/// The features of its libraries that each engine has.
const FEATURES: [&str; 8] = ["cli", "commands", "explorer", "histories", "python", "derive", "alloc", "std"];
/// The variable that makes `protocol!` add a `main` for the type that it names.
const MAIN_FOR: &str = "QUORATE_MAIN_FOR";

/// The calls of the compiler for one program. Paths start at the folder of the crate or the file.
#[derive(Debug)]
pub(super) struct Recipe {
    /// The name of the package or the file, for the user.
    pub(super) title: String,
    pub(super) crate_name: String,
    pub(super) main: PathBuf,
    /// The root of the crate's own library, which is compiled first.
    pub(super) library: Option<PathBuf>,
    pub(super) options: Vec<String>,
    pub(super) variables: Vec<(&'static str, String)>,
    /// Those of the engine's libraries that the code may name.
    pub(super) dependencies: Vec<&'static str>,
    /// The sources of the engine, if they are not those of the running command.
    pub(super) origin: Option<Origin>,
}

impl Recipe {
    /// A single file gets the settings of a crate from `new`, and all libraries.
    pub(super) fn of_file(file: &Path) -> Result<Self, BuildError> {
        std::fs::File::open(file).map_err(BuildError::at(file))?;

        // Without an outline the file is no valid Rust, and the compiler says why.
        let mut variables = Vec::new();
        if let Some(outline) = Outline::of_file(file) {
            match outline.protocol_type() {
                Some(protocol) if !outline.has_main() => variables.push((MAIN_FOR, protocol.to_owned())),
                _ if outline.starts_command_line() => {}
                _ => return Err(BuildError::NoModel),
            }
        }

        Ok(Self {
            title: file.file_name().unwrap_or_default().to_string_lossy().into_owned(),
            crate_name: Launch::CRATE_OF_FILE.to_owned(),
            main: file.file_name().unwrap_or_default().into(),
            library: None,
            options: options("2024", "1", true, false),
            variables,
            dependencies: LIBRARIES.to_vec(),
            origin: None,
        })
    }

    /// `None` if the crate needs cargo.
    pub(super) fn of_package(package: &Package) -> Option<Self> {
        if !has_plain_layout(package) || package.folder.ancestors().any(configures_code) {
            return None;
        }

        let origin = Origin::of_dependency(package.get(&["dependencies", "quorate"])?, &package.folder)?;
        let is_own = Origin::find(None, &package.folder).is_ok_and(|own| own == origin);
        // Only cargo notices when another folder or a branch changes.
        if !(is_own || origin.is_commit()) || !has_patches_of(package, &origin) {
            return None;
        }

        let listed = package.get(&["dependencies"])?.as_table_like()?.iter();
        let dependencies = listed.map(|(name, item)| library_of_engine(name, item, &origin, &package.folder));

        let version = package.get(&["package", "version"]).and_then(Item::as_str).unwrap_or("0.0.0");
        Some(Self {
            title: package.name().to_owned(),
            crate_name: package.name().replace('-', "_"),
            main: MAIN.into(),
            library: package.folder.join(LIBRARY_ROOT).is_file().then(|| LIBRARY_ROOT.into()),
            options: options_of_release(package)?,
            variables: vec![("CARGO_PKG_NAME", package.name().to_owned()), ("CARGO_PKG_VERSION", version.to_owned())],
            dependencies: dependencies.collect::<Option<_>>()?,
            origin: (!is_own).then_some(origin),
        })
    }
}

/// Whether the crate is its own workspace, has its program in `src/main.rs`, and has no build script or unknown key.
fn has_plain_layout(package: &Package) -> bool {
    let known: [(&[&str], &[&str]); 4] = [
        (&[], &TABLES),
        (&["package"], &PACKAGE_KEYS),
        (&["workspace"], &[]),
        (&["profile", "release"], &PROFILE_KEYS),
    ];

    known.into_iter().all(|(table, keys)| package.get(table).is_some_and(|table| has_only(table, keys)))
        && package.get(&["profile", "release", "package", package.name()]).is_none()
        && package.checker().is_none_or(|binary| binary.root == Path::new(MAIN))
        && !package.folder.join("build.rs").exists()
}

fn has_only(table: &Item, known: &[&str]) -> bool {
    table.as_table_like().is_some_and(|table| table.iter().all(|(key, _)| known.contains(&key)))
}

/// Whether a folder has settings of cargo that can change what code means. A faster linker, for example, does not.
fn configures_code(folder: &Path) -> bool {
    let settings = std::fs::read_to_string(folder.join(".cargo/config.toml")).unwrap_or_default();
    ["--cfg", "overflow-checks", "debug-assertions", "panic", "[patch"].iter().any(|word| settings.contains(word))
}

/// Whether the crate replaces exactly the packages that an engine from `origin` replaces.
fn has_patches_of(package: &Package, origin: &Origin) -> bool {
    let expected: DocumentMut = origin.patches().parse().unwrap_or_default();
    let [own, expected] = [package.get(&["patch"]), expected.get("patch")]
        .map(|patch| patch.map(|patch| patch.get("crates-io").map(Item::to_string)));
    own == expected
}

/// The library that a line of `[dependencies]` asks for, if the engine has it from that source and with those features.
fn library_of_engine(name: &str, item: &Item, origin: &Origin, folder: &Path) -> Option<&'static str> {
    let mut features = item.get("features").and_then(Item::as_array).into_iter().flatten();
    let has_known_keys = item.is_str() || has_only(item, &DEPENDENCY_KEYS);
    let has_known_features = features.all(|feature| feature.as_str().is_some_and(|it| FEATURES.contains(&it)));

    let is_from_registry = item.get("path").is_none() && item.get("git").is_none();
    let version = item.get("version").unwrap_or(item).as_str().filter(|_| is_from_registry);
    let has_same_source = match name {
        "serde" => matches!(version, Some("1" | "1.0")),
        "stateright" => matches!(version, Some("0.31" | "0.31.0")),
        _ => origin.provides(name, item, folder),
    };

    let library = LIBRARIES.into_iter().find(|library| *library == name.replace('-', "_"));
    library.filter(|_| has_known_keys && has_known_features && has_same_source)
}

/// The options for the crate's profile `release`, with cargo's defaults. `None` if a value has a wrong type.
fn options_of_release(package: &Package) -> Option<Vec<String>> {
    let edition = package.get(&["package", "edition"])?.as_str()?;
    let profile = package.get(&["profile", "release"])?;

    let level = match profile.get("opt-level") {
        Some(level) => level.as_str().map(str::to_owned).or(level.as_integer().map(|it| it.to_string()))?,
        None => "3".to_owned(),
    };
    let checks_overflow = profile.get("overflow-checks").map_or(Some(false), Item::as_bool)?;
    let has_assertions = profile.get("debug-assertions").map_or(Some(false), Item::as_bool)?;
    Some(options(edition, &level, checks_overflow, has_assertions))
}

fn options(edition: &str, level: &str, checks_overflow: bool, has_assertions: bool) -> Vec<String> {
    vec![
        format!("--edition={edition}"),
        format!("-Copt-level={level}"),
        format!("-Coverflow-checks={checks_overflow}"),
        format!("-Cdebug-assertions={has_assertions}"),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::project::NewCrate;

    /// The recipe of a new crate with the stores, after an edit of one of its files.
    fn after_edit(file: &str, old: &str, new: &str) -> Option<Recipe> {
        let scratch = tempfile::tempdir().unwrap();
        let origin = Origin::find(None, scratch.path()).unwrap();
        NewCrate::new("demo".as_ref(), origin)
            .unwrap()
            .with_first_protocol()
            .with_stores()
            .write(scratch.path())
            .unwrap();

        let file = scratch.path().join("demo").join(file);
        let text = std::fs::read_to_string(&file).unwrap_or_default();
        assert!(text.contains(old), "{text}");
        std::fs::write(&file, text.replacen(old, new, 1)).unwrap();
        Recipe::of_package(&Package::around(&file).unwrap())
    }

    #[test]
    fn the_profile_of_the_crate_reaches_the_compiler() {
        let unchanged = after_edit("Cargo.toml", "", "\u{feff}").unwrap();
        assert_eq!(unchanged.options, options("2024", "1", true, false));
        assert_eq!((unchanged.dependencies, unchanged.origin), (vec!["quorate", "quorate_stores"], None));

        let edited = after_edit("Cargo.toml", "overflow-checks = true", "debug-assertions = true").unwrap();
        assert_eq!(edited.options, options("2024", "1", false, true));
    }

    #[test]
    fn what_the_compiler_alone_would_ignore_needs_cargo() {
        for (file, old, new) in [
            ("Cargo.toml", "[dependencies]", "[dependencies]\nrand = '0.9'"),
            ("Cargo.toml", "[dependencies]", "[dependencies]\nserde = { version = '1', features = ['rc'] }"),
            ("Cargo.toml", "[dependencies]", "[dependencies]\nstateright = { version = '0.31', path = 'own' }"),
            ("Cargo.toml", "[dependencies]", "[features]\ndefault = ['fast']\nfast = []\n[dependencies]"),
            ("Cargo.toml", "[dependencies]", "[patch.crates-io]\nserde = { path = 'own' }\n[dependencies]"),
            ("Cargo.toml", "[dependencies]", "[dependencies"),
            ("Cargo.toml", "[workspace]", ""),
            ("Cargo.toml", "models/stores", "models"),
            ("Cargo.toml", "lto = ", "panic = 'abort'\nlto = "),
            ("Cargo.toml", "rayon-core = ", "demo = "),
            ("build.rs", "", "fn main() {}"),
            (".cargo/config.toml", "", "[build]\nrustflags = ['--cfg', 'fast']\n"),
        ] {
            assert!(after_edit(file, old, new).is_none(), "{file}: {new}");
        }
    }
}
