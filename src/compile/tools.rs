//! Runs the compiler and cargo, and passes their messages on.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use serde::Deserialize;

use super::error::{BuildError, CompileError};
use crate::program::Linked;
use crate::project::profile::{Variables, variable};
use crate::text::style::{DOUBTFUL, paint};

/// How soon a wait notices an interruption.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// What a build needs from the command that asks for it.
pub(crate) struct Tools<'a> {
    /// The libraries of the installation.
    pub(crate) linked: Linked,
    pub(crate) variables: &'a Variables,
    pub(crate) interrupted: &'a AtomicBool,
    /// Receives progress, warnings and errors.
    pub(crate) log: &'a mut dyn Write,
}

/// A line of JSON from the compiler or from cargo.
#[derive(Deserialize)]
#[serde(untagged)]
enum Message {
    OfCompiler(Diagnostic),
    PassedOnByCargo { message: Diagnostic },
    Artifact(Artifact),
    Other {},
}

#[derive(Deserialize)]
struct Diagnostic {
    message: String,
    level: String,
    spans: Vec<Span>,
    /// The text that the compiler would print on a terminal.
    rendered: String,
}

#[derive(Deserialize)]
struct Span {
    file_name: PathBuf,
    line_start: usize,
    is_primary: bool,
}

/// A library or a binary that cargo has built, or has found to be current.
#[derive(Deserialize)]
pub(super) struct Artifact {
    pub(super) target: Target,
    pub(super) filenames: Vec<PathBuf>,
    pub(super) executable: Option<PathBuf>,
    #[serde(default)]
    pub(super) package_id: String,
    #[serde(default)]
    pub(super) manifest_path: PathBuf,
    /// Whether cargo has reused it.
    #[serde(default)]
    pub(super) fresh: bool,
}

#[derive(Deserialize)]
pub(super) struct Target {
    pub(super) name: String,
}

impl Diagnostic {
    fn into_error(self) -> Option<CompileError> {
        let place = self.spans.into_iter().find(|span| span.is_primary).map(|span| (span.file_name, span.line_start));
        (self.level == "error").then_some(CompileError { message: self.message, place })
    }
}

impl Tools<'_> {
    pub(super) fn variable(&self, name: &str) -> Option<&str> {
        variable(self.variables, name)
    }

    pub(super) fn is_interrupted(&self) -> bool {
        self.interrupted.load(Ordering::Relaxed)
    }

    pub(super) fn note(&mut self, note: &str) {
        let _ = writeln!(self.log, "{}: {note}", paint(DOUBTFUL, "note"));
    }

    /// The compiler for the code in `folder`. Rustup chooses the toolchain by the working directory.
    pub(super) fn rustc(&self, folder: &Path) -> Command {
        command_in(folder, self.variable("RUSTC").unwrap_or("rustc"))
    }

    /// Cargo with the toolchain and the configuration of `folder`.
    pub(super) fn cargo(&self, folder: &Path) -> Command {
        command_in(folder, self.variable("CARGO").unwrap_or("cargo"))
    }

    /// The command that builds a package in the profile `release`.
    pub(super) fn cargo_build(&self, folder: &Path) -> Command {
        let mut cargo = self.cargo(folder);
        cargo.args(["build", "--release", "--message-format=json-diagnostic-rendered-ansi"]);
        cargo
    }

    /// The version and the platform of the compiler. It reads only libraries that have the same ones.
    pub(super) fn compiler_version(&self, folder: &Path) -> Result<String, BuildError> {
        let mut rustc = self.rustc(folder);
        let output = rustc.arg("-vV").output().map_err(|error| no_tool(&rustc, &error.to_string()))?;
        if !output.status.success() {
            return Err(no_tool(&rustc, String::from_utf8_lossy(&output.stderr).trim()));
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Runs a tool that reports in JSON, and prints its messages as they come. Returns what cargo has built.
    pub(super) fn run(&mut self, tool: Command) -> Result<Vec<Artifact>, BuildError> {
        let mut artifacts = Vec::new();
        let mut first_error = None;

        let has_succeeded = for_each_line(tool, self.interrupted, |line| match serde_json::from_str(line) {
            Ok(Message::OfCompiler(message) | Message::PassedOnByCargo { message }) => {
                let _ = write!(self.log, "{}", message.rendered);
                if first_error.is_none() {
                    first_error = message.into_error();
                }
            }
            Ok(Message::Artifact(artifact)) => artifacts.push(artifact),
            Ok(Message::Other {}) => {}
            // Cargo's progress and its own errors are plain text.
            Err(_) => _ = writeln!(self.log, "{line}"),
        })?;

        if has_succeeded { Ok(artifacts) } else { Err(BuildError::Rejected(first_error)) }
    }
}

/// A command without input, because the user's command may read a log from there.
pub(super) fn command_in(folder: &Path, program: impl AsRef<Path>) -> Command {
    let mut command = Command::new(program.as_ref());
    command.current_dir(folder).stdin(Stdio::null());
    command
}

fn no_tool(tool: &Command, reason: &str) -> BuildError {
    BuildError::NoTool { tool: tool.get_program().to_string_lossy().into_owned(), reason: reason.to_owned() }
}

/// Runs a tool, and gives each line of its two outputs to `receive`. Returns whether the tool has succeeded.
fn for_each_line(
    mut tool: Command,
    interrupted: &AtomicBool,
    mut receive: impl FnMut(&str),
) -> Result<bool, BuildError> {
    let started = std::io::pipe()
        .and_then(|(output, writer)| Ok((tool.stdout(writer.try_clone()?).stderr(writer).spawn()?, output)));
    let (mut child, output) = started.map_err(|error| no_tool(&tool, &error.to_string()))?;
    // The command owns writing ends of the pipe, which would never end while they are open.
    drop(tool);

    // A read cannot be interrupted, so another thread does it.
    let (sender, lines) = mpsc::channel();
    std::thread::spawn(move || {
        BufReader::new(output).split(b'\n').map_while(Result::ok).try_for_each(|it| sender.send(it))
    });

    while !interrupted.load(Ordering::Relaxed) {
        match lines.recv_timeout(POLL_INTERVAL) {
            Ok(line) => receive(&String::from_utf8_lossy(&line)),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return Ok(child.wait().is_ok_and(|status| status.success())),
        }
    }

    let _ = child.kill();
    let _ = child.wait();
    Err(BuildError::Interrupted)
}
