//! Finds the base of each protocol for `check --against`.
//!
//! A base that does not exist is an error, and so is a program that does not answer. One that lacks a model, or whose
//! model does not load, is not: the change may add that model or repair it. Its checks are then not compared.

mod git;
mod serve;
#[cfg(feature = "cli")]
mod source;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use quorate_core::cluster::Entry;

pub(super) use self::git::Checkout;
pub(super) use self::serve::serve;
#[cfg(feature = "cli")]
pub(super) use self::source::source;
#[cfg(not(feature = "cli"))]
pub(super) use super::absent::source::source;
use super::{Error, Session};
use crate::program::{self, Launch};
use crate::project::CheckPlan;
use crate::project::files::{relative, sources_below};
use crate::run::against::{Base, Edits, Program, Version};
use crate::run::source::hunks::{former, hunks, old_text};
use crate::run::source::{ModelSource, Texts};
use crate::text::file_kind::is_python;
use crate::text::visible::visible;

/// What a word of `--against` names. Paths are absolute.
enum Named {
    Revision,
    Model(PathBuf),
    Program(PathBuf),
    /// The library, and the name of the protocol there.
    Library(Option<String>),
}

/// The bases of a run. Their temporary folders are removed when this is dropped.
pub(super) struct Bases {
    /// By protocol: its base, or why it has none.
    pub(super) by_protocol: BTreeMap<String, Result<Base, String>>,
    /// By the folder of the working tree that each is for.
    checkouts: BTreeMap<PathBuf, Checkout>,
    programs: Vec<Rc<Program>>,
}

fn named(session: &Session<'_>, word: &str, entries: &[&dyn Entry]) -> Named {
    let path = session.folder.join(word);
    let is_model = |entry: &&dyn Entry| entry.file().is_some() && path.file_name() == Some(entry.card().name.as_ref());
    match word.strip_prefix("library") {
        Some("") => Named::Library(None),
        Some(name) if name.starts_with(':') => Named::Library(Some(name[1..].to_owned())),
        _ if !path.is_file() => Named::Revision,
        _ if is_python(word) || entries.iter().any(is_model) => Named::Model(path),
        _ => Named::Program(path),
    }
}

/// Whether a word of `--against` is taken for a revision of git.
#[cfg(feature = "cli")]
pub(super) fn is_revision(session: &Session<'_>, word: &str) -> bool {
    matches!(named(session, word, &[]), Named::Revision)
}

impl Bases {
    /// A text that is different for other programs or other edits.
    pub(super) fn identity(&self) -> String {
        self.by_protocol.values().flatten().map(Base::identity).collect()
    }

    /// The base of a protocol, if that is a model.
    pub(super) fn model(&self, protocol: &str) -> Option<&dyn Entry> {
        self.by_protocol.get(protocol)?.as_ref().ok()?.model()
    }

    /// `None` without words.
    pub(super) fn find(session: &Session<'_>, words: &[String], plan: &CheckPlan<'_>) -> Result<Option<Self>, Error> {
        // An earlier version of a program would need its own dependencies and migrations.
        let checks = plan.checks.iter().filter(|check| check.programs.is_none());
        let protocols: BTreeMap<_, _> = checks.map(|it| (&it.instance.protocol, plan.entry(it))).collect();
        let entries: Vec<&dyn Entry> = protocols.values().copied().collect();
        let mut all: Vec<(&str, Named)> =
            words.iter().map(|word| (word.as_str(), named(session, word, &entries))).collect();
        all.sort_by_key(|(_, named)| matches!(named, Named::Revision));
        let invalid = |word: &str, reason: String| Error::Usage(format!("--against {}: {reason}", visible(word)));
        let (first, revision) = match &all[..] {
            [] => return Ok(None),
            [first @ (word, Named::Revision)] | [first @ (_, Named::Program(_)), (word, Named::Revision)] => {
                (first, Some(*word))
            }
            [first] => (first, None),
            _ => {
                return Err(Error::Usage("--against: name one base, or an executable and its git revision".to_owned()));
            }
        };
        let mut bases = Self { by_protocol: BTreeMap::new(), checkouts: BTreeMap::new(), programs: Vec::new() };
        let start = |file: &Path| Program::new(file, session.runner().interrupt()).map(Rc::new);
        match first {
            (word, Named::Program(file)) => {
                bases.programs.push(start(file).map_err(|error| invalid(word, error.to_string()))?);
            }
            (word, Named::Model(_)) if entries.iter().filter(|entry| entry.file().is_some()).count() != 1 => {
                return Err(invalid(
                    word,
                    "a model can be the base of one model in a file; select its checks".to_owned(),
                ));
            }
            _ => {}
        }
        let this_program = || std::env::current_exe().and_then(std::fs::read).ok();
        let is_other_program = matches!(&first.1, Named::Program(file) if std::fs::read(file).ok() != this_program());
        for (protocol, entry) in protocols {
            let own = entry.file().map(|file| absolute(&session.folder.join(file)));
            let folder = own.as_deref().and_then(Path::parent).map_or_else(|| crate_folder(session), Path::to_owned);
            if let Some(revision) = revision.filter(|_| !bases.checkouts.contains_key(&folder)) {
                let checkout =
                    Checkout::new(&folder, revision).map_err(|error| invalid(revision, error.to_string()))?;
                bases.checkouts.insert(folder.clone(), checkout);
            }
            let copy = |path: &Path| bases.checkouts.get(&folder)?.path(path);
            let base = match (&first.1, &own) {
                (Named::Model(old), Some(_)) => of_model(session, entry, old, None),
                (Named::Library(name), None) if program::original().is_some() => {
                    of_original(session, name.as_ref().unwrap_or(protocol))
                }
                (Named::Library(name), _) => {
                    let (library, base) =
                        of_library(session, entry, name.as_deref()).map_err(|it| invalid(first.0, it))?;
                    bases.programs.push(library);
                    base
                }
                (_, Some(own)) if revision.is_some() => {
                    match bases.checkouts.get(&folder).and_then(|it| former_model(it, own)) {
                        Some(old) => of_model(session, entry, &old, bases.checkouts.get(&folder)),
                        None => Err(format!("the base has no {}", program::target(entry))),
                    }
                }
                (Named::Program(_), _) => {
                    let edits = match copy(&folder) {
                        Some(old) => rust_edits(session, &old, &folder),
                        None => Edits { are_hidden: own.is_none() && is_other_program, ..Edits::default() },
                    };
                    let version =
                        Version::Program(Rc::clone(&bases.programs[0]), own.map(|it| it.display().to_string()));
                    Ok(Base { version, edits })
                }
                (Named::Revision | Named::Model(_), _) => Err(format!(
                    "{protocol} is compiled into this program; build the base, and add `--against EXECUTABLE`"
                )),
            };
            bases.by_protocol.insert(protocol.clone(), base);
        }
        for check in plan.checks.iter().filter(|check| check.programs.is_some()) {
            let reason = "earlier versions of programs are not run".to_owned();
            bases.by_protocol.insert(check.instance.protocol.clone(), Err(reason));
        }
        Ok(Some(bases))
    }
}

/// The path without links in its folder. The file itself may be one, and is compared where the link is.
fn absolute(file: &Path) -> PathBuf {
    let folder = file.parent().and_then(|folder| folder.canonicalize().ok());
    folder.zip(file.file_name()).map_or_else(|| file.to_owned(), |(folder, name)| folder.join(name))
}

/// A model's file in a revision: at the same path, or else the one that it was renamed from.
fn former_model(checkout: &Checkout, own: &Path) -> Option<PathBuf> {
    if let Some(same) = checkout.path(own).filter(|old| old.is_file()) {
        return Some(same);
    }
    let root = checkout.path(checkout.top())?;
    let old = sources(&root, own.extension()?.to_str()?);
    let gone = old.iter().filter(|(name, _)| !checkout.top().join(name).exists());
    Some(root.join(former(&std::fs::read_to_string(own).ok()?, gone)?))
}

/// The folder of this program's sources, if `quorate` has started it. Otherwise the nearest folder with a manifest of
/// Cargo, or else the working directory.
fn crate_folder(session: &Session<'_>) -> PathBuf {
    if let Some(folder) = Launch::received().and_then(|launch| launch.folder.clone()) {
        return folder;
    }
    let here = session.folder.canonicalize().unwrap_or_else(|_| session.folder.clone());
    here.ancestors().find(|folder| folder.join("Cargo.toml").is_file()).unwrap_or(&here).to_owned()
}

/// The base of a model in a file.
fn of_model(session: &Session<'_>, entry: &dyn Entry, old: &Path, checkout: Option<&Checkout>) -> Result<Base, String> {
    let file = Path::new(program::target(entry));
    let name = entry.card().name;
    let unloaded = |error| format!("{} does not load in the base: {error}", file.display());
    let base = source(session, old, None).map_err(unloaded)?;
    let own = source(session, &session.folder.join(file), None)?;
    if let Some(edited) = base.data_files().iter().find(|file| checkout.is_some_and(|it| it.has_other(file))) {
        return Err(format!("the base would read the edited {}; put it beside the model", edited.display()));
    }
    let mut texts = base.texts();
    let version = Version::Model(base.entry_with(&texts).map_err(unloaded)?);
    let main = old.file_name().and_then(|old| texts.remove(old.to_str()?));
    texts.extend(main.map(|text| (name.to_owned(), text)));
    let folder = file.parent().unwrap_or(Path::new("")).to_owned();
    let are_hidden = data(&*base) != data(&*own);
    let edits = if own.texts().is_empty() {
        // A model in another language may not report its files.
        let text = |path: &Path| Texts::from_iter(std::fs::read_to_string(path).map(|text| (name.to_owned(), text)));
        let new = text(&session.folder.join(file));
        Edits { folder, hunks: hunks(&text(old), &new), texts: new, are_hidden, ..Edits::default() }
    } else {
        // With other parameters the model may read other files, so its whole folder must be the same too.
        let are_ruled_out = !are_hidden && texts == own.texts() && checkout.is_some_and(Checkout::has_same_folder);
        let new = own.texts();
        Edits { folder, hunks: hunks(&texts, &new), texts: new, source: Some(own), are_hidden, are_ruled_out }
    };
    Ok(Base { version, edits })
}

/// The names and contents of the data files of a model. The two versions have them in different folders.
fn data(model: &dyn ModelSource) -> BTreeSet<(Option<OsString>, Option<Vec<u8>>)> {
    model.data_files().iter().map(|file| (file.file_name().map(Into::into), std::fs::read(file).ok())).collect()
}

/// The base of a short fork. The library has only its text, so the fork has compiled it.
fn of_original(session: &Session<'_>, name: &str) -> Result<Base, String> {
    let original = program::original().filter(|original| original.card().name == name);
    let original = original.ok_or_else(|| format!("this program was not forked from {}", visible(name)))?;
    let folder = crate_folder(session);
    Ok(Base { version: Version::Model(original), edits: rust_edits(session, &folder.join("original"), &folder) })
}

/// Forks the protocol again: a model in Python is then the base, and the sources of a crate give the changed lines.
fn of_library(
    session: &Session<'_>,
    entry: &dyn Entry,
    name: Option<&str>,
) -> Result<(Rc<Program>, Result<Base, String>), String> {
    let own = entry.card().name;
    let name = name.map_or_else(|| own.trim_end_matches(".py").replace('_', "-"), str::to_owned);
    if !name.starts_with(|it: char| it.is_ascii_alphanumeric()) || entry.file().is_none() && name != own {
        return Err(format!("expected the name of a protocol; a fork in Rust must keep it, and this one has `{own}`"));
    }
    let has_library = program::subcommands().iter().any(|added| (added.describe)().get_name() == "fork");
    let launcher = Launch::received().map(|launch| launch.command.clone());
    let file = std::env::current_exe().ok().filter(|_| has_library).or(launcher).unwrap_or_else(|| "quorate".into());
    let interrupt = session.runner().interrupt();
    let library = Program::new(&file, interrupt)
        .map_err(|error| format!("the library is in `quorate`, from the PATH: {error}"))?;
    let library = Rc::new(library);
    let is_python = entry.file().is_some();
    // The copy is never built, so it needs no source of quorate, which may be gone.
    let words = ["fork", &name, "original", "--quorate=file:///unused"];
    let args: Vec<&str> = words.into_iter().chain(is_python.then_some("--python")).collect();
    // A repository around the temporary folder must not get the workflow of the copy.
    std::fs::create_dir_all(library.folder().join(".git")).map_err(|error| error.to_string())?;
    // If the library lacks the protocol, there are no files. For a fork in Rust, each check then says so.
    library.command().args(&args).status().map_err(|error| format!("cannot start {}: {error}", file.display()))?;
    let original = library.folder().join("original");
    let base = if is_python {
        let model = sources(&original, "py").into_keys().next();
        let model = model.ok_or_else(|| {
            format!("the library cannot fork `{}` in Python; name the protocol with `library:NAME`", visible(&name))
        })?;
        of_model(session, entry, &original.join(model), None)
    } else {
        // That file only starts the program. It names its crate, so it would differ from the user's in every fork.
        let _ = std::fs::remove_file(original.join("src/main.rs"));
        let edits = rust_edits(session, &original, &crate_folder(session));
        Ok(Base { version: Version::Program(Rc::clone(&library), None), edits })
    };
    Ok((library, base))
}

/// The texts of the files with an extension in a folder and below it.
fn sources(root: &Path, extension: &str) -> Texts {
    let texts = sources_below(root, extension).into_iter().filter_map(|file| {
        let name = file.strip_prefix(root).ok()?.to_str()?.to_owned();
        Some((name, std::fs::read_to_string(&file).ok()?))
    });
    texts.collect()
}

/// The changes in the Rust files that both folders have, under any name.
fn rust_edits(session: &Session<'_>, old: &Path, own: &Path) -> Edits {
    let old = sources(old, "rs");
    let all = sources(own, "rs");
    let new: Texts = all.clone().into_iter().filter(|(name, _)| old_text(name, &old, &all).is_some()).collect();
    let folder = relative(own, &session.folder);
    Edits { folder, hunks: hunks(&old, &new), texts: new, ..Edits::default() }
}
