//! `check --watch`: checks again whenever a model, a spec or a client is saved.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::client_files::{ClientFiles, Stamp, stamp};
use super::loading::with_models;
use super::models::Named;
use super::{Error, Session, Streams};
use crate::exit::Exit;
use crate::report::style::{FAINT, paint};

/// A model has few files, so polling them costs nothing, and works on every file system.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The files of the loaded models, as they were.
#[derive(Default)]
pub(super) struct Stamps {
    files: Mutex<BTreeMap<PathBuf, Stamp>>,
    clients: Mutex<Vec<ClientFiles>>,
    /// Whether a check runs, which may write reports beside the clients.
    is_checking: AtomicBool,
}

impl Stamps {
    /// Adds the files that are new.
    pub(super) fn add(&self, files: Vec<PathBuf>) {
        let mut stamps = self.files.lock().unwrap_or_else(PoisonError::into_inner);
        for file in files {
            stamps.entry(file).or_insert_with_key(|file| stamp(file));
        }
    }

    /// The files of each spec of programs.
    pub(super) fn clients(&self) -> MutexGuard<'_, Vec<ClientFiles>> {
        self.clients.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_client_edited(&self) -> bool {
        self.clients().iter_mut().any(|files| files.is_edited(self.is_checking.load(Ordering::Relaxed)))
    }

    /// Takes what the check has written for given.
    fn end_check(&self) {
        self.is_client_edited();
        self.is_checking.store(false, Ordering::Relaxed);
    }

    /// Whether each file is as it was when it was added.
    pub(super) fn are_current(&self) -> bool {
        self.files.lock().unwrap_or_else(PoisonError::into_inner).iter().all(|(file, known)| stamp(file) == *known)
            && !self.is_client_edited()
    }

    /// Whether a file has changed since the last call.
    fn renew(&self) -> bool {
        let mut stamps = self.files.lock().unwrap_or_else(PoisonError::into_inner);
        let changed = stamps.iter_mut().map(|(file, known)| std::mem::replace(known, stamp(file)) != *known);
        changed.filter(|has_changed| *has_changed).count() > 0 || self.is_client_edited()
    }
}

/// The Python files beside a model. One that fails to load does not report what it imports.
pub(super) fn neighbours(file: &Path) -> Vec<PathBuf> {
    let is_python = |path: &Path| path.extension().is_some_and(|extension| extension == "py");
    let folder = file.parent().filter(|_| is_python(file)).and_then(|folder| folder.read_dir().ok());
    folder.into_iter().flatten().flatten().map(|member| member.path()).filter(|path| is_python(path)).collect()
}

/// Runs `check` until the user interrupts it. A change ends a search that still runs.
pub(super) fn watch(
    session: &Session<'_>,
    named: &dyn Fn() -> Named,
    streams: &mut Streams<'_>,
    check: &dyn Fn(&Session<'_>, &mut Streams<'_>) -> Result<Exit, Error>,
) -> Result<Exit, Error> {
    let stamps = Stamps::default();
    while !session.is_interrupted() {
        let named = named();
        let files = named.files().map(|file| session.folder.join(file));
        let files: Vec<PathBuf> = files.flat_map(|file| neighbours(&file).into_iter().chain([file])).collect();
        if !files.iter().any(|file| file.exists()) && stamps.files.lock().is_ok_and(|stamps| stamps.is_empty()) {
            return Err(Error::Usage("--watch needs a model in a file, or a spec".to_owned()));
        }
        stamps.add(files);
        stamps.clients().clear();
        stamps.is_checking.store(true, Ordering::Relaxed);
        let (is_over, interrupted) = (Arc::new(AtomicBool::new(false)), &session.interrupted);
        std::thread::scope(|scope| {
            scope.spawn(|| {
                while !interrupted.load(Ordering::Relaxed) && !is_over.load(Ordering::Relaxed) && !stamps.renew() {
                    std::thread::park_timeout(POLL_INTERVAL);
                }
                is_over.store(true, Ordering::Relaxed);
            });
            let round = session.with(session.catalogue, &is_over);
            if let Err(error) = with_models(&round, named.models(), streams, Some(&stamps), check) {
                streams.error(&error);
            }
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
