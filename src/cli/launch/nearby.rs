//! Finds the user's own protocols in a project and its cargo workspace, by reading files. It runs and builds nothing.
//!
//! | file | has the name `raft` if |
//! |---|---|
//! | `raft.py` | it imports quorate, itself or through modules beside it |
//! | `any.rs`, outside of a crate's sources | it declares a protocol, and has that name for it or for itself |
//! | `Cargo.toml`, and the sources of its crate | the crate has that name, was forked from `raft`, or declares it |
//! | a model in any language that a spec names | the file has that name |

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::spelling::{Likeness, Spellings};
use crate::compile::{Outline, Package, is_own_source, workspace_folders};
use crate::project::{Workspace, find, models};
use crate::text::file_kind::{is_python, is_rust};

/// Where a protocol of the user is. Paths are absolute.
#[derive(Clone)]
pub(super) enum Place {
    Crate(Box<Package>),
    /// A model in any language, or a spec of programs.
    File(PathBuf),
}

/// A protocol of the user that a name may mean.
pub(super) struct Candidate {
    pub(super) place: Place,
    pub(super) likeness: Likeness,
    /// Whether a spec, the command line or the workspace lists it. Only then may quorate run it.
    pub(super) is_listed: bool,
}

/// The files that may have protocols, for the working directory or for one spec or run.
#[derive(Default)]
pub(super) struct Surroundings {
    /// The models that specs or `--load` name.
    listed: Vec<PathBuf>,
    /// The root of each cargo workspace.
    workspaces: Vec<PathBuf>,
    python: Vec<PathBuf>,
    /// The files in Rust that declare a protocol.
    rust: BTreeMap<PathBuf, Outline>,
    checkers: Vec<Package>,
}

impl Place {
    pub(super) fn path(&self) -> &Path {
        match self {
            Self::Crate(package) => &package.folder,
            Self::File(file) => file,
        }
    }
}

impl Surroundings {
    /// Reads the project and the workspace around an absolute folder. Without a project, it reads only the folder itself.
    pub(super) fn of(workspace: Workspace<'_>, folder: &Path) -> Self {
        let mut surroundings = Self::default();
        let project = find::project_folder(workspace, folder);
        if project.as_deref().is_some_and(is_own_source) {
            return surroundings;
        }
        for spec in find::project_specs(workspace.around(folder)) {
            surroundings.list(workspace, models::in_spec(workspace, &spec).iter().map(|(_, model)| &**model));
        }

        let of_cargo = workspace_folders(folder);
        surroundings.workspaces.extend(of_cargo.first().cloned());
        let mut tops: Vec<PathBuf> = project.into_iter().chain(of_cargo).collect();
        tops.retain(|top| !is_own_source(top));
        tops.sort();
        tops.dedup_by(|inner, outer| inner.starts_with(outer));

        if !tops.iter().any(|top| folder.starts_with(top)) {
            surroundings.read(folder);
        }
        while let Some(top) = tops.pop() {
            tops.extend(surroundings.read(&top));
        }
        surroundings
    }

    /// Models that the user has named.
    pub(super) fn of_models<'m>(workspace: Workspace<'_>, models: impl Iterator<Item = &'m Path>) -> Self {
        let mut surroundings = Self::default();
        surroundings.list(workspace, models);
        surroundings
    }

    /// Whether a bare name can lead to a program in Rust.
    pub(super) fn lists_rust(&self) -> bool {
        let is_member = |package: &Package| self.lists(&Place::Crate(Box::new(package.clone())));
        self.listed_rust().next().is_some() || self.checkers.iter().any(is_member)
    }

    /// The files in Rust that specs or `--load` name.
    pub(super) fn listed_rust(&self) -> impl Iterator<Item = &PathBuf> {
        self.listed.iter().filter(|file| is_rust(file))
    }

    /// The protocols that a name may mean. One may come twice, with different evidence.
    pub(super) fn candidates(&self, workspace: Workspace<'_>, name: &Spellings) -> Vec<Candidate> {
        let mut all = Vec::new();
        let mut add = |place: Place, likeness: Option<Likeness>| {
            let is_listed = self.lists(&place);
            all.extend(likeness.map(|likeness| Candidate { place, likeness, is_listed }));
        };

        for file in &self.listed {
            add(Place::File(file.clone()), name.of_file(file));
        }
        for file in self.python.iter().filter(|file| name.of_file(file).is_some() && imports_quorate(file)) {
            add(Place::File(file.clone()), name.of_file(file));
        }
        for package in &self.checkers {
            add(Place::Crate(Box::new(package.clone())), name.of_crate(workspace, package));
        }
        for (file, outline) in &self.rust {
            let declared = name.of_outline(outline);
            match Package::around(file).filter(|package| package.owns(file) && !self.listed.contains(file)) {
                Some(package) => add(Place::Crate(Box::new(package)), declared),
                None => add(Place::File(file.clone()), declared.or(name.of_file(file))),
            }
        }
        all
    }

    /// Whether this file in Rust seems to declare a protocol of that name.
    pub(super) fn declares(&self, file: &Path, name: &Spellings) -> bool {
        self.rust.get(file).is_some_and(|outline| name.of_outline(outline).is_some())
    }

    fn lists(&self, place: &Place) -> bool {
        match place {
            Place::File(file) => self.listed.contains(file),
            Place::Crate(package) => {
                workspace_folders(&package.folder).first().is_some_and(|root| self.workspaces.contains(root))
            }
        }
    }

    fn list<'m>(&mut self, workspace: Workspace<'_>, models: impl Iterator<Item = &'m Path>) {
        for model in models.map(|model| workspace.path(model)) {
            // A model that is gone keeps its name, so that the name is an error.
            let model = model.canonicalize().unwrap_or(model);
            if !self.listed.contains(&model) {
                self.add_file(&model);
                self.listed.push(model);
            }
        }
    }

    /// Adds the files of a folder, and returns the folders in it. A link to a folder may lead anywhere, so only the files
    /// directly in that one count.
    fn read(&mut self, folder: &Path) -> Vec<PathBuf> {
        let mut inner = Vec::new();
        for member in members(folder) {
            if !member.is_dir() {
                self.add_file(&member);
            } else if !is_of_tools(&member) {
                inner.push(member);
            }
        }

        let (links, inner): (Vec<_>, _) = inner.into_iter().partition(|folder| folder.is_symlink());
        for target in links.iter().filter_map(|link| link.canonicalize().ok()) {
            members(&target).for_each(|file| self.add_file(&file));
        }
        inner
    }

    fn add_file(&mut self, file: &Path) {
        // Reading a pipe would never end.
        let is_wanted = (is_python(file) || is_rust(file) || file.ends_with("Cargo.toml")) && file.is_file();
        if !is_wanted {
            return;
        }

        if is_python(file) {
            self.python.push(file.to_owned());
        } else if is_rust(file) {
            let outline =
                Outline::with_protocol(file).filter(|it| it.is_of_quorate() || Package::around(file).is_some());
            self.rust.extend(outline.map(|outline| (file.to_owned(), outline)));
        } else {
            self.checkers.extend(Package::around(file).filter(Package::is_checker));
        }
    }
}

/// What a folder contains. The protocols in the sources of quorate are the library, so those count as empty.
fn members(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let members = folder.read_dir().ok().filter(|_| !is_own_source(folder));
    members.into_iter().flatten().flatten().map(|member| member.path())
}

/// Whether a folder has only the files of tools: it is hidden, a cache, an environment, a vendored crate, or a fork's copy
/// of its original.
fn is_of_tools(folder: &Path) -> bool {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with('.')
        || ["node_modules", "site-packages"].contains(&&*name)
        || ["CACHEDIR.TAG", "pyvenv.cfg", ".cargo-checksum.json"].iter().any(|mark| folder.join(mark).exists())
        || name == "original" && folder.with_file_name(find::ORIGINAL).exists()
}

/// Whether a file in Python is a model: it imports quorate, perhaps through modules beside it. The `raft.py` of a service
/// that implements Raft is none.
fn imports_quorate(file: &Path) -> bool {
    let mut files = vec![file.to_owned()];
    let mut next = 0;
    while let Some(file) = files.get(next).cloned() {
        let text = std::fs::read(&file).unwrap_or_default();
        for module in imported_modules(&String::from_utf8_lossy(&text)) {
            if module.split('.').next() == Some("quorate") {
                return true;
            }
            let path = file.with_file_name(module.trim_start_matches('.').replace('.', "/"));
            let local = [path.with_extension("py"), path.join("__init__.py")].into_iter().find(|it| it.is_file());
            files.extend(local.filter(|local| !files.contains(local)));
        }
        next += 1;
    }
    false
}

/// The modules in the statements `import a, b as c` and `from a import b`.
fn imported_modules(source: &str) -> Vec<&str> {
    let code = source.trim_start_matches('\u{feff}').split(['\n', '\r']).filter_map(|line| line.split('#').next());

    let mut modules = Vec::new();
    for statement in code.flat_map(|line| line.split([';', ':'])) {
        match statement.trim_start().split_once(char::is_whitespace) {
            Some(("import", list)) => modules.extend(list.split(',').filter_map(|it| it.split_whitespace().next())),
            Some(("from", rest)) if rest.contains("import") => modules.extend(rest.split_whitespace().next()),
            _ => {}
        }
    }
    modules
}
