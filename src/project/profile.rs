//! Merges settings key by key. Flags override the environment, which overrides `quorate.toml`.

use std::collections::BTreeMap;
use std::path::Path;

use toml_edit::{Array, Value};

use super::error::Error;
use super::find::Root;
use super::trust::SAFE_ROOTS;
use crate::spec::{self, PROFILE_KEYS, Profile, ProjectFile, Settings, Source, nearest, suggestion};
use crate::stored::current_profile_key;

/// The prefix of environment variables. The rest of the name is a profile key.
const PREFIX: &str = "QUORATE_";
const PROFILE: &str = "QUORATE_PROFILE";
/// Holds the secret that workers share.
pub(crate) const SECRET: &str = "QUORATE_SECRET";
/// Names the interpreter of Python models.
pub(crate) const PYTHON: &str = "QUORATE_PYTHON";
/// Names the folder in which that interpreter keeps the compiled library.
pub(crate) const PYTHON_CACHE: &str = "QUORATE_PYTHON_CACHE";
/// How long a model in a child process may take for one answer.
pub(crate) const MODEL_TIMEOUT: &str = "QUORATE_MODEL_TIMEOUT";
/// With the value `all`, a search shows everything that a model prints.
pub(crate) const PRINT: &str = "QUORATE_PRINT";
/// Keys whose values are lists: in the environment with commas.
const LISTS: [&str; 6] = ["size", "tag", "skip_tag", "output", "deny", "allow"];
/// Keys whose values are numbers.
const NUMBERS: [&str; 2] = ["threads", "max_states"];

/// Environment variables, by name.
pub(crate) type Variables = BTreeMap<String, String>;

/// An environment variable. An empty one is not set, which is how CI systems clear them.
pub(crate) fn variable<'v>(variables: &'v Variables, name: &str) -> Option<&'v str> {
    variables.get(name).map(|value| value.trim()).filter(|value| !value.is_empty())
}

/// Whether a variable names a profile or sets one of its keys. The others describe the machine, such as its Python.
#[cfg(feature = "commands")]
pub(crate) fn is_setting(name: &str) -> bool {
    let is_key = |key: &str| PROFILE_KEYS.iter().any(|known| known.eq_ignore_ascii_case(key));
    name == PROFILE || name.strip_prefix(PREFIX).is_some_and(is_key)
}

/// The name of the profile: the `chosen` one, or that in the environment.
pub(super) fn name<'n>(chosen: Option<&'n str>, variables: &'n Variables) -> Option<&'n str> {
    chosen.or_else(|| variable(variables, PROFILE))
}

/// The settings in `quorate.toml`. `chosen` names a profile.
pub(super) fn of_project(chosen: Option<&str>, variables: &Variables, root: Option<&Root>) -> Result<Settings, Error> {
    let project = root.map(|root| &root.project);
    let named = name(chosen, variables).map(|name| named(project, name)).transpose()?;
    let default = project.and_then(|project| project.profiles.get("default"));
    let Settings { profile, levels } = named.iter().chain(default).fold(Settings::default(), Settings::or);
    Ok(Settings { profile: at_root(&profile, root), levels })
}

fn named(project: Option<&ProjectFile>, name: &str) -> Result<Settings, Error> {
    let profiles = project.map(|project| &project.profiles);
    if let Some(profile) = profiles.and_then(|profiles| profiles.get(name)) {
        return Ok(profile.clone());
    }
    let known: Vec<&str> = profiles.into_iter().flatten().map(|(name, _)| name.as_str()).collect();
    let near = suggestion(name, known.iter().copied());
    let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
    Err(Error::Usage(format!("no profile `{name}` in quorate.toml{near}\n  profiles: {known}")))
}

/// Paths in `quorate.toml` are relative to its folder.
fn at_root(profile: &Profile, root: Option<&Root>) -> Profile {
    let folder = root.map_or(Path::new(""), |root| &root.folder);
    let from = |file: &str| folder.join(file).display().to_string();
    let output = |output: &String| match output.split_once('=') {
        Some((format, file)) if file != "-" => format!("{format}={}", from(file)),
        Some(_) | None => output.clone(),
    };
    Profile {
        outputs: profile.outputs.as_ref().map(|outputs| outputs.iter().map(output).collect()),
        artifacts: profile.artifacts.as_ref().map(|folder| from(folder)),
        ..profile.clone()
    }
}

/// Parses the environment variables as a profile.
pub(super) fn environment(variables: &Variables) -> Result<Settings, Error> {
    let mut profile = Settings::default();
    let mut wrong = Vec::new();
    for key in PROFILE_KEYS {
        let name = format!("{PREFIX}{}", key.to_uppercase());
        let Some(value) = variable(variables, &name) else { continue };
        let value = match *key {
            key if LISTS.contains(&key) => {
                let members = value.split(',').map(str::trim).filter(|member| !member.is_empty());
                Value::Array(members.collect::<Array>())
            }
            key if NUMBERS.contains(&key) => value.parse::<i64>().map_or_else(|_| Value::from(value), Value::from),
            _ => Value::from(value),
        };
        let source = Source { name, text: format!("{key} = {value}"), from_options: true };
        match spec::parse_profile(source) {
            Ok(read) => profile = profile.or(&read),
            Err(mistakes) => wrong.push(mistakes),
        }
    }
    if wrong.is_empty() { Ok(profile) } else { Err(Error::Mistakes(wrong)) }
}

/// Notes unknown `QUORATE_` variables, which are probably typos.
pub(super) fn note_unknown(variables: &Variables, note: &mut dyn FnMut(&str)) {
    let known: Vec<String> = PROFILE_KEYS.iter().map(|key| format!("{PREFIX}{}", key.to_uppercase())).collect();
    let known = || {
        known.iter().map(String::as_str).chain([
            PROFILE,
            SECRET,
            PYTHON,
            PYTHON_CACHE,
            MODEL_TIMEOUT,
            SAFE_ROOTS,
            PRINT,
        ])
    };
    // The tests of quorate have variables of their own.
    let is_setting = |name: &str| name.strip_prefix(PREFIX).is_some_and(|key| !key.starts_with("TEST_"));
    for name in variables.keys().filter(|name| is_setting(name) && !known().any(|known| known == *name)) {
        let renamed = current_profile_key(&name[PREFIX.len()..].to_lowercase());
        let meant = renamed.map_or_else(|| name.clone(), |key| format!("{PREFIX}{}", key.to_uppercase()));
        let near = nearest(&meant, known()).map(|near| format!(", did you mean {near}?")).unwrap_or_default();
        note(&format!("unknown variable {name}{near}"));
    }
}
