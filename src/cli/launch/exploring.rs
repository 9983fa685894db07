//! `explore` of the user's Rust: each save builds a new program, which takes over the page.
//!
//! This command chooses the port and the token, and passes them to each program. Between two programs it keeps the port, so
//! that a browser waits. If a build fails, it serves that error until the next save.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use quorate_core::exit::Exit;

use super::child::{Handover, scratch};
use crate::cli::commands::explore::bind;
use crate::cli::stamps::Stamps;
use crate::cli::{Error, Session, Streams};
use crate::explorer::{Explorer, Offered, Port, token};
use crate::program::Exploring;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Builds the program, and gives its sources to the stamps.
type Build<'a> = &'a dyn Fn(&Stamps, &mut Streams<'_>) -> Result<Handover, Error>;

/// Runs the `first` program, which has these `stamps`, and then one for each save. `port` may be 0.
pub(super) fn explore(
    session: &Session<'_>,
    port: u16,
    first: Handover,
    mut stamps: Stamps,
    build: Build<'_>,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let folder = scratch()?;
    let mut exploring = Exploring {
        port: bind(port)?.local_addr()?.port(),
        token: token(),
        is_successor: false,
        superseded_mark: folder.path().join("superseded"),
    };

    let mut program = first;
    loop {
        let exit = run_until_saved(session, &program, &exploring, &stamps)?;
        if exit != Exit::Expected || session.is_interrupted() || !exploring.superseded_mark.exists() {
            return Ok(exit);
        }
        std::fs::remove_file(&exploring.superseded_mark)?;
        exploring.is_successor = true;

        let mut port = Port::new(bind(exploring.port)?);
        program = loop {
            streams.note("a file has changed; the explorer builds the model again");
            stamps = Stamps::default();
            let error = match build(&stamps, streams) {
                Ok(program) => break program,
                Err(error) => error,
            };

            if !session.is_interrupted() {
                streams.error(&error);
                let is_current = || stamps.are_current();
                let nothing = Offered::of(&[]);
                let error = error.to_string();
                Explorer::new(&nothing).failing(&error).serve_while(
                    &mut port,
                    &exploring.token,
                    &session.interrupted,
                    &is_current,
                )?;
            }
            if session.is_interrupted() {
                return Ok(Exit::Expected);
            }
        };
    }
}

/// Runs a program. When one of its sources changes, this creates the mark at which the program ends.
fn run_until_saved(
    session: &Session<'_>,
    program: &Handover,
    exploring: &Exploring,
    stamps: &Stamps,
) -> Result<Exit, Error> {
    let has_ended = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let watcher = scope.spawn(|| {
            while !has_ended.load(Ordering::Relaxed) {
                if !stamps.are_current() {
                    return std::fs::write(&exploring.superseded_mark, "");
                }
                std::thread::park_timeout(POLL_INTERVAL);
            }
            Ok(())
        });

        let exit = program.exploring(exploring).run(session);
        has_ended.store(true, Ordering::Relaxed);
        watcher.join().expect("the watcher does not panic")?;
        exit
    })
}
