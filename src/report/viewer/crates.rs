//! The source files of the crates in this program: those inside it, or else those on the disk.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use quorate_core::sort::Arrange;
use walkdir::{DirEntry, WalkDir};

use crate::program::Launch;

/// The most files that are read of one crate.
const FILES_MAX: usize = 2_000;

/// A file is read once, so that an edit does not change what a run shows.
static CRATES: Mutex<BTreeMap<String, Arc<Crate>>> = Mutex::new(BTreeMap::new());

pub(super) struct SourceFile {
    /// From the folder of its package.
    pub(super) path: String,
    pub(super) text: Cow<'static, str>,
    /// Its module, without the crate.
    module: Vec<String>,
}

#[derive(Default)]
pub(super) struct Crate {
    files: Vec<SourceFile>,
}

impl SourceFile {
    /// `in_crate` is its path from the folder of the crate's root file.
    pub(super) fn new(path: String, in_crate: &Path, text: Cow<'static, str>) -> Self {
        let parts = in_crate.with_extension("");
        let mut module: Vec<String> = parts.iter().map(|part| part.to_string_lossy().into_owned()).collect();
        module.pop_if(|last| ["mod", "lib", "main"].contains(&last.as_str()));
        Self { path, text, module }
    }

    /// How many modules it has in common with a path that begins with the crate.
    fn shared(&self, module: &[&str]) -> usize {
        self.module.iter().zip(module.iter().skip(1)).take_while(|(own, other)| own == *other).count()
    }
}

impl Crate {
    /// It has no files if they cannot be found.
    pub(super) fn named(name: &str) -> Arc<Self> {
        let load = || {
            Arc::new(
                Self::embedded(name)
                    .or_else(|| Self::without_package(name))
                    .or_else(|| Self::on_disk(name))
                    .unwrap_or_default(),
            )
        };
        Arc::clone(CRATES.lock().entry(name.to_owned()).or_insert_with(load))
    }

    /// The files that may have the code of a type in this module, the most likely first.
    pub(super) fn nearest(&self, module: &[&str]) -> Vec<&SourceFile> {
        let mut files = self.beside(module);
        files.arrange_by_key(|file| (std::cmp::Reverse(file.shared(module)), file.module.len()));
        files
    }

    /// The file of a module and those below it. For a module in a folder of several, all of that folder; but another
    /// protocol of the family may have types of the same names.
    pub(super) fn beside(&self, module: &[&str]) -> Vec<&SourceFile> {
        let depth = self.files.iter().map(|file| file.shared(module)).max().unwrap_or_default();
        self.files.iter().filter(|file| file.shared(module) >= depth.min(2)).collect()
    }

    fn embedded(name: &str) -> Option<Self> {
        let sources = crate::program::sources()?;
        let file = |(path, text): (String, &'static str)| {
            SourceFile::new(format!("{}/{path}", sources.folder), path.as_ref(), Cow::Borrowed(text))
        };
        Some(Self { files: (sources.files_of)(name)?.into_iter().map(file).collect() })
    }

    /// The file of `quorate explore model.rs`, with its modules.
    fn without_package(name: &str) -> Option<Self> {
        let launch = Launch::received().filter(|_| name == Launch::CRATE_OF_FILE)?;
        let root = launch.files.first()?;
        let folder = root.parent()?;

        let files = launch.files.iter().filter_map(|file| {
            let path = file.strip_prefix(folder).ok()?;
            let in_crate = if file == root { Path::new("main.rs") } else { path };
            Some(SourceFile::new(path.display().to_string(), in_crate, std::fs::read_to_string(file).ok()?.into()))
        });
        Some(Self { files: files.collect() })
    }

    /// Looks in the packages above the working directory and above the program.
    fn on_disk(name: &str) -> Option<Self> {
        let by_cargo = std::env::var_os("CARGO_MANIFEST_DIR").map(PathBuf::from);
        let starts = [by_cargo, std::env::current_dir().ok(), std::env::current_exe().ok()];
        let mut packages = starts.iter().flatten().flat_map(|start| start.ancestors());
        let (package, root) = packages.find_map(|package| Some((package, root_in(package, name)?)))?;

        let members = WalkDir::new(&root).into_iter().filter_entry(|it| it.depth() == 0 || !is_outside_of_crate(it));
        let paths = members.flatten().map(DirEntry::into_path);
        let sources = paths.filter(|path| path.extension().is_some_and(|it| it == "rs") && path.is_file());

        let mut files = Vec::new();
        for path in sources.take(FILES_MAX) {
            let Ok(text) = std::fs::read_to_string(&path) else { continue };
            let shown = path.strip_prefix(package).ok()?.display().to_string();
            files.push(SourceFile::new(shown, path.strip_prefix(&root).ok()?, Cow::Owned(text)));
        }
        files.arrange_by(|one, other| one.path.cmp(&other.path));
        Some(Self { files })
    }
}

/// Whether it is the output of cargo, or another package.
fn is_outside_of_crate(member: &DirEntry) -> bool {
    member.file_name() == "target" || member.path().join("Cargo.toml").exists()
}

/// The folder of a crate in a package, or its only file.
fn root_in(package: &Path, name: &str) -> Option<PathBuf> {
    let manifest: toml_edit::DocumentMut = std::fs::read_to_string(package.join("Cargo.toml")).ok()?.parse().ok()?;
    let is_named = |table: &str| {
        let own = manifest.get(table).and_then(|table| table.get("name")?.as_str());
        own.is_some_and(|own| own.replace('-', "_") == name)
    };
    if is_named("package") || is_named("lib") {
        return Some(Some(package.join("src")).filter(|src| src.is_dir()).unwrap_or_else(|| package.to_owned()));
    }
    let names = [name.to_owned(), name.replace('_', "-")];
    let targets =
        ["src/bin", "examples", "tests"].into_iter().flat_map(|folder| names.iter().map(move |name| (folder, name)));
    let paths = targets.map(|(folder, name)| package.join(folder).join(name));
    paths.flat_map(|path| [path.with_extension("rs"), path]).find(|path| path.exists())
}
