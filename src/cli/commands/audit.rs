//! `quorate audit`: how much a green spec proves.

use quorate_core::cluster::Entry;
use quorate_core::exit::Exit;
use serde_json::Value as Json;

use crate::cli::args::{AuditArgs, FormatArg};
use crate::cli::base::source;
use crate::cli::loading::with_models;
use crate::cli::models::Named;
use crate::cli::shares::Sharing;
use crate::cli::{Error, Session, Streams};
use crate::report::audit::{json, safeguards, text};
use crate::report::origin;
use crate::run::Runner;
use crate::run::audit::safeguards::{STATES_DEFAULT, SafeguardAudit};
use crate::run::audit::{Audit, checks};
use crate::text::file_kind::is_python;

/// Audits the targets. If a limit ends the loading of a model, a reader of JSON gets a list without audits.
pub(super) fn load_and_audit(
    session: &Session<'_>,
    named: &Named,
    args: &AuditArgs,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let ended = with_models(session, named.models(), streams, None, |session, streams| audit(session, args, streams));
    if args.output == FormatArg::Json && matches!(ended, Err(Error::NotLoaded { is_cut: true, .. })) {
        writeln!(streams.out, "[]")?;
    }
    ended
}

fn audit(session: &Session<'_>, args: &AuditArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let mut models = Vec::new();
    let mut others = Vec::new();
    for target in &args.targets {
        let in_python = |entry: &dyn Entry| entry.file().filter(|file| is_python(file) && !args.beyond);
        match session.workspace().entry(target).and_then(|entry| Some((entry, in_python(entry)?))) {
            Some(model) => models.push(model),
            None => others.push(target.clone()),
        }
    }
    let has_specs = models.is_empty() || !others.is_empty();
    let are_protocols = !others.is_empty() && others.iter().all(|target| session.workspace().entry(target).is_some());
    if args.beyond && !args.instance.options().deviations().is_empty() {
        return Err(Error::Usage("`audit --beyond` tries the protocol as it is; remove --deviation".to_owned()));
    }
    if has_specs && args.instance.options().is_any_given() && !(args.beyond && are_protocols) {
        return Err(Error::Usage(
            "parameters and faults need a model in Python, or --beyond and a protocol: `quorate audit model.py …`"
                .to_owned(),
        ));
    }

    let origin = args.instance.options();
    let is_ad_hoc = args.beyond || !models.is_empty();
    let given =
        args.share.has_ledger().then(|| checks(session.workspace(), &args.targets, is_ad_hoc.then_some(&origin)));
    let sharing = Sharing::begin(session, &args.share, &given.transpose()?.unwrap_or_default(), None)?;
    let division = sharing.division();
    let runner = session.runner().threads(args.threads).dividing(division);
    if let Some(threads) = args.threads {
        // An audit runs its searches on the pool of the process. That can be set only once, so tests within one may keep it.
        let _ = rayon::ThreadPoolBuilder::new().num_threads(threads.into()).build_global();
    }

    let mut documents = Vec::new();
    let mut exit = Exit::Expected;
    if has_specs {
        exit = by_deviations(session, args, runner, others, &mut documents, streams)?;
    }
    for (entry, file) in models {
        let source = source(session, &session.folder.join(file), args.memory);
        let audit = SafeguardAudit {
            entry,
            source: &*source.map_err(|error| Error::Usage(format!("{file}: {error}")))?,
            model: &args.instance.options(),
            sizes: &args.sizes,
            names: &args.names,
            max_states: args.max_states,
            time: args.time,
            memory_bytes: args.memory,
        };
        let Some(result) = audit.run(session.workspace(), runner)? else {
            return sharing.end(session, Exit::Interrupted, streams);
        };
        if division.is_share() {
            continue;
        }
        if let Some(count @ 2..) = division.merged_count().filter(|_| result.is_partly_undecided()) {
            streams.note(&format!(
                "each of the {count} shares had a part of the work, so one run may decide what is undecided here"
            ));
        }
        match args.output {
            FormatArg::Text if !result.has_verdicts() => {}
            FormatArg::Text => write!(streams.out, "{}", safeguards::text(&result, file))?,
            FormatArg::Json => documents.push(origin::added_to(
                safeguards::json(&result, entry.card().name, file),
                &[entry],
                entry.card().name,
            )),
        }
        exit = exit.and(if result.has_verdicts() {
            result.exit()
        } else {
            let reason = match args.time {
                Some(_) => "the time ran out; raise --max-time",
                None => "the model is too large for an audit; choose a smaller instance with -p, or set --max-time",
            };
            streams.error(&Error::Undecided(reason.to_owned()))
        });
    }
    if args.output == FormatArg::Json {
        writeln!(streams.out, "{:#}", Json::from(documents))?;
    }
    sharing.end(session, exit, streams)
}

fn by_deviations(
    session: &Session<'_>,
    args: &AuditArgs,
    runner: Runner<'_>,
    targets: Vec<String>,
    documents: &mut Vec<Json>,
    streams: &mut Streams<'_>,
) -> Result<Exit, Error> {
    let audit = Audit::new(targets, args.max_states.unwrap_or(STATES_DEFAULT), args.time);
    let audit = audit.only(args.sizes.clone(), args.names.clone()).starting_from(args.instance.options());
    audit.memory(args.memory).beyond(args.beyond.then_some(args.walks)).run(
        session.workspace(),
        runner,
        &mut |name, result| {
            match args.output {
                _ if runner.division().is_share() => {}
                FormatArg::Text => write!(
                    streams.out,
                    "{}{}",
                    origin::line_above(session.catalogue, name),
                    text(result, name, args.verbose)
                )?,
                FormatArg::Json => documents.push(origin::added_to(json(result, name), session.catalogue, name)),
            }
            Ok(())
        },
    )
}
