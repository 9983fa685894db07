//! `quorate worker`: takes part in the searches of one `quorate check --hosts`.

use quorate_core::engine::Allowance;
use quorate_core::exit::Exit;

use crate::cli::args::extras::WorkerArgs;
use crate::cli::hardware::disk_folder;
use crate::cli::workers::work;
use crate::cli::{Error, Session, Streams};

pub(super) fn worker(session: &Session<'_>, args: &WorkerArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let disk = args.disk.as_deref().map(|folder| disk_folder(session, folder)).transpose()?;
    let allowance =
        Allowance { disk: disk.as_deref(), ..session.runner().threads(args.threads).memory(args.memory).allowance() };
    work(session, &args.listen, args.wait, allowance, streams)
}
