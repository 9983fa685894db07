//! `quorate init`: writes a starter spec from a protocol's catalogue entry and a search.

use std::path::PathBuf;
use std::time::Duration;

use crate::cli::args::InitArgs;
use crate::cli::{Session, Streams};
use crate::cluster::Entry;
use crate::engine::{Ended, Limits, Paths, StopWhen, Verdict};
use crate::exit::Exit;
use crate::program;
use crate::project::recipes::Recipes;
use crate::project::{Error, ModelOptions, models};
use crate::report::{STARTER_STATES_MAX, starter, starter_from};
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Job};
use crate::spec::CheckRequest;

/// A small check takes less than ten seconds, even on a slow machine.
const LIMITS: Limits =
    Limits { states: Some(1_000_000), depth: None, time: Some(Duration::from_secs(8)), memory_bytes: None };
/// The limits that the spec gives an instance which exceeds [`LIMITS`].
const CUT_LIMITS: Limits = Limits { states: Some(STARTER_STATES_MAX), time: None, ..LIMITS };
/// Number of instances from the specs to try if the default one is too large, or violates something.
const INSTANCES_MAX: usize = 3;

pub(super) fn init(session: &Session<'_>, args: &InitArgs, streams: &mut Streams<'_>) -> Result<Exit, Error> {
    let entry = session.workspace().protocol(&args.protocol)?;
    let name = entry.card().name;
    let file =
        args.file.clone().unwrap_or_else(|| PathBuf::from(format!("specs/{}.toml", name.trim_end_matches(".py"))));
    let path = session.folder.join(&file);
    let is_printed = file.as_os_str() == "-";
    if !is_printed && path.exists() {
        let message = format!("{} exists; `-` instead of a file prints the spec", file.display());
        return Err(Error::Usage(message));
    }
    let mut text = manifest(session, entry)?;
    if let Some(model) = program::model_file(entry) {
        let path = toml_edit::Value::from(models::seen_from(session.workspace(), &file, model));
        text = text.replacen(&format!("protocol = \"{name}\""), &format!("protocol = {path}"), 1);
    }
    if is_printed {
        write!(streams.out, "{text}")?;
        return Ok(Exit::Expected);
    }
    session.workspace().write(&file, text)?;
    let file = file.display();
    let check = format!("{} check {file}", program::name());
    writeln!(streams.err, "{file} written\n  {check}\n  {check} --update-lock")?;
    Ok(Exit::Expected)
}

/// The spec of the first instance that completes without a violation, or else of the default instance.
fn manifest(session: &Session<'_>, entry: &dyn Entry) -> Result<String, Error> {
    let recipes = Recipes::as_far_as_readable(session.workspace(), entry);
    let others = recipes.plain();

    let mut first = None;
    for args in [ModelOptions::default()].into_iter().chain(others.into_iter().take(INSTANCES_MAX)) {
        let checked = search(session, entry, &args, LIMITS)?;
        let Some(outcome) = checked.outcome() else { continue };
        if is_calm(outcome) {
            return spec_of(entry, &recipes, &args, &checked);
        }
        first.get_or_insert((args, checked));
    }
    let Some((args, mut checked)) = first else { return Ok(starter(entry)) };

    // The spec must expect what its own limit lets a search find, and not what this machine had time for.
    if checked.outcome().is_some_and(is_cut) {
        checked = search(session, entry, &args, CUT_LIMITS)?;
    }
    spec_of(entry, &recipes, &args, &checked)
}

/// The spec of an instance, which expects the verdicts that it has had.
fn spec_of(
    entry: &dyn Entry,
    recipes: &Recipes<'_>,
    args: &ModelOptions,
    checked: &CheckResult,
) -> Result<String, Error> {
    let Some(outcome) = checked.outcome() else { return Ok(starter(entry)) };
    Ok(starter_from(entry, &args.keys()?, outcome, &|card| recipes.options(card, card.breaks)?.keys().ok()))
}

fn is_cut(outcome: &CheckOutcome) -> bool {
    matches!(outcome.decisions.first().ended, Ended::Cut(_))
}

fn is_calm(outcome: &CheckOutcome) -> bool {
    (0..outcome.properties.len()).all(|ix| !matches!(outcome.verdict(ix), Verdict::Violated | Verdict::Undecided(_)))
}

fn search(session: &Session<'_>, entry: &dyn Entry, args: &ModelOptions, limits: Limits) -> Result<CheckResult, Error> {
    let job = Job::of(CheckRequest { limits, ..args.check(session.workspace(), entry.card().name)? }, entry);
    let runner = session.runner().paths(Paths::None).stop_when(StopWhen::Never);
    let mut checked = runner.check_one(&job, &runner.interrupt());
    checked.apply_hints(entry, &[]);
    match &checked.conclusion {
        CheckConclusion::Panicked(_) | CheckConclusion::Unsupported(_) => {
            let (_, reason) = checked.conclusion.error().unwrap_or_default();
            let sentence = format!("{}: {reason}", entry.card().name);
            Err(if checked.exit() == Exit::Internal { Error::Internal(sentence) } else { Error::Usage(sentence) })
        }
        _ => Ok(checked),
    }
}
