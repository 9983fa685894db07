//! `check --watch`: checks again whenever a model, a spec or a client is saved.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use quorate_core::exit::Exit;

use super::models::Named;
use super::stamps::Stamps;
use super::{Error, Session, Streams};
use crate::report::style::{FAINT, paint};
use crate::text::file_kind::is_python;

/// A model has few files, so polling them costs nothing, and works on every file system.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The Python files beside a model. One that fails to load does not report what it imports.
pub(super) fn neighbours(file: &Path) -> Vec<PathBuf> {
    let folder = file.parent().filter(|_| is_python(file)).and_then(|folder| folder.read_dir().ok());
    folder.into_iter().flatten().flatten().map(|member| member.path()).filter(|path| is_python(path)).collect()
}

fn files_of(session: &Session<'_>, named: &Named) -> Vec<PathBuf> {
    let files = named.files().map(|file| session.folder.join(file));
    files.flat_map(|file| neighbours(&file).into_iter().chain([file])).collect()
}

/// Refuses to watch a command that names no file, such as the check of a compiled protocol.
pub(super) fn require_files(session: &Session<'_>, named: &Named) -> Result<(), Error> {
    if files_of(session, named).iter().any(|file| file.exists()) {
        return Ok(());
    }
    Err(Error::Usage("--watch needs a model in a file, or a spec".to_owned()))
}

/// Runs `check` until the user interrupts it. A change ends a search that still runs.
pub(super) fn watch(
    session: &Session<'_>,
    named: &dyn Fn() -> Named,
    streams: &mut Streams<'_>,
    check: impl Fn(&Session<'_>, &Named, Option<&Stamps>, &mut Streams<'_>) -> Exit,
) -> Result<Exit, Error> {
    let stamps = Stamps::default();
    while !session.is_interrupted() {
        let named = named();
        stamps.add(files_of(session, &named));
        stamps.begin_check();
        let is_over = Arc::new(AtomicBool::new(false));
        let interrupted = &session.interrupted;
        std::thread::scope(|scope| {
            scope.spawn(|| {
                while !interrupted.load(Ordering::Relaxed) && !is_over.load(Ordering::Relaxed) && !stamps.renew() {
                    std::thread::park_timeout(POLL_INTERVAL);
                }
                is_over.store(true, Ordering::Relaxed);
            });
            let round = session.with(session.catalogue, &is_over);
            check(&round, &named, Some(&stamps), streams);
            let waiting = paint(FAINT, "waiting for a change; Ctrl-C stops");
            let written = writeln!(streams.out).and_then(|()| streams.out.flush());
            let written = written.and_then(|()| writeln!(streams.err, "{waiting}"));
            // A `tee` needs a moment to write the last lines.
            std::thread::park_timeout(POLL_INTERVAL);
            stamps.end_check();
            written.inspect_err(|_| is_over.store(true, Ordering::Relaxed))
        })?;
        // An editor may write a file in several steps.
        std::thread::park_timeout(POLL_INTERVAL);
        stamps.renew();
    }
    Ok(Exit::Interrupted)
}
