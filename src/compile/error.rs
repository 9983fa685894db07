//! Why a user's Rust has not become a program.

use std::io;
use std::path::{Path, PathBuf};

/// How the system words it. The compiler has no code for such an error.
const FULL_DISK: [&str; 2] = ["No space left on device", "quota exceeded"];

/// A build that has failed. Each text follows the path of the crate or the file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BuildError {
    /// The compiler has printed its errors already.
    #[error("the model does not compile{}", .0.iter().map(|first| format!(": {}", first.message)).collect::<String>())]
    Rejected(Option<CompileError>),
    #[error(
        "a model in Rust needs `{tool}`, which does not run: {reason}\n  \
         install Rust {version} or newer from https://rustup.rs, and a C compiler for linking",
        version = env!("CARGO_PKG_RUST_VERSION")
    )]
    NoTool { tool: String, reason: String },
    #[error(
        "a model in Rust needs the sources of quorate, which are no longer in {}\n  \
         clone quorate, and run `cargo install --locked --path models` there; a crate's Cargo.toml must name that folder",
        .0.display()
    )]
    NoSources(PathBuf),
    #[error("cargo cannot build quorate's engine in {}; its errors are above", .0.display())]
    NoEngine(PathBuf),
    #[error("there is no folder for compiled models: set HOME or XDG_CACHE_HOME")]
    NoCache,
    #[error(
        "expected `quorate::protocol!` at the top level, or a `main` that calls `quorate::cli`\n  \
         for a protocol that is declared in another way, add the line `quorate::main!(MyProtocol);`\n  \
         for a plain stateright model, end `main` with `quorate::cli::main(&[&model_entry(\"name\", |()| model.quorate())])`"
    )]
    NoModel,
    #[error(
        "quorate runs a binary only if its main file has `quorate::main!`, or calls `quorate::cli`\n  \
         to run another one, write `cargo run --release --` in the place of `quorate`"
    )]
    NoBinary,
    #[error(
        "its `main` does not pass the command line on to quorate: `list --output json` prints no protocols\n{errors}"
    )]
    NoCommandLine { errors: String },
    #[error(
        "{place} has `-C {option}`, so quorate could miss an overflow, a failed `debug_assert!` or a panic\n  \
         remove that flag for this command"
    )]
    HarmfulFlag { option: String, place: String },
    #[error(
        "`{item}` in {} reads the wall clock with `{call}`, and a check does not let that time pass\n  \
         use a timer, or count the ticks of timed mode in `on_tick`",
        file.display()
    )]
    ReadsClock { file: PathBuf, item: String, call: String },
    #[error("cannot use {}: {error}", path.display())]
    File { path: PathBuf, error: io::Error },
    #[error("the disk that has {} is full; free some space there", .0.display())]
    FullDisk(PathBuf),
    #[error("cannot write a temporary file in {}: {error}\n  set TMPDIR to a folder with free space", folder.display())]
    NoScratch { folder: PathBuf, error: io::Error },
    #[error("the build was interrupted")]
    Interrupted,
}

/// What cargo would read for a crate, and the direct build does not. Each text follows "because".
#[derive(Debug, thiserror::Error)]
pub(super) enum NeedsCargo {
    #[error("{0} is set")]
    Variable(String),
    #[error("{} has `{key}`", file.display())]
    Setting { key: String, file: PathBuf },
    #[error("{} is not valid TOML", .0.display())]
    Invalid(PathBuf),
    #[error("its Cargo.toml has `{0}`")]
    Key(String),
    #[error("quorate's engine lacks the dependency `{0}`, or has another version or other features of it")]
    Dependency(String),
    #[error("its Cargo.lock has stateright {0}, and quorate's engine has another version")]
    Locked(String),
    #[error("it takes quorate from another source than this command, and not from a fixed commit")]
    OtherQuorate,
    #[error("it is in a workspace")]
    Member,
    #[error("it has a build.rs")]
    BuildScript,
    #[error("its program is {}, and not src/main.rs", .0.display())]
    Binary(PathBuf),
}

/// One error of the compiler, for the reports of CI.
#[derive(Debug)]
pub(crate) struct CompileError {
    pub(crate) message: String,
    /// The file, from the folder in which the compiler has run, and the line.
    pub(crate) place: Option<(PathBuf, usize)>,
}

impl BuildError {
    /// Blames the disk of `folder`, if a build that writes there has failed without a mistake in the code.
    pub(super) fn or_full_disk(self, folder: &Path) -> Self {
        match self {
            Self::Rejected(Some(CompileError { place: Some(_), .. })) => self,
            Self::Rejected(ref first) => {
                let says_so = first.as_ref().is_some_and(|first| FULL_DISK.iter().any(|it| first.message.contains(it)));
                let scratch = std::env::temp_dir();
                let full = [folder, &scratch].into_iter().find(|it| is_nearly_full(it)).or(says_so.then_some(folder));
                full.map_or(self, |full| Self::FullDisk(full.to_owned()))
            }
            other => other,
        }
    }

    pub(crate) fn no_scratch(error: io::Error) -> Self {
        Self::NoScratch { folder: std::env::temp_dir(), error }
    }

    /// Adds a path to an error of the file system, in `map_err`.
    pub(super) fn at(path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |error| Self::File { path: path.to_owned(), error }
    }
}

/// Whether a disk lacks the room for one program. A linker that runs out of space may end by a signal, and say nothing.
#[cfg(unix)]
fn is_nearly_full(folder: &Path) -> bool {
    const PROGRAM_BYTES: u64 = 64 << 20;
    rustix::fs::statvfs(folder).is_ok_and(|disk| disk.f_blocks > 0 && disk.f_bavail * disk.f_frsize < PROGRAM_BYTES)
}

#[cfg(not(unix))]
fn is_nearly_full(_: &Path) -> bool {
    false
}
