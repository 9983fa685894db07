//! Finds the model files that command lines and specs name.
//!
//! A model is a program. Only these two can name one: the name of a protocol in a trace, a code, a report or a request
//! to the explorer is looked up among the models that are loaded already, and is never taken for a path.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use quorate_core::cluster::Entry;
use quorate_core::renamed::renamed_entry;
use toml_edit::{DocumentMut, Item, TableLike};

use super::workspace::Workspace;
use crate::program::{self, LIBRARY_PREFIX, Launch};
use crate::spec::Programs;
use crate::text::file_kind::{is_python, is_rust};

/// Files with these endings are data, even on a file system on which everything is executable.
const DATA: [&str; 4] = ["toml", "json", "html", "q1"];

/// Whether a file is a spec. Its checks of programs, if it has any, are one model.
pub(crate) fn is_spec(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "toml")
}

/// The name of a model in traces.
pub(crate) fn protocol_name(path: &Path) -> String {
    if is_spec(path) {
        Programs::protocol(path)
    } else {
        path.file_name().unwrap_or_default().to_string_lossy().into_owned()
    }
}

/// Whether a word of a command line is a model: a file in Python or Rust, or the path of an executable.
pub(crate) fn is_model(workspace: Workspace<'_>, word: &str) -> bool {
    let is_data = Path::new(word).extension().is_some_and(|extension| DATA.iter().any(|data| extension == *data));
    let path = workspace.path(word);
    let is_taken = path.is_dir() || workspace.entry(word).is_some();
    !is_taken && (is_python(word) || is_rust(word) || word.contains('/') && !is_data && is_executable(&path))
}

#[cfg(unix)]
fn is_executable(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt;
    path.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
}

#[cfg(not(unix))]
fn is_executable(_: &Path) -> bool {
    false
}

/// The models in a spec: as it spells them, and their paths, which start at its folder. A spec that cannot be read has
/// none, and checking it reports why.
pub(crate) fn in_spec(workspace: Workspace<'_>, spec: &Path) -> Vec<(String, PathBuf)> {
    let document = parsed(workspace, spec);

    let has_programs = checks_of(&document).any(|check| Programs::is_check(|key| check.get(key).is_some()));
    let programs = has_programs.then(|| (Programs::protocol(spec), spec.to_owned()));
    let names = protocols_of(&document).filter(|name| is_python(name) || is_rust(name) || name.contains('/'));
    let all = names.map(|name| (name.to_owned(), spec.with_file_name(name))).chain(programs);
    all.filter(|(name, _)| !program::checked_elsewhere(&spec.to_string_lossy()).contains(name)).collect()
}

/// The distinct values of the key `protocol` in a spec. A spec that cannot be read has none.
pub(crate) fn protocols_in(workspace: Workspace<'_>, spec: &Path) -> Vec<String> {
    let document = parsed(workspace, spec);
    BTreeSet::from_iter(protocols_of(&document)).into_iter().map(str::to_owned).collect()
}

/// The TOML of a spec. It is empty if it cannot be read, and for a pipe, which can be read only once.
fn parsed(workspace: Workspace<'_>, spec: &Path) -> DocumentMut {
    if !is_spec(spec) || !workspace.path(spec).is_file() {
        return DocumentMut::new();
    }
    workspace.read(spec).ok().and_then(|text| text.parse().ok()).unwrap_or_default()
}

fn checks_of(spec: &DocumentMut) -> impl Iterator<Item = &Item> {
    (0..).map_while(|ix: usize| spec.get("check")?.get(ix))
}

/// The protocols of the checks, of their sweeps, and of the whole spec.
fn protocols_of(spec: &DocumentMut) -> impl Iterator<Item = &str> {
    let inner = checks_of(spec).flat_map(|check| [Some(check), check.get("sweep")]).flatten();
    let tables = inner.filter_map(Item::as_table_like).chain([spec.as_table() as &dyn TableLike]);

    let items = tables.filter_map(|table| table.get("protocol")?.as_value());
    let values = items.flat_map(|value| value.as_array().into_iter().flatten().chain([value]));
    values.filter_map(|value| value.as_str())
}

/// Whether the command `quorate` would give a spec of the project to another program than this one, which it has started.
pub(super) fn is_for_other_program(workspace: Workspace<'_>, spec: &Path) -> bool {
    if Launch::received().is_none() {
        return false;
    }

    // A spec names a file in Rust by its path. In the program of `raft.rs`, one that says `raft` is about other code.
    let protocols = protocols_in(workspace, spec);
    let lacks_file = program::target_file().is_some() && !protocols.iter().any(|name| program::is_target_file(name));
    let is_of_other = |name: &String| match workspace.entry(name).or_else(|| renamed_entry(workspace.catalogue, name)) {
        Some(entry) if program::is_loaded_of_library(entry.card().name) => false,
        Some(entry) => !name.starts_with(LIBRARY_PREFIX) && program::name_in_specs(entry) != entry.card().name,
        None => true,
    };
    lacks_file || protocols.iter().any(is_of_other)
}

/// Whether all models of a spec are in the catalogue.
pub(super) fn are_loaded(workspace: Workspace<'_>, spec: &Path) -> bool {
    let is_at =
        |file: &str, path: &Path| workspace.path(file).canonicalize().ok() == workspace.path(path).canonicalize().ok();
    in_spec(workspace, spec).iter().all(|(name, path)| {
        workspace.entry(name).is_some_and(|entry| entry.file().is_none_or(|file| is_at(file, path)))
    })
}

/// The value of the key `protocol` that a new check of `entry` needs in a spec. `None` if that is the spec's default.
pub(crate) fn protocol_key(workspace: Workspace<'_>, spec: Option<&Path>, entry: &dyn Entry) -> Option<String> {
    // A pipe can be read only once.
    let text = spec.filter(|spec| workspace.path(spec).is_file()).and_then(|spec| workspace.read(spec).ok());
    let document = text.and_then(|text| text.parse::<DocumentMut>().ok()).unwrap_or_default();
    let default = document.get("protocol").and_then(|name| workspace.entry(name.as_str()?));
    if default.is_some_and(|default| default.card().name == entry.card().name) {
        return None;
    }
    let spec = spec.unwrap_or(Path::new("specs/new.toml"));
    Some(
        program::model_file(entry)
            .map_or_else(|| program::name_in_specs(entry), |file| seen_from(workspace, spec, file)),
    )
}

/// How a spec names a model. Both paths are relative to the workspace.
pub(crate) fn seen_from(workspace: Workspace<'_>, spec: &Path, model: &str) -> String {
    let parts = |path: &Path| {
        let mut parts = Vec::new();
        for part in workspace.path(path).iter().map(|part| part.to_string_lossy().into_owned()) {
            if part == ".." { drop(parts.pop()) } else { parts.push(part) }
        }
        parts
    };
    let spec = parts(spec);
    let model = parts(model.as_ref());
    let folder = &spec[..spec.len().saturating_sub(1)];
    let shared = folder.iter().zip(&model).take_while(|(one, other)| one == other).count();
    let ups = if shared == folder.len() { "./".to_owned() } else { "../".repeat(folder.len() - shared) };
    ups + &model[shared..].join("/")
}
