//! Finds the option of a check that rules a witness out.
//!
//! An unreachable witness suggests a model that never gets to its critical cases. That is refuted by a run which reaches
//! it without one of the check's assumptions or parameters. The user has then chosen not to test it.

use crate::auto::Searches;
use crate::cluster::{Entry, Instance};
use crate::engine::{Limits, Method, Paths, Progress, Settings, StopWhen};
use crate::model::Reductions;
use crate::run::checked::{CheckConclusion, CheckResult};
use crate::run::judge::Failure;
use crate::run::warning::Warning;
use crate::settle::{Question, answer};
use crate::system::PropertySet;

/// The states of a full search and the steps of walks, for each option. All options get the small size first.
const SIZES: [u64; 2] = [10_000, 300_000];

/// The instance of a check without some of its options.
struct Relaxed {
    instance: Instance,
    /// As on the command line.
    without: String,
}

/// Turns each missing witness that an option rules out into one that is not tested. A spec says what it expects of a
/// witness, and so does a user who has `named` it.
pub(in crate::run) fn excuse_ruled_out(
    checked: &mut CheckResult,
    entry: &dyn Entry,
    named: &[String],
    progress: &dyn Progress,
) {
    let CheckResult { check, conclusion: CheckConclusion::Searched(outcome) } = checked else { return };
    let is_idle = outcome.warnings.iter().any(|warning| matches!(warning, Warning::NoStep | Warning::NoDelivery));
    if check.place.is_some() || is_idle {
        return;
    }
    let is_missing = |ix: &usize| outcome.failures.contains(&Failure::WitnessMissing { property_ix: *ix });
    let missing = (0..outcome.properties.len()).filter(is_missing).map(|ix| (ix, outcome.properties[ix].name.clone()));
    let mut missing: Vec<_> = missing.filter(|(_, name)| !named.contains(name)).collect();
    let relaxed = relaxations(&check.instance);
    // A step of a model in another process takes far longer.
    let sizes = if entry.file().is_some() { &SIZES[..1] } else { &SIZES[..] };
    for (size, method) in sizes.iter().flat_map(|size| [(*size, Method::Full), (*size, Method::Walks)]) {
        for Relaxed { instance, without } in &relaxed {
            if missing.is_empty() || progress.interrupted() {
                return;
            }
            let names: Vec<String> = missing.iter().map(|(_, name)| name.clone()).collect();
            let limits = Limits { states: Some(size), depth: None, ..check.limits };
            let reached = reached(entry, instance, &names, method, limits, progress).unwrap_or_default();
            for (property_ix, property) in missing.extract_if(.., |(_, name)| reached.contains(name)) {
                outcome.failures.retain(|failure| *failure != Failure::WitnessMissing { property_ix });
                let options = format!("a check without {without}");
                outcome.warnings.push(Warning::Off { property, options, is_named: false, is_ruled_out: true });
            }
        }
    }
}

/// The instance without each assumption, without each parameter, and without all of them.
fn relaxations(chosen: &Instance) -> Vec<Relaxed> {
    let mut all = Vec::new();
    let mut bare = Instance { params: Default::default(), ..chosen.clone() };
    for assumption in chosen.environment.protocol_assumptions() {
        let mut instance = chosen.clone();
        instance.environment.assume.retain(|name| *name != assumption);
        bare.environment.assume.retain(|name| *name != assumption);
        all.push(Relaxed { instance, without: format!("--assume {assumption}") });
    }
    for (name, value) in &chosen.params {
        let mut instance = chosen.clone();
        instance.params.shift_remove(name);
        all.push(Relaxed { instance, without: format!("-p {name}={value}") });
    }
    if all.len() > 1 {
        let without = Vec::from_iter(all.iter().map(|it| it.without.as_str())).join(" ");
        all.push(Relaxed { instance: bare, without });
    }
    all
}

/// The witnesses that a search reaches. `None` if the remaining options contradict each other.
fn reached(
    entry: &dyn Entry,
    instance: &Instance,
    witnesses: &[String],
    method: Method,
    limits: Limits,
    progress: &dyn Progress,
) -> Option<Vec<String>> {
    let system = entry.build_for(witnesses, instance, Reductions::NONE).ok()?;
    let cards = system.properties();
    let wanted = PropertySet::of(cards.len(), |ix| witnesses.contains(&cards[ix].name));
    let stop_when = StopWhen::AllFound(wanted);
    let settings = Settings { threads: 1, limits, stop_when, paths: Paths::None, ..Settings::default() };
    let question = Question::new(Searches::new(entry, instance).by(method), &*system, &settings);
    let (verdicts, _) = answer(&question, progress).ok()?.into_parts();
    let found = wanted.iter().filter(|ix| verdicts.findings()[*ix].is_some());
    Some(found.map(|ix| cards[ix].name.clone()).collect())
}
