//! Writes a crate that depends on quorate, for `new` and `fork`.
//!
//! | file | contains |
//! |---|---|
//! | `origin` | where the crate gets quorate from |
//! | `python` | a model in Python instead of a crate |
//! | `workflow` | the workflow for CI, and its place in a repository |
//! | `library` | a copy of the Python library, for editors |
//! | `templates/` | the files of every such crate, and the protocol that `new` starts with |

#[cfg(feature = "cli")]
pub(crate) mod library;
mod origin;
#[cfg(feature = "cli")]
pub(crate) mod python;
mod workflow;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

pub use origin::Origin;

use self::workflow::{OWN_FILE, Workflow};
use super::Error;
use super::packages::is_own_package;
use crate::caveats::Name;
use crate::program;

/// Cargo refuses these as the name of a package, or they would hide a crate that the code uses.
const RESERVED: &str = "abstract alloc as async await become box break build const continue core crate deps do dyn else \
    enum examples extern false final fn for gen if impl in incremental let loop macro match mod move mut override priv \
    proc-macro pub ref return self serde stateright static std struct super test trait true try type typeof unsafe unsized \
    use virtual where while yield";

/// The `AGENTS.md` of a new project. The template has another name, so that no assistant applies it to this repository.
const AGENTS: &str = include_str!("templates/agents.md.in");

/// The `quorate.toml` of a new project.
pub(crate) fn project_settings() -> String {
    format!("[profile.default]\n{}", Name::denied_in_new_projects())
}

/// Writes a project with models in Python into `folder`, which is relative to `base`. `files` are paths with their
/// texts, and `origin` names where the workflow gets quorate. Returns what to print, with `next` after the `cd`.
///
/// # Errors
/// If the folder is not empty, `origin` does not have quorate, or a file cannot be written.
pub fn write_models(
    base: &Path,
    folder: &Path,
    files: &[(&str, &str)],
    origin: Option<&str>,
    next: &str,
) -> Result<String, Error> {
    let (workflow, note) = Origin::find_workflow(origin, base)?;
    let settings = project_settings();
    let common = [(".gitignore", "/quorate-out\n/.quorate\n"), ("quorate.toml", &settings), ("AGENTS.md", AGENTS)];
    let files = [files, &common].concat();
    Ok(write_project(base, folder, &files, &workflow)? + next + note)
}

/// Returns what to print, up to the command that enters the folder.
fn write_project(base: &Path, folder: &Path, files: &[(&str, &str)], workflow: &Workflow) -> Result<String, Error> {
    let root = base.join(folder);
    let shown = folder.display().to_string();
    if root.exists() && !root.read_dir().is_ok_and(|mut files| files.next().is_none()) {
        return Err(Error::Usage(format!("{shown} exists, and is not an empty folder: choose another name")));
    }
    let write = |file: &str, text: &str| {
        let path = root.join(file);
        let written =
            std::fs::create_dir_all(path.parent().unwrap_or(&root)).and_then(|()| std::fs::write(&path, text));
        written.map_err(|error| Error::File { verb: "write", path: folder.join(file), error })
    };
    files.iter().try_for_each(|(file, text)| write(file, text))?;
    let mut count = files.len();
    let mut outside = String::new();
    // The user of a `NewCrate` may bring another workflow.
    if files.iter().all(|(file, _)| *file != OWN_FILE) {
        if let Some(line) = workflow.add_to_repository(&root)? {
            outside = line;
        } else {
            write(OWN_FILE, &workflow.alone())?;
            count += 1;
        }
    }
    let enter = crate::text::shell::command_line(["cd", &shown].into_iter());
    Ok(format!("{outside}{shown} written, {count} files\n  {enter}\n"))
}

/// The text of a `Cargo.toml`. `engine_level` is the `opt-level` of the core, as TOML.
fn manifest(name: &str, engine_level: &str, dependencies: &[String], has_stores: bool, origin: &Origin) -> String {
    // Cargo warns of a profile for a package that the crate does not have.
    let of_stores = if has_stores { "quorate-stores.opt-level = 0\n" } else { "" };
    include_str!("templates/manifest.toml")
        .replace("STORES\n", of_stores)
        .replace("ENGINE_LEVEL", engine_level)
        .replace("NAME", name)
        .replace("DEPENDENCIES", &(dependencies.join("\n") + &origin.patches()))
}

/// The manifest of an empty crate in `lib.rs`, which has all dependencies of any fork, with a fork's profile.
#[cfg(feature = "cli")]
pub(crate) fn engine_manifest(origin: &Origin) -> String {
    let dependencies =
        [origin.dependency("quorate", ""), origin.dependency("quorate-stores", r#", features = ["python"]"#)];
    let allocator = r#"
[target.'cfg(target_os = "linux")'.dependencies]
mimalloc = { version = "3", features = ["no_thp"] }
"#;
    manifest("quorate-engine", "2", &dependencies, true, origin) + "\n[lib]\npath = \"lib.rs\"\n" + allocator
}

/// The command that checks a new crate, in its folder. Only a program with the engine's libraries can build it itself.
fn check_command() -> String {
    match program::linked() {
        Some(_) => format!("{} check", program::command_anywhere()),
        None => "cargo run --release".to_owned(),
    }
}

/// The files of a crate, before they are written.
///
/// It begins with a manifest, the versions of quorate's `Cargo.lock`, settings for a quick build, a workflow for CI,
/// instructions for coding assistants and a `.gitignore`.
#[derive(Debug)]
pub struct NewCrate {
    folder: PathBuf,
    name: String,
    origin: Origin,
    dependencies: Vec<String>,
    files: BTreeMap<String, String>,
    has_stores: bool,
    /// The `opt-level` of the core, as TOML.
    engine_level: &'static str,
}

impl NewCrate {
    /// A crate that has the name of its folder.
    ///
    /// # Errors
    /// If that is no name for a package.
    pub fn new(folder: &Path, origin: Origin) -> Result<Self, Error> {
        let name = folder.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let is_plain = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit() || "-_".contains(letter);
        if !name.starts_with(|letter: char| letter.is_ascii_lowercase()) || !name.chars().all(is_plain) {
            let rule = "begin with a letter, and use lower-case letters, digits, `-` and `_`, as in `my-lock`";
            return Err(Error::Usage(format!("{name:?} is no name for a crate: {rule}")));
        }
        let with_dashes = name.replace('_', "-");
        if is_own_package(&with_dashes) || RESERVED.split_whitespace().any(|reserved| reserved == with_dashes) {
            return Err(Error::Usage(format!("`{name}` is reserved in Rust or by quorate: choose another name")));
        }
        let dependencies = vec![origin.dependency("quorate", r#", default-features = false, features = ["commands"]"#)];
        let new = Self {
            folder: folder.to_owned(),
            name,
            origin,
            dependencies,
            files: BTreeMap::new(),
            has_stores: false,
            engine_level: "2",
        };
        Ok(new
            .file("quorate.toml", project_settings())
            .file("AGENTS.md", AGENTS)
            .file(".gitignore", "/target\n/quorate-out\n/.quorate\n"))
    }

    /// The name of the package.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Adds a small protocol with a spec and a test. Its searches are tiny, so the engine is compiled quickly.
    #[cfg(feature = "cli")]
    #[must_use]
    pub(crate) fn with_first_protocol(self) -> Self {
        let named = |text: &str| text.replace("NAME", &self.name.replace('_', "-"));
        let main = named(include_str!("templates/main.rs.in"));
        let spec = named(include_str!("templates/spec.toml"));
        let file = named("specs/NAME.toml");
        Self { engine_level: "\"z\"", ..self }.file("src/main.rs", main).file(file, spec)
    }

    /// Adds a file. Its path is relative to the crate.
    #[must_use]
    pub fn file(mut self, path: impl Into<String>, text: impl Into<String>) -> Self {
        self.files.insert(path.into(), text.into());
        self
    }

    /// Adds a line to `[dependencies]`.
    #[must_use]
    pub fn dependency(mut self, line: impl Into<String>) -> Self {
        self.dependencies.push(line.into());
        self
    }

    /// Adds `quorate-stores`, from where quorate comes.
    #[must_use]
    pub fn with_stores(self) -> Self {
        let line = self.origin.dependency("quorate-stores", "");
        Self { has_stores: true, ..self }.dependency(line)
    }

    /// Writes the crate, relative to `base`. Returns what to print: the next commands, and a note if the crate builds on
    /// this machine only. Inside a git repository, the workflow goes to the root of that.
    ///
    /// # Errors
    /// If the folder is not empty, or a file cannot be written.
    pub fn write(mut self, base: &Path) -> Result<String, Error> {
        let manifest = manifest(&self.name, self.engine_level, &self.dependencies, self.has_stores, &self.origin);
        self.files.insert("Cargo.toml".to_owned(), manifest);
        // Cargo keeps these tested versions, and removes the packages that the crate does not need.
        if let Some(versions) = self.origin.versions() {
            self.files.entry("Cargo.lock".to_owned()).or_insert(versions);
        }
        let workflow = Workflow::of_crate(&self.name, self.origin.is_local());
        let files = Vec::from_iter(self.files.iter().map(|(file, text)| (file.as_str(), text.as_str())));
        let mut advice = write_project(base, &self.folder, &files, &workflow)? + &format!("  {}\n", check_command());
        if self.origin.is_local() {
            advice +=
                "note: the crate has quorate from a folder of this machine; for CI, name a git URL with `--quorate`\n";
        }
        Ok(advice)
    }
}
