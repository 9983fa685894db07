//! A base that is another program: an earlier build of this one, or the library.
//!
//! Each question starts a process of its own, so a base that crashes on one check still answers for the others.
//! [`messages`](super::messages) has what the two programs exchange.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::{Duration, Instant};

use quorate_core::cluster::Instance;
use quorate_core::system::{Action, Snapshot};
use quorate_core::trace::{Phrase, Step};
use serde::de::DeserializeOwned;
use tempfile::TempDir;

use super::error::VersionError;
use super::messages::{Reply, Request, VERSION, WalkRequest};
use super::walker::Walker;
use crate::project::profile::{MODEL_TIMEOUT, PYTHON, PYTHON_CACHE};
use crate::run::runner::Interrupt;

/// How long a program may take to start, to answer a request, or to end a check after its time limit.
const PATIENCE: Duration = Duration::from_secs(30);
/// How long it may take to end once its input is closed. A model in a file has temporary files to remove.
const EXIT_PATIENCE: Duration = Duration::from_secs(1);
/// How soon a wait notices an interruption.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The work of sending one request and reading its reply, in steps of the full search.
const REQUEST_WORK: u64 = 1_000;

/// A program with the command line of quorate. It runs in a folder of its own.
pub(crate) struct Program {
    file: PathBuf,
    scratch: TempDir,
}

impl Program {
    /// `file` is absolute, or a name to look up in the `PATH`.
    ///
    /// # Errors
    /// If it cannot be a base.
    pub(crate) fn new(file: &Path, interrupt: Interrupt<'_>) -> Result<Self, VersionError> {
        let scratch = tempfile::Builder::new().prefix("quorate-base-").tempdir().map_err(VersionError::Scratch)?;
        // This keeps it from using a project above its folder.
        std::fs::write(scratch.path().join("quorate.toml"), "").map_err(VersionError::Scratch)?;

        let program = Self { file: file.to_owned(), scratch };
        let greeting = program.spawn(None, interrupt)?.receive::<()>(Duration::ZERO);
        greeting.map_err(|reason| VersionError::NoGreeting(Box::new(reason)))?;
        Ok(program)
    }

    /// `None` if its file cannot be read.
    pub(super) fn checksum(&self) -> Option<u32> {
        std::fs::read(&self.file).ok().map(|bytes| crc32fast::hash(&bytes))
    }

    pub(crate) fn folder(&self) -> &Path {
        self.scratch.path()
    }

    /// Its command, without arguments and without streams.
    pub(crate) fn command(&self) -> Command {
        let mut command = Command::new(&self.file);
        command.current_dir(self.folder()).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());

        // Settings, reports and annotations are those of this run.
        for name in std::env::vars_os().filter_map(|(name, _)| name.into_string().ok()) {
            let is_setting =
                name.starts_with("QUORATE_") && ![PYTHON, PYTHON_CACHE, MODEL_TIMEOUT].contains(&name.as_str());
            if is_setting || name.starts_with("GITHUB_") {
                command.env_remove(name);
            }
        }
        command
    }

    /// Starts it as a base, and waits until it is ready. `model` is the file of the protocol, if that has one.
    pub(super) fn start<'a>(&self, model: Option<&str>, interrupt: Interrupt<'a>) -> Result<Process<'a>, VersionError> {
        let mut process = self.spawn(model, interrupt)?;
        process.receive::<()>(Duration::ZERO)?;
        Ok(process)
    }

    fn spawn<'a>(&self, model: Option<&str>, interrupt: Interrupt<'a>) -> Result<Process<'a>, VersionError> {
        let mut command = self.command();
        command.args(["check", "--as-base"]).args(model.map(|file| format!("--load={file}")));
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().map_err(VersionError::NotStarted)?;

        // Reading a pipe has no timeout, but receiving from a channel has.
        let out = child.stdout.take().expect("it is piped");
        let (sender, replies) = channel();
        std::thread::spawn(move || forward_replies(out, &sender));
        Ok(Process { child, replies, interrupt, request_count: 0, walk_work: 0 })
    }
}

/// Skips the lines that are no replies, because a user's `main` may print anything.
fn forward_replies(out: ChildStdout, replies: &Sender<Reply>) {
    for line in BufReader::new(out).split(b'\n').map_while(Result::ok) {
        if let Ok(reply) = serde_json::from_slice(&line) {
            let _ = replies.send(reply);
        }
    }
}

/// A program that is running as a base. It ends when this is dropped.
pub(super) struct Process<'a> {
    child: Child,
    replies: Receiver<Reply>,
    interrupt: Interrupt<'a>,
    request_count: u64,
    /// As its last reply has it.
    walk_work: u64,
}

impl Process<'_> {
    /// Returns the answer to a request that takes at most `time`.
    pub(super) fn ask<T: DeserializeOwned>(&mut self, request: &Request, time: Duration) -> Result<T, VersionError> {
        let line = serde_json::to_string(request).map_err(VersionError::UnwritableRequest)? + "\n";
        self.request_count += 1;
        if let Some(input) = &mut self.child.stdin {
            // If it has ended, the wait for its reply reports how.
            let _ = input.write_all(line.as_bytes());
        }
        self.receive(time)
    }

    fn receive<T: DeserializeOwned>(&mut self, time: Duration) -> Result<T, VersionError> {
        let Reply { version, answer, work } = self.next_reply(time.saturating_add(PATIENCE))?;
        if version != VERSION {
            return Err(VersionError::OtherRelease { version });
        }

        self.walk_work = work;
        serde_json::from_value(answer.map_err(VersionError::Remote)?).map_err(VersionError::UnreadableAnswer)
    }

    fn next_reply(&mut self, timeout: Duration) -> Result<Reply, VersionError> {
        let started = Instant::now();
        loop {
            let received = self.replies.recv_timeout(POLL_INTERVAL);
            match received {
                _ if self.interrupt.is_set() => return Err(VersionError::Interrupted),
                Ok(reply) => return Ok(reply),
                Err(RecvTimeoutError::Disconnected) => {
                    return Err(VersionError::Ended { status: self.end() });
                }
                Err(RecvTimeoutError::Timeout) if started.elapsed() > timeout => {
                    return Err(VersionError::Silent);
                }
                Err(RecvTimeoutError::Timeout) => {}
            }
        }
    }

    /// Ends the process unless it has ended, and returns its status in words.
    fn end(&mut self) -> String {
        let _ = self.child.kill();
        self.child.wait().map_or_else(|error| error.to_string(), |status| status.to_string())
    }
}

impl Drop for Process<'_> {
    fn drop(&mut self) {
        self.child.stdin = None;
        // The channel closes when the process ends.
        let _ = self.replies.recv_timeout(EXIT_PATIENCE);
        self.end();
    }
}

/// A system of another process.
pub(super) struct Remote<'a> {
    process: Process<'a>,
    start: Snapshot,
}

impl<'a> Remote<'a> {
    pub(super) fn new(mut process: Process<'a>, instance: &Instance) -> Result<Self, VersionError> {
        let start = process.ask(&Request::Start(Box::new(instance.clone())), Duration::ZERO)?;
        Ok(Self { process, start })
    }

    fn ask<T: DeserializeOwned>(&mut self, request: WalkRequest) -> Result<T, VersionError> {
        self.process.ask(&Request::Walk(request), Duration::ZERO)
    }
}

impl Walker for Remote<'_> {
    fn start(&self) -> &Snapshot {
        &self.start
    }

    fn actions(&mut self, state: usize) -> Result<Vec<Action>, VersionError> {
        self.ask(WalkRequest::Actions { state })
    }

    fn take(&mut self, state: usize, index: usize) -> Result<usize, VersionError> {
        self.ask(WalkRequest::Take { state, index })
    }

    fn step(&mut self, state: usize, index: usize) -> Result<Step, VersionError> {
        self.ask(WalkRequest::Step { state, index })
    }

    fn phrase(&mut self, state: usize, index: usize, effects: &[Step; 2]) -> Result<Option<Phrase>, VersionError> {
        self.ask(WalkRequest::Phrase { state, index, effects: Box::new(effects.clone()) })
    }

    fn texts(&mut self, state: usize, index: usize, actions: &[Action]) -> Result<Vec<String>, VersionError> {
        self.ask(WalkRequest::Texts { state, index, actions: actions.to_vec() })
    }

    fn work(&self) -> u64 {
        self.process.walk_work + self.process.request_count * REQUEST_WORK
    }
}
