//! What the compiler needs to know about a single file, or about a crate that can be built without cargo.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use toml_edit::Item;

use super::config::Configuration;
use super::engine::LIBRARIES;
use super::error::{BuildError, NeedsCargo};
use super::outline::Outline;
use super::package::{LIBRARY_ROOT, MAIN, Package};
use super::{manifest, profile};
use crate::program::Launch;
use crate::project::Origin;
use crate::project::profile::Variables;

/// The variable that makes `protocol!` add a `main` for the type that it names.
const MAIN_FOR: &str = "QUORATE_MAIN_FOR";

/// What a build is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Priority {
    /// It reuses parts of the last build, which makes the compiler inline less.
    QuickBuild,
    /// It optimises everything together.
    FastSearch,
}

/// The calls of the compiler for one program. Paths start at the folder of the crate or the file.
#[derive(Debug)]
pub(super) struct Recipe {
    /// The name of the package or the file, for the user.
    pub(super) title: String,
    pub(super) crate_name: String,
    pub(super) main: PathBuf,
    /// The root of the crate's own library, which is compiled first.
    pub(super) library: Option<PathBuf>,
    pub(super) edition: String,
    pub(super) options: Vec<String>,
    pub(super) priority: Priority,
    pub(super) variables: BTreeMap<String, String>,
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
        let mut variables = BTreeMap::new();
        let outline = Outline::of_file(file);
        if let Some(outline) = &outline {
            match outline.protocol_type() {
                Some(protocol) if !outline.has_main() => _ = variables.insert(MAIN_FOR.to_owned(), protocol.to_owned()),
                _ if outline.starts_command_line() => {}
                _ => return Err(BuildError::NoModel),
            }
        }

        let has_design = outline.is_some_and(|outline| outline.has_design());
        Ok(Self {
            title: file.file_name().unwrap_or_default().to_string_lossy().into_owned(),
            crate_name: Launch::CRATE_OF_FILE.to_owned(),
            main: file.file_name().unwrap_or_default().into(),
            library: None,
            edition: "2024".to_owned(),
            options: profile::options_of_file(has_design),
            priority: if has_design { Priority::FastSearch } else { Priority::QuickBuild },
            variables,
            dependencies: LIBRARIES.to_vec(),
            origin: None,
        })
    }

    /// The recipe that gives the program which cargo would build. `host` is the compiler's platform.
    ///
    /// # Errors
    /// The first thing that only cargo would read.
    pub(super) fn of_package(package: &Package, variables: &Variables, host: &str) -> Result<Self, NeedsCargo> {
        manifest::require_plain_layout(package)?;
        let configuration = Configuration::read(&package.folder, variables);
        configuration.require_plain(host)?;
        let (origin, is_own) = manifest::origin(package)?;

        // Cargo's default is the first edition.
        let edition = package.get(&["package", "edition"]).map_or(Some("2015"), Item::as_str);
        Ok(Self {
            title: package.name().to_owned(),
            crate_name: package.name().replace('-', "_"),
            main: MAIN.into(),
            library: package.folder.join(LIBRARY_ROOT).is_file().then(|| LIBRARY_ROOT.into()),
            edition: edition.ok_or_else(|| NeedsCargo::Key("package.edition".to_owned()))?.to_owned(),
            options: profile::options(package, variables)?,
            priority: Priority::QuickBuild,
            variables: configuration.environment().into_iter().chain(manifest::variables(package)).collect(),
            dependencies: manifest::dependencies(package, &origin)?,
            origin: (!is_own).then_some(origin),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::project::NewCrate;

    /// The recipe of a new crate with the stores, after an edit of one of its files.
    fn after_edit(file: &str, old: &str, new: &str) -> Result<Recipe, NeedsCargo> {
        let scratch = tempfile::tempdir().unwrap();
        let origin = Origin::find(None, scratch.path()).unwrap();
        NewCrate::new("demo".as_ref(), origin)
            .unwrap()
            .with_first_protocol()
            .with_stores()
            .write(scratch.path())
            .unwrap();

        let folder = scratch.path().join("demo");
        let text = std::fs::read_to_string(folder.join(file)).unwrap_or_default();
        assert!(text.contains(old), "{text}");
        std::fs::create_dir_all(folder.join(".cargo")).unwrap();
        std::fs::write(folder.join(file), text.replacen(old, new, 1)).unwrap();
        Recipe::of_package(&Package::around(&folder).unwrap(), &Variables::new(), "host")
    }

    #[test]
    fn the_profile_and_the_lints_of_the_crate_reach_the_compiler() {
        let unchanged = after_edit("Cargo.toml", "", "\u{feff}").unwrap();
        assert!(profile::options_of_file(false).iter().all(|option| unchanged.options.contains(option)));
        assert_eq!((unchanged.dependencies, unchanged.origin), (vec!["quorate", "quorate_stores"], None));

        let edit = "overflow-checks = false\ndebug = true\n\
                    [lints.rust]\ndead_code = 'deny'\nunused = { level = 'allow', priority = -1 }";
        assert_eq!(
            after_edit("Cargo.toml", "overflow-checks = true\ndebug-assertions = true", edit)
                .unwrap()
                .options
                .join(" "),
            "-Copt-level=1 -Cdebuginfo=2 -Coverflow-checks=true -Cdebug-assertions=true --allow=unused --deny=dead_code"
        );
    }

    #[test]
    fn ordinary_edits_of_the_manifest_need_no_cargo() {
        for (old, new) in [
            ("[dependencies]", "[dependencies]\nserde = { version = '1.0.999', features = ['derive'] }"),
            ("[dependencies]", "[dependencies]\nstateright = '0.31.0'"),
            ("[dependencies]", "[lints.clippy]\nall = 'deny'\n[features]\nslow = []\n[dependencies]"),
            ("[dependencies]", "[dev-dependencies]\nrand = '0.9'\n[[bench]]\nname = 'a'\n[dependencies]"),
            ("publish = false", "readme = 'README.md'\nkeywords = ['raft']\nmetadata.docs.all = true"),
            ("[workspace]", "[workspace]\nresolver = '3'"),
            ("[workspace]", ""),
            ("lto = ", "strip = true\npanic = 'unwind'\nlto = "),
        ] {
            assert_eq!(after_edit("Cargo.toml", old, new).err().map(|it| it.to_string()), None, "{new}");
        }
    }

    #[test]
    fn what_the_compiler_alone_would_ignore_needs_cargo_and_is_named() {
        let dependency = |line| ("Cargo.toml", "[dependencies]", format!("[dependencies]\n{line}"));
        let table = |text| ("Cargo.toml", "[dependencies]", format!("{text}\n[dependencies]"));
        let edit = |file, old, new: &str| (file, old, new.to_owned());
        for ((file, old, new), named) in [
            (dependency("rand = '0.9'"), "`rand`"),
            (dependency("serde = { version = '1', features = ['rc'] }"), "`serde`"),
            (dependency("serde = '=1.0.100'"), "`serde`"),
            (dependency("stateright = { version = '0.31', path = 'own' }"), "`stateright`"),
            (table("[features]\ndefault = ['fast']\nfast = []"), "`features.default`"),
            (table("[patch.crates-io]\nserde = { path = 'own' }"), "`patch`"),
            (table("[target.'cfg(unix)'.dependencies]"), "`target`"),
            (edit("Cargo.toml", "[dependencies]", "[dependencies"), "not valid"),
            (edit("Cargo.toml", "models/stores", "models"), "`quorate-stores`"),
            (edit("Cargo.toml", "lto = ", "panic = 'abort'\nlto = "), "`profile.release.panic`"),
            (edit("Cargo.toml", "quorate-trace.", "'demo@0.1.0'."), "`profile.release.package.demo@0.1.0`"),
            (edit("Cargo.lock", "stateright\"\nversion = \"0.31.", "stateright\"\nversion = \"0.31.9"), "0.31.9"),
            (edit("build.rs", "", "fn main() {}"), "build.rs"),
            (edit(".cargo/config.toml", "", "[build]\nrustflags = ['--cfg', 'fast']\n"), "`build.rustflags`"),
        ] {
            let reason = after_edit(file, old, &new).unwrap_err().to_string();
            assert!(reason.contains(named), "{new}: {reason}");
        }
    }
}
