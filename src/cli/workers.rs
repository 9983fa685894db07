//! The workers of a search: starting them, connecting to them, and being one.

use std::io::{self, BufRead, BufReader};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use quorate_core::engine::{Allowance, Link, LinkEnd, LinkEndCause, PROCESSES_MAX, serve};
use quorate_core::exit::Exit;
use quorate_core::memory::{self, Ceiling};
use quorate_core::running;

use super::shares::slurm::Step;
use super::walkers::LocalWorker;
use super::{Error, Session, Streams, models};
use crate::network::{Dialer, Mesh, Secret, hosts};
use crate::program::Launch;
use crate::spec::Profile;

/// A worker prints this, and its address.
const LISTENING: &str = "listening on ";
const LOOPBACK: &str = "127.0.0.1";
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
        let addresses = hosts::parse(&session.workspace().read(file)?).map_err(in_file)?;
        let secret = secret(session)?;
        Self::connect(session, &secret, addresses, Vec::new(), deadline, streams)
    }

    /// The other tasks of the `srun` that has started this one, if there are any.
    pub(super) fn of_tasks(
        session: &Session<'_>,
        deadline: Option<Instant>,
        streams: &mut Streams<'_>,
    ) -> Result<Option<Self>, Error> {
        let addresses = addresses_of(&Step::of(session)?)?.split_off(1);
        if addresses.is_empty() {
            return Ok(None);
        }
        let secret = secret(session)?;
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
        match dialer.lead(addresses, !children.is_empty()).map_err(|error| error.to_string()) {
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

/// The secret that the user has set for all machines.
fn secret(session: &Session<'_>) -> Result<Secret, Error> {
    Secret::new(session.variable(Secret::VARIABLE)).map_err(|error| Error::Usage(error.to_string()))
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

/// The address of each task of an `srun`. Tasks may be on one node, so each has a port of its own.
fn addresses_of(step: &Step) -> Result<Vec<String>, Error> {
    if step.hosts.len() > PROCESSES_MAX {
        return Err(Error::Usage(format!("a search has at most {PROCESSES_MAX} processes; start fewer tasks")));
    }
    let hosts = step.hosts.iter().map(|host| if is_on_one_node(step) { LOOPBACK } else { host });
    Ok(hosts.zip(hosts::PORT..).map(|(host, port)| format!("{host}:{port}")).collect())
}

fn is_on_one_node(step: &Step) -> bool {
    step.hosts.iter().all(|host| *host == step.hosts[0])
}

/// Makes this task of an `srun` a worker of the first. `None` if it is the first.
pub(super) fn work_for_first_task(
    session: &Session<'_>,
    disk: Option<&Path>,
    profile: &Profile,
    streams: &mut Streams<'_>,
) -> Result<Option<Exit>, Error> {
    let step = Step::of(session)?;
    // All tasks must refuse what the first one does, or they would wait for it.
    addresses_of(&step)?;
    if step.own_ix == 0 {
        return Ok(None);
    }

    // A node may know its own name as an address of loopback, so the name is no address to listen on.
    let interface = if is_on_one_node(&step) { LOOPBACK } else { "0.0.0.0" };
    let address = format!("{interface}:{}", usize::from(hosts::PORT) + step.own_ix);
    let runner = session.runner().threads(profile.threads).memory(profile.memory_bytes);

    // Standard output belongs to the report of the first task.
    let streams = &mut Streams { out: &mut io::sink(), err: streams.err, allows_commands: streams.allows_commands };
    work(session, &address, WAIT, Allowance { disk, ..runner.allowance() }, streams).map(Some)
}

/// Waits at an address for a leader, and takes part in its searches.
pub(super) fn work(
    session: &Session<'_>,
    address: &str,
    wait: Duration,
    allowance: Allowance<'_>,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let secret = secret(session)?;
    let listener = listen(address, streams);
    let listener = listener.map_err(|error| Error::Usage(format!("--listen {address}: {error}")))?;
    let note = &mut |note: &str| drop(writeln!(streams.err, "note: {note}"));
    let mut dialer = Dialer { secret: &secret, wait, deadline: None, interrupted: &session.interrupted, note };
    let mesh = match dialer.join(&listener) {
        Ok(mesh) => mesh,
        Err(_) if session.is_interrupted() => return Ok(Exit::Interrupted),
        Err(failure) => return Err(Error::Usage(failure.to_string())),
    };
    drop(listener);
    let _ceiling = Ceiling::new(allowance.memory_bytes);
    loop {
        let served =
            running::caught(|| serve(mesh.link(), allowance, &|job| crate::run::worker::build(session.catalogue, job)));
        match served {
            Ok(Ok(())) => {}
            Ok(Err(own)) => return exit_after(mesh.fail(&own), streams),
            Err(panic) => return Err(Error::Internal(mesh.fail_by_panic(&panic))),
        }
    }
}

fn exit_after(LinkEnd { cause, sentence }: LinkEnd, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    match cause {
        LinkEndCause::Over => Ok(Exit::Expected),
        LinkEndCause::Lost => {
            streams.note(&sentence);
            Ok(Exit::Interrupted)
        }
        LinkEndCause::Full => Err(Error::Undecided(sentence)),
        LinkEndCause::Failed => Err(Error::Usage(sentence)),
        LinkEndCause::Panicked => Err(Error::Internal(sentence)),
    }
}

fn listen(address: &str, streams: &mut Streams<'_>) -> std::io::Result<TcpListener> {
    let address = hosts::with_port(address).ok_or_else(|| std::io::Error::other("expected HOST or HOST:PORT"))?;
    let listener = TcpListener::bind(address)?;
    let _ = writeln!(streams.out, "{LISTENING}{}", listener.local_addr()?).and_then(|()| streams.out.flush());
    Ok(listener)
}
