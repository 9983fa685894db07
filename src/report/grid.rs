//! The cells of a sweep as a table: the last axis across, the others down.

use indexmap::IndexMap;
use quorate_core::engine::Verdict;
use quorate_core::exit::Exit;

use super::numbers::counted;
use super::style::{BAD, DOUBTFUL, FAINT, GOOD, STRONG, paint};
use super::text::visible::{cut, padded, visible, width as width_of};
use crate::run::{CheckConclusion, CheckOutcome, CheckResult};
use crate::spec::{Axis, Cell};

/// The results of a sweep.
pub(super) struct Grid<'a> {
    /// The protocol, unless the sweep is over several, and the name of the sweep.
    pub(super) title: String,
    /// The headings: the axes of the rows, then each column.
    pub(super) head: Vec<String>,
    /// The values of a row, and its cells; `None` where there is none.
    pub(super) rows: Vec<(Vec<&'a str>, Vec<Option<&'a CheckResult>>)>,
}

/// A check with its position in the sweep.
type Placed<'a> = (&'a Cell, &'a CheckResult);

/// The sweeps of a run, in its order.
pub(super) fn grids(checks: &[CheckResult]) -> Vec<Grid<'_>> {
    // By file and name of the sweep.
    let mut sweeps: IndexMap<(Option<&str>, &str), Vec<Placed<'_>>> = IndexMap::new();
    for checked in checks {
        let Some(cell) = &checked.check.cell else { continue };
        let file = checked.check.place.as_ref().map(|(file, _)| file.as_str());
        sweeps.entry((file, &cell.sweep)).or_default().push((cell, checked));
    }
    sweeps.iter().map(|((_, name), cells)| grid(name, cells)).collect()
}

fn grid<'a>(name: &str, cells: &[Placed<'a>]) -> Grid<'a> {
    let mut columns: Vec<&Axis> = Vec::new();
    let mut rows: Vec<(Vec<&str>, Vec<Option<&CheckResult>>)> = Vec::new();
    for (cell, checked) in cells {
        let (last, others) = cell.axes.split_last().expect("a sweep has an axis");
        let column = columns.iter().position(|axis| *axis == last).unwrap_or_else(|| {
            columns.push(last);
            columns.len() - 1
        });
        let values: Vec<&str> = others.iter().map(|axis| axis.value.as_str()).collect();
        let row = rows.iter().position(|(other, _)| *other == values).unwrap_or_else(|| {
            rows.push((values, Vec::new()));
            rows.len() - 1
        });
        let across = &mut rows[row].1;
        across.resize(across.len().max(column + 1), None);
        across[column] = Some(checked);
    }
    for (_, across) in &mut rows {
        across.resize(columns.len(), None);
    }
    let others = cells[0].0.axes.split_last().map(|(_, others)| others).unwrap_or_default();
    let above = columns.iter().map(|axis| format!("{}={}", axis.axis, axis.value));
    let head = others.iter().map(|axis| axis.axis.clone()).chain(above).collect();
    let protocol = &cells[0].1.check.instance.protocol;
    let is_of_one = cells.iter().all(|(_, checked)| checked.check.instance.protocol == *protocol);
    let title = if is_of_one { format!("{protocol}: {name}") } else { name.to_owned() };
    Grid { title, head, rows }
}

/// The result of a cell, in a few words.
pub(super) fn words(cell: Option<&CheckResult>) -> String {
    let Some(checked) = cell else { return "-".to_owned() };
    let found = match &checked.conclusion {
        CheckConclusion::Searched(_) if checked.tests_nothing() => "not tested".to_owned(),
        CheckConclusion::Searched(outcome) => found(outcome),
        CheckConclusion::Unsupported(_) => "cannot be checked".to_owned(),
        CheckConclusion::Panicked(_) => "panicked".to_owned(),
        CheckConclusion::Rejected(_) => "refused".to_owned(),
        CheckConclusion::Skipped | CheckConclusion::OutOfTime => "not run".to_owned(),
    };
    match checked.exit() {
        Exit::Differs => format!("FAILED: {found}"),
        Exit::Expected | Exit::Undecided | Exit::Interrupted | Exit::Usage | Exit::NothingSelected | Exit::Internal => {
            found
        }
    }
}

fn found(outcome: &CheckOutcome) -> String {
    let of = |wanted: fn(Verdict) -> bool| (0..outcome.properties.len()).filter(move |ix| wanted(outcome.verdict(*ix)));
    let violated: Vec<usize> = of(|verdict| verdict == Verdict::Violated).collect();
    let Some(first) = violated.first() else {
        let undecided = of(|verdict| matches!(verdict, Verdict::Undecided(_))).count();
        return if undecided > 0 { "undecided".to_owned() } else { "holds".to_owned() };
    };
    let steps = outcome.steps(*first).map(|steps| format!(" in {}", counted(u64::from(steps), "step")));
    let more = if violated.len() > 1 { format!(" (+{})", violated.len() - 1) } else { String::new() };
    format!("{} violated{}{more}", outcome.properties[*first].name, steps.unwrap_or_default())
}

/// The sweeps that have a `wanted` cell, in at most `width` columns.
pub(crate) fn sweeps_within(checks: &[CheckResult], width: usize, wanted: &dyn Fn(&CheckResult) -> bool) -> String {
    let is_wanted = |grid: &&Grid<'_>| grid.rows.iter().flat_map(|(_, cells)| cells).flatten().any(|cell| wanted(cell));
    grids(checks).iter().filter(is_wanted).map(|grid| table(grid, width)).collect()
}

/// A sweep that is too wide for a table. Each row lists its columns only if their results differ.
fn list(grid: &Grid<'_>, width: usize) -> String {
    let mut text = format!("\n{}\n", paint(STRONG, cut(&visible(&grid.title), width)));
    for (values, cells) in &grid.rows {
        let (axes, columns) = grid.head.split_at(values.len());
        let row: Vec<String> = axes.iter().zip(values).map(|(axis, value)| format!("{axis}={value}")).collect();
        if !row.is_empty() {
            text += &format!("  {}\n", cut(&visible(&row.join(", ")), width.saturating_sub(2)));
        }
        let mut lines: Vec<_> = columns.iter().map(|column| visible(column)).zip(cells).collect();
        if cells.len() > 1 && cells.iter().all(|cell| words(*cell) == words(cells[0])) {
            let axis = columns[0].split('=').next().unwrap_or_default();
            lines = vec![(format!("any {}", visible(axis)).into(), &cells[0])];
        }
        let left = lines.iter().map(|(column, _)| width_of(column)).max().unwrap_or_default().min(width / 2);
        for (column, cell) in lines {
            let result = paint(cell.map_or(FAINT, style), cut(&words(*cell), width.saturating_sub(left + 6)));
            text += &format!("    {}  {result}\n", paint(FAINT, padded(&cut(&column, left), left)));
        }
    }
    text
}

fn table(grid: &Grid<'_>, width_max: usize) -> String {
    let plain = |(values, across): &(Vec<&str>, Vec<Option<&CheckResult>>)| -> Vec<String> {
        values.iter().map(|value| visible(value).into_owned()).chain(across.iter().map(|cell| words(*cell))).collect()
    };
    let head: Vec<String> = grid.head.iter().map(|head| visible(head).into_owned()).collect();
    let rows: Vec<Vec<String>> = grid.rows.iter().map(plain).collect();
    let width = |ix: usize| {
        let cells = rows.iter().map(|row| &row[ix]).chain([&head[ix]]);
        cells.map(|cell| width_of(cell)).max().unwrap_or_default()
    };
    let widths: Vec<usize> = (0..grid.head.len()).map(width).collect();
    if widths.iter().map(|width| width + 2).sum::<usize>() > width_max {
        return list(grid, width_max);
    }
    // The last column is not padded.
    let padding = |ix: usize| if ix + 1 < widths.len() { widths[ix] } else { 0 };
    let padded = |text: &str, ix: usize| padded(text, padding(ix));
    let head: Vec<String> = head.iter().enumerate().map(|(ix, text)| padded(text, ix)).collect();
    let mut table =
        format!("\n{}\n  {}\n", paint(STRONG, cut(&visible(&grid.title), width_max)), paint(FAINT, head.join("  ")));
    for (row, (values, across)) in rows.iter().zip(&grid.rows) {
        let cell = |(ix, text): (usize, &String)| match ix.checked_sub(values.len()).and_then(|ix| across[ix]) {
            Some(checked) => paint(style(checked), padded(text, ix)),
            None => padded(text, ix),
        };
        let line: Vec<String> = row.iter().enumerate().map(cell).collect();
        table += &format!("  {}\n", line.join("  "));
    }
    table
}

fn style(checked: &CheckResult) -> anstyle::Style {
    match checked.exit() {
        Exit::Expected => GOOD,
        Exit::Undecided | Exit::Interrupted => DOUBTFUL,
        Exit::Differs | Exit::Usage | Exit::NothingSelected | Exit::Internal => BAD,
    }
}
