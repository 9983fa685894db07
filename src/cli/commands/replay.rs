//! `quorate replay`: replays traces, and reports whether they still apply.

use quorate_core::exit::Exit;
use quorate_core::system::{Action, Explain};
use quorate_core::trace::{self, Labels, Replay, Trace, Written, lenient};

use crate::cli::args::ReplayArgs;
use crate::cli::saved::{Found, check_steps, load, refused_start, system};
use crate::cli::{Error, Session, Streams};
use crate::report::origin;
use crate::report::style::{BAD, FAINT, GOOD, STRONG, paint};
use crate::text::visible::visible;

pub(super) fn replay(session: &Session<'_>, args: &ReplayArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let mut exit = Exit::Expected;
    let mut traces = Vec::new();
    for file in &args.files {
        traces.extend(load(session, file)?);
    }
    for saved in traces {
        if let Some((code, place)) = saved.bare_run() {
            check_steps(session, &code, place)?;
            let result = format!("confirmed: all {} steps are possible", code.step_count());
            writeln!(streams.out, "{}\n  {}", paint(STRONG, &code.instance.protocol), paint(GOOD, result))?;
            continue;
        }
        let Found { trace, place } = &saved.into_trace(session)?;
        let (text, confirmed) = replay_one(session, trace, place, args.lenient)?;
        exit = exit.and(if confirmed { Exit::Expected } else { Exit::Differs });
        let style = if confirmed { GOOD } else { BAD };
        let (first, rest) = text.split_once('\n').unwrap_or((&text, ""));
        let result = match Labels::of(trace, session.catalogue).refusal() {
            Some(_) => "cannot be checked".to_owned(),
            None => format!("{} {}", trace.property, trace.verdict.word()),
        };
        let title = paint(STRONG, format!("{}: {result}", trace.instance.protocol));
        write!(streams.out, "{}", origin::line_above(session.catalogue, &trace.instance.protocol))?;
        writeln!(streams.out, "{title}  {}\n  {}", paint(FAINT, visible(place)), paint(style, visible(first)))?;
        for line in rest.lines() {
            writeln!(streams.out, "  {}", visible(line))?;
        }
    }
    Ok(exit)
}

/// Returns the result as text, and whether the trace is confirmed.
fn replay_one(session: &Session<'_>, trace: &Trace, place: &str, leniently: bool) -> Result<(String, bool), Error> {
    let (system, property_ix) = system(session, &trace.instance, &trace.property, place)?;
    let mut replayed = trace::replay(&*system, trace, property_ix);
    let confirmed = matches!(replayed, Replay::Confirmed { .. });
    if !confirmed && let Some(refused) = refused_start(&*system, place) {
        return Err(refused);
    }

    if leniently
        && !confirmed
        && let Some(mut lenient) = lenient(&*system, trace, property_ix)
    {
        let steps = lenient.detours.iter_mut().flat_map(|it| it.taken.iter_mut().chain([&mut it.recorded]));
        for_readers(&*system, steps);
        return Ok((lenient.to_string(), lenient.evidence.is_some()));
    }
    match &mut replayed {
        Replay::Diverged { action, enabled, nearest, .. } => {
            for_readers(&*system, enabled.iter_mut().chain(nearest).chain([action]));
        }
        Replay::NotFound { still_possible, .. } => for_readers(&*system, still_possible.iter_mut()),
        Replay::StartDiffers { place, .. } => {
            if let Some(sentence) = internal_start(&*system, trace).filter(|_| !place.is_empty()) {
                return Ok((sentence, false));
            }
        }
        Replay::Confirmed { .. } | Replay::OtherEnding { .. } => {}
    }
    Ok((replayed.to_string(), confirmed))
}

fn for_readers<'a>(system: &dyn Explain, actions: impl Iterator<Item = &'a mut Action>) {
    let labels = Labels::of_values(system);
    actions.for_each(|action| *action = labels.in_full(action));
}

/// How the start differs, if it does in what only a library can read: a store, or the first calls.
fn internal_start(system: &dyn Explain, trace: &Trace) -> Option<String> {
    let lanes = system.report_internals().declarations.filter(|it| it.has_internals())?.lanes();
    let start = system.snapshot(system.initial().first()?).written();
    let labels = Labels::of_values(system);
    let what = match start.nodes.iter().zip(&trace.start.nodes).find(|(now, then)| now != then) {
        Some((node, _)) => {
            lanes.iter().find(|lane| lane.name == node.name)?.store.as_ref()?;
            format!("{} has other contents", node.name)
        }
        None if start.network == trace.start.network => return None,
        None => match start.network.iter().find(|sent| !trace.start.network.contains(sent)) {
            Some(new) => format!("{} now sends {} to {}", new.from, labels.message_to(&new.to, &new.message), new.to),
            None => "other messages are in flight".to_owned(),
        },
    };
    Some(format!("not confirmed: the start differs: {what}"))
}
