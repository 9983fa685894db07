//! `quorate replay --debug`: runs the steps of a trace in a process in which `breakpoint()` stops.

use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;
use quorate_core::trace::{Labels, retake};

use crate::cli::args::ReplayArgs;
use crate::cli::loading::loader;
use crate::cli::saved::{Found, read_one, system};
use crate::cli::{Error, Session, Streams};
use crate::report::style::{STRONG, paint};
use crate::text::file_kind::is_python;
use crate::text::visible::visible;

pub(super) fn debug(session: &Session<'_>, args: &ReplayArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let [source] = &args.files[..] else { return Err(Error::Usage("--debug takes one trace".to_owned())) };
    let Found { trace, place } = read_one(session, source)?;
    let protocol = &trace.instance.protocol;
    let Some(file) = session.workspace().protocol(protocol)?.file().filter(|file| is_python(file)) else {
        return Err(Error::Usage(format!("--debug needs a model in Python, and {protocol} is none")));
    };
    let (plain, property_ix) = system(session, &trace.instance, &trace.property, &place)?;
    let labels = Labels::in_system(&trace, &*plain);

    let failed = |error: String| Error::Usage(format!("{file}: {error}"));
    let model =
        loader(session)?.load_with_debugger(&session.folder.join(file)).map_err(|error| failed(error.to_string()))?;
    let system =
        model.entry().and_then(|entry| entry.build(&trace.instance)).map_err(|error| failed(error.to_string()))?;
    let (replayed, path) = retake(&*system, &trace, property_ix);
    let path = path.ok_or_else(|| Error::Gone(format!("{place}: {replayed}")))?;
    let (Some(labeller), Some(declarations)) =
        (system.report_internals().notes.labeller(), system.report_internals().declarations)
    else {
        return Err(Error::Internal(format!("{file} does not show its steps")));
    };
    // The debugger writes to the terminal itself, so each heading must be there first.
    let mut heading = |text: String| {
        writeln!(streams.out, "{}", paint(STRONG, visible(&text)))?;
        streams.out.flush()
    };
    heading("the nodes start".to_owned())?;
    if labeller.start_handlers(&path.states[0]).iter().all(Option::is_none) {
        return Err(failed("it has not loaded under the debugger".to_owned()));
    }
    for (ix, (states, index)) in path.states.windows(2).zip(&path.steps).enumerate() {
        heading(format!("step {} of {}: {}", ix + 1, path.steps.len(), labels.text(&trace.steps[ix].action)))?;
        labeller.handler(&system.action(&states[0], *index), &states[0], &states[1]);
    }
    heading(format!("{} is {}: {}", trace.property, trace.verdict.word(), trace.evidence))?;
    // The last property is the built-in one. Its finding is the handler that has just run.
    if property_ix + 1 < system.properties().len()
        && let [earlier @ .., last] = &path.states[..]
    {
        declarations.grounds(earlier.last().map(AsRef::as_ref), last, property_ix);
    }
    Ok(Exit::Expected)
}
