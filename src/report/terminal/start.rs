//! What a new user sees first: a line for each family, one real bug with its run, and the next commands.

use std::collections::BTreeMap;

use crate::cluster::Entry;
use crate::program;
use crate::report::catalogue::families::by_family;
use crate::report::incidents::Summary;
use crate::report::numbers::counted;
use crate::report::style::{BAD, FAINT, NAME, STRONG, paint};
use crate::sort::Arrange;
use crate::text::visible::{visible, width as width_of};
use crate::text::wrap::wrapped_within;
use crate::trace::{Labels, Trace, outline_labelled};

/// A line for each family of the catalogue, in `width` columns.
pub(crate) fn families(catalogue: &[&dyn Entry], width: usize) -> String {
    let count = |entries: &[&dyn Entry]| counted(entries.len() as u64, "protocol");
    let lines = by_family(catalogue.iter().copied()).map(|families| family_lines(&families, &count, width));
    lines.into_iter().flatten().map(|line| line + "\n").collect()
}

/// For each family: its name, a count, and as many of its protocols as fit `width` columns.
pub(super) fn family_lines(
    families: &BTreeMap<&str, Vec<&dyn Entry>>,
    count: &dyn Fn(&[&dyn Entry]) -> String,
    width: usize,
) -> Vec<String> {
    let left = families.keys().map(|family| width_of(family)).max().unwrap_or_default();
    let middle = families.values().map(|entries| count(entries).len()).max().unwrap_or_default();
    let line = |(family, entries): (&&str, &Vec<&dyn Entry>)| {
        let mut names: Vec<&str> = entries.iter().map(|entry| entry.card().name).collect();
        // The short names are those that people know.
        names.arrange_by_key(|name| name.len());
        while names.len() > 2 && left + middle + 4 + width_of(&names.join(", ")) > width {
            names.truncate(names.len() - 2);
            names.push("…");
        }
        let family = paint(NAME, format!("{family:left$}"));
        format!("{family}  {:>middle$}  {}", count(entries), paint(FAINT, names.join(", ")))
    };
    families.iter().map(line).collect()
}

/// An incident with the counterexample of its bug, and three commands to try.
pub(crate) fn invitation(summary: &Summary, trace: &Trace, catalogue: &[&dyn Entry], width: usize) -> String {
    let name = visible(&summary.name);
    let heading = format!("{}  {}", paint(STRONG, format!("A real bug: {name}")), visible(&summary.incident.url));
    let bug = wrapped_within(width, "", 0, 0, &visible(&summary.incident.bug));
    let steps = outline_labelled(trace, &Labels::of(trace, catalogue), width);
    let run = format!("{steps}       {}\n", paint(BAD, format!("{} is violated", trace.property)));
    let commands = [
        (format!("check incidents/{name}"), "its cause, and a check of its fix"),
        // Without a target it reads all specs of the project, and the build of `cargo tour` lacks most protocols.
        (format!("explore incidents/{name}"), "step through it in the browser"),
        ("new --python first".to_owned(), "start a model of your own"),
    ];
    let left = commands.iter().map(|(words, _)| width_of(words)).max().unwrap_or_default();
    let command = program::command_here();
    let line = |(words, about)| format!("{command} {words:left$}  {}\n", paint(FAINT, format!("# {about}")));
    format!("\n{heading}\n{bug}{run}\n{}", commands.map(line).concat())
}
