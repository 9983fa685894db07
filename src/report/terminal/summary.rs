//! The end of a run on a terminal: a table for a few checks, and counts for many.

use std::cmp::Reverse;

use indexmap::IndexMap;

use super::failures::notes;
use super::table::{Table, total_line};
use crate::exit::Exit;
use crate::report::grid::sweeps_within;
use crate::report::numbers::{counted, elapsed};
use crate::report::problem::failures_first;
use crate::report::run::RunResult;
use crate::report::style::{DOUBTFUL, FAINT, GOOD, paint};
use crate::report::warnings::{Shared, shared};
use crate::run::CheckResult;
use crate::sort::Arrange;
use crate::text::visible::{cut, visible, width as width_of};

/// The longest table that is printed without `--verbose`.
const ROWS_MAX: usize = 20;
/// The most warnings that follow a longer run without `--verbose`.
const WARNINGS_MAX: usize = 5;
const SLOWEST: usize = 3;
const INDENT: usize = "slowest  ".len();

/// The summary in `width` columns.
pub(crate) fn summary(run: &RunResult<'_>, width: usize) -> String {
    let checks = run.checks;
    let total = total_line(checks, run.elapsed_us);
    let mut rows = failures_first(checks);
    if checks.len() <= ROWS_MAX {
        return Table::whole(width, &rows) + &total + &sweeps_within(checks, width, &|_| true) + &notes(checks);
    }
    rows.retain(|checked| checked.exit() != Exit::Expected);
    rows.truncate(ROWS_MAX);
    let failed = if rows.is_empty() { String::new() } else { Table::whole(width, &rows) + "\n" };
    // The sweeps of a single spec are what its user wants to see.
    let is_one_spec = checks.iter().all(|checked| file(checked) == file(&checks[0]));
    let sweeps = sweeps_within(checks, width, &|cell| is_one_spec || cell.exit() == Exit::Differs);
    let mut text = failed + &passed(checks, width) + &slowest(checks, width) + &sweeps + &total;
    let warnings = shared(checks);
    text.extend(warnings.iter().take(WARNINGS_MAX).map(Shared::line));
    if warnings.len() > WARNINGS_MAX {
        text += &format!("and {} more warnings and notes\n", warnings.len() - WARNINGS_MAX);
    }
    let unused = checks.iter().filter(|checked| !checked.unused_faults().is_empty()).count() as u64;
    if unused > 0 {
        text +=
            &format!("{}: an allowed fault never happened in {}\n", paint(DOUBTFUL, "note"), counted(unused, "check"));
    }
    text + &paint(FAINT, "`--verbose` lists every check") + "\n"
}

fn file(checked: &CheckResult) -> Option<&str> {
    checked.check.place.as_ref().map(|(file, _)| file.as_str())
}

/// The number of passed checks of each protocol.
fn passed(checks: &[CheckResult], width: usize) -> String {
    let mut counts: IndexMap<&str, usize> = IndexMap::new();
    for checked in checks.iter().filter(|checked| checked.exit() == Exit::Expected) {
        *counts.entry(&checked.check.instance.protocol).or_default() += 1;
    }
    let mut lines: Vec<String> = Vec::new();
    for item in counts.iter().map(|(protocol, count)| format!("{protocol} {count}")) {
        match lines.last_mut() {
            Some(line) if INDENT + width_of(line) + 2 + width_of(&item) <= width => *line += &format!(", {item}"),
            _ => lines.push(item),
        }
    }
    labelled(GOOD, "ok", &lines)
}

fn slowest(checks: &[CheckResult], width: usize) -> String {
    let timed = checks.iter().filter_map(|one| Some((one.outcome()?.decisions.statistics().elapsed_us, &one.check)));
    let mut timed: Vec<_> = timed.collect();
    timed.arrange_by_key(|(us, _)| Reverse(*us));
    let lines = timed.iter().take(SLOWEST).map(|(us, check)| {
        let line = format!("{}  {}: {}", elapsed(*us), check.instance.protocol, visible(&check.name));
        cut(&line, width.saturating_sub(INDENT)).into_owned()
    });
    labelled(FAINT, "slowest", &lines.collect::<Vec<_>>())
}

fn labelled(style: anstyle::Style, label: &str, lines: &[String]) -> String {
    let labels = std::iter::once(label).chain(std::iter::repeat(""));
    labels.zip(lines).map(|(label, line)| format!("{}{line}\n", paint(style, format!("{label:INDENT$}")))).collect()
}
