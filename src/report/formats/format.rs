//! The registry of report formats.

use super::{github, html, json, jsonl, junit, markdown, sarif};
use crate::account::Account;
use crate::run::CheckResult;

/// A report format.
pub(crate) struct ReportFormat {
    /// Its name for `--output`.
    pub(crate) name: &'static str,
    /// Renders a finished check, if the format streams. Checks come in their original order.
    pub(crate) row: Option<fn(&CheckResult) -> String>,
    /// Renders the end of the run.
    pub(crate) end: fn(&Account<'_>) -> String,
}

/// All formats except `text`.
pub(crate) const REPORT_FORMATS: &[ReportFormat] = &[
    ReportFormat { name: "json", row: None, end: json::report },
    ReportFormat { name: "jsonl", row: Some(jsonl::row), end: jsonl::end },
    ReportFormat { name: "junit", row: None, end: junit::report },
    ReportFormat { name: "sarif", row: None, end: sarif::report },
    ReportFormat { name: "markdown", row: None, end: markdown::report },
    ReportFormat { name: "github", row: None, end: github::annotations },
    ReportFormat { name: "html", row: None, end: html::report },
];

/// The format with this name.
pub(crate) fn find_format(name: &str) -> Option<&'static ReportFormat> {
    REPORT_FORMATS.iter().find(|format| format.name == name)
}
