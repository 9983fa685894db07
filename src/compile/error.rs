//! Why a user's Rust has not become a program.

use std::io;
use std::path::{Path, PathBuf};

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
         for a protocol that is declared in another way, add the line `quorate::main!(MyProtocol);`"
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
    #[error("cannot use {}: {error}", path.display())]
    File { path: PathBuf, error: io::Error },
    #[error("the build was interrupted")]
    Interrupted,
}

/// One error of the compiler, for the reports of CI.
#[derive(Debug)]
pub(crate) struct CompileError {
    pub(crate) message: String,
    /// The file, from the folder in which the compiler has run, and the line.
    pub(crate) place: Option<(PathBuf, usize)>,
}

impl BuildError {
    /// Adds a path to an error of the file system, in `map_err`.
    pub(super) fn at(path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |error| Self::File { path: path.to_owned(), error }
    }
}
