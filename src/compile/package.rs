//! Which crates have protocols of their own, and which of their binaries may be run.
//!
//! A service may depend on quorate for its tests, and its `main` starts a server. So a binary is run only if its source
//! starts quorate's command line.

use std::path::{Path, PathBuf};

use toml_edit::{DocumentMut, Item};

use super::outline::Outline;
use crate::project::files::sources_below;
use crate::project::find;
use crate::text::shell::shell_word;

pub(super) const MANIFEST: &str = "Cargo.toml";
pub(super) const MAIN: &str = "src/main.rs";
pub(super) const LIBRARY_ROOT: &str = "src/lib.rs";
/// The `cfg` with which a short fork leaves out the copy of its original.
pub(super) const WITHOUT_ORIGINAL: &str = "without_original";
const SOURCE_FOLDERS: [&str; 3] = ["src", "tests", "examples"];
/// The package of the protocol library. Its binary is the running command.
const OWN_PACKAGE: &str = "quorate-models";

/// A crate that depends on quorate.
#[derive(Clone)]
pub(crate) struct Package {
    /// Absolute, and without links.
    pub(crate) folder: PathBuf,
    /// `None` if it is not valid TOML.
    pub(super) manifest: Option<DocumentMut>,
}

/// A binary of a crate.
pub(super) struct Binary {
    pub(super) name: String,
    /// From the folder of the crate.
    pub(super) root: PathBuf,
}

impl Package {
    /// The nearest crate at a path or above it, if that crate depends on quorate.
    pub(crate) fn around(path: &Path) -> Option<Self> {
        let path = path.canonicalize().ok()?;
        let folder = path.ancestors().find(|folder| folder.join(MANIFEST).is_file())?;
        let bytes = std::fs::read(folder.join(MANIFEST)).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        // Most crates end here, without the time for parsing.
        if !text.contains("quorate") {
            return None;
        }

        // A slip in the manifest must not turn a fork into a folder whose specs mean the library.
        let package = Self { folder: folder.to_owned(), manifest: text.parse().ok() };
        let has_dependency =
            ["dependencies", "dev-dependencies"].iter().any(|it| package.get(&[it, "quorate"]).is_some());
        let counts = has_dependency || package.manifest.is_none() || package.has_main_of_checker();
        (counts && package.name() != OWN_PACKAGE).then_some(package)
    }

    /// The name of the package. It is empty if the manifest has none.
    pub(crate) fn name(&self) -> &str {
        self.get(&["package", "name"]).and_then(Item::as_str).unwrap_or_default()
    }

    /// Whether the crate is meant to be a program with quorate's command line, also if an edit has broken its `main`.
    pub(crate) fn is_checker(&self) -> bool {
        let features = self.get(&["dependencies", "quorate", "features"]).and_then(Item::as_array);
        let asks_for_commands =
            features.into_iter().flatten().any(|it| matches!(it.as_str(), Some("commands" | "cli")));
        let has_other_main = Outline::of_file(&self.folder.join(MAIN)).is_some_and(|main| main.has_main());
        let is_library = self.folder.join(LIBRARY_ROOT).is_file() && !self.folder.join(MAIN).exists();
        let is_fork = self.folder.join(find::ORIGINAL).is_file();

        self.checker().is_some() || !is_library && (is_fork || asks_for_commands && !has_other_main)
    }

    /// The binary that starts quorate's command line. Of several, it is the one that `cargo run` starts, or the first.
    pub(super) fn checker(&self) -> Option<Binary> {
        let default = self.get(&["package", "default-run"]).and_then(Item::as_str);
        let checkers = self.binaries().into_iter().filter(|binary| self.starts_command_line(&binary.root));
        checkers.min_by_key(|binary| Some(binary.name.as_str()) != default)
    }

    /// Whether an absolute path is among the sources of the crate, and not a model beside them.
    pub(crate) fn owns(&self, file: &Path) -> bool {
        SOURCE_FOLDERS.iter().any(|folder| file.starts_with(self.folder.join(folder)))
    }

    /// Whether it is a fork that can be built [without its original](WITHOUT_ORIGINAL).
    pub(super) fn has_optional_original(&self) -> bool {
        self.folder.join(find::ORIGINAL).is_file()
            && std::fs::read_to_string(self.folder.join(MAIN)).is_ok_and(|main| main.contains(WITHOUT_ORIGINAL))
    }

    /// Whether the crate asks for quorate's feature `cli`.
    pub(super) fn has_cli(&self) -> bool {
        let key = |key| self.get(&["dependencies", "quorate", key]);
        let mut features = key("features").and_then(Item::as_array).into_iter().flatten();
        key("default-features").and_then(Item::as_bool) != Some(false) || features.any(|it| it.as_str() == Some("cli"))
    }

    /// The source file that seems to declare a protocol with this name, from the folder of the crate.
    pub(crate) fn file_declaring(&self, protocol: &str) -> Option<PathBuf> {
        let mut files = SOURCE_FOLDERS.into_iter().flat_map(|it| sources_below(&self.folder.join(it), "rs"));
        let file =
            files.find(|file| Outline::with_protocol(file).is_some_and(|outline| outline.may_declare(protocol)))?;
        Some(file.strip_prefix(&self.folder).ok()?.to_owned())
    }

    /// The command of cargo that checks the protocol in `file`. `args` are those of quorate, quoted for a shell.
    pub(crate) fn cargo_command(&self, file: &Path, args: &str) -> String {
        let name = shell_word(&file.file_stem().unwrap_or_default().to_string_lossy());
        let is_program = self.starts_command_line(file);
        if is_program && file.starts_with("examples") {
            format!("cargo run --release --example {name} -- {args}")
        } else if is_program && file.starts_with("src/bin") {
            format!("cargo run --release --bin {name} -- {args}")
        } else if sources_below(&self.folder.join("src"), "rs").iter().any(|other| self.starts_command_line(other)) {
            format!("cargo run --release -- {args}")
        } else {
            "cargo test --release".to_owned()
        }
    }

    /// The item of the manifest at a path of keys.
    pub(super) fn get(&self, keys: &[&str]) -> Option<&Item> {
        keys.iter().try_fold(self.manifest.as_ref()?.as_item(), |item, key| item.get(key))
    }

    /// The keys of the table at a path of keys.
    pub(super) fn keys(&self, table: &[&str]) -> impl Iterator<Item = &str> + use<'_> {
        self.get(table).and_then(Item::as_table_like).into_iter().flat_map(|table| table.iter().map(|(key, _)| key))
    }

    /// The files that it probably consists of. Only a build that succeeds lists them exactly.
    pub(super) fn likely_sources(&self) -> Vec<PathBuf> {
        [sources_below(&self.folder.join("src"), "rs"), vec![self.folder.join(MANIFEST)]].concat()
    }

    fn has_main_of_checker(&self) -> bool {
        self.starts_command_line(MAIN.as_ref())
    }

    fn starts_command_line(&self, file: &Path) -> bool {
        Outline::of_file(&self.folder.join(file)).is_some_and(|outline| outline.starts_command_line())
    }

    /// The binaries that the manifest lists, and then those that cargo finds by their places.
    fn binaries(&self) -> Vec<Binary> {
        let tables = self.get(&["bin"]).and_then(Item::as_array_of_tables).into_iter().flatten();
        let listed = tables.filter_map(|table| {
            Some(Binary { name: table.get("name")?.as_str()?.to_owned(), root: table.get("path")?.as_str()?.into() })
        });

        let main = Binary { name: self.name().to_owned(), root: MAIN.into() };

        let in_bin = sources_below(&self.folder.join("src/bin"), "rs").into_iter().filter_map(|file| {
            let root = file.strip_prefix(&self.folder).ok()?;
            // Both `src/bin/NAME.rs` and `src/bin/NAME/main.rs`.
            let name = Path::new(root.iter().nth(2)?).file_stem()?.to_str()?;
            Some(Binary { name: name.to_owned(), root: root.to_owned() })
        });
        listed.chain([main]).chain(in_bin).collect()
    }
}
