//! `--disk`, `--workers` and `--hosts`: what a run uses besides this process.

use std::path::{Path, PathBuf};

use quorate_core::engine::Allowance;

use super::args::HardwareArgs;
use super::workers::Workers;
use super::{Error, Session, Streams};
use crate::run::{Hardware, Runner};

/// What a run has acquired. Dropping it ends the workers.
pub(crate) struct Acquired {
    disk: Option<PathBuf>,
    workers: Option<Workers>,
}

impl Acquired {
    /// Connects to the workers. Local ones take their part of the threads of `runner`. Each search divides its own memory.
    pub(crate) fn new(
        session: &Session<'_>,
        args: &HardwareArgs,
        runner: &mut Runner<'_>,
        memory_bytes: Option<u64>,
        streams: &mut Streams<'_>,
    ) -> Result<Self, Error> {
        let disk = args.disk.as_deref().map(|folder| disk_folder(session, folder)).transpose()?;
        let workers = match (&args.hosts, args.workers) {
            _ if args.has_auto_hosts(&session.folder) => Workers::of_tasks(session, runner.deadline(), streams)?,
            (Some(file), _) => Workers::of_hosts(session, file, runner.deadline(), streams)?,
            (None, Some(count @ 2..)) => {
                *runner = runner.threads(Some(runner.allowance().threads / usize::from(count)));
                let part = Allowance { disk: disk.as_deref(), ..runner.memory(memory_bytes).allowance() };
                Workers::local(session, count - 1, part, streams)?
            }
            (None, _) => None,
        };
        Ok(Self { disk, workers })
    }

    /// Whether a worker, or the thread that talks to the workers, has panicked.
    pub(crate) fn has_panicked(&self) -> bool {
        self.workers.as_ref().is_some_and(Workers::has_panicked)
    }

    pub(crate) fn hardware(&self) -> Hardware<'_> {
        Hardware { disk: self.disk.as_deref(), link: self.workers.as_ref().map(Workers::link) }
    }
}

/// Creates the folder of `--disk`, and checks that it takes files.
pub(crate) fn disk_folder(session: &Session<'_>, given: &Path) -> Result<PathBuf, Error> {
    let folder = session.folder.join(given);
    let failed = |error| Error::Usage(format!("--disk {}: cannot write to this folder: {error}", given.display()));
    crate::project::files::prepare_folder(&folder).map(|()| folder).map_err(failed)
}
