//! `quorate trace`: shows, compares, minimises and converts traces. The subcommands for logs are in `logs`.

use std::path::Path;

use super::logs;
use crate::cli::args::logs::LimitArgs;
use crate::cli::args::{
    TraceArgs, TraceCommand, TraceConvertArgs, TraceDiffArgs, TraceMinimiseArgs, TraceShowArgs, TraceToTestArgs,
};
use crate::cli::bounded::Bounded;
use crate::cli::saved::{Replayed, read_one, replay_saved};
use crate::cli::{Error, Session, Streams};
use crate::exit::Exit;
use crate::program;
use crate::report::comparison;
use crate::report::style::{FAINT, paint};
use crate::report::traces::Retold;
use crate::trace::{
    Code, Labels, NO_RETURN_STATES_MAX, Trace, analysed_within, minimise_within, story, story_labelled, test_source,
};

pub(super) fn trace(session: &Session<'_>, args: &TraceArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    match &args.command {
        TraceCommand::Show(args) => show(session, args, streams),
        TraceCommand::Diff(args) => diff(session, args, streams),
        TraceCommand::Minimise(args) => minimise(session, args, streams),
        TraceCommand::Convert(args) => convert(session, args, streams),
        TraceCommand::ToTest(args) => to_test(session, args, streams),
        TraceCommand::Check(args) => logs::check(session, args, streams),
        TraceCommand::Template(args) => logs::template(session, args, streams),
        TraceCommand::Compare(args) => logs::compare(session, args, streams),
    }
}

/// A trace that no longer applies is printed as it was recorded, with the reason.
fn show(session: &Session<'_>, args: &TraceShowArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    match replay_saved(session, &args.trace) {
        Ok(replayed) => {
            let trace = in_full(session, &replayed, args.max_states);
            write!(streams.out, "{}", story_labelled(&trace, &Labels::in_system(&trace, &*replayed.system)))?;
            writeln!(streams.out, "{} {} replay {}", paint(FAINT, "again:"), program::name(), code(&replayed))?;
            Ok(Exit::Expected)
        }
        Err(Error::Gone(why)) => {
            let recorded = read_one(session, &args.trace)?;
            write!(streams.out, "{}", story(&recorded.trace))?;
            writeln!(streams.err, "{why}")?;
            Ok(Exit::Differs)
        }
        Err(other) => Err(other),
    }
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

fn diff(session: &Session<'_>, args: &TraceDiffArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let before = read_one(session, &args.before)?;
    let after = read_one(session, &args.after)?;
    write!(streams.out, "{}", comparison(&before.trace, &after.trace))?;
    let actions = |trace: &Trace| trace.steps.iter().map(|step| step.action.clone()).collect::<Vec<_>>();
    let same = actions(&before.trace) == actions(&after.trace) && before.trace.instance == after.trace.instance;
    Ok(if same { Exit::Expected } else { Exit::Differs })
}

fn minimise(session: &Session<'_>, args: &TraceMinimiseArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let Replayed { system, property_ix, trace, path } = replay_saved(session, &args.trace)?;
    let small = Bounded::new(session, &LimitArgs::default())
        .search(|bounds| minimise_within(&*system, &path, &trace.instance, property_ix, bounds));
    let minimised = Trace::of(&*system, &small, &trace.instance, property_ix);
    writeln!(streams.err, "minimised from {} to {} steps", path.steps.len(), small.steps.len())?;
    put(session, args.out.as_deref(), &minimised.to_json(), streams)
}

fn convert(session: &Session<'_>, args: &TraceConvertArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let replayed = replay_saved(session, &args.trace)?;
    let trace = in_full(session, &replayed, NO_RETURN_STATES_MAX);
    let states: Vec<_> = replayed.path.states.iter().map(|state| replayed.system.snapshot(state)).collect();
    let retold = Retold {
        trace: &trace,
        states: &states,
        code: &code(&replayed),
        system: &*replayed.system,
        path: &replayed.path,
    };
    put(session, args.out.as_deref(), &(args.to.write)(retold), streams)
}

fn to_test(session: &Session<'_>, args: &TraceToTestArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let replayed = replay_saved(session, &args.trace)?;
    write!(streams.out, "{}", test_source(&replayed.trace, &code(&replayed), &args.catalogue))?;
    Ok(Exit::Expected)
}

fn put(session: &Session<'_>, file: Option<&Path>, text: &str, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    match file {
        None => write!(streams.out, "{text}")?,
        Some(file) => session.workspace().write(file, text)?,
    }
    Ok(Exit::Expected)
}
