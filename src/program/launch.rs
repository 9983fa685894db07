//! What a user's program knows about the command `quorate`, which has compiled and started it.
//!
//! `quorate check lock.rs` runs a program whose only protocol is called `lock`. That program must take the word `lock.rs`
//! for this protocol, and print it in the commands that it suggests: `quorate check lock` would not find it again.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use serde::{Deserialize, Serialize};

use super::origin::CodeOrigin;

/// The libraries that a program was compiled against, from `linked_crates!`.
#[derive(Clone, Copy, Debug)]
pub struct Linked {
    /// Each direct dependency, with the path of its `.rlib`.
    pub libraries: &'static [(&'static str, &'static str)],
    /// The folders with their own dependencies.
    pub folders: &'static [&'static str],
}

/// The message from the command to the program that it starts.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Launch {
    /// The executable that the message is for. Its children inherit the variable, and some of them are other programs.
    pub(crate) program: PathBuf,
    /// The executable of the command, which has the protocol library.
    pub(crate) command: PathBuf,
    /// The folder of the user's crate or file. `None` if the command has started itself.
    pub(crate) folder: Option<PathBuf>,
    /// The user's file if it has no crate, and then its modules.
    pub(crate) files: Vec<PathBuf>,
    pub(crate) naming: Naming,
    /// The protocols of the library that the user has asked for, although the user's own code has their names.
    #[serde(default)]
    pub(crate) of_library: Vec<String>,
    /// Those among them for which `--load` asks. Their bare names then mean the library in specs too.
    #[serde(default)]
    pub(crate) loaded_of_library: Vec<String>,
    /// If the command has several programs: where this one says what `--property` has selected.
    #[serde(default)]
    pub(crate) property_names: Option<PathBuf>,
    /// If the command has several programs: the folder in which this one leaves its parts of the reports.
    #[serde(default)]
    pub(crate) parts: Option<PathBuf>,
    /// For each spec that needs several programs, as the command line names it: the protocols that this one must skip.
    #[serde(default)]
    pub(crate) elsewhere: BTreeMap<String, Vec<String>>,
    /// The user's crate or file, for reports.
    #[serde(default)]
    pub(crate) origin: Option<CodeOrigin>,
    /// The arguments of the command, as the user has written them.
    #[serde(default)]
    pub(crate) typed: Vec<String>,
    #[serde(default)]
    pub(crate) supervisor: Option<Supervisor>,
    /// The words after `--against`, as the user has written them. The program gets the executable of its base instead.
    #[serde(default)]
    pub(crate) named_bases: Vec<String>,
    #[serde(default)]
    pub(crate) exploring: Option<Exploring>,
}

/// How the successive programs of one `explore` serve the same page.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Exploring {
    pub(crate) port: u16,
    pub(crate) token: String,
    /// Whether an earlier program has printed the address.
    pub(crate) is_successor: bool,
    /// The command creates this file when a source has changed. The program then ends.
    pub(crate) superseded_mark: PathBuf,
}

/// The process of the command, which waits for the program.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Supervisor {
    pub(crate) process_id: u32,
    /// Where the program leaves its notes.
    pub(crate) folder: PathBuf,
}

/// How a command line reaches the user's code from the working directory.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) enum Naming {
    /// It needs no word for that, because the working directory is in the crate.
    #[default]
    Implicit,
    /// By `--load` with this path.
    Loaded(String),
    /// By the path of a file, in the place of its only protocol.
    Target {
        path: String,
        /// The ways in which the command line and the specs write that path.
        spellings: Vec<String>,
    },
}

impl Launch {
    /// The variable with the message, as JSON. Earlier releases warn about unknown names that begin with `QUORATE_`.
    pub(crate) const VARIABLE: &str = "LAUNCHED_BY_QUORATE";

    /// The name under which a single file is compiled. The name of the file itself need not be an identifier.
    pub(crate) const CRATE_OF_FILE: &str = "model";

    /// The message to this program. `None` if it was started in another way.
    pub(crate) fn received() -> Option<&'static Self> {
        static RECEIVED: OnceLock<Option<Launch>> = OnceLock::new();
        RECEIVED.get_or_init(Self::read).as_ref()
    }

    /// The message with which the command starts itself.
    #[cfg(feature = "cli")]
    pub(crate) fn of_this_program() -> std::io::Result<Self> {
        let program = std::env::current_exe()?;
        Ok(Self { command: program.clone(), program, ..Self::default() })
    }

    /// Marks a child of this program, such as a worker, so that it has the same protocols in any folder.
    #[cfg(feature = "cli")]
    pub(crate) fn keep_in_this_program(command: &mut std::process::Command) -> std::io::Result<()> {
        if Self::received().is_none() {
            command.env(Self::VARIABLE, serde_json::to_string(&Self::of_this_program()?)?);
        }
        Ok(())
    }

    fn read() -> Option<Self> {
        let launch: Self = serde_json::from_str(&std::env::var(Self::VARIABLE).ok()?).ok()?;
        let this_program = std::env::current_exe().ok()?.canonicalize().ok()?;
        (launch.program.canonicalize().ok()? == this_program).then_some(launch)
    }
}

/// The path that each command must give to `--load`, to reach this program.
pub(crate) fn loaded_path() -> Option<&'static str> {
    match &Launch::received()?.naming {
        Naming::Loaded(path) => Some(path),
        Naming::Implicit | Naming::Target { .. } => None,
    }
}

/// The protocols of the library that each command must ask for, because their bare names mean the user's own code.
pub(crate) fn chosen_of_library() -> &'static [String] {
    Launch::received().map_or(&[], |launch| &launch.of_library)
}

/// Whether `--load` has asked for this protocol of the library.
pub(crate) fn is_loaded_of_library(name: &str) -> bool {
    Launch::received().is_some_and(|launch| launch.loaded_of_library.iter().any(|it| it == name))
}

/// See [`Launch::property_names`].
pub(crate) fn file_for_property_names() -> Option<&'static Path> {
    Launch::received()?.property_names.as_deref()
}

/// See [`Launch::parts`].
pub(crate) fn folder_for_parts() -> Option<&'static Path> {
    Launch::received()?.parts.as_deref()
}

/// The protocols of a spec whose checks another program runs.
pub(crate) fn checked_elsewhere(spec: &str) -> &'static [String] {
    Launch::received().and_then(|launch| launch.elsewhere.get(spec)).map_or(&[], Vec::as_slice)
}

/// The file in Rust that stands for the only compiled protocol of this program.
pub(crate) fn target_file() -> Option<&'static str> {
    match &Launch::received()?.naming {
        Naming::Target { path, .. } => Some(path),
        Naming::Implicit | Naming::Loaded(_) => None,
    }
}

/// Whether a word of the command line or of a spec names the [`target_file`].
pub(crate) fn is_target_file(word: &str) -> bool {
    Launch::received().is_some_and(|launch| match &launch.naming {
        Naming::Target { path, spellings } => path == word || spellings.iter().any(|spelling| spelling == word),
        Naming::Implicit | Naming::Loaded(_) => false,
    })
}
