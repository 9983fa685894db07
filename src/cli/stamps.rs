//! Whether the files of the loaded models have changed.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::{Mutex, MutexGuard};

use super::client_files::{ClientFiles, Stamp, stamp};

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
        let mut stamps = self.files.lock();
        for file in files {
            stamps.entry(file).or_insert_with_key(|file| stamp(file));
        }
    }

    /// The files of each spec of programs.
    pub(super) fn clients(&self) -> MutexGuard<'_, Vec<ClientFiles>> {
        self.clients.lock()
    }

    fn is_client_edited(&self) -> bool {
        self.clients().iter_mut().any(|files| files.is_edited(self.is_checking.load(Ordering::Relaxed)))
    }

    /// Forgets the clients, which the check adds again.
    pub(super) fn begin_check(&self) {
        self.clients().clear();
        self.is_checking.store(true, Ordering::Relaxed);
    }

    /// Takes what the check has written for given.
    pub(super) fn end_check(&self) {
        self.is_client_edited();
        self.is_checking.store(false, Ordering::Relaxed);
    }

    /// Whether each file is as it was when it was added.
    pub(super) fn are_current(&self) -> bool {
        self.files.lock().iter().all(|(file, known)| stamp(file) == *known) && !self.is_client_edited()
    }

    /// Whether a file has changed since the last call.
    pub(super) fn renew(&self) -> bool {
        let mut stamps = self.files.lock();
        let changed = stamps.iter_mut().map(|(file, known)| std::mem::replace(known, stamp(file)) != *known);
        changed.filter(|has_changed| *has_changed).count() > 0 || self.is_client_edited()
    }
}
