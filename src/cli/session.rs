//! The environment in which a command line runs, and what commands derive from it.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use quorate_core::cluster::Entry;

use super::terminal::{Streams, signals};
use crate::project::profile::variable;
use crate::project::trust::{SAFE_ROOTS, Trust};
use crate::project::{CheckPlan, Error, Selection, Workspace};
use crate::report::{Detail, Layout};
use crate::run::Runner;

/// The environment in which a command line runs.
pub struct Session<'c> {
    /// The available protocols.
    pub catalogue: &'c [&'c dyn Entry],
    /// The working directory.
    pub folder: PathBuf,
    /// Set to interrupt the run.
    pub interrupted: Arc<AtomicBool>,
    /// The environment variables that the command line reads.
    pub variables: BTreeMap<String, String>,
    /// The terminal width for the live progress line. `None` without a terminal: progress is then printed periodically.
    pub live_width: Option<usize>,
}

impl<'c> Session<'c> {
    /// A session in the current folder, without a terminal and without environment variables.
    pub fn new(catalogue: &'c [&'c dyn Entry]) -> Self {
        let folder = std::env::current_dir().unwrap_or_else(|_| PathBuf::from("."));
        let variables = BTreeMap::new();
        Self { catalogue, folder, interrupted: Arc::default(), variables, live_width: None }
    }

    /// This session with another catalogue, and another flag that interrupts it.
    pub(super) fn with<'o>(&self, catalogue: &'o [&'o dyn Entry], interrupted: &Arc<AtomicBool>) -> Session<'o> {
        let folder = self.folder.clone();
        let variables = self.variables.clone();
        let interrupted = Arc::clone(interrupted);
        Session { catalogue, folder, interrupted, variables, live_width: self.live_width }
    }

    pub(super) fn workspace(&self) -> Workspace<'_> {
        let trust = Trust::Own { safe_roots: self.variable(SAFE_ROOTS), sudo_user: self.variable("SUDO_UID") };
        Workspace::new(self.catalogue, &self.folder).trusting(trust)
    }

    pub(super) fn variable(&self, name: &str) -> Option<&str> {
        variable(&self.variables, name)
    }

    /// Finds the selected checks, and prints notes about them.
    pub(super) fn load(&self, selection: Selection, streams: &mut Streams<'_>) -> Result<CheckPlan<'_>, Error> {
        selection.variables(self.variables.clone()).plan(self.workspace(), &mut |note| streams.note(note))
    }

    /// Lets signals end a run.
    pub(super) fn attach<'s>(&'s self, runner: Runner<'s>) -> Runner<'s> {
        runner.interrupted_by(&self.interrupted).hurried_by(signals::hurry())
    }

    pub(super) fn runner(&self) -> Runner<'_> {
        self.attach(Runner::default())
    }

    /// How counterexamples are printed here.
    pub(super) fn layout(&self, detail: Detail) -> Layout<'_> {
        let columns = self.variable("COLUMNS").and_then(|columns| columns.parse().ok());
        Layout::new(detail, columns.or(self.live_width), self.catalogue, Some(&self.folder))
    }

    /// Whether the run was interrupted.
    pub(super) fn is_interrupted(&self) -> bool {
        self.interrupted.load(Ordering::Relaxed)
    }
}
