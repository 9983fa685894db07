//! What an export format is, and the trace that it gets.

use quorate_core::engine::Path;
use quorate_core::system::{Explain, Snapshot};
use quorate_core::trace::{Labels, Trace};

/// A replayed trace.
#[derive(Clone, Copy)]
pub(crate) struct ReplayedTrace<'a> {
    /// The trace.
    pub trace: &'a Trace,
    /// The initial state, and the state after each step.
    pub states: &'a [Snapshot],
    /// Its code.
    pub code: &'a str,
    /// The system in which it was replayed.
    pub system: &'a dyn Explain,
    /// Its path there.
    pub path: &'a Path,
}

impl ReplayedTrace<'_> {
    pub(super) fn write(self, format: fn(&Trace, &Labels) -> String) -> String {
        format(self.trace, &self.labels())
    }

    pub(super) fn labels(&self) -> Labels {
        Labels::in_system(self.trace, self.system)
    }
}

impl std::fmt::Debug for ReplayedTrace<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ReplayedTrace").field("code", &self.code).finish_non_exhaustive()
    }
}

/// An export format.
pub(crate) struct TraceFormat {
    /// Its name on the command line.
    pub name: &'static str,
    /// Its file extension.
    pub extension: &'static str,
    /// Its description.
    pub about: &'static str,
    /// Renders a trace.
    pub write: fn(ReplayedTrace<'_>) -> String,
}

impl std::fmt::Debug for TraceFormat {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TraceFormat").field("name", &self.name).finish_non_exhaustive()
    }
}
