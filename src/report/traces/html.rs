//! A trace as an offline page and as SVG.

use super::{Retold, TRACE_FORMATS};
use crate::cluster::Entry;
use crate::engine::Path;
use crate::model::Environment;
use crate::program::catalogue_path;
use crate::report::viewer::{
    Diagram, Explanation, Export, OfflineRun, Options, Page, PageRun, RunView, Sources, labelled_options, svg,
};
use crate::system::{Explain, Word};
use crate::trace::{Labels, Trace, setting, test_source, with_sequel};

/// The most enabled and disabled actions on one page. Later steps list none.
const OPTIONS_MAX: usize = 20_000;
/// The page of a longer trace omits the exports that contain every state in full.
const WHOLE_STATES_STEPS: usize = 300;

/// The trace as a page of its own.
pub(super) fn page(retold: Retold<'_>) -> String {
    Page::of(page_run(retold, None)).html()
}

/// The data of a trace on a page. `entry` describes its protocol and deviations.
pub(crate) fn page_run(retold: Retold<'_>, entry: Option<&dyn Entry>) -> PageRun {
    let trace = retold.trace;
    let labels = entry.map_or_else(|| retold.labels(), |entry| Labels::of(trace, &[entry]));
    PageRun {
        run: labelled_run(retold, title(trace), &labels),
        explanation: Explanation::of(&trace.instance, Some(trace), &labels, entry),
        sources: Sources::of(retold.system, &shown_path(retold), &trace.instance),
    }
}

/// The trace as SVG.
pub(super) fn picture(retold: Retold<'_>) -> String {
    picture_of(&view(retold, &retold.labels()).diagram, retold.trace)
}

/// The data of a trace on an offline page.
pub fn run(retold: Retold<'_>, title: String) -> OfflineRun {
    labelled_run(retold, title, &retold.labels())
}

fn labelled_run(retold: Retold<'_>, title: String, labels: &Labels) -> OfflineRun {
    let telling = view(retold, labels);
    let exports = exports(retold, &telling.diagram, labels);
    OfflineRun {
        title,
        telling,
        options: all_options(retold.system, &shown_path(retold), &retold.trace.instance.environment, labels),
        exports,
    }
}

fn shown_path(retold: Retold<'_>) -> Path {
    with_sequel(retold.system, retold.path)
}

fn title(trace: &Trace) -> String {
    format!("{}: {} {}", trace.instance.protocol, trace.property, trace.verdict.word())
}

fn view(retold: Retold<'_>, labels: &Labels) -> RunView {
    RunView::labelled(retold.system, &shown_path(retold), &retold.trace.instance, retold.code.to_owned(), labels)
        .shown(retold.trace)
}

fn picture_of(diagram: &Diagram, trace: &Trace) -> String {
    svg(diagram, &format!("{}: {}. {}", title(trace), trace.evidence, setting(&trace.instance)))
}

/// The actions after each step, up to [`OPTIONS_MAX`].
pub(crate) fn all_options(
    system: &dyn Explain,
    path: &Path,
    environment: &Environment,
    labels: &Labels,
) -> Vec<Options> {
    let mut room = OPTIONS_MAX;
    let mut fits = |state: &[Word]| {
        let options = labelled_options(system, state, environment, labels);
        room = room.checked_sub(options.possible.len() + options.impossible.len())?;
        Some(options)
    };
    path.states.iter().map_while(|state| fits(state)).collect()
}

/// The trace as a test in Rust. Its comment has the steps as readers see them.
pub(crate) fn test_export(retold: Retold<'_>, labels: &Labels) -> String {
    let mut trace = retold.trace.clone();
    trace.steps.iter_mut().for_each(|step| step.action = labels.in_full(&step.action));
    test_source(&trace, retold.code, catalogue_path())
}

/// The trace in all formats except HTML.
fn exports(retold: Retold<'_>, diagram: &Diagram, labels: &Labels) -> Vec<Export> {
    let is_short = retold.trace.steps.len() <= WHOLE_STATES_STEPS;
    let forms =
        TRACE_FORMATS.iter().filter(|form| !matches!(form.name, "html" | "svg") && (is_short || form.name != "itf"));
    let text =
        |form: &super::TraceFormat| Export { name: form.name, extension: form.extension, text: (form.write)(retold) };
    let picture = Export { name: "svg", extension: "svg", text: picture_of(diagram, retold.trace) };

    let test = Export { name: "test", extension: "rs", text: test_export(retold, labels) };
    forms.map(text).chain([picture, test]).collect()
}
