//! A run as a file to download.

use quorate_core::system::Snapshot;
use quorate_core::trace::Trace;

use super::response::{HttpError, Response};
use super::runs::{Run, Runs};
use crate::report::traces::{ReplayedTrace, TRACE_FORMATS, all_options, page_run, test_export};
use crate::report::viewer::{Explanation, Export, OfflineRun, Page, PageRun, Sources, annotated_svg};
use crate::spec::suggestion;

/// The run in the format with this name.
pub(super) fn export(runs: &Runs<'_>, run: &Run, name: &str) -> Result<Response, HttpError> {
    let (extension, text) = match runs.analysed(run) {
        Some(trace) => export_trace(runs, run, &trace, name)?,
        None => export_steps(runs, run, name)?,
    };
    let file_name = Some(format!("{}.{extension}", run.instance.protocol));
    Ok(Response { file_name, ..Response::ok(mime(extension), text) })
}

/// Exports a counterexample or a witness. Returns the extension and the text of the file.
fn export_trace(runs: &Runs<'_>, run: &Run, trace: &Trace, name: &str) -> Result<(&'static str, String), HttpError> {
    let states: Vec<Snapshot> = run.traced.states.iter().map(|state| run.system.snapshot(state)).collect();
    let code = run.code();
    let replayed = ReplayedTrace { trace, states: &states, code: &code, system: &*run.system, path: &run.traced };
    let entry = runs.entry(&run.instance.protocol).ok();
    match (name, TRACE_FORMATS.iter().find(|format| format.name == name)) {
        ("test", _) => {
            let test = test_export(replayed, runs.labels(run), entry);
            Ok((test.extension, test.text))
        }
        ("html", _) => Ok(("html", Page::of(page_run(replayed, entry)).html())),
        (_, Some(format)) => Ok((format.extension, (format.write)(replayed))),
        (_, None) => {
            let near = suggestion(name, TRACE_FORMATS.iter().map(|format| format.name));
            Err(HttpError::not_found(format!("unknown format `{name}`{near}")))
        }
    }
}

/// Exports any other run.
fn export_steps(runs: &Runs<'_>, run: &Run, name: &str) -> Result<(&'static str, String), HttpError> {
    let view = run.view(runs.labels(run));
    let title = runs.labels(run).setting(&run.instance);
    let exports = vec![
        Export { name: "svg", extension: "svg", text: annotated_svg(&view, runs.labels(run), None) },
        Export { name: "code", extension: "q1", text: format!("{}\n", view.code) },
    ];
    if name == "html" {
        let options = all_options(&*run.system, &run.path, &run.instance.environment, runs.labels(run));
        let explanation =
            Explanation::of(&view, &*run.system, None, runs.labels(run), runs.entry(&run.instance.protocol).ok());
        let sources = Sources::of(&*run.system, &run.path, &run.instance);
        let run = OfflineRun::new(title, view, options, exports);
        return Ok(("html", Page::of(PageRun { run, explanation, sources }).html()));
    }
    let unavailable = || HttpError::bad(format!("{name} needs a counterexample or a witness; use html, svg or code"));
    let export = exports.into_iter().find(|export| export.name == name).ok_or_else(unavailable)?;
    Ok((export.extension, export.text))
}

fn mime(extension: &str) -> &'static str {
    match extension {
        "svg" => "image/svg+xml",
        "html" => "text/html; charset=utf-8",
        "json" | "itf.json" => "application/json",
        _ => "text/plain; charset=utf-8",
    }
}
