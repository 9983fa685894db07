//! Finds the project and its specs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use quorate_core::cluster::Entry;
use quorate_core::sort::Arrange;

use super::error::Error;
use super::trust::{SAFE_ROOTS, is_same_file};
use super::workspace::Workspace;
use super::{left_out, models};
use crate::program;
use crate::spec::{self, CheckRequest, ParsedSpec, ProjectFile, Source, named, nearest};
use crate::text::visible::visible;

const SPECS: &str = "specs";
const INCIDENTS: &str = "incidents";
pub(crate) const ORIGINAL: &str = "original/checks.toml";
const PROJECT: &str = "quorate.toml";
/// Files in TOML that a folder of specs may also have.
const SETTINGS: [&str; 3] = [PROJECT, "Cargo.toml", "pyproject.toml"];

/// The project around the workspace's target or folder.
#[derive(Debug)]
pub(crate) struct Root {
    /// Its folder, relative to the workspace's.
    pub(crate) folder: PathBuf,
    /// Its parsed `quorate.toml`.
    pub(crate) project: ProjectFile,
}

/// A project that is not used, because another user controls it.
#[derive(PartialEq, Eq)]
pub(crate) struct Foreign {
    pub(crate) root: PathBuf,
    /// The folder or the file that has another owner.
    part: PathBuf,
}

impl Foreign {
    /// Whether a path is the project, its specs folder, or in that folder. Any other path below it may be the user's own.
    pub(crate) fn is_named_by(&self, path: &Path) -> bool {
        let is_in_specs = |path: PathBuf| path.ancestors().any(|folder| is_same_file(folder, &self.root.join(SPECS)));
        // The other user can point a link named `specs` at any folder.
        is_same_file(path, &self.root)
            || !self.root.join(SPECS).is_symlink() && path.canonicalize().is_ok_and(is_in_specs)
    }

    /// What to print. `fate` is what happens to the project, such as "ignored".
    pub(crate) fn sentence(&self, fate: &str) -> String {
        let [root, part] = [&self.root, &self.part].map(|path| visible(&path.display().to_string()).into_owned());
        let advice = format!("if you trust its specs to run programs, name its specs, or set {SAFE_ROOTS}={root}");
        format!("the project in {root} is {fate}: {part} belongs to another user\n  {advice}")
    }
}

/// Whether a folder has a `quorate.toml`, and that is not a spec with this name.
fn has_settings(workspace: Workspace<'_>, folder: &Path) -> bool {
    let file = folder.join(PROJECT);
    workspace.path(&file).is_file() && has_checks(workspace, &file) != Some(true)
}

/// The nearest folder, at `path` or above, that has `quorate.toml` or a specs folder. It is spelled like `path`.
fn root_above(workspace: Workspace<'_>, path: &Path) -> Option<PathBuf> {
    let mut folder = without_dots(path);
    while !has_settings(workspace, &folder) && !workspace.path(&folder).join(SPECS).is_dir() {
        if folder.file_name().is_some() {
            folder.pop();
        } else {
            workspace.path(&folder).canonicalize().ok()?.parent()?;
            folder.push(Component::ParentDir);
        }
    }
    Some(folder)
}

fn without_dots(path: &Path) -> PathBuf {
    path.components().filter(|part| *part != Component::CurDir).collect()
}

/// The project of the target. That of the working directory stands in if there is none, or if only it has settings.
fn nearest_root(workspace: Workspace<'_>) -> Option<PathBuf> {
    let of_target = workspace.target.and_then(|target| {
        let real = workspace.path(target).canonicalize().ok()?;
        root_above(workspace, target).or_else(|| root_above(workspace, &real))
    });
    let roots = of_target.into_iter().chain(root_above(workspace, Path::new("")));
    roots.min_by_key(|root| !has_settings(workspace, root))
}

/// Whether there is a project here or above, also one that may not be used.
pub(crate) fn is_in_project(workspace: Workspace<'_>) -> bool {
    nearest_root(workspace).is_some()
}

/// The nearest project, if it may not be used.
pub(crate) fn foreign_root(workspace: Workspace<'_>) -> Option<Foreign> {
    let root = workspace.path(nearest_root(workspace)?);
    let root = root.canonicalize().unwrap_or(root);
    let foreign = Foreign { part: workspace.trust.foreign_part(&root, &[SPECS, PROJECT])?, root };
    workspace.target.is_none_or(|target| !foreign.is_named_by(&workspace.path(target))).then_some(foreign)
}

/// The folder of the project around a path, without links. `None` if there is none, or it may not be used.
#[cfg(feature = "cli")]
pub(crate) fn project_folder(workspace: Workspace<'_>, path: &Path) -> Option<PathBuf> {
    let root = workspace.path(root_above(workspace, path)?).canonicalize().ok()?;
    workspace.trust.foreign_part(&root, &[SPECS, PROJECT]).is_none().then_some(root)
}

/// The crate in a folder, if another user controls it.
#[cfg(feature = "cli")]
pub(crate) fn foreign_crate(workspace: Workspace<'_>, folder: &Path) -> Option<Foreign> {
    Some(Foreign { part: workspace.trust.foreign_part(folder, &["Cargo.toml", "src"])?, root: folder.to_owned() })
}

/// The nearest project, unless it is [foreign](foreign_root).
pub(crate) fn root(workspace: Workspace<'_>) -> Result<Option<Root>, Error> {
    let Some(folder) = nearest_root(workspace).filter(|_| foreign_root(workspace).is_none()) else { return Ok(None) };
    let file = folder.join(PROJECT);
    if !workspace.path(&file).is_file() {
        return Ok(Some(Root { folder, project: ProjectFile::default() }));
    }
    let source = Source::file(file.display().to_string(), workspace.read(&file)?);
    let project = spec::parse_project(source)?;
    Ok(Some(Root { folder, project }))
}

/// The specs of the nearest project, also those of models that are not loaded. None if they cannot be found,
/// or if there is no project: the built-in specs name no files.
pub(crate) fn project_specs(workspace: Workspace<'_>) -> Vec<PathBuf> {
    let specs = root(workspace).and_then(|root| project_manifests(workspace, root.as_ref()));
    specs.ok().filter(|specs| !are_shipped(specs)).unwrap_or_default()
}

/// The `quorate.toml` of a project, if it has one.
pub(crate) fn project_file(workspace: Workspace<'_>, root: Option<&Root>) -> Vec<PathBuf> {
    let file = root.map(|root| root.folder.join(PROJECT));
    file.into_iter().filter(|file| workspace.path(file).is_file()).collect()
}

/// The specs of a project, sorted by name within each location. Without a project, the built-in specs.
pub(crate) fn project_manifests(workspace: Workspace<'_>, root: Option<&Root>) -> Result<Vec<PathBuf>, Error> {
    let mut files = Vec::new();
    for place in places(workspace, root) {
        if workspace.path(&place).is_file() {
            files.push(place);
        } else {
            files.extend(walk(workspace, &place, &mut |_| true)?);
        }
    }
    if files.is_empty() && root.is_none() {
        files = shipped();
    }
    if files.is_empty() {
        let named = workspace.target.map(|target| workspace.path(target));
        let folder = named.as_deref().unwrap_or(workspace.folder).display();
        let message = format!(
            "nothing to check: no `{SPECS}` folder in {folder} or above\n  `quorate check PROTOCOL` checks a protocol without a spec; `quorate list` lists all protocols, and `quorate new` starts a model of your own"
        );
        return Err(Error::NothingSelected(message));
    }
    Ok(files)
}

/// The virtual folder of the built-in specs.
const SHIPPED: &str = "quorate:specs";

/// The built-in specs.
fn shipped() -> Vec<PathBuf> {
    program::specs().iter().map(|(name, _)| Path::new(SHIPPED).join(name)).collect()
}

/// The built-in specs that mention a protocol.
pub(crate) fn shipped_about(protocol: &str) -> impl Iterator<Item = PathBuf> {
    let quoted = format!("\"{protocol}\"");
    let about = program::specs().iter().filter(move |(_, text)| text.contains(&quoted));
    about.map(|(name, _)| Path::new(SHIPPED).join(name))
}

/// The built-in checks of a protocol, without incidents.
#[cfg(feature = "commands")]
pub(crate) fn shipped_checks(workspace: Workspace<'_>, protocol: &str) -> Vec<CheckRequest> {
    let files = Vec::from_iter(shipped_about(protocol).filter(|file| stem(file) == protocol));
    checks_in(workspace, &files).unwrap_or_default()
}

/// The checks of some protocols that `--name` can select: those of the project, and the built-in ones. An invalid spec is
/// left out, because a search must not hide the names that are needed to fix it.
#[cfg(feature = "commands")]
pub(crate) fn searchable_checks(workspace: Workspace<'_>, entries: &[&dyn Entry]) -> Vec<CheckRequest> {
    let names = BTreeSet::from_iter(entries.iter().map(|entry| entry.card().name));
    let mut files = all_specs(workspace).ok().filter(|own| !are_shipped(own)).unwrap_or_default();
    files.extend(shipped().into_iter().filter(|file| names.contains(stem(file).as_str())));

    let mut seen = BTreeSet::new();
    let all = files.chunks(1).filter_map(|file| checks_in(workspace, file).ok()).flatten();
    all.filter(|check| seen.insert((check.instance.protocol.clone(), check.name.clone()))).collect()
}

/// Whether some of these specs are built in.
pub(crate) fn are_shipped(files: &[PathBuf]) -> bool {
    files.iter().any(|file| file.starts_with(SHIPPED))
}

/// The text of a spec, from the program or from its file.
fn text(workspace: Workspace<'_>, path: &Path) -> Result<String, Error> {
    let shipped = path.strip_prefix(SHIPPED).ok().and_then(|name| {
        let named = program::specs().iter().find(|(other, _)| Path::new(other) == name);
        named.map(|(_, text)| (*text).to_owned())
    });
    shipped.map_or_else(|| workspace.read(path), Ok)
}

/// The spec locations of a project. Those named in `quorate.toml` must exist.
fn places(workspace: Workspace<'_>, root: Option<&Root>) -> Vec<PathBuf> {
    let Some(root) = root else { return Vec::new() };
    match &root.project.specs {
        Some(specs) => specs.iter().map(|place| root.folder.join(place)).collect(),
        None => {
            let specs = root.folder.join(SPECS);
            workspace.path(&specs).is_dir().then_some(specs).into_iter().collect()
        }
    }
}

/// The specs in a folder and in those below it, by name. It reads only the folders that `enters` accepts.
///
/// Dotfiles are skipped, such as Emacs locks and macOS attribute files.
fn walk(workspace: Workspace<'_>, folder: &Path, enters: &mut dyn FnMut(&Path) -> bool) -> Result<Vec<PathBuf>, Error> {
    let mut files = Vec::new();
    // Symlinks may form a cycle.
    let mut seen = BTreeSet::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(folder) = folders.pop() {
        let unreadable = |error| Error::File { verb: "read", path: folder.clone(), error };
        let path = workspace.path(&folder);
        if !seen.insert(path.canonicalize().map_err(unreadable)?) || !enters(&folder) {
            continue;
        }
        for member in path.read_dir().map_err(unreadable)? {
            let name = member.map_err(unreadable)?.file_name();
            let is_settings =
                SETTINGS.iter().any(|other| name == *other) && has_checks(workspace, &folder.join(&name)) != Some(true);
            if name.as_encoded_bytes().starts_with(b".") || is_settings {
                continue;
            }
            let is_folder = path.join(&name).is_dir();
            if is_folder {
                folders.push(folder.join(name));
            } else if Path::new(&name).extension().is_some_and(|extension| extension == "toml") {
                files.push(folder.join(name));
            }
        }
    }
    files.arrange();
    Ok(files)
}

/// A spec that a target names.
pub(super) struct Located {
    pub(super) file: PathBuf,
    /// Where the search for its project starts. A project may list a spec that is outside of its folder.
    pub(super) origin: PathBuf,
}

/// The specs in a folder and below it. Of a folder with `quorate.toml`, they are those that `check` runs inside it.
fn specs_below(workspace: Workspace<'_>, top: &Path) -> Result<Vec<Located>, Error> {
    let mut projects = Vec::new();
    let mut has_project = false;
    let mut loose = walk(workspace, top, &mut |folder| {
        let path = workspace.path(folder);
        has_project |= path.join(SPECS).is_dir() || has_settings(workspace, folder);
        match has_settings(workspace, folder).then(|| root(workspace.around(folder))) {
            Some(root) if !root.as_ref().is_ok_and(|root| places(workspace, root.as_ref()).is_empty()) => {
                projects.push((folder.to_owned(), root));
                false
            }
            // Cargo marks its output folder as a cache.
            _ => folder == top || !path.join("CACHEDIR.TAG").exists(),
        }
    })?;
    // A repository also has the settings of other tools. In a plain folder of specs, each file must be one.
    let is_in_specs = |file: &Path| file.iter().any(|name| name == SPECS);
    loose.retain(|file| !has_project || is_in_specs(file) || has_checks(workspace, file) != Some(false));
    let mut all = Vec::from_iter(loose.into_iter().map(|file| Located { origin: file.clone(), file }));
    for (folder, root) in projects {
        let files = project_manifests(workspace.around(&folder), root?.as_ref())?;
        all.extend(files.into_iter().map(|file| Located { file, origin: folder.clone() }));
    }
    all.arrange_by_key(|spec| spec.origin.clone());
    Ok(all)
}

/// Whether a file has a list of checks. `None` if it is not valid TOML.
fn has_checks(workspace: Workspace<'_>, file: &Path) -> Option<bool> {
    let document: toml_edit::DocumentMut = workspace.read(file).ok()?.parse().ok()?;
    Some(document.get("check").is_some_and(|checks| checks.get(0).is_some()))
}

/// A project in a folder below the working directory, if there is one nearby.
pub(super) fn project_below(workspace: Workspace<'_>) -> Option<PathBuf> {
    const DEPTH_MAX: usize = 4;
    let has_specs = |folder: &Path| walk(workspace, &folder.join(SPECS), &mut |_| true).is_ok_and(|it| !it.is_empty());
    let mut found = None;
    let _ = walk(workspace, Path::new(""), &mut |folder| {
        if found.is_none() && (has_settings(workspace, folder) || has_specs(folder)) {
            found = Some(folder.to_owned());
        }
        found.is_none() && folder.iter().count() < DEPTH_MAX && workspace.path(folder).read_dir().is_ok()
    });
    found
}

/// The files named by a target that is not a protocol.
pub(crate) fn target(workspace: Workspace<'_>, target: &str) -> Result<Vec<PathBuf>, Error> {
    Ok(locate(workspace, target)?.into_iter().map(|spec| spec.file).collect())
}

/// Like [`target`], with the way to the project of each file. A `quorate.toml` stands for its folder.
pub(super) fn locate(workspace: Workspace<'_>, target: &str) -> Result<Vec<Located>, Error> {
    let path = Path::new(target);
    let folder =
        path.parent().filter(|folder| path.ends_with(PROJECT) && has_settings(workspace, folder)).unwrap_or(path);
    if workspace.path(folder).is_dir() {
        return specs_below(workspace, folder);
    }
    Ok(files_named(workspace, target)?.into_iter().map(|file| Located { origin: file.clone(), file }).collect())
}

fn files_named(workspace: Workspace<'_>, target: &str) -> Result<Vec<PathBuf>, Error> {
    if workspace.path(target).exists() || shipped().iter().any(|file| file == Path::new(target)) {
        // A pipe is as good as a file.
        Ok(vec![PathBuf::from(target)])
    } else if let Ok(name) = Path::new(target).strip_prefix(INCIDENTS) {
        incidents_named(workspace, name.to_string_lossy().trim_end_matches(".toml"))
    } else if let Some(file) = shipped_spec_of_protocol(workspace, Path::new(target)) {
        Ok(vec![file])
    } else {
        Err(left_out::by_name(target).unwrap_or_else(|| Error::Usage(neither(workspace, target))))
    }
}

/// The built-in spec that `specs/NAME.toml` means if it is in another folder, such as `specs/gallery`.
fn shipped_spec_of_protocol(workspace: Workspace<'_>, target: &Path) -> Option<PathBuf> {
    let name = target.strip_prefix("specs").ok()?.to_str()?.strip_suffix(".toml")?;
    let protocol = workspace.entry(name)?.card().name;
    shipped().into_iter().find(|file| stem(file) == protocol)
}

/// The specs in folders named `incidents`, by name. One of the project replaces a built-in one with the same name.
pub(crate) fn incidents(workspace: Workspace<'_>) -> Result<BTreeMap<String, PathBuf>, Error> {
    let files = shipped().into_iter().chain(all_specs(workspace)?);
    let files = files.filter(|file| file.parent().is_some_and(|folder| folder.ends_with(INCIDENTS)));
    Ok(files.map(|file| (stem(&file), file)).collect())
}

/// One incident, or all if `name` is empty.
fn incidents_named(workspace: Workspace<'_>, name: &str) -> Result<Vec<PathBuf>, Error> {
    let all = incidents(workspace)?;
    if name.is_empty() {
        return Ok(all.into_values().collect());
    }
    let names = all.keys().map(String::as_str);
    named(name, names.clone()).map(|name| vec![all[name].clone()]).ok_or_else(|| {
        let near = nearest(name, names).map(|near| format!("; did you mean `{INCIDENTS}/{near}`?")).unwrap_or_default();
        let unknown = format!("unknown incident `{name}`{near}\n  `quorate incidents` lists all incidents");
        left_out::by_name(name).unwrap_or(Error::Usage(unknown))
    })
}

/// The name of a file without its folder and extension.
pub(crate) fn stem(path: &Path) -> String {
    path.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

fn neither(workspace: Workspace<'_>, target: &str) -> String {
    let word = stem(Path::new(target));
    let incidents = incidents(workspace).unwrap_or_default();
    let mut specs = all_specs(workspace).unwrap_or_default();
    specs.retain(|spec| incidents.get(&stem(spec)) != Some(spec));
    let incident = nearest(&word, incidents.keys().map(String::as_str)).map(|name| format!("`{INCIDENTS}/{name}`"));
    let stems: Vec<String> = specs.iter().map(|path| stem(path)).collect();
    let protocol = nearest(&word, workspace.catalogue.iter().map(|entry| entry.card().name))
        .map(|name| format!("the protocol `{name}`"));
    let file = nearest(&word, stems.iter().map(String::as_str))
        .and_then(|near| stems.iter().position(|stem| stem == near))
        .map(|at| format!("the file `{}`", specs[at].display()));
    let near: Vec<String> = protocol.into_iter().chain(file).chain(incident).collect();
    let near = if near.is_empty() { String::new() } else { format!("\n  did you mean {}?", near.join(" or ")) };
    format!(
        "`{target}` is neither a protocol nor a file{near}\n  `quorate list` lists all protocols, and `quorate new` starts a model of your own"
    )
}

/// Reads all specs, so that every error is reported at once. Incidents come last.
pub(crate) fn read_specs(workspace: Workspace<'_>, files: &[PathBuf]) -> Result<Vec<ParsedSpec>, Error> {
    if let Some(error) = files.iter().find_map(|file| left_out::by_file(&workspace.path(file))) {
        return Err(error);
    }
    let mut specs = Vec::new();
    let mut wrong = Vec::new();
    for path in files {
        let text = text(workspace, path)?;
        match spec::parse(Source::file(path.display().to_string(), text), workspace.catalogue) {
            Ok(spec) => specs.push(spec),
            Err(mistakes) => wrong.push(mistakes),
        }
    }
    specs.arrange_by_key(|spec| spec.incident.is_some());
    if wrong.is_empty() { Ok(specs) } else { Err(Error::Mistakes(wrong)) }
}

/// The checks of these specs, with their [qualified](ParsedSpec::qualified) names.
pub(crate) fn read_all(workspace: Workspace<'_>, files: &[PathBuf]) -> Result<Vec<CheckRequest>, Error> {
    Ok(read_specs(workspace, files)?.into_iter().flat_map(|spec| spec.qualified().checks).collect())
}

/// The specs of the project, or the built-in ones if there is no project. There may be none. Specs of models
/// that are not loaded or compiled are left out.
pub(crate) fn all_specs(workspace: Workspace<'_>) -> Result<Vec<PathBuf>, Error> {
    let is_usable = |spec: &PathBuf| {
        models::are_loaded(workspace, spec)
            && !models::is_for_other_program(workspace, spec)
            && left_out::by_file(&workspace.path(spec)).is_none()
    };
    match project_manifests(workspace, root(workspace)?.as_ref()) {
        Err(Error::NothingSelected(_)) => Ok(Vec::new()),
        files => Ok(files?.into_iter().filter(is_usable).collect()),
    }
}

/// The spec that a fork keeps of its original. `check` runs it only if it is named.
pub(crate) fn original_spec(workspace: Workspace<'_>) -> Option<PathBuf> {
    let file = root(workspace).ok()??.folder.join(ORIGINAL);
    (workspace.path(&file).is_file() && models::are_loaded(workspace, &file)).then_some(file)
}

/// The checks that describe the protocols: those of [`all_specs`], except incidents.
pub(crate) fn checks(workspace: Workspace<'_>) -> Result<Vec<CheckRequest>, Error> {
    checks_in(workspace, &all_specs(workspace)?)
}

/// Those of [`checks`] that are about one protocol, in the project around its file.
pub(crate) fn checks_of(workspace: Workspace<'_>, entry: &dyn Entry) -> Result<Vec<CheckRequest>, Error> {
    let protocol = entry.card().name;
    let workspace = workspace.around_model(entry);
    let mut files = all_specs(workspace)?;
    if are_shipped(&files) {
        // Reading the whole library takes longer than a small check.
        let about = Vec::from_iter(shipped_about(protocol));
        files.retain(|file| about.contains(file));
    }

    let mut checks = checks_in(workspace, &files)?;
    checks.retain(|check| check.instance.protocol == protocol);
    Ok(checks)
}

pub(super) fn checks_in(workspace: Workspace<'_>, files: &[PathBuf]) -> Result<Vec<CheckRequest>, Error> {
    let specs = read_specs(workspace, files)?.into_iter();
    Ok(specs.filter(|spec| spec.incident.is_none()).flat_map(|spec| spec.checks).collect())
}
