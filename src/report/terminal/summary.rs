//! The end of a run on a terminal: a table for a few checks, and counts for many.

use std::cmp::Reverse;

use indexmap::IndexMap;
use quorate_core::cluster::{Entry, find_entry};
use quorate_core::exit::Exit;
use quorate_core::sort::Arrange;

use super::caveats::shared_caveats;
use super::detail::Layout;
use super::start::family_lines;
use super::table::{Table, total_line};
use crate::account::{Account, RunResult};
use crate::caveats::Level;
use crate::report::families::by_family;
use crate::report::grid::sweeps_within;
use crate::report::numbers::{counted, elapsed};
use crate::report::style::{DOUBTFUL, FAINT, GOOD, paint};
use crate::run::CheckResult;
use crate::text::visible::{cut, visible, width as width_of};

/// The longest table that is printed without `--verbose`.
const ROWS_MAX: usize = 20;
/// The most warnings and notes that follow a longer run without `--verbose`.
const WARNINGS_MAX: usize = 5;
/// If the protocols need more lines, they are counted by family.
const PROTOCOL_LINES_MAX: usize = 2;
const SLOWEST: usize = 3;
const INDENT: usize = "slowest  ".len();

/// The summary, with tables of `width` columns.
pub(crate) fn summary(account: &Account<'_>, width: usize, layout: Layout<'_>) -> String {
    let run = &account.run;
    let checks = run.checks;
    let total = total_line(account);
    let mut rows = account.failures_first();
    if checks.len() <= ROWS_MAX {
        let remarks = remarks(account, Level::Note, usize::MAX, layout);
        return Table::whole(width, &rows) + &sweeps_within(checks, width, &|_| true) + &remarks + &total;
    }
    rows.retain(|check| check.result.exit() != Exit::Expected);
    rows.truncate(ROWS_MAX);
    let failed = if rows.is_empty() { String::new() } else { Table::whole(width, &rows) + "\n" };
    // The sweeps of a single spec are what its user wants to see.
    let is_one_spec = checks.iter().all(|checked| file(checked) == file(&checks[0]));
    let sweeps = sweeps_within(checks, width, &|cell| is_one_spec || cell.exit() == Exit::Differs);
    let counts = passed_counts(checks);
    let protocols = counts.keys().filter_map(|name| find_entry(run.catalogue, name));
    let lines = protocol_lines(&counts, width);
    let Some(families) = by_family(protocols).filter(|_| lines.len() > PROTOCOL_LINES_MAX) else {
        let passed = labelled(GOOD, "ok", &lines);
        return failed
            + &passed
            + &slowest(checks, width)
            + &sweeps
            + &remarks(account, Level::Note, WARNINGS_MAX, layout)
            + &total;
    };
    let count = |entries: &[&dyn Entry]| {
        counted(entries.iter().filter_map(|entry| counts.get(entry.card().name)).sum::<usize>() as u64, "check")
    };
    let lines = family_lines(&families, &count, width.saturating_sub("ok  ".len()));
    let passed: String = lines.iter().map(|line| format!("{}  {line}\n", paint(GOOD, "ok"))).collect();
    // Notes are for the reader of one protocol.
    failed + &passed + &sweeps + &remarks(account, Level::Warning, WARNINGS_MAX, layout) + &total
}

/// The line for the checks that were skipped because of their size.
pub(crate) fn larger_note(run: &RunResult<'_>) -> String {
    let count = counted(run.larger_count as u64, "larger check");
    let line = format!("{}: skipped {count}; `--size all` runs all sizes\n", paint(DOUBTFUL, "note"));
    if run.larger_count > 0 { line } else { String::new() }
}

/// All denied caveats, others from the `least` level on while there is `room`, and a count of the rest.
fn remarks(account: &Account<'_>, least: Level, room: usize, layout: Layout<'_>) -> String {
    let all = account.notable();
    let count_from = |level: Level| all.iter().filter(|one| one.caveat.level >= level).count();
    let (shown, rest) = all.split_at(count_from(least).min(room).max(count_from(Level::Error)));
    let mut text = shared_caveats(shown.iter().copied(), layout);
    let notes = rest.iter().filter(|one| one.caveat.is_note()).count();
    let more = if shown.is_empty() { "" } else { "more " };
    let counts = [(rest.len() - notes, "warning"), (notes, "note")].into_iter().filter(|(count, _)| *count > 0);
    let counts = Vec::from_iter(counts.map(|(count, noun)| counted(count as u64, &format!("{more}{noun}"))));
    text.extend((!counts.is_empty()).then(|| format!("`--verbose` lists {}\n", counts.join(", and "))));
    if text.is_empty() { text } else { format!("\n{text}") }
}

fn file(checked: &CheckResult) -> Option<&str> {
    checked.check.place.as_ref().map(|(file, _)| file.as_str())
}

/// The number of passed checks of each protocol.
fn passed_counts(checks: &[CheckResult]) -> IndexMap<&str, usize> {
    let mut counts: IndexMap<&str, usize> = IndexMap::new();
    for checked in checks.iter().filter(|checked| checked.exit() == Exit::Expected) {
        *counts.entry(&checked.check.instance.protocol).or_default() += 1;
    }
    counts
}

fn protocol_lines(counts: &IndexMap<&str, usize>, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for item in counts.iter().map(|(protocol, count)| format!("{protocol} {count}")) {
        match lines.last_mut() {
            Some(line) if INDENT + width_of(line) + 2 + width_of(&item) <= width => *line += &format!(", {item}"),
            _ => lines.push(item),
        }
    }
    lines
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
