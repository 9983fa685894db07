//! `quorate history check`.

use quorate_core::exit::Exit;
use quorate_core::logs::history::{self, History, Object};

use crate::cli::args::extras::{HistoryArgs, HistoryModel};
use crate::cli::args::{ExploreArgs, FormatArg};
use crate::cli::bounded::Bounded;
use crate::cli::commands::explore;
use crate::cli::commands::logs::{usage, warn};
use crate::cli::stream::{Readings, Stream};
use crate::cli::{Error, Session, Streams};
use crate::explorer::Offered;
use crate::report;

pub(super) fn check(session: &Session<'_>, args: &HistoryArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let object = match args.model {
        HistoryModel::Register => Object::Register,
        HistoryModel::CasRegister => Object::CasRegister,
        HistoryModel::Kv => Object::KeyValue,
        HistoryModel::Lock => Object::Lock,
    };
    let bounded = Bounded::new(session, &args.limits);
    let read = Stream::open(session, &args.file, Readings::One, bounded.reading()).and_then(|mut file| {
        let history =
            History::read(object, &mut file.text).map_err(|error| usage(&format!("{}: {error}", file.name)))?;
        Ok((history.with_initial(&args.initial), file.name))
    });
    let (history, name) = match read {
        Ok(read) => read,
        Err(error) => return bounded.unreadable(error),
    };
    warn(&history.doubts().iter().map(|doubt| format!("{name}: {doubt}")).collect::<Vec<_>>(), args.strict, streams)?;
    let mut outcome = bounded.search(|bounds| history::check(&history, args.limits.states_max(), bounds));
    bounded.explain(&mut outcome.verdict);
    match args.output {
        FormatArg::Text => write!(streams.out, "{}", report::history::checked(&outcome, &history, &name))?,
        FormatArg::Json => writeln!(streams.out, "{:#}", report::history::checked_json(&outcome, &history))?,
    }
    if session.is_interrupted() {
        return Ok(Exit::Interrupted);
    }
    if let Some(unexplained) = outcome.unexplained.as_ref().filter(|_| args.explore) {
        let code = unexplained.replay.code().map_err(|error| Error::Usage(error.to_string()))?;
        explore::show(
            session,
            &Offered::of(&[&unexplained.replay]),
            &code,
            &ExploreArgs { memory: bounded.into_rest(), ..ExploreArgs::default() },
            streams,
        )?;
    }
    Ok(outcome.verdict.exit())
}
