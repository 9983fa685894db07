//! The settings of a program besides its protocols: its name, the path of its catalogue, its specs and its subcommands.
//!
//! The program registers them once, when it starts. Every module may read them.

mod defaults;
mod launch;
mod origin;
pub(crate) mod printing;
mod questions;
#[cfg(all(unix, feature = "commands"))]
pub(crate) mod supervision;

use std::ffi::OsStr;
use std::path::Path;
use std::sync::OnceLock;

use quorate_core::cluster::{Entry, Instance, accepted_names, find_entry};
use quorate_core::model::Protocol;
use quorate_core::nearest::named;
use quorate_core::renamed::renamed_entry;
use quorate_core::sort::Arrange;

pub use self::defaults::{AssumedAway, Spared};
pub use self::launch::Linked;
#[cfg(feature = "cli")]
pub(crate) use self::launch::{Exploring, Naming, Supervisor};
pub(crate) use self::launch::{
    Launch, checked_elsewhere, chosen_of_library, file_for_property_names, folder_for_parts, is_loaded_of_library,
    is_target_file, loaded_path, target_file,
};
pub(crate) use self::origin::CodeOrigin;
pub use self::questions::{Chapter, Famous, Question, Story, Topic};
#[cfg(feature = "commands")]
use crate::subcommand::Subcommand;
use crate::text::shell::shell_word;

/// Before the name of a protocol, it asks for the library's, whatever the user's own code is called.
pub(crate) const LIBRARY_PREFIX: &str = "library:";

static PROGRAM: OnceLock<Program> = OnceLock::new();

/// The settings of a program besides its protocols. See [`main_with`](crate::cli::main_with).
#[derive(Clone, Debug, Default)]
pub struct Program {
    catalogue_path: Option<&'static str>,
    specs: Vec<(&'static str, &'static str)>,
    left_out: Vec<LeftOut>,
    first_incidents: &'static [&'static str],
    sources: Option<Sources>,
    chapters: &'static [Chapter],
    famous: &'static [Famous],
    spared: &'static [Spared],
    assumed_away: &'static [AssumedAway],
    linked: Option<Linked>,
    versions: &'static str,
    original: Option<fn() -> Box<dyn Entry>>,
    #[cfg(feature = "commands")]
    subcommands: Vec<Subcommand>,
}

/// Lists files, each with its path from the folder of its crate. Most commands do not need them.
/// The files of the crate with this name, each with its path and its text. `None` if the program does not have them.
type FilesOfCrate = fn(&str) -> Option<Vec<(String, &'static str)>>;

/// The source files of some crates, inside the program.
#[derive(Clone, Debug)]
pub(crate) struct Sources {
    /// The folder in their repository from which the paths start.
    pub(crate) folder: &'static str,
    pub(crate) files_of: FilesOfCrate,
}

/// A built-in spec whose protocol is not in this build.
#[derive(Clone, Copy, Debug)]
pub struct LeftOut {
    /// The name of that protocol.
    pub protocol: &'static str,
    /// Its path from the folder of the specs.
    pub file: &'static str,
    /// Its content.
    pub text: &'static str,
    /// How to get a build that has it.
    pub remedy: &'static str,
}

impl Program {
    /// The path of the catalogue in Rust source, such as `my_crate::CATALOGUE`. Tests that are generated from traces
    /// use it. The default is `crate::CATALOGUE`.
    #[must_use]
    pub fn catalogue_path(self, path: &'static str) -> Self {
        Self { catalogue_path: Some(path), ..self }
    }

    /// Specs inside the program, each with its file name. They are checked if there is no project.
    #[must_use]
    pub fn specs(self, specs: impl IntoIterator<Item = (&'static str, &'static str)>) -> Self {
        let mut specs: Vec<_> = specs.into_iter().collect();
        specs.arrange();
        Self { specs, ..self }
    }

    /// The unchanged protocol of a short fork, which `check --against library` compares with. The changed lines come
    /// from the copy of its source in the crate's folder `original`.
    #[must_use]
    pub fn forked_from<P: Protocol>(self) -> Self {
        // As in `entry`, the entry of a protocol is an empty list of it.
        Self { original: Some(|| Box::<[P; 0]>::default()), ..self }
    }

    /// The specs that only a build with more features can check.
    #[doc(hidden)]
    #[must_use]
    pub fn left_out(self, left_out: Vec<LeftOut>) -> Self {
        Self { left_out, ..self }
    }

    /// Incidents with a short run. New users are shown the first of them that the program has.
    #[doc(hidden)]
    #[must_use]
    pub fn first_incidents(self, first_incidents: &'static [&'static str]) -> Self {
        Self { first_incidents, ..self }
    }

    /// The source files of the crates with the protocols, from which the explorer shows handlers. Without them it looks
    /// for the crate on the disk.
    #[doc(hidden)]
    #[must_use]
    pub fn sources(self, folder: &'static str, files_of: FilesOfCrate) -> Self {
        Self { sources: Some(Sources { folder, files_of }), ..self }
    }

    /// The bugs with which the explorer's start page opens, after those of the questions.
    #[doc(hidden)]
    #[must_use]
    pub fn famous(self, famous: &'static [Famous]) -> Self {
        Self { famous, ..self }
    }

    /// The textbook questions that the built-in specs answer, and the usual names of their protocols.
    #[doc(hidden)]
    #[must_use]
    pub fn questions(self, chapters: &'static [Chapter]) -> Self {
        Self { chapters, ..self }
    }

    /// What the defaults of the built-in protocols leave out.
    #[doc(hidden)]
    #[must_use]
    pub fn defaults(self, spared: &'static [Spared], assumed_away: &'static [AssumedAway]) -> Self {
        Self { spared, assumed_away, ..self }
    }

    /// The libraries that this program was compiled against. With them it compiles the crates and files of users, and
    /// runs commands in those.
    #[doc(hidden)]
    #[must_use]
    pub fn linked(self, linked: Linked) -> Self {
        Self { linked: Some(linked), ..self }
    }

    /// The text of the `Cargo.lock` that this program was built with. New crates and engines start from it.
    #[doc(hidden)]
    #[must_use]
    pub fn versions(self, versions: &'static str) -> Self {
        Self { versions, ..self }
    }

    /// Adds a subcommand. It also appears in the help, the completions and the man pages.
    #[cfg(feature = "commands")]
    #[must_use]
    #[doc(hidden)]
    pub fn subcommand(mut self, subcommand: Subcommand) -> Self {
        self.subcommands.push(subcommand);
        self
    }

    /// Applies the settings to this process. Only the first call has an effect.
    pub(crate) fn register(self) {
        let _ = PROGRAM.set(self);
    }
}

/// The first word of the command line. A test or a library has none of its own.
fn started_as() -> String {
    let word = PROGRAM.get().and_then(|_| std::env::args_os().next()?.into_string().ok());
    word.unwrap_or_else(|| "quorate".to_owned())
}

/// Whether a word needs no quotes, in shells and in Markdown.
fn is_plain(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_./".contains(letter))
}

/// The name of the executable. `quorate` does not know the protocols of another program.
pub(crate) fn file_name() -> String {
    let word = started_as();
    let name = Path::new(&word).file_name().and_then(OsStr::to_str);
    name.filter(|name| is_plain(name)).unwrap_or("quorate").to_owned()
}

/// The program in the commands that reports suggest.
///
/// A relative path stays, because what `cargo run` starts is not on the PATH. An absolute one does not, because
/// reports are also read on other machines.
pub(crate) fn name() -> String {
    let word = started_as();
    let name = if Path::new(&word).is_relative() && is_plain(&word) { word } else { file_name() };
    name + &load_of_program()
}

/// What must follow the word `quorate`, so that it starts this program: nothing, or `--load` with the user's code or
/// with the protocols of the library that the user's code hides.
pub(crate) fn load_of_program() -> String {
    let of_library = chosen_of_library().iter().map(|name| format!("{LIBRARY_PREFIX}{name}"));
    let words = loaded_path().map(str::to_owned).into_iter().chain(of_library);
    words.map(|word| format!(" --load {}", shell_word(&word))).collect()
}

/// The shell word that starts this program again, on this machine and in this folder.
pub(crate) fn command_here() -> String {
    shell_word(&started_as())
}

/// The shell word that starts this program again on this machine, also after a `cd`.
pub(crate) fn command_anywhere() -> String {
    let word = started_as();
    match std::path::absolute(&word) {
        Ok(path) if word.contains(std::path::is_separator) => shell_word(&path.to_string_lossy()),
        _ => shell_word(&word),
    }
}

/// The file by which commands and specs name a protocol, in any language.
pub(crate) fn model_file(entry: &dyn Entry) -> Option<&'static str> {
    entry.file().or_else(target_file)
}

/// Where the code of a protocol comes from. `None` in a test or a library, which has the code itself.
pub(crate) fn origin(entry: &dyn Entry) -> Option<CodeOrigin> {
    PROGRAM.get()?;
    let of_launch = || Launch::received()?.origin.clone();
    let of_file = entry.file().map(|path| CodeOrigin::File { path: path.to_owned() });
    let of_program = || if has_own_rust() { CodeOrigin::Program { name: file_name() } } else { CodeOrigin::Library };
    Some(of_file.or_else(of_launch).unwrap_or_else(of_program))
}

/// Whether this is the program of a user, with protocols in Rust that are not the library's.
pub(crate) fn has_own_rust() -> bool {
    PROGRAM.get().is_some_and(|program| program.linked.is_none())
}

/// The word for a protocol on a command line: its name, or the path of its file.
pub(crate) fn target(entry: &dyn Entry) -> &'static str {
    model_file(entry).unwrap_or(entry.card().name)
}

/// The value of the key `protocol` for a compiled protocol.
pub(crate) fn name_in_specs(entry: &dyn Entry) -> String {
    let name = entry.card().name;
    if chosen_of_library().iter().any(|it| it == name) { format!("{LIBRARY_PREFIX}{name}") } else { name.to_owned() }
}

/// What a command for a trace must add so that it finds the protocol: nothing, or `--load` with its file.
pub(crate) fn load_option(catalogue: &[&dyn Entry], protocol: &str) -> String {
    let file = find_entry(catalogue, protocol).and_then(model_file);
    file.map(|file| format!(" --load {}", shell_word(file))).unwrap_or_default()
}

/// See [`Program::first_incidents`].
pub(crate) fn first_incidents() -> &'static [&'static str] {
    PROGRAM.get().map_or(&[], |program| program.first_incidents)
}

/// The path of the catalogue in Rust source.
pub(crate) fn catalogue_path() -> &'static str {
    PROGRAM.get().and_then(|program| program.catalogue_path).unwrap_or("crate::CATALOGUE")
}

/// The subcommands that the program has added.
#[cfg(feature = "commands")]
pub(crate) fn subcommands() -> &'static [Subcommand] {
    PROGRAM.get().map_or(&[], |program| &program.subcommands)
}

/// See [`Program::forked_from`].
pub(crate) fn original() -> Option<Box<dyn Entry>> {
    PROGRAM.get()?.original.map(|entry| entry())
}

/// See [`Program::linked`].
pub(crate) fn linked() -> Option<Linked> {
    PROGRAM.get()?.linked
}

/// See [`Program::versions`].
pub(crate) fn versions() -> Option<&'static str> {
    Some(PROGRAM.get()?.versions).filter(|text| !text.is_empty())
}

/// The sources inside the program.
pub(crate) fn sources() -> Option<&'static Sources> {
    PROGRAM.get()?.sources.as_ref()
}

/// See [`Program::famous`].
pub(crate) fn famous() -> &'static [Famous] {
    PROGRAM.get().map_or(&[], |program| program.famous)
}

/// See [`Program::questions`].
pub(crate) fn chapters() -> &'static [Chapter] {
    PROGRAM.get().map_or(&[], |program| program.chapters)
}

fn topics() -> impl Iterator<Item = &'static Topic> {
    chapters().iter().flat_map(|chapter| chapter.topics)
}

/// The phrases by which people search for a protocol of its kind.
pub(crate) fn keywords(protocol: &str) -> &'static str {
    let mut chapters = chapters().iter();
    chapters.find(|it| it.topics.iter().any(|topic| topic.protocol == protocol)).map_or("", |chapter| chapter.keywords)
}

/// The questions and usual names of a protocol.
pub(crate) fn topic(protocol: &str) -> Option<&'static Topic> {
    topics().find(|topic| topic.protocol == protocol)
}

/// The roles of an instance that crash only if a command line names them.
pub(crate) fn spared_roles(instance: &Instance) -> Vec<&'static str> {
    let all = PROGRAM.get().map_or(&[][..], |program| program.spared);
    all.iter().filter(|spared| spared.applies_to(instance)).map(|spared| spared.role).collect()
}

/// The spared roles of an instance whose crash its protocol does not model with any parameters.
pub(crate) fn roles_without_recovery(instance: &Instance) -> Vec<&'static str> {
    let all = PROGRAM.get().map_or(&[][..], |program| program.spared);
    all.iter().filter(|it| it.applies_to(instance) && it.unless_set.is_none()).map(|it| it.role).collect()
}

/// What fails without an assumption of a built-in protocol.
pub(crate) fn assumed_away(protocol: &str, premise: &str) -> Option<&'static AssumedAway> {
    PROGRAM.get()?.assumed_away.iter().find(|known| (known.protocol, known.premise) == (protocol, premise))
}

/// The name of the protocol that textbooks call `name`.
pub(crate) fn usually_called(name: &str) -> Option<&'static str> {
    topics().find(|topic| named(name, topic.names.iter().copied()).is_some()).map(|topic| topic.protocol)
}

/// The protocol that a user means: by its file, its name, an alias, or else a usual name.
pub(crate) fn protocol_named<'c>(catalogue: &[&'c dyn Entry], name: &str) -> Option<&'c dyn Entry> {
    if is_target_file(name) {
        return catalogue.iter().copied().find(|entry| entry.file().is_none());
    }
    let name = without_library_prefix(name);
    find_entry(catalogue, named(name, accepted_names(catalogue)).or_else(|| usually_called(name))?)
}

/// Like [`protocol_named`], for a spec, which may also have a former name of a protocol of the library.
pub(crate) fn protocol_in_spec<'c>(catalogue: &[&'c dyn Entry], name: &str) -> Option<&'c dyn Entry> {
    protocol_named(catalogue, name).or_else(|| renamed_entry(catalogue, without_library_prefix(name)))
}

/// Only the program with the library knows the prefix.
fn without_library_prefix(name: &str) -> &str {
    name.strip_prefix(LIBRARY_PREFIX).filter(|_| linked().is_some()).unwrap_or(name)
}

/// The specs inside the program, by file name.
pub(crate) fn specs() -> &'static [(&'static str, &'static str)] {
    PROGRAM.get().map_or(&[], |program| &program.specs)
}

/// See [`Program::left_out`].
pub(crate) fn left_out() -> &'static [LeftOut] {
    PROGRAM.get().map_or(&[], |program| &program.left_out)
}
