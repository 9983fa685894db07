//! Starts the workers of a search, and connects to them.

use std::io::{self, BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::walkers::LocalWorker;
use super::{Error, Session, Streams, models};
use crate::engine::{Allowance, Link};
use crate::memory;
use crate::network::{Dialer, Mesh, Secret, hosts};
use crate::program::Launch;

/// A worker prints this, and its address.
pub(super) const LISTENING: &str = "listening on ";
/// How long the leader waits for each worker to start.
const WAIT: Duration = Duration::from_secs(300);

/// Connected workers. Dropping them ends them. The constructors return `None` if the user interrupts them, or
/// the time of the run ends.
pub(super) struct Workers {
    mesh: Mesh,
    /// Dropped after the connections.
    _children: Vec<LocalWorker>,
    _memory: Vec<memory::Child>,
}

impl Workers {
    /// The workers that a file lists.
    pub(super) fn of_hosts(
        session: &Session<'_>,
        file: &Path,
        deadline: Option<Instant>,
        streams: &mut Streams<'_>,
    ) -> Result<Option<Self>, Error> {
        let in_file = |(line, problem)| Error::Usage(format!("{}:{line}: {problem}", file.display()));
        let addresses = hosts::parse(&session.workspace().read(file)?.text).map_err(in_file)?;
        let secret = Secret::new(session.variable(Secret::VARIABLE)).map_err(Error::Usage)?;
        Self::connect(session, &secret, addresses, Vec::new(), deadline, streams)
    }

    /// `count` child processes, each with the allowance `part`. Their memory counts as that of this process.
    pub(super) fn local(
        session: &Session<'_>,
        count: u8,
        part: Allowance<'_>,
        streams: &mut Streams<'_>,
    ) -> Result<Option<Self>, Error> {
        let failed = |error| Error::Usage(format!("cannot start a worker: {error}"));
        let secret = Secret::random().map_err(failed)?;
        let started: io::Result<_> = (0..count).map(|_| start(session, &secret, part)).collect();
        let (children, addresses) = started.map_err(failed)?;
        Self::connect(session, &secret, addresses, children, None, streams)
    }

    fn connect(
        session: &Session<'_>,
        secret: &Secret,
        addresses: Vec<String>,
        children: Vec<LocalWorker>,
        deadline: Option<Instant>,
        streams: &mut Streams<'_>,
    ) -> Result<Option<Self>, Error> {
        let note = &mut |note: &str| drop(writeln!(streams.err, "note: {note}"));
        let mut dialer = Dialer { secret, wait: WAIT, deadline, interrupted: &session.interrupted, note };
        let memory = children.iter().map(|child| memory::Child::worker(child.0.id())).collect();
        match dialer.lead(addresses, !children.is_empty()) {
            Ok(mesh) => Ok(Some(Self { mesh, _children: children, _memory: memory })),
            // The run reports the interruption.
            Err(_) if session.is_interrupted() => Ok(None),
            // Each check reports that it had no time.
            Err(sentence) if dialer.is_late() => {
                streams.note(&sentence);
                Ok(None)
            }
            Err(sentence) => Err(Error::Usage(sentence)),
        }
    }

    /// Whether a worker, or the thread that talks to the workers, has panicked.
    pub(super) fn has_panicked(&self) -> bool {
        self.mesh.has_panicked()
    }

    pub(super) fn link(&self) -> &Arc<dyn Link> {
        self.mesh.link()
    }
}

/// Starts a worker on loopback, and returns it with its address.
fn start(session: &Session<'_>, secret: &Secret, part: Allowance<'_>) -> io::Result<(LocalWorker, String)> {
    let mut command = Command::new(std::env::current_exe()?);
    Launch::keep_in_this_program(&mut command)?;
    command.args(["worker", "--listen=127.0.0.1:0", "--wait=1m", &format!("--threads={}", part.threads)]);
    command.args(models::arguments(session)).current_dir(&session.folder);
    command.args(part.memory_bytes.map(|bytes| format!("--memory={}K", bytes.div_ceil(1024))));
    if let Some(folder) = part.disk {
        command.arg("--disk").arg(folder);
    }
    // Ctrl-C reaches only the leader, which ends the search in order. It also reports the workers' failures.
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    command.env(Secret::VARIABLE, secret.text()).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn()?;
    let output = BufReader::new(child.stdout.take().expect("the output is piped"));
    let child = LocalWorker(child);
    let address = output.lines().map_while(Result::ok).find_map(|line| Some(line.strip_prefix(LISTENING)?.to_owned()));
    Ok((child, address.ok_or_else(|| io::Error::other("this program does not run the command `worker`"))?))
}
