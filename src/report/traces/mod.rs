//! The export formats of a trace.
//!
//! [`TRACE_FORMATS`] lists them. Some need every state in full, so all of them take a replayed trace.

#[cfg(feature = "commands")]
mod as_test;
mod html;
mod itf;
mod markdown;
mod mermaid;
mod shiviz;

#[cfg(feature = "commands")]
pub(crate) use as_test::{python_regression_test, python_test, rust_regression_test};
pub(crate) use html::page_run;
pub use html::run;
#[cfg(feature = "explorer")]
pub(crate) use html::{all_options, test_export};
pub use markdown::LIMIT_CHARS as MARKDOWN_LIMIT_CHARS;

use crate::engine::Path;
use crate::system::{Explain, Snapshot};
use crate::trace::{Labels, Trace, story_labelled};
pub(super) use mermaid::mermaid;

/// A replayed trace.
#[derive(Clone, Copy)]
pub struct ReplayedTrace<'a> {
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

/// The former name of [`ReplayedTrace`].
#[deprecated(note = "use `ReplayedTrace`")]
pub type Retold<'a> = ReplayedTrace<'a>;

impl ReplayedTrace<'_> {
    fn write(self, format: fn(&Trace, &Labels) -> String) -> String {
        format(self.trace, &self.labels())
    }

    fn labels(&self) -> Labels {
        Labels::in_system(self.trace, self.system)
    }
}

impl std::fmt::Debug for ReplayedTrace<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ReplayedTrace").field("code", &self.code).finish_non_exhaustive()
    }
}

/// An export format.
pub struct TraceFormat {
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

/// All export formats.
#[rustfmt::skip]
pub static TRACE_FORMATS: &[TraceFormat] = &[
    TraceFormat { name: "text", extension: "txt", about: "the numbered steps", write: |replayed| replayed.write(story_labelled) },
    TraceFormat { name: "json", extension: "json", about: "the trace itself, as `replay` reads it", write: |replayed| replayed.trace.to_json() },
    TraceFormat { name: "itf", extension: "itf.json", about: "Informal Trace Format, for the viewers of Apalache and Quint", write: itf::itf },
    TraceFormat { name: "mermaid", extension: "mmd", about: "a Mermaid sequence diagram", write: |replayed| replayed.write(mermaid) },
    TraceFormat { name: "markdown", extension: "md", about: "a comment on a pull request", write: markdown::markdown },
    TraceFormat { name: "shiviz", extension: "log", about: "a log with vector clocks, for ShiViz", write: |replayed| replayed.write(shiviz::shiviz) },
    TraceFormat { name: "svg", extension: "svg", about: "the space-time diagram as a picture", write: html::picture },
    TraceFormat { name: "html", extension: "html", about: "an offline page", write: html::page },
    TraceFormat { name: "code", extension: "q1", about: "a short code that `replay` takes", write: |replayed| format!("{}\n", replayed.code) },
];
