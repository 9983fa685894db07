//! The export formats of a trace.
//!
//! [`TRACE_FORMATS`] lists them. Some need every state in full, so all of them take a replayed trace.

mod as_test;
mod format;
mod html;
mod itf;
mod markdown;
mod mermaid;
mod shiviz;
mod texts;

#[cfg(feature = "commands")]
pub(crate) use as_test::{python_regression_test, python_test, rust_regression_test};
pub(crate) use format::{ReplayedTrace, TraceFormat};
pub(crate) use html::page_run;
#[cfg(feature = "explorer")]
pub(crate) use html::{all_options, test_export};
pub(super) use mermaid::mermaid;

/// All export formats.
pub(crate) static TRACE_FORMATS: &[TraceFormat] = &[
    texts::TEXT,
    texts::JSON,
    texts::ITF,
    texts::MERMAID,
    texts::MARKDOWN,
    texts::SHIVIZ,
    TraceFormat { name: "svg", extension: "svg", about: "the space-time diagram as a picture", write: html::picture },
    TraceFormat { name: "html", extension: "html", about: "an offline page", write: html::page },
    texts::CODE,
];
