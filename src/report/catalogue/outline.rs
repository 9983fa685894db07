//! A protocol on a terminal: in full if that is short or asked for, and else with only the names of its lists.

use quorate_core::cluster::Entry;
use quorate_core::model::DeviationCard;

use super::protocols::{checks_within, head, lists, row, title};
use crate::report::numbers::counted;
use crate::report::style::{FAINT, paint};
use crate::report::terminal::detail::Layout;
use crate::report::terminal::questions::questions_about;
use crate::spec::CheckRequest;
use crate::text::wrap::wrapped_within;

/// The most lines of a description that is printed in full without `--verbose`.
const LINES_MAX: usize = 48;
const INDENT: usize = "  parameters  ".len();

/// `revealing` gives the command that reveals a deviation, which is slow.
pub(crate) fn show(
    entry: &dyn Entry,
    checks: &[CheckRequest],
    revealing: &dyn Fn(&DeviationCard) -> Option<String>,
    layout: Layout<'_>,
) -> String {
    let columns = layout.width();
    let head = title(entry, columns) + &questions_about(entry.card().name, columns) + &head(entry, columns);
    let with = |revealing: &dyn Fn(&DeviationCard) -> Option<String>| head.clone() + &lists(entry, revealing, columns);
    let lines = with(&|_| Some(String::new())).lines().count();
    let all_checks = checks_within(entry, checks, columns);
    if layout.is_full() || lines + all_checks.lines().count() <= LINES_MAX {
        return with(revealing) + &all_checks;
    }
    let of_checks = if checks.is_empty() { String::new() } else { counted(checks.len() as u64, "check") };
    let hint = |what: &str| {
        format!("\n{}\n", paint(FAINT, wrapped_within(columns, "", 0, &format!("`--verbose` {what}")).trim_end()))
    };
    match (lines <= LINES_MAX, checks.is_empty()) {
        (true, _) => with(revealing) + &hint(&format!("lists its {of_checks}")),
        (false, true) => head + &names(entry, columns) + &hint("describes each of these"),
        (false, false) => head + &names(entry, columns) + &hint(&format!("describes each of these, and {of_checks}")),
    }
}

fn names(entry: &dyn Entry, columns: usize) -> String {
    let parameters = entry.parameters().into_iter().map(|one| format!("{}={}", one.name, one.domain.default_value()));
    let lists: [(&str, Vec<String>); 3] = [
        ("parameters", parameters.collect()),
        ("deviations", entry.deviations().iter().map(|card| card.name.to_owned()).collect()),
        ("properties", entry.properties().into_iter().map(|card| card.name).collect()),
    ];
    let rows = lists.iter().filter(|(_, names)| !names.is_empty());
    format!("\n{}", rows.map(|(title, names)| row(title, INDENT, &names.join(", "), columns)).collect::<String>())
}
