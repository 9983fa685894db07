//! `quorate trace`: shows, compares, minimises and converts traces. The subcommands for logs are in `logs`.

use std::path::Path;

use quorate_core::cluster::{Entry, find_entry};
use quorate_core::exit::Exit;
use quorate_core::trace::{
    Code, Labels, NO_RETURN_STATES_MAX, Trace, analysed_within, minimise_within, story, story_labelled, story_of_steps,
    test_source,
};

use super::logs;
use crate::cli::args::TraceCommand;
use crate::cli::args::logs::LimitArgs;
use crate::cli::bounded::Bounded;
use crate::cli::saved::{Replayed, check_steps, load_one, read_one, replay_found, replay_saved};
use crate::cli::{Error, Session, Streams};
use crate::program;
use crate::program::printing::Prints;
use crate::project::ModelOptions;
use crate::project::models::is_spec;
use crate::report::style::{FAINT, paint};
use crate::report::traces::{
    ReplayedTrace, TraceFormat, page_run, python_regression_test, python_test, rust_regression_test,
};
use crate::report::viewer::Page;
use crate::report::{labelled_comparison, origin};
use crate::spec::Resolved;

pub(super) fn trace(session: &Session<'_>, command: &TraceCommand, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    match command {
        TraceCommand::Show { trace, max_states } => show(session, trace, *max_states, streams),
        TraceCommand::Diff { before, after } => diff(session, [before, after], streams),
        TraceCommand::Minimise { trace, out } => {
            put(session, out.as_deref(), &minimised(session, trace, streams)?, streams)
        }
        TraceCommand::Convert { trace, to, out } => {
            put(session, out.as_deref(), &converted(session, trace, to)?, streams)
        }
        TraceCommand::ToTest { trace, catalogue, regression: false } => {
            put(session, None, &as_test(session, trace, catalogue)?, streams)
        }
        TraceCommand::ToTest { trace, catalogue, regression: true } => {
            put(session, None, &as_regression_test(session, trace, catalogue, streams)?, streams)
        }
        TraceCommand::Check(args) => logs::check(session, args, streams),
        TraceCommand::Template(args) => logs::template(session, args, streams),
        TraceCommand::Compare(args) => logs::compare(session, args, streams),
    }
}

/// A trace that no longer applies is printed as it was recorded, with the reason.
fn show(session: &Session<'_>, source: &str, states_max: usize, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let saved = load_one(session, source)?;
    if let Some((code, place)) = saved.bare_run() {
        return put(session, None, &story_of_bare_run(session, &code, place)?, streams);
    }

    let recorded = saved.into_trace(session)?;
    match replay_found(session, &recorded) {
        Ok(replayed) => {
            let trace = in_full(session, &replayed, states_max);
            write!(streams.out, "{}", origin::line_above(session.catalogue, &trace.instance.protocol))?;
            write!(streams.out, "{}", story_labelled(&trace, &Labels::in_system(&trace, &*replayed.system)))?;
            Prints::of(&trace, session.catalogue)
                .lines()
                .iter()
                .try_for_each(|line| writeln!(streams.out, "{line}"))?;
            let load = program::load_option(session.catalogue, &trace.instance.protocol);
            writeln!(streams.out, "{} {} replay {}{load}", paint(FAINT, "again:"), program::name(), code(&replayed))?;
            Ok(Exit::Expected)
        }
        Err(Error::Gone(why)) => {
            write!(streams.out, "{}", story(&recorded.trace))?;
            writeln!(streams.err, "{why}")?;
            Ok(Exit::Differs)
        }
        Err(other) => Err(other),
    }
}

fn story_of_bare_run(session: &Session<'_>, code: &Code, place: &str) -> Result<String, Error> {
    let (system, path) = check_steps(session, code, place)?;
    Ok(story_of_steps(&code.instance, &Labels::of_path(&*system, &path, &code.instance)))
}

/// The trace with its point of no return, and its contrast to the correct protocol.
fn in_full(session: &Session<'_>, replayed: &Replayed, states_max: usize) -> Trace {
    let entry = session.workspace().entry(&replayed.trace.instance.protocol);
    Bounded::new(session, &LimitArgs::default()).search(|bounds| {
        analysed_within(replayed.trace.clone(), &*replayed.system, &replayed.path, entry, states_max, bounds)
    })
}

fn code(replayed: &Replayed) -> String {
    Code::of(&*replayed.system, &replayed.path, &replayed.trace.instance, &replayed.trace.property).text()
}

fn diff(session: &Session<'_>, [before, after]: [&str; 2], streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let before = read_one(session, before)?;
    let after = read_one(session, after)?;
    write!(streams.out, "{}", labelled_comparison(&before.trace, &after.trace, session.catalogue))?;
    let actions = |trace: &Trace| trace.steps.iter().map(|step| step.action.clone()).collect::<Vec<_>>();
    let same = actions(&before.trace) == actions(&after.trace) && before.trace.instance == after.trace.instance;
    Ok(if same { Exit::Expected } else { Exit::Differs })
}

fn minimised(session: &Session<'_>, source: &str, streams: &mut Streams<'_>) -> Result<String, Error> {
    let Replayed { system, property_ix, trace, path } = replay_saved(session, source)?;
    let small = Bounded::new(session, &LimitArgs::default())
        .search(|bounds| minimise_within(&*system, &path, &trace.instance, property_ix, bounds));
    writeln!(streams.err, "minimised from {} to {} steps", path.steps.len(), small.steps.len())?;
    Ok(Trace::of(&*system, &small, &trace.instance, property_ix).to_json())
}

fn converted(session: &Session<'_>, source: &str, format: &TraceFormat) -> Result<String, Error> {
    let replayed = replay_saved(session, source)?;
    let trace = in_full(session, &replayed, NO_RETURN_STATES_MAX);
    let states: Vec<_> = replayed.path.states.iter().map(|state| replayed.system.snapshot(state)).collect();
    let replayed = ReplayedTrace {
        trace: &trace,
        states: &states,
        code: &code(&replayed),
        system: &*replayed.system,
        path: &replayed.path,
    };
    Ok(match format.name {
        // The whole cause needs the protocol without its deviations.
        "html" => Page::of(page_run(replayed, find_entry(session.catalogue, &trace.instance.protocol))).html(),
        _ => (format.write)(replayed),
    })
}

fn as_test(session: &Session<'_>, source: &str, catalogue: &str) -> Result<String, Error> {
    let replayed = replay_saved(session, source)?;
    let trace = &replayed.trace;
    let code = code(&replayed);
    Ok(match session.workspace().entry(&trace.instance.protocol).and_then(Entry::file) {
        Some(file) => python_test(trace, &Labels::in_system(trace, &*replayed.system), &code, file),
        None => test_source(trace, &code, catalogue),
    })
}

/// A test that replays the run would pass after any edit that renames a step. So this one searches the instance.
fn as_regression_test(
    session: &Session<'_>,
    source: &str,
    catalogue: &str,
    streams: &mut Streams<'_>,
) -> Result<String, Error> {
    let Replayed { system, property_ix, trace, .. } = replay_saved(session, source)?;
    let entry = session.workspace().protocol(&trace.instance.protocol)?;
    let kind = system.properties()[property_ix].kind;
    if kind.is_witness() {
        let property = &trace.property;
        return Err(Error::Usage(format!("--regression needs a counterexample, and this trace reaches `{property}`")));
    }
    if let Some(spec) = entry.file().filter(|file| is_spec(file.as_ref())) {
        return Err(Error::Usage(format!("--regression needs a model; the test of programs is `check {spec}`")));
    }
    if kind.assumes_fairness() {
        streams.note("a trace does not contain `--fairness`; if the check had it, add it to the options of the test");
    }
    let plain = ModelOptions::default().check(session.workspace(), entry.card().name)?;
    #[expect(clippy::disallowed_methods, reason = "a trace has a whole instance")]
    let check = plain.with_instance(Resolved::recorded(trace.instance.clone()));
    let options = ModelOptions::of(&check, entry).arguments(std::slice::from_ref(&trace.property));
    let labels = Labels::in_system(&trace, &*system);
    Ok(match entry.file() {
        Some(file) => python_regression_test(&trace, &labels, &options, file),
        None => rust_regression_test(&trace, &labels, &options, catalogue),
    })
}

fn put(session: &Session<'_>, file: Option<&Path>, text: &str, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    match file {
        None => write!(streams.out, "{text}")?,
        Some(file) => session.workspace().write(file, text)?,
    }
    Ok(Exit::Expected)
}
