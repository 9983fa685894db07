//! The end of a run on a terminal: a table for a few checks, and counts for many.

use std::cmp::Reverse;

use indexmap::IndexMap;

use super::caveats::{line, notes, of_searches};
use super::start::family_lines;
use super::table::{Table, total_line};
use crate::account::{Caveat, Origin, RunResult, Shared, caveats, failures_first};
use crate::cluster::{Entry, find_entry};
use crate::exit::Exit;
use crate::report::catalogue::families::by_family;
use crate::report::grid::sweeps_within;
use crate::report::numbers::{counted, elapsed};
use crate::report::style::{DOUBTFUL, FAINT, GOOD, paint};
use crate::run::{CheckResult, Warning};
use crate::sort::Arrange;
use crate::text::visible::{cut, visible, width as width_of};

/// The longest table that is printed without `--verbose`.
const ROWS_MAX: usize = 20;
/// The most warnings that follow a longer run without `--verbose`.
const WARNINGS_MAX: usize = 5;
/// If the protocols need more lines, they are counted by family.
const PROTOCOL_LINES_MAX: usize = 2;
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
    let counts = passed_counts(checks);
    let protocols = counts.keys().filter_map(|name| find_entry(run.catalogue, name));
    let lines = protocol_lines(&counts, width);
    let Some(families) = by_family(protocols).filter(|_| lines.len() > PROTOCOL_LINES_MAX) else {
        let passed = labelled(GOOD, "ok", &lines);
        return failed + &passed + &slowest(checks, width) + &sweeps + &total + &remarks(checks, &|_| true);
    };
    let count = |entries: &[&dyn Entry]| {
        counted(entries.iter().filter_map(|entry| counts.get(entry.card().name)).sum::<usize>() as u64, "check")
    };
    let lines = family_lines(&families, &count, width.saturating_sub("ok  ".len()));
    let passed: String = lines.iter().map(|line| format!("{}  {line}\n", paint(GOOD, "ok"))).collect();
    failed
        + &passed
        + &sweeps
        + &total
        + &remarks(checks, &|caveat| caveat.warning().is_some_and(|warning| !is_advice(warning)))
}

/// The line for the checks that were skipped because of their size.
pub(crate) fn larger_note(run: &RunResult<'_>) -> String {
    let count = counted(run.larger_count as u64, "larger check");
    let line = format!("{}: skipped {count}; `--size all` runs all sizes\n", paint(DOUBTFUL, "note"));
    if run.larger_count > 0 { line } else { String::new() }
}

/// Whether it is a note that no verdict rests on. It is for the author of one protocol, not for a run of many.
fn is_advice(warning: &Warning) -> bool {
    warning.is_note() && matches!(warning, Warning::Oversight(_) | Warning::UnusedAssumption { .. })
}

/// The first warnings and notes that are `wanted`, and counts of the rest.
fn remarks(checks: &[CheckResult], wanted: &dyn Fn(&Caveat) -> bool) -> String {
    let mut all = of_searches(checks, false);
    all.retain(|one| one.caveat.origin != Origin::Undecidable);
    let shown: Vec<&Shared<'_>> = all.iter().filter(|one| wanted(&one.caveat)).take(WARNINGS_MAX).collect();
    let mut text: String = shown.iter().map(|one| short_line(one)).collect();
    let number = |has: &dyn Fn(&CheckResult) -> bool| checks.iter().filter(|checked| has(checked)).count() as u64;
    let unused = number(&|checked| !checked.unused_faults().is_empty());
    if unused > 0 {
        text +=
            &format!("{}: an allowed fault never happened in {}\n", paint(DOUBTFUL, "note"), counted(unused, "check"));
    }
    let undecided = number(&|checked| caveats(checked).iter().any(Caveat::is_about_undecided));
    if undecided > 0 {
        let count = counted(undecided, "check");
        text += &format!(
            "{}: some properties are undecided in {count}, where that is allowed\n",
            paint(DOUBTFUL, "warning")
        );
    }
    let known = number(&|checked| checked.warnings().iter().any(Warning::is_known));
    let warnings = all.iter().filter(|one| !one.caveat.is_note()).count().saturating_sub(WARNINGS_MAX);
    let notes = all.len() - shown.len() - warnings;
    let rest = [
        (warnings > 0).then(|| counted(warnings as u64, "more warning")),
        (notes > 0).then(|| counted(notes as u64, "more note")),
        (known > 0).then(|| format!("what is knowingly not tested in {}", counted(known, "check"))),
    ];
    let rest: Vec<String> = rest.into_iter().flatten().collect();
    if !rest.is_empty() {
        text += &format!("`--verbose` lists {}\n", rest.join(", and "));
    }
    text
}

/// A note of several checks only counts them.
fn short_line(one: &Shared<'_>) -> String {
    let ([first, _, ..], true) = (&one.checks[..], one.caveat.is_note()) else {
        return line(&one.caveat, &one.sentence());
    };
    line(
        &one.caveat,
        &format!("{} ({}: {} checks)", visible(&one.caveat.sentence), first.instance.protocol, one.checks.len()),
    )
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
