//! Cargo's configuration for a folder: its files `.cargo/config.toml`, and the variables that stand for their keys.
//!
//! Quorate applies the table `[env]` itself. A setting that cannot change a program, such as an alias or a proxy, is on a
//! list here. Any other leaves the build to cargo, also one that a later cargo invents.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use toml_edit::{DocumentMut, Item};

use super::error::NeedsCargo;
use super::profile;
use crate::project::profile::{Variables, variable};

/// The tables about commands, downloads and the terminal. Cargo requires a replaced source to have the same code.
const HARMLESS_TABLES: [&str; 15] = [
    "alias",
    "cache",
    "cargo-new",
    "credential-alias",
    "doc",
    "env",
    "future-incompat-report",
    "gc",
    "http",
    "install",
    "net",
    "registries",
    "registry",
    "source",
    "term",
];
/// The keys of `[build]` and `[target.*]` about folders, speed and other commands than `build`.
const HARMLESS_KEYS: [&str; 8] =
    ["build-dir", "dep-info-basedir", "incremental", "jobs", "runner", "rustdoc", "rustdocflags", "target-dir"];
/// The variables that have no key of that name.
const VARIABLES: [&str; 3] = ["CARGO_ENCODED_RUSTFLAGS", "RUSTC_WRAPPER", "RUSTC_WORKSPACE_WRAPPER"];

/// The files that cargo reads in one folder, with the environment.
pub(super) struct Configuration<'a> {
    /// The nearest comes first, and wins. The document is `None` if the file is not valid TOML.
    files: Vec<(PathBuf, Option<DocumentMut>)>,
    variables: &'a Variables,
}

impl<'a> Configuration<'a> {
    pub(super) fn read(folder: &Path, variables: &'a Variables) -> Self {
        let of_user = |name| Some(Path::new(variable(variables, name)?).join(".cargo"));
        let home = variable(variables, "CARGO_HOME").map(PathBuf::from);
        let home = home.or_else(|| of_user("HOME")).or_else(|| of_user("USERPROFILE"));

        let mut files = Vec::new();
        for folder in folder.ancestors().map(|folder| folder.join(".cargo")).chain(home) {
            // The name without an extension is the older one, and hides the other.
            if let Some(file) = ["config", "config.toml"].map(|it| folder.join(it)).into_iter().find(|it| it.is_file())
            {
                let document = std::fs::read_to_string(&file).ok().and_then(|text| text.parse().ok());
                files.push((file, document));
            }
        }
        Self { files, variables }
    }

    /// The variables of `[env]` that cargo sets for the compiler, and under `cargo run` for the program.
    pub(super) fn environment(&self) -> BTreeMap<String, String> {
        let mut all = BTreeMap::new();
        for (file, document) in self.files.iter().rev() {
            let table = document.as_ref().and_then(|it| it.get("env")?.as_table_like());
            for (name, item) in table.into_iter().flat_map(|table| table.iter()) {
                all.remove(name);
                all.extend(self.value_of(name, item, file).map(|value| (name.to_owned(), value)));
            }
        }
        all
    }

    /// Each list of flags for the compiler, after the variable or the file that has it. A platform's list is among
    /// them, unless the platform is that of another processor.
    pub(super) fn flags(&self) -> Vec<(String, String)> {
        let is_possible = |target: &str| target.starts_with("cfg(") || target.starts_with(std::env::consts::ARCH);
        let is_of_flags = |name: &str| match name.strip_circumfix("CARGO_TARGET_", "_RUSTFLAGS") {
            Some(target) => is_possible(&target.to_lowercase()),
            None => ["RUSTFLAGS", "CARGO_ENCODED_RUSTFLAGS", "CARGO_BUILD_RUSTFLAGS"].contains(&name),
        };
        let mut all = Vec::from_iter(self.variables.clone().into_iter().filter(|(name, _)| is_of_flags(name)));

        for (file, document) in self.files.iter().filter_map(|(file, document)| Some((file, document.as_ref()?))) {
            let targets = document.get("target").and_then(Item::as_table_like).into_iter().flat_map(|it| it.iter());
            let tables = targets.filter(|(target, _)| is_possible(target)).map(|(_, table)| table);
            for flags in tables.chain(document.get("build")).filter_map(|table| table.get("rustflags")) {
                let listed = flags.as_array().into_iter().flatten().filter_map(|flag| flag.as_str());
                all.push((file.display().to_string(), Vec::from_iter(listed.chain(flags.as_str())).join(" ")));
            }
        }
        all
    }

    /// Requires that the compiler alone builds what cargo would. `host` is the compiler's platform.
    ///
    /// # Errors
    /// The first setting that only cargo reads.
    pub(super) fn require_plain(&self, host: &str) -> Result<(), NeedsCargo> {
        // Even if it is empty, this one hides `RUSTFLAGS`.
        let hides_flags = |name: &str| name == "CARGO_ENCODED_RUSTFLAGS" && self.variables.contains_key("RUSTFLAGS");
        let set = self.variables.iter().filter(|(name, value)| !value.is_empty() || hides_flags(name));
        if let Some(name) = set.map(|(name, _)| name).find(|name| is_only_for_cargo(name, host)) {
            return Err(NeedsCargo::Variable(name.clone()));
        }

        for (file, document) in &self.files {
            let document = document.as_ref().ok_or_else(|| NeedsCargo::Invalid(file.clone()))?;
            if let Some(key) = document.iter().find_map(|(table, item)| key_for_cargo(table, item, host)) {
                return Err(NeedsCargo::Setting { key, file: file.clone() });
            }
        }
        Ok(())
    }

    /// The value of one line of `[env]` in `file`. `None` if the environment has the variable, and the line does not force it.
    fn value_of(&self, name: &str, item: &Item, file: &Path) -> Option<String> {
        let is_on = |flag| item.get(flag).and_then(Item::as_bool) == Some(true);
        if self.variables.contains_key(name) && !is_on("force") {
            return None;
        }

        let value = item.get("value").unwrap_or(item).as_str()?;
        if is_on("relative") {
            return Some(file.parent()?.parent()?.join(value).to_string_lossy().into_owned());
        }
        Some(value.to_owned())
    }
}

/// The first key in a table of a file that can change the program, with dots.
fn key_for_cargo(table: &str, item: &Item, host: &str) -> Option<String> {
    fn members(item: &Item) -> impl Iterator<Item = (&str, &Item)> {
        item.as_table_like().into_iter().flat_map(|table| table.iter())
    }
    let unknown_in = |item| members(item).map(|(key, _)| key).find(|key| !HARMLESS_KEYS.contains(key));

    match table {
        _ if HARMLESS_TABLES.contains(&table) => None,
        "build" => unknown_in(item).map(|key| format!("build.{key}")),
        "profile" => item.get("release").map(|_| "profile.release".to_owned()),
        "target" => {
            // Only cargo evaluates a condition.
            let mut possible = members(item).filter(|(target, _)| *target == host || target.starts_with("cfg("));
            possible.find_map(|(target, settings)| Some(format!("target.{target}.{}", unknown_in(settings)?)))
        }
        _ => Some(table.to_owned()),
    }
}

/// Whether a variable stands for a key that can change the program, and that quorate does not read.
fn is_only_for_cargo(name: &str, host: &str) -> bool {
    let key_in = |table: &str| {
        let prefix = format!("CARGO_{}_", table.to_uppercase().replace(['-', '.'], "_"));
        Some(name.strip_prefix(&prefix)?.to_lowercase().replace('_', "-"))
    };

    if let Some(key) = key_in("build").or_else(|| key_in(&format!("target.{host}"))) {
        return !HARMLESS_KEYS.contains(&key.as_str());
    }
    if let Some(key) = key_in("profile.release") {
        return !profile::is_known(&key);
    }
    VARIABLES.contains(&name) || ["unstable", "host", "patch", "resolver"].iter().any(|it| key_in(it).is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOST: &str = "x86_64-unknown-linux-gnu";

    /// Reads the configuration of the folder `outer/inner`. Cargo's home is `home`.
    fn read<T>(files: &[(&str, &str)], variables: &[(&str, &str)], ask: impl Fn(&Configuration<'_>) -> T) -> T {
        let scratch = tempfile::tempdir().unwrap();
        for (file, text) in files {
            let file = scratch.path().join(file);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, text).unwrap();
        }

        let mut variables = Variables::from_iter(variables.iter().map(|&(name, value)| (name.into(), value.into())));
        variables.insert("CARGO_HOME".into(), scratch.path().join("home").display().to_string());
        ask(&Configuration::read(&scratch.path().join("outer/inner"), &variables))
    }

    fn obstacle(files: &[(&str, &str)], variables: &[(&str, &str)]) -> String {
        read(files, variables, |it| it.require_plain(HOST).err().map(|it| it.to_string()).unwrap_or_default())
    }

    #[test]
    fn a_setting_that_only_cargo_reads_is_named_in_each_file() {
        for file in ["outer/inner/.cargo/config.toml", "outer/.cargo/config", "home/config.toml"] {
            for (text, named) in [
                ("build.rustflags = ['@flags']", "`build.rustflags`"),
                ("build.rustc-wrapper = 'wrap'", "`build.rustc-wrapper`"),
                ("[target.'cfg(unix)']\nrustflags = []", "`target.cfg(unix).rustflags`"),
                ("[target.x86_64-unknown-linux-gnu]\nlinker = 'ld'", "linker"),
                ("profile.release.opt-level = 0", "`profile.release`"),
                ("include = ['more.toml']", "`include`"),
                ("paths = ['own']", "`paths`"),
                ("[of-a-later-cargo]", "`of-a-later-cargo`"),
                ("[build", "not valid"),
            ] {
                let obstacle = obstacle(&[(file, text)], &[]);
                assert!(obstacle.contains(named) && obstacle.contains(file), "{text}: {obstacle}");
            }
        }
    }

    #[test]
    fn a_variable_that_only_cargo_reads_is_named() {
        for name in [
            "CARGO_BUILD_RUSTFLAGS",
            "CARGO_BUILD_TARGET",
            "CARGO_ENCODED_RUSTFLAGS",
            "CARGO_PROFILE_RELEASE_PANIC",
            "CARGO_TARGET_X86_64_UNKNOWN_LINUX_GNU_RUSTFLAGS",
            "RUSTC_WORKSPACE_WRAPPER",
        ] {
            assert!(obstacle(&[], &[(name, "1")]).contains(name), "{name}");
        }
    }

    #[test]
    fn settings_that_change_no_program_need_no_cargo() {
        let text = "alias.b = 'build'\nbuild.jobs = 2\nnet.offline = true\nprofile.dev.debug = 0\n\
                    source.crates-io.replace-with = 'mirror'\ntarget.wasm32-wasip1.rustflags = []";
        let variables = ["CARGO_TARGET_DIR", "CARGO_BUILD_JOBS", "CARGO_TERM_COLOR", "CARGO_PROFILE_DEV_DEBUG"];
        let variables = [&variables.map(|name| (name, "1"))[..], &[("RUSTC_WRAPPER", "")]].concat();
        assert_eq!(obstacle(&[("home/config.toml", text)], &variables), "");
    }

    #[test]
    fn the_nearest_value_of_a_variable_wins_unless_the_environment_has_one() {
        let files = [
            ("home/config.toml", "[env]\nA = 'home'\nB = 'home'\nSET = 'home'"),
            ("outer/.cargo/config.toml", "[env]\nA = 'outer'\nFORCED = { value = 'x', force = true, relative = true }"),
        ];
        #[expect(clippy::redundant_closure_for_method_calls, reason = "the method does not take every lifetime")]
        let mut all = read(&files, &[("SET", ""), ("FORCED", "own")], |it| it.environment());
        assert!(all.remove("FORCED").unwrap().ends_with("outer/x"));
        assert_eq!(all, BTreeMap::from([("A".into(), "outer".into()), ("B".into(), "home".into())]));
    }
}
