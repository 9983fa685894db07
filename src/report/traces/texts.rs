//! The export formats that are plain text. An offline page contains the trace in each of them.

use quorate_core::trace::story_labelled;

use super::format::TraceFormat;
use super::mermaid::mermaid;
use super::{itf, markdown, shiviz};

/// The formats of this file, in the order of a page's menu.
pub(super) const ALL: [TraceFormat; 7] = [TEXT, JSON, ITF, MERMAID, MARKDOWN, SHIVIZ, CODE];

pub(super) const TEXT: TraceFormat = TraceFormat {
    name: "text",
    extension: "txt",
    about: "the numbered steps",
    write: |replayed| replayed.write(story_labelled),
};

pub(super) const JSON: TraceFormat = TraceFormat {
    name: "json",
    extension: "json",
    about: "the trace itself, as `replay` reads it",
    write: |replayed| replayed.trace.to_json(),
};

pub(super) const ITF: TraceFormat = TraceFormat {
    name: "itf",
    extension: "itf.json",
    about: "Informal Trace Format, for the viewers of Apalache and Quint",
    write: itf::itf,
};

pub(super) const MERMAID: TraceFormat = TraceFormat {
    name: "mermaid",
    extension: "mmd",
    about: "a Mermaid sequence diagram",
    write: |replayed| replayed.write(mermaid),
};

pub(super) const MARKDOWN: TraceFormat =
    TraceFormat { name: "markdown", extension: "md", about: "a comment on a pull request", write: markdown::markdown };

pub(super) const SHIVIZ: TraceFormat = TraceFormat {
    name: "shiviz",
    extension: "log",
    about: "a log with vector clocks, for ShiViz",
    write: |replayed| replayed.write(shiviz::shiviz),
};

pub(super) const CODE: TraceFormat = TraceFormat {
    name: "code",
    extension: "q1",
    about: "a short code that `replay` takes",
    write: |replayed| format!("{}\n", replayed.code),
};
