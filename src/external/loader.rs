//! Turns a file into a catalogue entry.

use std::path::{Path, PathBuf};
use std::sync::Arc;
#[cfg(feature = "commands")]
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use quorate_core::cluster::{BuildError, DynamicEntry};

use super::launch::{LaunchError, Launcher};
use super::process::Limits;
use super::wire::Program;

/// Long enough for a busy machine. The Python library notices an endless loop much earlier, by its CPU time.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Settings for loading models.
#[derive(Clone, Debug)]
#[must_use]
pub struct Loader {
    pub(super) python: Option<PathBuf>,
    pub(super) limits: Limits,
}

impl Default for Loader {
    fn default() -> Self {
        let limits = Limits { timeout: TIMEOUT, load_time: None, interrupted: Arc::default(), memory_bytes: None };
        Self { python: None, limits }
    }
}

impl Loader {
    /// The Python interpreter. The default is `QUORATE_PYTHON`, then the one of the virtual environment that this
    /// program is in, then `python3`.
    pub fn python(self, interpreter: impl Into<PathBuf>) -> Self {
        Self { python: Some(interpreter.into()), ..self }
    }

    /// How long a model may take for one answer. The default is 30 seconds.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { limits: Limits { timeout, ..self.limits }, ..self }
    }

    /// Limits the time that a model takes to load, and the memory of each of its processes.
    #[cfg(feature = "commands")]
    pub(crate) fn within(self, load_time: Option<Duration>, memory_bytes: Option<u64>) -> Self {
        Self { limits: Limits { load_time, memory_bytes, ..self.limits }, ..self }
    }

    /// Lets this flag end a model that is slow to load.
    #[cfg(feature = "commands")]
    pub(crate) fn interrupted_by(self, flag: &Arc<AtomicBool>) -> Self {
        Self { limits: Limits { interrupted: Arc::clone(flag), ..self.limits }, ..self }
    }

    /// Prepares to run a file: with Python if its name ends in `.py`, and otherwise as an executable.
    ///
    /// # Errors
    /// If there is no such file.
    pub fn load(&self, file: &Path) -> Result<Model, LaunchError> {
        Ok(Model(Arc::new(Program::new(Launcher::new(file, self.python.as_deref(), self.limits.clone())?))))
    }

    /// Like [`load`](Self::load), for a file in Python. The source of a step and the grounds of a finding then come from
    /// a process in which `breakpoint()` stops.
    #[cfg(feature = "cli")]
    pub(crate) fn load_with_debugger(&self, file: &Path) -> Result<Model, LaunchError> {
        let mut program = Program::new(Launcher::new(file, self.python.as_deref(), self.limits.clone())?);
        program.debugger = Some(Arc::new(program.launcher().of_debugger()?));
        Ok(Model(Arc::new(program)))
    }
}

/// A model in a file. Its processes end when it and its entries are dropped, or when this process ends.
pub struct Model(pub(super) Arc<Program>);

impl Model {
    /// Runs the model, and returns its line for a catalogue. The protocol has the name of the file, such as `paxos.py`.
    ///
    /// # Errors
    /// If the model cannot be started, fails, or has an invalid description.
    pub fn entry(&self) -> Result<DynamicEntry, BuildError> {
        DynamicEntry::new(self.0.launcher().name(), Arc::clone(&self.0) as _)
    }

    /// Whether a limit on time or memory has kept it from loading.
    #[cfg(feature = "commands")]
    pub(crate) fn is_cut(&self) -> bool {
        self.0.launcher().is_cut()
    }

    /// Where it has failed to load, if it has said so: a path from its folder, and a line.
    #[cfg(feature = "commands")]
    pub(crate) fn failure_place(&self) -> Option<(String, usize)> {
        self.0.launcher().failure_place()
    }

    /// The source files that the model has reported so far.
    pub fn files(&self) -> Vec<PathBuf> {
        self.0.files()
    }

    /// The [sources](Self::files), and the other files that the model has read while it loaded.
    #[cfg(feature = "commands")]
    pub(crate) fn inputs(&self) -> Vec<PathBuf> {
        self.0.inputs()
    }

    /// How often the model was called, and how long all threads together have waited for it.
    pub fn calls(&self) -> (u64, Duration) {
        self.0.launcher().calls()
    }

    /// How many of these calls have evaluated a property or an assumption.
    pub fn property_calls(&self) -> u64 {
        self.0.launcher().property_calls()
    }
}
