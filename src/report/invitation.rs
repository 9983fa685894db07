//! What a new user sees first: one real bug with its run, and the next commands.

use quorate_core::cluster::Entry;
use quorate_core::trace::{Labels, Trace, outline_labelled};

use super::incidents::Summary;
use super::style::{BAD, FAINT, STRONG, paint};
use crate::program;
use crate::text::visible::{visible, width as width_of};
use crate::text::wrap::wrapped_within;

/// An incident with the counterexample of its bug, and three commands to try.
pub(crate) fn invitation(summary: &Summary, trace: &Trace, catalogue: &[&dyn Entry], width: usize) -> String {
    let name = visible(&summary.name);
    let heading = format!("{}  {}", paint(STRONG, format!("A real bug: {name}")), visible(&summary.incident.url));
    let bug = wrapped_within(width, "", 0, &visible(&summary.incident.bug));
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
