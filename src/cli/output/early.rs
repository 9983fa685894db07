//! Writes each failure when its check ends, so that a killed run loses none.
//!
//! The report starts with the worst failure, so it waits for all checks. It writes the same files again, and only it prints
//! the steps of a run. Until then the log has the reason, and the command that opens the run.

use std::time::Duration;

use quorate_core::exit::Exit;
use quorate_core::trace::Outcome;

use super::artifacts::Folder;
use super::finish::Report;
use crate::cli::Streams;
use crate::report::{Detail, FailureLog};
use crate::run::{Board, CheckConclusion, CheckResult};
use crate::text::visible::visible;

/// A run that ends within this time prints its failures only in its report.
const SHORT_RUN: Duration = Duration::from_secs(1);

/// The failures of a run that is in progress.
pub(crate) struct EarlyFailures<'r> {
    report: &'r Report<'r>,
    artifacts: Option<Folder<'r>>,
    traces: Option<Folder<'r>>,
    /// The failures that are not in the log yet.
    waiting: Vec<CheckResult>,
    log: FailureLog,
}

impl<'r> EarlyFailures<'r> {
    pub(crate) fn new(report: &'r Report<'r>) -> Self {
        let folders = [report.artifacts, report.args.report.trace_dir.as_deref()];
        let [artifacts, traces] = folders.map(|folder| Folder::make(report.session, folder?).ok());
        Self { report, artifacts, traces, waiting: Vec::new(), log: FailureLog::default() }
    }

    /// Takes a check that has just ended.
    pub(crate) fn add(&mut self, checked: CheckResult, board: &Board<'_>, streams: &mut Streams<'_>) {
        let has_run = !matches!(checked.conclusion, CheckConclusion::Skipped | CheckConclusion::OutOfTime);
        if !has_run || matches!(checked.exit(), Exit::Expected | Exit::Interrupted) {
            return;
        }
        // If a file cannot be written, the report meets the same error, and prints it.
        for trace in checked.traces() {
            if let Some(folder) = self.artifacts.as_mut().filter(|_| trace.verdict == Outcome::Violated) {
                let _ = folder.write_violation(&checked, trace);
            }
            if let Some(folder) = &mut self.traces {
                let _ = folder.write(&checked.check, trace, "json", &trace.to_json());
            }
        }
        if self.report.session.live_width.is_none() {
            self.waiting.push(checked);
        } else if checked.exit() == Exit::Differs && open_count(board) > 1 && !self.report.args.verbose {
            streams.note(&format!("`{}` has failed; Ctrl-C reports the checks so far", visible(&checked.check.name)));
        }
    }

    /// Logs a violation whose check is still shortening and explaining it. The report may have a shorter run.
    pub(crate) fn show_violation(&mut self, checked: &CheckResult, streams: &mut Streams<'_>) {
        self.log(streams);
        self.waiting.push(checked.clone());
        self.log(streams);
    }

    /// Prints the waiting failures, unless the report is likely to follow at once.
    pub(crate) fn log_if_due(&mut self, board: &Board<'_>, streams: &mut Streams<'_>) {
        if open_count(board) > 0 && self.report.started.elapsed() > SHORT_RUN {
            self.log(streams);
        }
    }

    /// Prints the waiting failures. They go to standard error, so the report does not depend on the order of events.
    pub(crate) fn log(&mut self, streams: &mut Streams<'_>) {
        for checked in self.waiting.drain(..) {
            let text = self.log.entry(checked, self.report.session.layout(Detail::Brief));
            let _ = write!(streams.err, "{text}").and_then(|()| streams.err.flush());
        }
    }
}

/// A check counts as open until its end has been announced.
fn open_count(board: &Board<'_>) -> usize {
    let (ended_count, count) = board.counts();
    count.saturating_sub(ended_count)
}
