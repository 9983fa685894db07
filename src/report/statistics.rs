//! The numbers of every search.

use indexmap::IndexMap;
use quorate_core::engine::{Effort, SearchRun};
use quorate_core::system::{Census, StepKind};
use serde::Serialize;

use super::json::Numbers;
use super::numbers::{bytes, count, elapsed};
use super::style::{FAINT, STRONG, paint};
use crate::run::{CheckOutcome, CheckResult};

/// The length of the bar of the widest level.
const BARS_MAX: u64 = 40;

/// The statistics of each search, as text.
pub(crate) fn as_text(checks: &[CheckResult]) -> String {
    let of_check = |checked: &CheckResult| {
        let title = format!("{}: {}", checked.check.instance.protocol, checked.check.name);
        let census = checked.census().map(super::terminal::census::lines).unwrap_or_default();
        checked.outcome().map(|outcome| format!("\n{}\n{}{census}", paint(STRONG, title), numbers(outcome)))
    };
    checks.iter().filter_map(of_check).collect()
}

fn numbers(outcome: &CheckOutcome) -> String {
    let statistics = outcome.decisions.statistics();
    let seconds = (statistics.elapsed_us as f64 / 1e6).max(1e-6);
    let rate = (statistics.distinct as f64 / seconds) as u64;
    let line = |name: &str, value: &str| format!("  {} {value}\n", paint(FAINT, format!("{name:11}")));
    let mut text = String::new();
    text += &line("distinct", &count(statistics.distinct));
    text += &line("generated", &count(statistics.generated));
    text += &line("depth", &statistics.depth.to_string());
    text += &line("time", &format!("{}, {} states/s", elapsed(statistics.elapsed_us), count(rate)));
    text += &line("memory", &bytes(statistics.peak_bytes));
    let actions = outcome.decisions.first().subtotals.by_kind(statistics).into_iter().filter(|(_, number)| *number > 0);
    let actions: Vec<String> = actions.map(|(kind, number)| format!("{} {}", kind.word(), count(number))).collect();
    text += &line("actions", &actions.join(", "));
    let widest = statistics.widths.iter().copied().max().unwrap_or_default();
    for (depth, width) in statistics.widths.iter().enumerate() {
        let bar = "▪".repeat((width * BARS_MAX / widest.max(1)) as usize);
        let name = if depth == 0 { "widths" } else { "" };
        text += &line(name, &format!("{depth:>4} {:>12} {bar}", count(*width)));
    }
    text
}

#[derive(Serialize)]
struct Document<'a> {
    format: &'static str,
    version: u32,
    quorate: &'static str,
    checks: Vec<Row<'a>>,
}

#[derive(Serialize)]
struct Row<'a> {
    protocol: &'a str,
    name: &'a str,
    statistics: Numbers<'a>,
    /// The transitions by kind. Unlike `statistics.actions`, it has failed saves, power failures and early timeouts by
    /// themselves.
    steps: IndexMap<&'static str, u64>,
    effort: Effort,
    /// Peak memory for each distinct state, in bytes.
    bytes_per_state: f64,
    /// The kinds of step that were never taken.
    never_taken: Vec<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    census: Option<&'a Census>,
}

/// The statistics of each search, as JSON.
pub(crate) fn as_json(checks: &[CheckResult]) -> String {
    let rows = checks.iter().filter_map(|checked| {
        let SearchRun { statistics, subtotals, effort, .. } = checked.outcome()?.decisions.first();
        let kinds = StepKind::BASIC.into_iter().zip(statistics.actions);
        Some(Row {
            protocol: &checked.check.instance.protocol,
            name: &checked.check.name,
            statistics: Numbers::of(statistics),
            steps: subtotals.by_kind(statistics).into_iter().map(|(kind, number)| (kind.word(), number)).collect(),
            effort: *effort,
            bytes_per_state: statistics.peak_bytes as f64 / statistics.distinct.max(1) as f64,
            never_taken: kinds.filter(|(_, number)| *number == 0).map(|(kind, _)| kind.word()).collect(),
            census: checked.census(),
        })
    });
    let document = Document {
        format: "quorate-statistics",
        version: 1,
        quorate: env!("CARGO_PKG_VERSION"),
        checks: rows.collect(),
    };
    super::text::document::text(&document)
}
