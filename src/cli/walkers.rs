//! `simulate --workers`: takes the walks of a check in child processes.
//!
//! A worker is this program. It reads its job as one line of JSON, and prints its result as another. It stops when its
//! input is closed, so it does not outlive its parent.

use std::io::{self, Read, Seek, Write};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use quorate_core::exit::Exit;
use quorate_core::simulate::tally::Tally;
use quorate_core::simulate::{Progress, Stopped};

use super::terminal::{Streams, signals};
use super::{Error, Session, models};
use crate::run::share::{Answer, WalkJob};
use crate::run::{NotWalked, system_of_walks, take_walks};

/// A child process. Dropping it ends the process.
pub(super) struct LocalWorker(pub(super) std::process::Child);

impl Drop for LocalWorker {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Runs a job in `count` processes. Returns their answers in order, up to the first that stopped at a violation.
pub(crate) fn run(session: &Session<'_>, job: &WalkJob, count: u16) -> Result<Vec<Answer>, Error> {
    if signals::hurry().is_none() {
        return Err(Error::Usage("--workers needs a program that calls `quorate::cli::main`".to_owned()));
    }
    let failed = |ix: usize, error| Error::Usage(format!("worker {} of {count} failed: {error}", ix + 1));
    let start = |ix| Worker::start(session, &job.part(ix, count)).map_err(|error| failed(ix.into(), error));
    let mut workers = (0..count).map(start).collect::<Result<Vec<_>, _>>()?;
    while workers.iter().any(|worker| worker.answer.is_none()) {
        std::thread::park_timeout(POLL_INTERVAL);
        for (ix, worker) in workers.iter_mut().enumerate() {
            if session.is_interrupted() {
                worker.child.0.stdin = None;
            }
            if let Err(error) = worker.poll() {
                let error = failed(ix, error);
                return Err(if worker.has_panicked() { Error::Internal(error.to_string()) } else { error });
            }
        }
        let is_violated =
            |worker: &Worker| matches!(worker.answer, Some(Ok(Tally { stopped: Stopped::Violation, .. })));
        if let Some(ix) = workers.iter().position(is_violated) {
            workers.truncate(ix + 1);
        }
    }
    Ok(workers.iter_mut().filter_map(|worker| worker.answer.take()).collect())
}

struct Worker {
    child: LocalWorker,
    /// Its standard output. Unlike a pipe, a file needs no thread that reads it.
    output: std::fs::File,
    answer: Option<Answer>,
}

const CHILD_ARGS: [&str; 2] = ["simulate", "--job-from-stdin"];

impl Worker {
    fn start(session: &Session<'_>, job: &WalkJob) -> io::Result<Self> {
        let output = tempfile::tempfile()?;
        let mut command = Command::new(std::env::current_exe()?);
        command.args(CHILD_ARGS).args(models::arguments(session)).stdin(Stdio::piped()).stdout(output.try_clone()?);
        let mut worker = Self { child: LocalWorker(command.spawn()?), output, answer: None };
        writeln!(worker.child.0.stdin.as_mut().expect("it is piped"), "{}", serde_json::to_string(job)?)?;
        Ok(worker)
    }

    fn has_panicked(&mut self) -> bool {
        matches!(self.child.0.try_wait(), Ok(Some(status)) if status.code() == Some(Exit::Internal.code().into()))
    }

    /// Reads the answer if the process has ended.
    fn poll(&mut self) -> io::Result<()> {
        let Some(status) = self.child.0.try_wait()?.filter(|_| self.answer.is_none()) else { return Ok(()) };
        if !status.success() {
            return Err(io::Error::other(status.to_string()));
        }
        let mut text = String::new();
        self.output.rewind()?;
        self.output.read_to_string(&mut text)?;
        // The program may have printed other lines before.
        self.answer = Some(serde_json::from_str(text.lines().next_back().unwrap_or_default())?);
        Ok(())
    }
}

/// The main function of a worker.
pub(crate) fn serve(session: &Session<'_>, progress: &dyn Progress, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let mut line = String::new();
    let job = io::stdin().read_line(&mut line).and_then(|_| Ok(serde_json::from_str(&line)?));
    let WalkJob { check, settings } = job.map_err(|error| Error::Usage(format!("cannot read the job: {error}")))?;
    let interrupted = Arc::clone(&session.interrupted);
    std::thread::spawn(move || {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        interrupted.store(true, Ordering::Relaxed);
    });
    let entry = session.workspace().protocol(&check.instance.protocol)?;
    let system = system_of_walks(&check, entry).map_err(String::from);
    let answer: Answer = system
        .and_then(|system| Ok(Tally::of(&take_walks(&check, entry, system, &settings, progress)?.1)))
        .map_err(NotWalked::Rejected);
    writeln!(streams.out, "\n{}", serde_json::to_string(&answer).map_err(io::Error::from)?)?;
    Ok(Exit::Expected)
}
