//! `--disk`, `--workers` and `--hosts`: what a run uses besides this process.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use super::args::HardwareArgs;
use super::{Error, Session, Streams, models};
use crate::engine::Link;
use crate::network::{Dialer, Mesh, Secret, hosts};
use crate::run::{Hardware, Runner};

/// A worker prints this, and its address.
pub(crate) const LISTENING: &str = "listening on ";
/// How long the leader waits for each worker to start.
const WAIT: Duration = Duration::from_secs(300);

/// What a run has acquired. Dropping it ends the workers.
pub(crate) struct Acquired {
    disk: Option<PathBuf>,
    mesh: Option<Mesh>,
    children: Vec<LocalWorker>,
}

/// A child process. Dropping it ends the process.
pub(super) struct LocalWorker(pub(super) Child);

impl Drop for LocalWorker {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Acquired {
    /// Connects to the workers. Local ones take their part of the threads and the default memory of `runner`.
    pub(crate) fn new(
        session: &Session<'_>,
        args: &HardwareArgs,
        runner: &mut Runner<'_>,
        memory_bytes: Option<u64>,
        streams: &mut Streams<'_>,
    ) -> Result<Self, Error> {
        let disk = args.disk.as_deref().map(|folder| disk_folder(session, folder)).transpose()?;
        let mut acquired = Self { disk, mesh: None, children: Vec::new() };
        let (secret, workers) = match (&args.hosts, args.workers) {
            (Some(file), _) => {
                let in_file = |(line, problem)| Error::Usage(format!("{}:{line}: {problem}", file.display()));
                let workers = hosts::parse(&session.workspace().read(file)?.text).map_err(in_file)?;
                (Secret::new(session.variable(Secret::VARIABLE)).map_err(Error::Usage)?, workers)
            }
            (None, Some(count @ 2..)) => {
                *runner = runner.divided(count.into());
                let part = runner.memory(memory_bytes).allowance();
                let failed = |error| Error::Usage(format!("cannot start a worker: {error}"));
                let secret = Secret::random().map_err(failed)?;
                let start = |_| acquired.start(session, &secret, part.threads, part.memory_bytes);
                let workers = (1..count).map(start).collect::<Result<_, _>>().map_err(failed)?;
                (secret, workers)
            }
            (None, _) => return Ok(acquired),
        };
        let note = &mut |note: &str| drop(writeln!(streams.err, "note: {note}"));
        let mut dialer = Dialer { secret: &secret, wait: WAIT, interrupted: &session.interrupted, note };
        match dialer.lead(workers) {
            Ok(mesh) => acquired.mesh = Some(mesh),
            // The run reports the interruption.
            Err(_) if session.is_interrupted() => {}
            Err(sentence) => return Err(Error::Usage(sentence)),
        }
        Ok(acquired)
    }

    /// Starts a worker on loopback, and returns its address.
    fn start(
        &mut self,
        session: &Session<'_>,
        secret: &Secret,
        threads: usize,
        memory_bytes: Option<u64>,
    ) -> std::io::Result<String> {
        let mut command = Command::new(std::env::current_exe()?);
        command.args(["worker", "--listen=127.0.0.1:0", "--wait=1m", &format!("--threads={threads}")]);
        command.args(models::arguments(session)).current_dir(&session.folder);
        command.args(memory_bytes.map(|bytes| format!("--memory={}K", bytes.div_ceil(1024))));
        if let Some(folder) = &self.disk {
            command.arg("--disk").arg(folder);
        }
        // Ctrl-C reaches only the leader, which ends the search in order. It also reports the workers' failures.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        command.env(Secret::VARIABLE, secret.text()).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut child = command.spawn()?;
        let output = BufReader::new(child.stdout.take().expect("the output is piped"));
        self.children.push(LocalWorker(child));
        let address =
            output.lines().map_while(Result::ok).find_map(|line| Some(line.strip_prefix(LISTENING)?.to_owned()));
        address.ok_or_else(|| std::io::Error::other("this program does not run the command `worker`"))
    }

    /// Whether a worker, or the thread that talks to the workers, has panicked.
    pub(crate) fn has_panicked(&self) -> bool {
        self.mesh.as_ref().is_some_and(Mesh::has_panicked)
    }

    pub(crate) fn hardware(&self) -> Hardware<'_> {
        Hardware { disk: self.disk.as_deref(), link: self.mesh.as_ref().map(|mesh| mesh as &dyn Link) }
    }
}

/// Creates the folder of `--disk`, and checks that it takes files.
pub(crate) fn disk_folder(session: &Session<'_>, given: &Path) -> Result<PathBuf, Error> {
    let folder = session.folder.join(given);
    let failed = |error| Error::Usage(format!("--disk {}: cannot write to this folder: {error}", given.display()));
    crate::project::files::prepare_folder(&folder).map(|()| folder).map_err(failed)
}
