//! A trace as an offline page and as SVG.

use quorate_core::cluster::Entry;
use quorate_core::engine::Path;
use quorate_core::model::Environment;
use quorate_core::system::{Explain, Word};
use quorate_core::trace::{Labels, Trace, test_source, with_sequel};

use super::as_test::python_test;
use super::{ReplayedTrace, TraceFormat, texts};
use crate::program::catalogue_path;
use crate::report::viewer::{
    Counterexample, Explanation, Export, OfflineRun, Options, Page, PageRun, RunView, Sources, annotated_svg,
    labelled_options,
};

/// The most enabled and disabled actions on one page. Later steps list none.
const OPTIONS_MAX: usize = 20_000;
/// The page of a longer trace omits the exports that contain every state in full.
const WHOLE_STATES_STEPS: usize = 300;

/// The trace as a page of its own.
pub(super) fn page(replayed: ReplayedTrace<'_>) -> String {
    Page::of(page_run(replayed, None)).html()
}

/// The data of a trace on a page. `entry` describes its protocol and deviations.
pub(crate) fn page_run(replayed: ReplayedTrace<'_>, entry: Option<&dyn Entry>) -> PageRun {
    let trace = replayed.trace;
    let labels = entry.map_or_else(|| replayed.labels(), |entry| Labels::of(trace, &[entry]));
    let run = labelled_run(replayed, title(trace), &labels, entry);
    PageRun {
        explanation: Explanation::of(&run.telling, replayed.system, Some(trace), &labels, entry),
        run,
        sources: Sources::of(replayed.system, &shown_path(replayed), &trace.instance),
    }
}

/// The trace as SVG.
pub(super) fn picture(replayed: ReplayedTrace<'_>) -> String {
    let labels = replayed.labels();
    annotated_svg(&view(replayed, &labels), &labels, Some(counterexample(replayed)))
}

fn counterexample(ReplayedTrace { system, trace, .. }: ReplayedTrace<'_>) -> Counterexample<'_> {
    Counterexample { system, trace }
}

fn labelled_run(replayed: ReplayedTrace<'_>, title: String, labels: &Labels, entry: Option<&dyn Entry>) -> OfflineRun {
    let view = view(replayed, labels);
    let exports = exports(replayed, &view, labels, entry);
    let options = all_options(replayed.system, &shown_path(replayed), &replayed.trace.instance.environment, labels);
    OfflineRun::new(title, view, options, exports)
}

fn shown_path(replayed: ReplayedTrace<'_>) -> Path {
    with_sequel(replayed.system, replayed.path)
}

fn title(trace: &Trace) -> String {
    format!("{}: {} {}", trace.instance.protocol, trace.property, trace.verdict.word())
}

fn view(replayed: ReplayedTrace<'_>, labels: &Labels) -> RunView {
    RunView::labelled(
        replayed.system,
        &shown_path(replayed),
        &replayed.trace.instance,
        replayed.code.to_owned(),
        labels,
    )
    .shown(replayed.trace)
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

/// The trace as a test: in Python for a model in a file, and otherwise in Rust. Its comment has the steps as readers see
/// them.
pub(crate) fn test_export(replayed: ReplayedTrace<'_>, labels: &Labels, entry: Option<&dyn Entry>) -> Export {
    if let Some(file) = entry.and_then(Entry::file) {
        return Export {
            name: "test",
            extension: "py",
            text: python_test(replayed.trace, labels, replayed.code, file),
        };
    }

    let mut trace = replayed.trace.clone();
    trace.steps.iter_mut().for_each(|step| step.action = labels.in_full(&step.action));
    Export { name: "test", extension: "rs", text: test_source(&trace, replayed.code, catalogue_path()) }
}

/// The trace in all formats except HTML.
fn exports(replayed: ReplayedTrace<'_>, view: &RunView, labels: &Labels, entry: Option<&dyn Entry>) -> Vec<Export> {
    let is_short = replayed.trace.steps.len() <= WHOLE_STATES_STEPS;
    let forms = texts::ALL.into_iter().filter(|form| is_short || form.name != "itf");
    let text = |form: TraceFormat| Export { name: form.name, extension: form.extension, text: (form.write)(replayed) };
    let picture =
        Export { name: "svg", extension: "svg", text: annotated_svg(view, labels, Some(counterexample(replayed))) };

    forms.map(text).chain([picture, test_export(replayed, labels, entry)]).collect()
}
