//! `quorate worker`: takes part in the searches of one `quorate check --hosts`.

use std::net::TcpListener;

use crate::cli::args::extras::WorkerArgs;
use crate::cli::hardware::disk_folder;
use crate::cli::workers::LISTENING;
use crate::cli::{Error, Session, Streams};
use crate::engine::{Allowance, LinkEnd, LinkEndCause, serve};
use crate::exit::Exit;
use crate::memory::Ceiling;
use crate::network::{Dialer, Secret, hosts};
use crate::running;

pub(super) fn worker(session: &Session<'_>, args: &WorkerArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let secret = Secret::new(session.variable(Secret::VARIABLE)).map_err(Error::Usage)?;
    let disk = args.disk.as_deref().map(|folder| disk_folder(session, folder)).transpose()?;
    let listener = listen(&args.listen, streams);
    let listener = listener.map_err(|error| Error::Usage(format!("--listen {}: {error}", args.listen)))?;
    let note = &mut |note: &str| drop(writeln!(streams.err, "note: {note}"));
    let mut dialer =
        Dialer { secret: &secret, wait: args.wait, deadline: None, interrupted: &session.interrupted, note };
    let mesh = match dialer.join(&listener) {
        Ok(mesh) => mesh,
        Err(_) if session.is_interrupted() => return Ok(Exit::Interrupted),
        Err(failure) => return Err(Error::Usage(failure)),
    };
    drop(listener);
    let allowance =
        Allowance { disk: disk.as_deref(), ..session.runner().threads(args.threads).memory(args.memory).allowance() };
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
