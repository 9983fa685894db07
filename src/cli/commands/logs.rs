//! `quorate trace check`, `trace template` and `trace compare`.

use std::io::BufRead;
use std::path::PathBuf;
use std::time::Duration;

use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;
use quorate_core::logs::{self, Log, LogError, Mapping, Model, Place, Stall, Verdict};

use super::explore;
use crate::cli::args::logs::{CheckArgs, CompareArgs, Output, SharedArgs, TemplateArgs};
use crate::cli::args::{ExploreArgs, InstanceArgs, WithInstance};
use crate::cli::bounded::Bounded;
use crate::cli::stream::{Readings, Stream};
use crate::cli::{Error, Session, Streams};
use crate::report::style::{DOUBTFUL, FAINT, paint};
use crate::report::{self, cut, origin, visible};
use crate::spec::{Source, named, read_mapping};
use crate::text::numbers::counted;

/// Longer error messages are cut: they may quote a line of any length.
const ERROR_COLUMNS_MAX: usize = 1_000;

pub(super) fn check(
    session: &Session<'_>,
    args: &WithInstance<CheckArgs>,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let CheckArgs { protocol, shared, .. } = &args.own;
    let entry = session.workspace().protocol(protocol)?;
    let mapping = mapping(session, shared)?.unwrap_or_default();
    let needs_start = !args.own.midway && !mapping.complete.is_empty();
    let model = model(session, entry, &args.instance, mapping)?;
    let bounded = Bounded::new(session, &shared.limits);
    let (log, files) = match read(session, &model, &args.own, &bounded) {
        Ok(read) => read,
        Err(error) => return bounded.unreadable(error),
    };
    let at = |place: &Place| format!("{}: line {}", place.file().unwrap_or_default().1, place.line());
    let damage = log.first_skipped().and_then(|one| Some(format!("{}: {}", at(&one.place), one.damage.as_ref()?)));
    warn(
        &[damage.into_iter().collect(), unused(log.unused_rules(), log.missing_fields())].concat(),
        shared.strict,
        streams,
    )?;
    let states_max = shared.limits.states_max();
    // A longer search may still find an unseen value, so it is no reason to stop.
    let mut last_unseen = None;
    let mut watcher = |Stall { place, states, unseen, .. }| {
        let news = unseen.as_ref().filter(|_| unseen != last_unseen);
        let reason = news.map_or_else(|| "the search continues".to_owned(), ToString::to_string);
        let note = format!("note: {}: not explained after {}: {reason}", at(&place), counted(states as u64, "state"));
        // The verdict matters more than this note.
        _ = writeln!(streams.err, "{}", cut(&visible(&note), ERROR_COLUMNS_MAX));
        last_unseen = unseen;
    };
    let mut outcome = bounded.search(|bounds| logs::check_watched(&model, &log, states_max, bounds, &mut watcher));
    if let (Verdict::Undecided(_), Some(refusal)) = (&outcome.verdict, model.refusal()) {
        return Err(usage(&format!("{} cannot be checked: {refusal}", entry.card().name)));
    }
    bounded.explain(&mut outcome.verdict);
    let advice = bounded.search(|bounds| logs::advice(entry, &model, &log, &outcome, states_max, bounds));
    if let (Some(problem), Some(mismatch), []) = (&outcome.misspelling, &outcome.mismatch, &advice[..]) {
        return Err(usage(&format!("{}: {problem}", at(&mismatch.place))));
    }
    let name = entry.card().name;
    let quote = |place: &Place| place.text(&mut *files[place.file()?.0].again()?);
    let code = || {
        let advice = "a limit was reached while the run was rebuilt; raise --memory or --max-time, or shorten the log";
        bounded.search(|bounds| outcome.code_within(&model, bounds)).ok_or_else(|| Error::Undecided(advice.to_owned()))
    };
    match shared.output {
        Output::Text => write!(
            streams.out,
            "{}{}",
            origin::line_above(&[entry], name),
            report::logs::checked_files(&outcome, &log, name, &quote)
        )?,
        Output::Json => {
            writeln!(
                streams.out,
                "{:#}",
                origin::added_to(report::logs::checked_json(&outcome, &log), &[entry], name)
            )?;
        }
        Output::Code => writeln!(streams.out, "{}", code()?)?,
    }
    let note = match outcome.verdict {
        _ if !advice.is_empty() => Some(format!("the model explains this line with `{}`", advice.join("`, or with `"))),
        Verdict::Rejected if outcome.breach.is_none() => {
            let midway =
                if needs_start { "\n  if the log lacks the start of the run, or a node, add `--midway`" } else { "" };
            Some(format!("parameters and fault budgets bound the runs; see `quorate show {name}`{midway}"))
        }
        Verdict::Accepted | Verdict::Rejected => None,
        Verdict::Undecided(_) => Some("`complete` in the mapping, and a smaller skew, shorten the search".to_owned()),
    };
    if let Some(note) = note {
        writeln!(streams.err, "{}", paint(FAINT, format!("note: {note}")))?;
    }
    let rejected = outcome.mismatch.as_ref().filter(|_| outcome.verdict.exit() == Exit::Differs);
    let failure = rejected.map(|mismatch| format!("No next step explains line {} of the log", mismatch.line));
    let code = match shared.explore.then(code).transpose() {
        Err(_) if session.is_interrupted() => None,
        code => code?,
    };
    // The explorer needs their memory.
    drop((model, log, files));
    finish(session, &outcome.verdict, code, failure, bounded, streams)
}

fn read(
    session: &Session<'_>,
    model: &Model,
    args: &CheckArgs,
    bounded: &Bounded<'_>,
) -> Result<(Log, Vec<Stream>), Error> {
    let open = |path: &PathBuf| Stream::open(session, path, Readings::Several, bounded.reading());
    let mut files = args.logs.iter().map(open).collect::<Result<Vec<_>, _>>()?;
    let skew = args.skew.or((files.len() > 1).then_some(Duration::ZERO));
    let log = Log::read(model, files.iter_mut().map(|file| (file.name.as_str(), &mut file.text as &mut dyn BufRead)));
    let log = log.and_then(|log| skew.into_iter().try_fold(log, Log::with_skew)).map_err(|error| match error {
        LogError::Empty => usage(&format!("{}: {error}", files[0].name)),
        _ => usage(&error.to_string()),
    })?;
    Ok((if args.midway { log.midway() } else { log }, files))
}

pub(super) fn template(
    session: &Session<'_>,
    args: &WithInstance<TemplateArgs>,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let model = model(session, session.workspace().protocol(&args.own.protocol)?, &args.instance, Mapping::default())?;
    write!(streams.out, "{}", logs::template(&model))?;
    Ok(Exit::Expected)
}

pub(super) fn compare(
    session: &Session<'_>,
    args: &WithInstance<CompareArgs>,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let shared = &args.own.shared;
    let entries =
        [session.workspace().protocol(&args.own.implementation)?, session.workspace().protocol(&args.own.model)?];
    let implementation = model(session, entries[0], &args.instance, Mapping::default())?;
    let mapping = mapping(session, shared)?.unwrap_or_else(Mapping::complete);
    let model = model(session, entries[1], &options_of_model(args, entries[1]), mapping)?;
    let bounded = Bounded::new(session, &shared.limits);
    let comparison =
        bounded.search(|bounds| logs::compare(&implementation, &model, shared.limits.states_max(), bounds));
    let mut comparison = comparison.map_err(|error| usage(&error.to_string()))?;
    bounded.explain(&mut comparison.verdict);
    if comparison.verdict == Verdict::Accepted {
        warn(&unused(&comparison.unused_rules, &comparison.missing_fields), shared.strict, streams)?;
    }
    let names = entries.map(|entry| entry.card().name);
    let sides = if names[0] == names[1] { ["the implementation", "the model"] } else { names };
    match shared.output {
        Output::Text => {
            let origins = entries.map(crate::program::origin);
            write!(
                streams.out,
                "{}{}",
                origin::line(origins.iter().flatten()),
                report::logs::compared(&comparison, sides)
            )?;
        }
        Output::Json => {
            let mut json = origin::added_to(report::logs::compared_json(&comparison), &entries, names[0]);
            origin::add(&mut json, "origin_of_model", &entries, names[1]);
            writeln!(streams.out, "{json:#}")?;
        }
        Output::Code => comparison.code.iter().try_for_each(|code| writeln!(streams.out, "{code}"))?,
    }
    let failure =
        (comparison.verdict.exit() == Exit::Differs).then(|| "The model does not allow the last step".to_owned());
    finish(session, &comparison.verdict, comparison.code.filter(|_| shared.explore), failure, bounded, streams)
}

/// The model has the faults of the implementation and the parameters that both share, but no deviation or assumption.
fn options_of_model(args: &WithInstance<CompareArgs>, model: &dyn Entry) -> InstanceArgs {
    let parameters = model.parameters();
    let name = |param: &String| named(param.split_once('=')?.0, parameters.iter().map(|parameter| parameter.name));
    let own = &args.own.model_param;
    let is_shared = |param: &&String| name(param).is_some() && own.iter().all(|other| name(other) != name(param));
    InstanceArgs {
        params: args.instance.params.iter().filter(is_shared).chain(own).cloned().collect(),
        network: args.own.model_network.clone().or_else(|| args.instance.network.clone()),
        deviations: Vec::new(),
        assume: Vec::new(),
        ..args.instance.clone()
    }
}

fn model(session: &Session<'_>, entry: &dyn Entry, args: &InstanceArgs, mapping: Mapping) -> Result<Model, Error> {
    if args.reduce.is_some() || args.fairness.is_some() || args.no_op.is_some() || args.keep_going {
        return Err(usage("`--reduce`, `--fairness`, `--no-op` and `--keep-going` do not apply to this command"));
    }
    let check = args.options().check(session.workspace(), entry.card().name)?;
    Model::new(entry, &check.instance, mapping).map_err(|error| usage(&error.to_string()))
}

fn mapping(session: &Session<'_>, args: &SharedArgs) -> Result<Option<Mapping>, Error> {
    let Some(path) = &args.mapping else { return Ok(None) };
    let source = Source::file(path.display().to_string(), session.workspace().read(path)?);
    Ok(Some(read_mapping(source)?))
}

/// The parts of a mapping that checked nothing.
fn unused(rules: &[String], fields: &[String]) -> Vec<String> {
    let fields = fields.iter().map(|field| format!("a rule asks for `${field}`, but none of its lines has that field"));
    rules.iter().map(|rule| format!("{rule} matches no line")).chain(fields).collect()
}

pub(super) fn warn(warnings: &[String], is_strict: bool, streams: &mut Streams<'_>) -> Result<(), Error> {
    if is_strict && !warnings.is_empty() {
        return Err(usage(&warnings.join("; ")));
    }
    for warning in warnings {
        writeln!(streams.err, "{}: {}", paint(DOUBTFUL, "warning"), visible(warning))?;
    }
    Ok(())
}

/// Opens the explorer if there is a code, and returns the exit code of the verdict.
fn finish(
    session: &Session<'_>,
    verdict: &Verdict,
    code: Option<String>,
    failure: Option<String>,
    bounded: Bounded<'_>,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    if session.is_interrupted() {
        return Ok(Exit::Interrupted);
    }
    if code.is_some() {
        explore::explore_loaded(
            session,
            &ExploreArgs { target: code, failure, memory: bounded.into_rest(), ..ExploreArgs::default() },
            streams,
        )?;
    }
    Ok(verdict.exit())
}

pub(super) fn usage(message: &str) -> Error {
    Error::Usage(cut(&visible(message), ERROR_COLUMNS_MAX).into_owned())
}
