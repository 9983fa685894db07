//! Reads runs from files, reports, pages, codes and addresses.

use quorate_core::cluster::Instance;
use quorate_core::engine::Path;
use quorate_core::renamed::upgrade_protocol_name;
use quorate_core::system::Explain;
use quorate_core::trace::{
    Astray, CODE_PREFIX, Code, Labels, Trace, instance_of_finding, instance_of_trace, retake, settled_under,
};
use serde::Deserialize;
use serde_json::Value as Json;

use super::Session;
use crate::account::Cause;
use crate::project::{Error, Workspace, find};
use crate::report::json;
use crate::report::viewer::PAGE_DATA_TAG;
use crate::run::share::Timings;
use crate::spec::suggestion;

/// A trace, and its source for messages.
pub(crate) struct Found {
    pub(crate) trace: Trace,
    pub(crate) place: String,
}

/// A replayed trace.
pub(crate) struct Replayed {
    pub(crate) system: Box<dyn Explain>,
    pub(crate) property_ix: usize,
    pub(crate) trace: Trace,
    pub(crate) path: Path,
}

/// A run as it was saved or shared.
pub(crate) enum Saved {
    Trace(Box<Found>),
    /// The text of a code, which may name no property, and its source for messages.
    Code {
        text: String,
        place: String,
    },
}

/// The code in `text`, which is a code or an address of the explorer. The address is only parsed, never requested.
pub(crate) fn code_in(text: &str) -> Option<String> {
    let text = text.trim();
    let is_address = ["http://", "https://", "file://"].iter().any(|scheme| text.starts_with(scheme));
    if !is_address {
        return text.starts_with(CODE_PREFIX).then(|| text.to_owned());
    }
    // Chat and mail programs escape `:` and `@`.
    let fragment = text.split_once('#')?.1.replace("%3A", ":").replace("%40", "@");
    fragment.split('@').next().map(str::to_owned)
}

/// Whether a target is a run, and not a protocol or a spec.
pub(crate) fn is_run(target: &str) -> bool {
    code_in(target).is_some() || [".json", ".html", ".q1"].iter().any(|extension| target.ends_with(extension))
}

/// The runs in a code, an address, or a file with a trace, a report, an offline page or a code.
pub(crate) fn load(session: &Session<'_>, source: &str) -> Result<Vec<Saved>, Error> {
    Ok(read(session, source)?.into_iter().map(|saved| saved.upgraded(session)).collect())
}

fn read(session: &Session<'_>, source: &str) -> Result<Vec<Saved>, Error> {
    if let Some(code) = code_in(source) {
        return Ok(vec![Saved::Code { text: code, place: "the code".to_owned() }]);
    }
    if source.contains("://") {
        return Err(Error::Usage(format!("{source}: the address has no run; expected `#{CODE_PREFIX}…` at its end")));
    }
    let text = session.workspace().read(source.as_ref())?;
    let runs = if let Some(code) = code_in(&text) {
        Code::parse(&code).map_err(|error| Error::Usage(format!("{source}: {error}")))?;
        vec![Saved::Code { text: code, place: source.to_owned() }]
    } else if text.trim_start().starts_with('<') {
        runs_in_page(&text, source)?
    } else if let Some(traces) = json::traces_in(&text) {
        let traces = traces.map_err(|message| Error::Usage(format!("{source}: {message}")))?;
        traces.iter().map(|(check, text)| parse(text, format!("{source} ({check})"))).collect::<Result<_, _>>()?
    } else {
        vec![parse(&text, source.to_owned())?]
    };
    if runs.is_empty() {
        return Err(Error::NothingSelected(format!("{source}: the report contains no trace")));
    }
    Ok(runs)
}

/// The cause that `check --against` has saved beside the code in the file `source`.
pub(crate) fn cause_beside(session: &Session<'_>, source: &str) -> Option<Cause> {
    let file = format!("{}.{}", source.strip_suffix(".q1")?, Cause::EXTENSION);
    serde_json::from_str(&session.workspace().read(file.as_ref()).ok()?).ok()
}

/// The protocols of the runs in `source`. None if it is invalid, which [`load`] reports.
pub(crate) fn protocols(session: &Session<'_>, source: &str) -> Vec<String> {
    let protocol = |saved| match saved {
        Saved::Trace(found) => Some(found.trace.instance.protocol),
        Saved::Code { text, .. } => Some(Code::parse(&text).ok()?.instance.protocol),
    };
    read(session, source).into_iter().flatten().filter_map(protocol).collect()
}

/// The distinct origins of the checks with a run, if `source` is a file with a JSON report.
#[cfg(feature = "cli")]
pub(crate) fn origins(session: &Session<'_>, source: &str) -> Vec<crate::program::CodeOrigin> {
    let workspace = session.workspace();
    // A pipe can be read only once.
    let is_file = workspace.path(source).is_file() && !source.starts_with("/dev/stdin");
    let text = is_file.then(|| workspace.read(source.as_ref()).ok()).flatten();
    text.map(|text| json::origins_of_traces(&text)).unwrap_or_default()
}

fn parse(text: &str, place: String) -> Result<Saved, Error> {
    Ok(Saved::Trace(Box::new(Found { trace: Trace::parse(text, &place)?, place })))
}

fn runs_in_page(html: &str, source: &str) -> Result<Vec<Saved>, Error> {
    let invalid = || Error::Usage(format!("{source}: not a complete page written by quorate"));
    let data = html.split_once(PAGE_DATA_TAG).and_then(|(_, rest)| rest.split_once("</script>"));
    let page: Json = data.and_then(|(data, _)| serde_json::from_str(data).ok()).ok_or_else(invalid)?;
    let saved = |run: &Json| {
        let mut exports = run["exports"].as_array().into_iter().flatten();
        match exports.find(|export| export["name"] == "json").and_then(|export| export["text"].as_str()) {
            Some(trace) => parse(trace, source.to_owned()),
            None => {
                let text = run["telling"]["code"].as_str().ok_or_else(invalid)?.to_owned();
                Ok(Saved::Code { text, place: source.to_owned() })
            }
        }
    };
    page["runs"].as_array().ok_or_else(invalid)?.iter().map(saved).collect()
}

/// Like [`load`], for commands that take a single run.
pub(crate) fn load_one(session: &Session<'_>, source: &str) -> Result<Saved, Error> {
    let mut runs = load(session, source)?;
    let count = runs.len();
    runs.pop().filter(|_| count == 1).ok_or_else(|| {
        Error::Usage(format!(
            "{source}: the report has {count} traces; `quorate check --trace-dir FOLDER` writes a file for each"
        ))
    })
}

/// The only trace in `source`.
pub(crate) fn read_one(session: &Session<'_>, source: &str) -> Result<Found, Error> {
    load_one(session, source)?.into_trace(session)
}

impl Saved {
    /// The run with today's name of its protocol, and in the edition that it fits. An invalid code or an unknown protocol is
    /// reported where the run is used.
    fn upgraded(mut self, session: &Session<'_>) -> Self {
        let workspace = session.workspace();
        match &mut self {
            Self::Trace(found) => {
                upgrade_protocol_name(workspace.catalogue, &mut found.trace.instance);
                if let Some(entry) = workspace.entry(&found.trace.instance.protocol) {
                    found.trace.instance = instance_of_trace(&found.trace, entry);
                }
            }
            Self::Code { text, .. } => {
                let Ok(mut code) = Code::parse(text) else { return self };
                let stored = code.instance.clone();

                upgrade_protocol_name(workspace.catalogue, &mut code.instance);
                if let Some(entry) = workspace.entry(&code.instance.protocol) {
                    code.instance = instance_of_finding(&code, entry);
                }
                if code.instance != stored {
                    *text = code.text();
                }
            }
        }
        self
    }

    /// The code and its source, if it names no property: it is the run of a log, or was stepped by hand.
    pub(crate) fn bare_run(&self) -> Option<(Code, &str)> {
        let Self::Code { text, place } = self else { return None };
        let code = Code::parse(text).ok()?;
        code.property.is_empty().then_some((code, place))
    }

    pub(crate) fn into_trace(self, session: &Session<'_>) -> Result<Found, Error> {
        match self {
            Self::Trace(found) => Ok(*found),
            Self::Code { text, place } => Ok(Found { trace: follow(session, &text, &place)?, place }),
        }
    }
}

fn build(session: &Session<'_>, instance: &Instance) -> Result<Box<dyn Explain>, String> {
    Ok(session.workspace().protocol(&instance.protocol).map_err(|error| error.to_string())?.build(instance)?)
}

/// Checks that all steps of a code are possible, and returns its system and its path.
pub(crate) fn check_steps(session: &Session<'_>, code: &Code, place: &str) -> Result<(Box<dyn Explain>, Path), Error> {
    let system = build(session, &code.instance).map_err(|message| Error::Usage(format!("{place}: {message}")))?;
    let path = code.follow(&*system).map_err(|astray| impossible_step(&*system, code, &astray, place))?;
    Ok((system, path))
}

/// The system that a trace was taken from, and the index of its property.
pub(crate) fn system(
    session: &Session<'_>,
    instance: &Instance,
    property: &str,
    place: &str,
) -> Result<(Box<dyn Explain>, usize), Error> {
    let wrong = |sentence: String| Error::Usage(format!("{place}: {sentence}"));
    let protocol = &instance.protocol;
    let system = build(session, instance).map_err(wrong)?;
    let properties = system.properties();
    let Some(property_ix) = properties.iter().position(|card| card.name == property) else {
        let near = suggestion(property, properties.iter().map(|card| card.name.as_str()));
        return Err(wrong(format!("{protocol} has no property `{property}`{near}")));
    };
    Ok((system, property_ix))
}

/// The reason why a run has not replayed, if that is a node which refuses to start, as for a missing server. The run
/// may well apply on another machine.
pub(crate) fn refused_start(system: &dyn Explain, place: &str) -> Option<Error> {
    let failures = system.report_internals().failures;
    let refusal = failures.has_failed_node(system.initial().first()?).then(|| failures.refusal())??;

    Some(Error::Usage(format!("{place}: cannot be replayed: {refusal}")))
}

/// Replays a trace, and fails if it no longer applies.
pub(crate) fn replay_saved(session: &Session<'_>, source: &str) -> Result<Replayed, Error> {
    replay_found(session, &read_one(session, source)?)
}

/// Replays a trace that has been read, and fails if it no longer applies.
pub(crate) fn replay_found(session: &Session<'_>, Found { trace, place }: &Found) -> Result<Replayed, Error> {
    let (system, property_ix) = system(session, &trace.instance, &trace.property, place)?;
    match retake(&*system, trace, property_ix) {
        (_, Some(path)) => {
            let trace = Trace::of(&*system, &path, &trace.instance, property_ix);
            Ok(Replayed { system, property_ix, trace, path })
        }
        (replayed, None) => Err(refused_start(&*system, place).unwrap_or_else(|| {
            Error::Gone(format!("{place}: {replayed}\n`quorate replay --lenient` takes the most similar step instead"))
        })),
    }
}

/// Replays a code.
fn follow(session: &Session<'_>, text: &str, place: &str) -> Result<Trace, Error> {
    let code = Code::parse(text).map_err(|error| Error::Usage(error.to_string()))?;
    if code.property.is_empty() {
        let problem = "this command needs a counterexample or a witness, and this run names no property";
        return Err(Error::Usage(format!("{place}: {problem}; `trace show`, `replay` and `explore` take it")));
    }
    let (system, property_ix) = system(session, &code.instance, &code.property, place)?;
    let path = code.follow(&*system).map_err(|astray| impossible_step(&*system, &code, &astray, place))?;
    let last = path.states.last().expect("a path has at least one state");
    // A code does not say where its loop begins.
    if let Some(path) = settled_under(&*system, &path, property_ix, code.fairness) {
        return Ok(Trace::of(&*system, &path, &code.instance, property_ix));
    }
    if system.evidence(last, property_ix).is_none() {
        let steps = code.step_count();
        return Err(Error::Gone(format!(
            "{place}: not confirmed: all {steps} steps are possible, but {} has no result after them",
            code.property
        )));
    }
    Ok(Trace::of(&*system, &path, &code.instance, property_ix))
}

fn impossible_step(system: &dyn Explain, code: &Code, astray: &Astray, place: &str) -> Error {
    if let Some(refused) = refused_start(system, place) {
        return refused;
    }

    let labels = Labels::of_values(system);
    let possible: Vec<String> = astray.enabled.iter().map(|action| format!("\n  {}", labels.text(action))).collect();
    Error::Gone(format!(
        "{place}: not confirmed: step {} of {} is no longer possible\npossible steps:{}",
        astray.step,
        code.step_count(),
        possible.concat()
    ))
}

/// The times of the checks in a JSON report.
pub(crate) fn timings(workspace: Workspace<'_>, file: &std::path::Path) -> Result<Timings, Error> {
    #[derive(Deserialize)]
    struct Report {
        format: String,
        checks: Vec<Row>,
    }
    #[derive(Deserialize)]
    struct Row {
        name: String,
        file: Option<String>,
        statistics: Option<Statistics>,
    }
    #[derive(Deserialize)]
    struct Statistics {
        elapsed_us: u64,
    }

    let invalid = |problem: String| {
        Error::Usage(format!("--balance-by {}: {problem}; expected a report of `check --output json`", file.display()))
    };
    let text = workspace.read(file)?;
    let report: Report = serde_json::from_str(&text).map_err(|error| invalid(error.to_string()))?;
    if report.format != json::FORMAT {
        return Err(invalid(format!("its format is {:?}", report.format)));
    }
    let timing = |row: Row| Some(((find::stem(row.file?.as_ref()), row.name), row.statistics?.elapsed_us));
    Ok(report.checks.into_iter().filter_map(timing).collect())
}
