//! `quorate history check`.

use crate::cli::args::extras::{HistoryArgs, HistoryModel};
use crate::cli::args::{ExploreArgs, FormatArg};
use crate::cli::bounded::Bounded;
use crate::cli::commands::explore;
use crate::cli::commands::logs::usage;
use crate::cli::stream::Stream;
use crate::cli::{Error, Session, Streams};
use crate::exit::Exit;
use crate::explorer::Offered;
use crate::logs::history::{self, History, Object};
use crate::report;

pub(super) fn check(session: &Session<'_>, args: &HistoryArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let object = match args.model {
        HistoryModel::Register => Object::Register,
        HistoryModel::CasRegister => Object::CasRegister,
        HistoryModel::Kv => Object::KeyValue,
        HistoryModel::Lock => Object::Lock,
    };
    let bounded = Bounded::new(session, &args.limits);
    let Stream { name, text, .. } = Stream::open(session, &args.file)?;
    let history = History::read(object, &mut bounded.input(text));
    let history = history.map_err(|error| bounded.unreadable(usage(&format!("{name}: {error}"))))?;
    let history = history.with_initial(&args.initial);
    let mut outcome = bounded.search(|bounds| history::check(&history, args.limits.max_states, bounds));
    bounded.explain(&mut outcome.verdict);
    match args.output {
        FormatArg::Text => write!(streams.out, "{}", report::history::checked(&outcome, &history, &name))?,
        FormatArg::Json => writeln!(streams.out, "{:#}", report::history::checked_json(&outcome, &history))?,
    }
    if session.is_interrupted() {
        return Ok(Exit::Interrupted);
    }
    if let Some(unexplained) = outcome.unexplained.as_ref().filter(|_| args.explore) {
        let code = unexplained.replay.code().map_err(Error::Usage)?;
        let contents = Offered { catalogue: &[&unexplained.replay], checks: Vec::new() };
        explore::show(
            session,
            &contents,
            &code,
            &ExploreArgs { memory: bounded.into_rest(), ..ExploreArgs::default() },
            streams,
        )?;
    }
    Ok(outcome.verdict.exit())
}
