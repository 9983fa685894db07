//! Subcommands that a program adds to the command line.

use std::io::{self, Write};
use std::path::Path;
use std::sync::atomic::AtomicBool;

use quorate_core::exit::Exit;

/// A subcommand of your own. Add it with [`Program::subcommand`](crate::cli::Program::subcommand).
#[derive(Clone, Copy, Debug)]
pub struct Subcommand {
    pub(crate) describe: fn() -> clap::Command,
    pub(crate) run: fn(&mut Invocation<'_>) -> io::Result<Exit>,
}

impl Subcommand {
    /// `describe` returns the name, the help and the arguments. If `run` returns an error, the program prints it and
    /// exits with [`Exit::Usage`].
    pub const fn new(describe: fn() -> clap::Command, run: fn(&mut Invocation<'_>) -> io::Result<Exit>) -> Self {
        Self { describe, run }
    }
}

/// The arguments and the environment of a [`Subcommand`].
#[non_exhaustive]
pub struct Invocation<'a> {
    /// The parsed arguments of the subcommand.
    pub args: &'a clap::ArgMatches,
    /// The stream for results.
    pub out: &'a mut dyn Write,
    /// The stream for progress and warnings.
    pub err: &'a mut dyn Write,
    /// The folder that relative paths start from.
    pub folder: &'a Path,
    /// Set by Ctrl-C and SIGTERM. A subcommand that takes long must poll it.
    pub interrupted: &'a AtomicBool,
    /// Reads a text file in UTF-8 or UTF-16, as the built-in commands do. An error names the file.
    pub read: &'a dyn Fn(&Path) -> io::Result<String>,
}
