//! One child process, which reads lines and writes lines.

use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::process::{Child, Command};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use quorate_core::memory;

use super::relay::Relay;

/// The longest answer. States of this size would exhaust the memory long before a search ends.
const LINE_BYTES_MAX: usize = 4 << 20;
/// How long a read or a write blocks before the limits are checked. A child can fill 50 MiB meanwhile.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// A model may load for this long whatever the limits are. The report of an interrupted search may need a new process.
const LOAD_TIME_MIN: Duration = Duration::from_secs(2);
/// A shorter call is never cancelled, because that ends the process, which the report may need.
const CANCELLED_AFTER: Duration = Duration::from_millis(600);
/// How long a server may take to shut down.
const CLEAN_UP_TIME_MAX: Duration = Duration::from_secs(10);

/// What ends the wait for a child.
#[derive(Clone, Debug)]
pub(super) struct Limits {
    /// For each answer.
    pub(super) timeout: Duration,
    /// For the first answer, which a model gives once it has loaded.
    pub(super) load_time: Option<Duration>,
    /// Ends the wait for the first answer.
    pub(super) interrupted: Arc<AtomicBool>,
    pub(super) memory_bytes: Option<u64>,
}

/// Why there is no answer.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error("its process ended ({0})")]
    Ended(String),
    #[error("no answer within {0:?}")]
    Silent(Duration),
    #[error("its answer is longer than {} MiB", LINE_BYTES_MAX >> 20)]
    TooLong,
    #[error("its process needs more than the limit on memory, {} MiB", .0 >> 20)]
    Memory(u64),
    #[error("the limit on time was reached while it loaded")]
    LoadTime,
    #[error("interrupted while it loaded")]
    Interrupted,
}

impl Failure {
    /// What the author of the model can do about it.
    pub(super) fn remedy(&self) -> &'static str {
        match self {
            Self::Ended(_) => "a model must not exit or crash",
            Self::Memory(_) => "keep values small, or raise --memory",
            Self::LoadTime | Self::Interrupted => "the top level of a model must end",
            Self::Silent(_) => "a model must not block, and QUORATE_MODEL_TIMEOUT gives a slow one more time",
            Self::TooLong => "keep states and messages small",
        }
    }
}

fn is_slow(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted)
}

/// What a child is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Model,
    /// It has a descendant that outlives it to end a server, and closes the stream when that is done.
    Programs,
    /// It reads the terminal, so it keeps the input and the process group of quorate. Its output is the socket.
    Debugger,
}

trait Stream: Read + Write + Send {}

impl<T: Read + Write + Send> Stream for T {}

/// A child and everything that it starts. Dropping it ends them.
pub(super) struct Process {
    child: Child,
    stream: BufReader<Box<dyn Stream>>,
    /// A shell that leads the child's process group, and kills the group when its input is closed. The system closes it
    /// however quorate ends, so even a child that never reads again does not survive SIGKILL of its parent.
    guard: Child,
    memory: memory::Child,
    /// Dropped after the child has ended.
    _relay: Option<Relay>,
    limits: Limits,
    cleans_up: bool,
    is_loading: bool,
    /// When the request was sent, and when the limits were last checked.
    sent: Instant,
    checked: Instant,
}

impl Process {
    /// The child's input and output are one socket, because a pipe has no timeouts. It has a process group of its own,
    /// so that Ctrl-C reaches only quorate, which still needs the model for its report.
    #[cfg(unix)]
    pub(super) fn start(mut command: Command, limits: Limits, purpose: Purpose) -> io::Result<Self> {
        use std::os::fd::OwnedFd;
        use std::os::unix::process::CommandExt;
        use std::process::Stdio;

        let (ours, theirs) = std::os::unix::net::UnixStream::pair()?;
        ours.set_read_timeout(Some(POLL_INTERVAL))?;
        ours.set_write_timeout(Some(POLL_INTERVAL))?;
        command.stdout(OwnedFd::from(theirs.try_clone()?));
        let relay = if purpose == Purpose::Debugger { None } else { Relay::for_errors_of(&mut command)? };
        let mut guard = Command::new("/bin/sh");
        guard.args(["-c", "trap '' HUP INT TERM; read line; kill -s KILL 0"]).process_group(0);
        let mut guard = guard.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
        if purpose != Purpose::Debugger {
            command.stdin(OwnedFd::from(theirs)).process_group(guard.id() as i32);
        }
        let child = command.spawn().inspect_err(|_| drop(guard.wait()))?;
        let cleans_up = purpose == Purpose::Programs;
        let memory = memory::Child::new(child.id());
        let now = Instant::now();
        let stream = BufReader::new(Box::new(ours) as _);
        Ok(Self {
            child,
            stream,
            guard,
            memory,
            _relay: relay,
            limits,
            cleans_up,
            is_loading: true,
            sent: now,
            checked: now,
        })
    }

    #[cfg(not(unix))]
    pub(super) fn start(_: Command, _: Limits, _: Purpose) -> io::Result<Self> {
        Err(io::Error::other("models in a child process need a Unix system, such as Linux or WSL"))
    }

    /// Its memory now, or 0 if that is unknown.
    pub(super) fn bytes(&self) -> u64 {
        self.memory.bytes()
    }

    /// Sends text. The time for the answer starts now.
    pub(super) fn send(&mut self, text: &str) -> Result<(), Failure> {
        self.sent = Instant::now();
        self.checked = self.sent;
        let mut rest = text.as_bytes();
        while !rest.is_empty() {
            match self.stream.get_mut().write(rest) {
                Ok(count) => rest = &rest[count..],
                Err(error) => self.wait_after(&error)?,
            }
        }
        Ok(())
    }

    /// The next line.
    pub(super) fn receive(&mut self) -> Result<Vec<u8>, Failure> {
        let mut line = Vec::new();
        loop {
            self.check_limits()?;
            let count = match self.stream.fill_buf() {
                Ok([]) => return Err(self.ended()),
                Ok(mut buffered) => buffered.read_until(b'\n', &mut line).unwrap_or_default(),
                Err(error) => self.wait_after(&error).map(|()| 0)?,
            };
            self.stream.consume(count);
            if line.len() > LINE_BYTES_MAX {
                return Err(Failure::TooLong);
            }
            if line.ends_with(b"\n") {
                if std::mem::take(&mut self.is_loading) {
                    self.memory.settle();
                }
                return Ok(line);
            }
        }
    }

    /// Succeeds if the child still has time.
    fn wait_after(&mut self, error: &io::Error) -> Result<(), Failure> {
        if !is_slow(error) || !matches!(self.child.try_wait(), Ok(None)) {
            return Err(self.ended());
        }
        self.check_limits()
    }

    fn check_limits(&mut self) -> Result<(), Failure> {
        if self.checked.elapsed() < POLL_INTERVAL / 2 {
            return Ok(());
        }
        self.checked = Instant::now();
        let limits = &self.limits;
        let waited = self.sent.elapsed();
        if waited > CANCELLED_AFTER {
            quorate_core::cancel::point();
        }
        let is_stuck = self.is_loading && waited > LOAD_TIME_MIN;
        match self.memory.exceeded_limit(limits.memory_bytes) {
            Some(limit) => Err(Failure::Memory(limit)),
            None if is_stuck && limits.interrupted.load(Ordering::Relaxed) => Err(Failure::Interrupted),
            None if is_stuck && limits.load_time.is_some_and(|limit| waited > limit) => Err(Failure::LoadTime),
            None if waited > limits.timeout => Err(Failure::Silent(limits.timeout)),
            None => Ok(()),
        }
    }

    /// A process closes its output just before it has a status.
    fn ended(&mut self) -> Failure {
        for _ in 0..200 {
            if let Ok(Some(status)) = self.child.try_wait() {
                return Failure::Ended(status.to_string());
            }
            std::thread::park_timeout(Duration::from_millis(5));
        }
        Failure::Ended("it closed its output".to_owned())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        // Waiting closes the guard's input.
        let _ = self.guard.wait();
        let _ = self.child.wait();
        let started = Instant::now();
        let is_open = |read: io::Result<usize>| read.map_or_else(|error| is_slow(&error), |count| count > 0);
        while self.cleans_up && started.elapsed() < CLEAN_UP_TIME_MAX && is_open(self.stream.read(&mut [0; 512])) {}
    }
}
