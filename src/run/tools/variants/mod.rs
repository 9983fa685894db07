//! Runs a protocol with and without each deviation, and judges whether each breaks what it names.

mod further;
mod tried;

use quorate_core::cluster::Entry;
use quorate_core::engine::{Limits, Paths, StopWhen};
use quorate_core::exit::Exit;
use quorate_core::memory::Ceiling;
use quorate_core::model::DeviationCard;

use self::further::FurtherSearches;
use self::tried::Pair;
pub(crate) use self::tried::{Caught, TriedDeviation};
use crate::project::recipes::Recipes;
use crate::project::{Error, ModelOptions, Workspace};
use crate::run::result::CheckResult;
use crate::run::result::record::Record;
use crate::run::runner::{EventListener, Job, Runner};
use crate::run::trial::{CodeOf, Division, Key};
use crate::spec::{CheckRequest, Expected};

/// Number of instances to try for a deviation, looking for one in which the correct protocol holds.
const INSTANCES_MAX: usize = 3;
/// Without a limit of the user's, the full search ends at this many states, and the [others](further) follow.
const FULL_STATES_MAX: u64 = 300_000;

/// Each deviation of a protocol, with its runs.
pub(crate) struct TriedDeviations(Vec<(DeviationCard, Pair)>);

impl TriedDeviations {
    /// The pairs among the checks of a run that was abandoned.
    pub(crate) fn among(entry: &dyn Entry, checked: &[CheckResult]) -> Self {
        let with_card = |pair: &Pair| {
            let card = entry.deviations().iter().find(|card| pair[1].check.instance.deviations == [card.name])?;
            Some((*card, pair.clone()))
        };
        Self(checked.as_chunks().0.iter().filter_map(with_card).collect())
    }

    /// Keeps the runs, if this is a share.
    pub(crate) fn keep(&self, division: Division<'_>) {
        for (card, pair) in &self.0 {
            division.keep(&Key::Deviation(card.name), || pair.each_ref().map(Record::of));
        }
    }

    /// The deviations, in the protocol's order.
    pub(crate) fn list(&self) -> Vec<TriedDeviation<'_>> {
        self.0.iter().map(|(card, [plain, deviant])| TriedDeviation { card: *card, plain, deviant }).collect()
    }

    /// The exit code for all deviations.
    pub(crate) fn exit(&self, undecided_allowed: bool) -> Exit {
        let interrupted = self.0.iter().map(|(_, [_, deviant])| deviant.exit()).find(|exit| *exit == Exit::Interrupted);
        let counts = |exit: &Exit| *exit != Exit::Undecided || !undecided_allowed;
        self.list()
            .iter()
            .map(TriedDeviation::exit)
            .filter(counts)
            .fold(interrupted.unwrap_or(Exit::Expected), Exit::and)
    }
}

/// Runs each deviation of a protocol within `limits`: in the instance of `model`, or else in those of the specs. The
/// limit on memory is for all runs together.
///
/// # Errors
/// If the protocol is unknown or has no deviations, or if `model` or a spec is invalid.
pub(crate) fn try_each(
    workspace: Workspace<'_>,
    protocol: &str,
    model: &ModelOptions,
    limits: Limits,
    runner: Runner<'_>,
    listen: EventListener<'_>,
) -> Result<TriedDeviations, Error> {
    let entry = workspace.protocol(protocol)?;
    if !model.deviations().is_empty() {
        return Err(Error::Usage("`variants` runs each deviation in turn; remove --deviation".to_owned()));
    }
    let cards = entry.deviations();
    if cards.is_empty() {
        return Err(Error::NothingSelected(format!("`{protocol}` has no deviations")));
    }
    let division = runner.division();
    if division.merged_count().is_some() {
        return cards.iter().map(|card| kept_pair(card, entry, runner)).collect::<Result<_, _>>().map(TriedDeviations);
    }

    let given = model.check(workspace, protocol)?;
    let recipes = (!model.is_any_given()).then(|| Recipes::of(workspace, entry)).transpose()?;
    let instances =
        |card: &DeviationCard| match recipes.iter().flat_map(|recipes| recipes.checks(card)).collect::<Vec<_>>() {
            none if none.is_empty() => vec![&given],
            some => some,
        };
    let instances: Vec<Vec<&CheckRequest>> = cards.iter().map(instances).collect();
    let mut found: Vec<Option<Pair>> = cards.iter().map(|_| None).collect();
    let _ceiling = Ceiling::new(limits.memory_bytes);
    let runner = runner.paths(Paths::None).stop_when(StopWhen::Never);
    let mut further = FurtherSearches::new(entry, runner.for_trials(), limits.time.is_some());

    for round in 0..INSTANCES_MAX {
        let is_open = |ix: usize| found[ix].as_ref().is_none_or(|pair| is_unfair(&cards[ix], pair));
        let open: Vec<(usize, [CheckRequest; 2])> = (0..cards.len())
            .filter(|ix| division.owns(*ix) && is_open(*ix))
            .filter_map(|ix| Some((ix, pair(&cards[ix], instances[ix].get(round)?, entry, limits))))
            .collect();
        let checks = open.iter().flat_map(|(_, checks)| checks);
        let jobs = Vec::from_iter(checks.map(|check| Job::of(for_full_search(check), entry)));
        for job in &jobs {
            division.keep_code(CodeOf::Checked, entry, &job.check.instance);
        }

        let mut checked = runner.check_all(&jobs, listen).into_iter();
        for (ix, checks) in &open {
            let (Some(plain), Some(deviant)) = (checked.next(), checked.next()) else { break };
            let mut pair = [plain, deviant];
            further.complete(cards[*ix], checks, &mut pair);

            // The first instance is the smallest: a later one counts only if it is better.
            if found[*ix].is_none() || !is_unfair(&cards[*ix], &pair) {
                found[*ix] = Some(pair);
            }
        }
    }
    Ok(TriedDeviations(cards.iter().copied().zip(found).filter_map(|(card, pair)| Some((card, pair?))).collect()))
}

/// A check with a limit on states, unless it has one.
fn for_full_search(check: &CheckRequest) -> CheckRequest {
    let limits = Limits { states: check.limits.states.or(Some(FULL_STATES_MAX)), ..check.limits };
    CheckRequest { limits, ..check.clone() }
}

/// The runs that a share has kept for a deviation.
fn kept_pair(card: &DeviationCard, entry: &dyn Entry, runner: Runner<'_>) -> Result<(DeviationCard, Pair), Error> {
    let kept = runner.division().kept::<[Record; 2]>(&Key::Deviation(card.name)).pop();
    let [plain, deviant] = kept.ok_or_else(|| Error::Usage(format!("no share has a result for `{}`", card.name)))?;
    Ok((*card, [plain.restore(entry).map_err(Error::Usage)?, deviant.restore(entry).map_err(Error::Usage)?]))
}

/// Whether the instance fails to test the deviation: the protocol fails there without it, or it never acts.
fn is_unfair(card: &DeviationCard, [plain, deviant]: &Pair) -> bool {
    matches!(TriedDeviation { card: *card, plain, deviant }.caught(), Caught::FailsWithout | Caught::NeverActed)
}

/// The instance of a check without the deviation and with it.
fn pair(card: &DeviationCard, check: &CheckRequest, entry: &dyn Entry, given: Limits) -> [CheckRequest; 2] {
    let mut check = check.clone();
    // Every property is checked. An expected violation stays, because it makes the assumptions part of the model.
    check.loosen();
    check.expect.retain(|_, expected| matches!(expected, Expected::Violated { .. }));
    let limits = &mut check.limits;
    limits.states = limits.states.into_iter().chain(given.states).min();
    limits.depth = given.depth.or(limits.depth);
    limits.time = given.time.or(limits.time);
    limits.memory_bytes = given.memory_bytes.or(limits.memory_bytes);

    let mut plain = check.with_instance(check.instance.edit(entry, |request| request.deviations.clear()));
    plain.expect.clear();
    check.instance = check.instance.edit(entry, |request| request.deviations = vec![card.name.to_owned()]);
    [plain, check]
}
