//! What does the text of a scenario say, in the terms of a model?
//!
//! A log may have lines of other programs, which are skipped. A person has written each line of a scenario, so such a line
//! is a mistake here:
//!
//! ```text
//! story.ndjson:2: this line has no event, message, timer, choice or state
//! ```

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::logs::error::LogError;
use crate::logs::line::Line;
use crate::logs::log::Log;
use crate::logs::model::Model;
use crate::logs::reader::Skipped;

const EXPECTED: &str = r#"expected a line such as {"node": "server0", "timer": "Election"}"#;

/// A few lines in the format of logs, which guide a check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scenario {
    file: String,
    /// The line of the file in which the text begins, from 1.
    first_line: usize,
    text: String,
}

/// Why a scenario cannot guide a check.
#[derive(Debug, Error)]
pub enum ScenarioError {
    #[error("a scenario names the steps of nodes, so it needs a model that is made of actors")]
    NoNodes,
    #[error("{place}: {problem}")]
    Invalid { place: String, problem: String },
}

impl Scenario {
    /// The scenario whose `text` begins in this line of a file.
    pub fn new(file: &str, first_line: usize, text: &str) -> Self {
        Self { file: file.to_owned(), first_line, text: text.to_owned() }
    }

    /// Its lines, as they were written.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Reads the lines. The `number` of each is its line in the text.
    pub(super) fn lines(&self, model: &Model) -> Result<Vec<Line>, ScenarioError> {
        // A log skips what it cannot read, but here that is an error. So comments become blank lines.
        let is_comment = |line: &str| ["#", "//", ";"].iter().any(|mark| line.trim_start().starts_with(*mark));
        let text = Vec::from_iter(self.text.lines().map(|line| if is_comment(line) { "" } else { line })).join("\n");

        let log = Log::parse(model, &text).map_err(|error| match error {
            LogError::Line { number, problem } => self.mistake(number, problem),
            other => self.mistake(1, format!("{other}; {EXPECTED}")),
        })?;

        if let Some(Skipped { place, damage, .. }) = log.first_skipped() {
            let problem = damage.as_deref().unwrap_or("this line has no event, message, timer, choice or state");
            return Err(self.mistake(place.line(), format!("{problem}; {EXPECTED}")));
        }

        let lines = (0..log.lines.len()).map(|line_ix| log.lines.get(line_ix));
        Ok(lines.map(|line| Line { number: log.place(line.number).line(), ..line }).collect())
    }

    /// Where a line of the text is, such as `spec.toml:12`.
    pub(super) fn place(&self, number: usize) -> String {
        format!("{}:{}", self.file, self.first_line + number - 1)
    }

    pub(super) fn mistake(&self, number: usize, problem: String) -> ScenarioError {
        ScenarioError::Invalid { place: self.place(number), problem }
    }
}
