//! The registry of report formats.

use super::{github, html, json, jsonl, junit, markdown, sarif};
use crate::report::run::Run;
use crate::spec::Checked;

impl std::fmt::Debug for Run<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Run").field("checks", &self.checks.len()).field("exit", &self.exit).finish_non_exhaustive()
    }
}

/// A report format.
#[derive(Debug)]
pub struct Format {
    /// Its name for `--output`.
    pub name: &'static str,
    /// Its description.
    pub about: &'static str,
    /// Renders a finished check, if the format streams. Checks come in their original order.
    pub row: Option<fn(&Checked) -> String>,
    /// Renders the end of the run.
    pub end: fn(&Run<'_>) -> String,
}

/// All formats except `text`.
pub const FORMATS: &[Format] = &[
    Format { name: "json", about: "one document, with all verdicts, counts and traces", row: None, end: json::report },
    Format { name: "jsonl", about: "a line for each check as it ends", row: Some(jsonl::row), end: jsonl::end },
    Format { name: "junit", about: "JUnit XML, for test reports", row: None, end: junit::report },
    Format { name: "sarif", about: "SARIF 2.1.0, for code scanning", row: None, end: sarif::report },
    Format { name: "markdown", about: "tables, stories and diagrams, for summaries", row: None, end: markdown::report },
    Format { name: "github", about: "annotations of GitHub Actions", row: None, end: github::annotations },
    Format {
        name: "html",
        about: "one page that shows every violation, without a server or a network",
        row: None,
        end: html::report,
    },
];

/// The format with this name.
pub fn format(name: &str) -> Option<&'static Format> {
    FORMATS.iter().find(|format| format.name == name)
}
