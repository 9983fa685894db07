//! `quorate init`: writes a starter spec from a protocol's catalogue entry and a search.

use std::path::PathBuf;

use quorate_core::cluster::Entry;
use quorate_core::engine::{Ended, Verdict};
use quorate_core::exit::Exit;

use crate::cli::args::InitArgs;
use crate::cli::{Session, Streams};
use crate::program;
use crate::project::recipes::Recipes;
use crate::project::{Error, ModelOptions, models};
use crate::report::{STARTER_STATES_MAX, starter, starter_from};
use crate::run::{CheckConclusion, CheckOutcome, CheckResult, Purpose, Trial, apply_hints, no_deviation_breaks};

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
        let checked = search(session, entry, &args, None)?;
        let Some(outcome) = checked.outcome() else { continue };
        if is_calm(outcome) {
            return spec_of(entry, &recipes, &args, &checked);
        }
        first.get_or_insert((args, checked));
    }
    let Some((args, mut checked)) = first else { return Ok(starter(entry)) };

    // The spec must expect what its own limit lets a search find, and not what the work here has allowed.
    if checked.outcome().is_some_and(is_cut) {
        checked = search(session, entry, &args, Some(STARTER_STATES_MAX))?;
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

/// Searches an instance up to the limit on states that its spec gets, or else for as long as a small check may take.
fn search(
    session: &Session<'_>,
    entry: &dyn Entry,
    args: &ModelOptions,
    states_max: Option<u64>,
) -> Result<CheckResult, Error> {
    let check = args.check(session.workspace(), entry.card().name)?;
    let runner = session.runner();
    let trial = Trial::new(Purpose::Starter, &check, entry, runner.for_trials());
    let trial = if states_max.is_some() { trial.states_max(states_max).with_any_work() } else { trial };

    // The spec denies each untested property that it does not name.
    let is_unbreakable =
        |property: &str| no_deviation_breaks(Purpose::VacuousProperty, &check, entry, property, runner.for_trials());
    let mut checked = trial.decide_with_untested(&is_unbreakable).checked;
    apply_hints(&mut checked, entry, &[]);
    match &checked.conclusion {
        CheckConclusion::Panicked(_) | CheckConclusion::Unsupported(_) => {
            let (_, reason) = checked.conclusion.error().unwrap_or_default();
            let sentence = format!("{}: {reason}", entry.card().name);
            Err(if checked.exit() == Exit::Internal { Error::Internal(sentence) } else { Error::Usage(sentence) })
        }
        _ => Ok(checked),
    }
}
