//! `quorate replay`: replays traces, and reports whether they still apply.

use crate::cli::args::ReplayArgs;
use crate::cli::saved::{Found, Saved, check_steps, load, system};
use crate::cli::{Error, Session, Streams};
use crate::exit::Exit;
use crate::report::style::{BAD, FAINT, GOOD, STRONG, paint};
use crate::trace::{self, Code, Labels, Replay, Trace, lenient};

pub(super) fn replay(session: &Session<'_>, args: &ReplayArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let mut exit = Exit::Expected;
    let mut traces = Vec::new();
    for file in &args.files {
        traces.extend(load(session, file)?);
    }
    for saved in traces {
        // A run that was stepped by hand names no property.
        if let Saved::Code(text) = &saved
            && let Ok(code) = Code::parse(text)
            && code.property.is_empty()
        {
            check_steps(session, &code)?;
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
        writeln!(streams.out, "{title}  {}\n  {}", paint(FAINT, place), paint(style, first))?;
        for line in rest.lines() {
            writeln!(streams.out, "  {line}")?;
        }
    }
    Ok(exit)
}

/// Returns the result as text, and whether the trace is confirmed.
fn replay_one(session: &Session<'_>, trace: &Trace, place: &str, leniently: bool) -> Result<(String, bool), Error> {
    let (system, property_ix) = system(session, &trace.instance, &trace.property, place)?;
    let replayed = trace::replay(&*system, trace, property_ix);
    let confirmed = matches!(replayed, Replay::Confirmed { .. });
    if leniently
        && !confirmed
        && let Some(lenient) = lenient(&*system, trace, property_ix)
    {
        return Ok((lenient.to_string(), lenient.evidence.is_some()));
    }
    Ok((replayed.to_string(), confirmed))
}
