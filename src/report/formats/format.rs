//! The registry of report formats.
//!
//! A format has two stages. `content` takes what it shows from the account of a run, as data. `render` writes one
//! document for a list of contents. That list has one item, unless the checks of a command are in several programs.
//! Only the program that has a protocol can replay its traces, so each program does the first stage and returns a
//! [`Part`]. The command then does the second stage for all of them.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::{github, html, json, jsonl, junit, markdown, sarif};
use crate::account::{Account, Overall};
use crate::run::CheckResult;

/// A report format.
pub(crate) struct ReportFormat {
    /// Its name for `--output`.
    pub(crate) name: &'static str,
    /// The line of a finished check, if the format streams. Checks come in their original order.
    pub(crate) row: Option<fn(&CheckResult) -> Json>,
    stages: &'static dyn AnyStages,
}

/// All formats except `text`.
pub(crate) const REPORT_FORMATS: &[ReportFormat] = &[
    ReportFormat { name: "json", row: None, stages: &Stages(json::content, json::render) },
    ReportFormat { name: "jsonl", row: Some(jsonl::row), stages: &Stages(jsonl::content, jsonl::render) },
    ReportFormat { name: "junit", row: None, stages: &Stages(junit::content, junit::render) },
    ReportFormat { name: "sarif", row: None, stages: &Stages(sarif::content, sarif::render) },
    ReportFormat { name: "markdown", row: None, stages: &Stages(markdown::content, markdown::render) },
    ReportFormat { name: "github", row: None, stages: &Stages(github::content, github::render) },
    ReportFormat { name: "html", row: None, stages: &Stages(html::content, html::render) },
];

/// The first page of a folder of artifacts.
#[cfg(feature = "commands")]
pub(crate) const INDEX_FORMAT: &ReportFormat =
    &ReportFormat { name: "index", row: None, stages: &Stages(html::index_content, html::render) };

/// The format with this name.
pub(crate) fn find_format(name: &str) -> Option<&'static ReportFormat> {
    REPORT_FORMATS.iter().find(|format| format.name == name)
}

/// What one of several programs adds to a report.
#[derive(Serialize, Deserialize)]
struct Part {
    warning_count: usize,
    rows: Vec<Json>,
    content: Json,
}

impl ReportFormat {
    /// The report of a run, without the rows that the format has streamed.
    pub(crate) fn end(&self, account: &Account<'_>) -> String {
        self.stages.both(account)
    }

    /// The [`Part`] of a run, as JSON.
    pub(crate) fn part(&self, account: &Account<'_>) -> String {
        let rows = self.row.into_iter().flat_map(|row| account.run.checks.iter().map(row)).collect();
        let part = Part { warning_count: account.warning_count(), rows, content: self.stages.content(account) };
        serde_json::to_string(&part).expect("it is JSON already")
    }

    /// One report for the [parts](Self::part) of several programs, in their order. Their warnings count for `overall`.
    ///
    /// # Errors
    /// If a part is not as this release writes it.
    #[cfg_attr(not(feature = "cli"), allow(dead_code, reason = "only that feature starts programs"))]
    pub(crate) fn joined(&self, parts: &[String], mut overall: Overall<'_>) -> serde_json::Result<String> {
        let mut text = String::new();
        let mut contents = Vec::new();
        for part in parts {
            let Part { warning_count, rows, content } = serde_json::from_str(part)?;
            overall.warning_count += warning_count;
            text.extend(rows.iter().map(|row| format!("{row}\n")));
            contents.push(content);
        }
        Ok(text + &self.stages.render(contents, overall)?)
    }
}

/// The functions `content` and `render` of a format.
struct Stages<Content>(fn(&Account<'_>) -> Content, fn(Vec<Content>, Overall<'_>) -> String);

/// [`Stages`] with JSON in the place of the format's own type.
trait AnyStages {
    fn both(&self, account: &Account<'_>) -> String;
    fn content(&self, account: &Account<'_>) -> Json;
    fn render(&self, contents: Vec<Json>, overall: Overall<'_>) -> serde_json::Result<String>;
}

impl<Content: Serialize + DeserializeOwned> AnyStages for Stages<Content> {
    fn both(&self, account: &Account<'_>) -> String {
        let Self(content, render) = self;
        render(vec![content(account)], account.overall())
    }

    fn content(&self, account: &Account<'_>) -> Json {
        let Self(content, _) = self;
        json!(content(account))
    }

    fn render(&self, contents: Vec<Json>, overall: Overall<'_>) -> serde_json::Result<String> {
        let Self(_, render) = self;
        Ok(render(serde_json::from_value(Json::Array(contents))?, overall))
    }
}
