//! The arguments of `trace`.

use std::path::PathBuf;

use clap::Subcommand;

use super::model::WithInstance;
use crate::program::catalogue_path;
use crate::report::traces::{TRACE_FORMATS, TraceFormat};

#[derive(Debug, Subcommand)]
pub(crate) enum TraceCommand {
    /// Print each step, when the violation becomes unavoidable, and where a deviation first acts
    Show {
        /// A trace, a JSON report with one trace, or a code (`q1:…`)
        #[arg(value_name = "FILE|CODE")]
        trace: String,
        /// Explore at most this many states to find when the violation becomes unavoidable
        #[arg(long, value_name = "N", default_value_t = 200_000)]
        max_states: usize,
    },
    /// Compare two traces step by step
    Diff {
        /// The first trace: a file or a code
        #[arg(value_name = "FILE|CODE")]
        before: String,
        /// The second trace
        #[arg(value_name = "FILE|CODE")]
        after: String,
    },
    /// Shorten a trace, and put its concurrent steps in canonical order
    Minimise {
        /// A trace, a JSON report with one trace, or a code (`q1:…`)
        #[arg(value_name = "FILE|CODE")]
        trace: String,
        /// Write the trace to this file [default: standard output]
        #[arg(short, long = "save", value_name = "FILE")]
        out: Option<PathBuf>,
    },
    /// Convert a trace to another format
    Convert {
        /// A trace, a JSON report with one trace, or a code (`q1:…`)
        #[arg(value_name = "FILE|CODE")]
        trace: String,
        /// The format: text, json, itf, mermaid, markdown, shiviz, svg, html or code
        #[arg(long, value_name = "FORMAT", value_parser = trace_format)]
        to: &'static TraceFormat,
        /// Write the result to this file [default: standard output]
        #[arg(short, long = "save", value_name = "FILE")]
        out: Option<PathBuf>,
    },
    /// Print a test that fails when the trace no longer applies: in Rust for a model in Rust, or else in Python
    ToTest {
        /// A trace, a JSON report with one trace, or a code (`q1:…`)
        #[arg(value_name = "FILE|CODE")]
        trace: String,
        /// Rust path of the catalogue in the crate that contains the test
        #[arg(long, value_name = "PATH", default_value_t = catalogue_path().to_owned())]
        catalogue: String,
        /// Print a test that fails while the bug is there, and passes with the fix
        ///
        /// It checks the property in the instance of the trace, so it also fails if only this one run is gone.
        #[arg(long)]
        regression: bool,
    },
    /// Check whether a protocol allows the log of a running system
    ///
    /// The log can be JSON, logfmt or text. The exit code is 0 if a run of the protocol explains all lines, 1 if no
    /// run does, and 3 if a limit ends the search first.
    Check(Box<WithInstance<super::logs::CheckArgs>>),
    /// Print a starter mapping for `trace check`, with the names that a protocol uses
    Template(Box<WithInstance<super::logs::TemplateArgs>>),
    /// Run an implementation side by side with a model, and show the first difference
    ///
    /// The options under "Model" apply to the implementation. The exit code is 0 if the model follows every run, 1 if
    /// there is a difference, and 3 if a limit ends the search first.
    Compare(Box<WithInstance<super::logs::CompareArgs>>),
}

fn trace_format(name: &str) -> Result<&'static TraceFormat, String> {
    let named = TRACE_FORMATS.iter().find(|format| format.name == name);
    named.ok_or_else(|| {
        let all: Vec<String> =
            TRACE_FORMATS.iter().map(|format| format!("{} ({})", format.name, format.about)).collect();
        format!("known formats: {}", all.join(", "))
    })
}
