//! Runs the engine with stateright's options, counts and conditions for stopping.

#![allow(clippy::disallowed_methods, reason = "these checks follow the rules of stateright, which discard no run")]

mod help;
mod monitor;
mod run;
mod space;
mod visit;

use std::sync::OnceLock;

use quorate_search::engine::{
    DecidedByOthers, Decisions, Ended, Limits, Path, Paths, Settings, Silent, Statistics, StopReason, StopWhen,
    Verdict, decide, decide_beside,
};
use quorate_system::refusal::{Breakdown, Refusal};
use quorate_system::running::attempt;
use quorate_system::system::{Fairness, Level, PropertyCard, PropertyKind, PropertySet, Word, is_cut_before_goal};
use stateright::CheckerVisitor;

pub(super) use self::help::Confirmed;
pub use self::help::{Help, Helper};
pub use self::monitor::{CheckOptions, Monitor};
pub use self::run::{CheckFailure, Checkable, Conclusion, Doubt, ModelRun};
use self::space::Searched;
pub(super) use self::space::{Space, TypedSpace};
use super::cards::kind_of;

/// The engine's last property is taken.
const PROPERTIES_MAX: usize = PropertySet::CAPACITY - 1;

/// A smaller model gets no help, so it has its exact counts and shortest runs.
const UNAIDED_STATES: usize = 20_000;

/// Asks other searches for these properties.
pub(super) type Ask<'a, S> = &'a (dyn Fn(PropertySet) -> Confirmed<S> + Sync);

pub(super) fn check<'a, M: Checkable>(
    model: &M,
    new_space: &dyn Fn() -> Box<dyn TypedSpace<M::State> + 'a>,
    fairness: Level,
    monitor: &Monitor,
    visitor: Option<&(dyn CheckerVisitor<M> + Send + Sync)>,
    ask: Option<Ask<'_, M::State>>,
) -> Result<Conclusion<M::State>, CheckFailure<M::State>> {
    let properties = model.properties();
    if properties.len() > PROPERTIES_MAX {
        let reason = format!("it has {} properties; check at most {PROPERTIES_MAX} at once", properties.len());
        return Err(CheckFailure::Refusal(Refusal::new(reason)));
    }
    let cards = properties.iter().map(|property| PropertyCard::new(property.name, kind_of(&property.expectation), ""));
    let cards: Vec<_> = cards.map(|card| PropertyCard { fairness: Fairness::all(fairness), ..card }).collect();
    let has_enough = |found: PropertySet| {
        monitor.options().finish_when.matches(&found.iter().map(|ix| properties[ix].name).collect(), &properties)
    };
    let space = attempt(new_space).map_err(|breakdown| failure(&breakdown, || None))?;
    let replayed = |path: &Path| {
        let run = ModelRun::of(&*space, path);
        let theirs = run.path(model).unwrap_or_else(|| Refusal::of_two_results().raise());
        (run, theirs)
    };
    let conclude = || {
        let help = OnceLock::new();
        let is_finished = |found: PropertySet| {
            let is_large = monitor.unique_state_count() >= UNAIDED_STATES;
            let Some(ask) = ask.filter(|_| is_large && !has_enough(found)) else { return has_enough(found) };
            let open = PropertySet::of(cards.len(), |ix| !found.contains(ix));
            // The other searches assume weak fairness.
            let asked = open.filter(|ix| cards[ix].kind != PropertyKind::Eventually || fairness >= Level::Weak);
            let help = help.get_or_init(|| ask(asked));
            let is_decided = open.without(help.proved).without(help.unaccepted).without(help.found()).is_empty();
            is_decided || help.panic.is_some() || has_enough(found.union(help.found()))
        };
        let decisions = search(space.untyped(), &cards, PropertySet::ALL, monitor, &is_finished);
        if let Some(visitor) = visitor {
            // Stateright does not visit the states at its limit on depth.
            let level_count =
                monitor.max_depth() - usize::from(decisions.first().ended == Ended::Cut(StopReason::Depth));
            visit::each_path(space.untyped(), level_count, &|path| visitor.visit(model, replayed(path).1));
        }
        let runs = (0..cards.len()).map(|ix| Some(replayed(decisions.findings()[ix].as_ref()?.path.as_ref()?).0));
        let runs = runs.collect();
        let mut verdicts: Vec<_> =
            cards.iter().enumerate().map(|(ix, card)| decisions.verdict(ix, card.kind)).collect();
        let doubts = doubts(space.untyped(), &cards, &verdicts, monitor);
        for ix in (0..cards.len()).filter(|ix| doubts[*ix].is_some()) {
            verdicts[ix] = Verdict::Undecided(StopReason::Reduced);
        }
        let conclusion = Conclusion { verdicts, doubts, runs };
        match help.into_inner() {
            Some(help) => help.complete(conclusion, &cards),
            None => Ok(conclusion),
        }
    };
    let run_to_panic = || Some(ModelRun::of(&*space, &path_to(space.untyped(), &monitor.take_panicked()?)?));
    attempt(conclude).map_err(|breakdown| failure(&breakdown, run_to_panic))?
}

/// Searches a new space until it has the `wanted` witnesses again. Returns their runs, indexed by property.
pub(super) fn witness_runs<S: Clone + PartialEq>(
    space: &dyn TypedSpace<S>,
    property_count: usize,
    wanted: PropertySet,
    monitor: &Monitor,
) -> Vec<Option<ModelRun<S>>> {
    let cards = vec![PropertyCard::new("witness", PropertyKind::Sometimes, ""); property_count];
    let decisions = search(space.untyped(), &cards, wanted, monitor, &|found| wanted.without(found).is_empty());

    let findings = decisions.findings()[..property_count].iter();
    findings.map(|finding| Some(ModelRun::of(space, finding.as_ref()?.path.as_ref()?))).collect()
}

/// Indexed by property.
fn doubts(space: &dyn Space, cards: &[PropertyCard], verdicts: &[Verdict], monitor: &Monitor) -> Vec<Option<Doubt>> {
    let is_reached = |ix: usize| cards[ix].kind == PropertyKind::Eventually && verdicts[ix] == Verdict::Holds;
    let presumed = ((0..cards.len()).any(is_reached) && space.presume_renewals()).then(|| {
        let settings = Settings { threads: 1, paths: Paths::None, stop_when: StopWhen::Never, ..Settings::default() };
        decide(&Searched::new(space, &Monitor::default(), cards.to_vec()), &settings, &Silent)
    });
    let doubt = |ix: usize| {
        let is_cut = || is_cut_before_goal(&Searched::new(space, &Monitor::default(), cards.to_vec()), ix, &|_| true);
        if monitor.has_left_boundary() && is_cut() {
            return Some(Doubt::Boundary);
        }
        (presumed.as_ref()?.verdict(ix, cards[ix].kind) != Verdict::Holds).then_some(Doubt::Renewals)
    };
    (0..cards.len()).map(|ix| is_reached(ix).then(|| doubt(ix)).flatten()).collect()
}

fn failure<S>(breakdown: &Breakdown, run: impl FnOnce() -> Option<ModelRun<S>>) -> CheckFailure<S> {
    match breakdown.refusal() {
        Some(refusal) => CheckFailure::Refusal(refusal.clone()),
        None => CheckFailure::Panic(breakdown.to_string(), attempt(run).ok().flatten()),
    }
}

/// Looks for findings of the `wanted` properties. `is_finished` gets those that have a finding.
fn search(
    space: &dyn Space,
    cards: &[PropertyCard],
    wanted: PropertySet,
    monitor: &Monitor,
    is_finished: &(dyn Fn(PropertySet) -> bool + Sync),
) -> Decisions {
    let settings = Settings {
        threads: monitor.options().threads,
        limits: Limits { time: monitor.options().timeout, ..Limits::default() },
        // This is never true. But only a search that may stop looks for violations of `eventually` before its end.
        stop_when: StopWhen::AllFound(PropertySet::EMPTY.with(cards.len())),
        // A path takes as long as the search up to its end, and most tests never read that of a witness.
        paths: Paths::Violations,
        ..Settings::default()
    };
    let before_level = |statistics: &Statistics, unfound: PropertySet| {
        monitor.reach_level(statistics);
        if space.is_misled() || is_finished(PropertySet::of(cards.len(), |ix| !unfound.contains(ix))) {
            return DecidedByOthers { cleared: PropertySet::ALL, ..DecidedByOthers::default() };
        }
        DecidedByOthers::default()
    };
    loop {
        match space.initial().len() {
            0 => Refusal::new("it has no initial state within its boundary").raise(),
            count => monitor.begin_search(count),
        }
        let system = Searched::new(space, monitor, cards.to_vec()).only(wanted);
        let decisions = decide_beside(&system, &settings, monitor, &before_level);
        if !space.is_misled() {
            return decisions;
        }
        space.drop_shortcut();
    }
}

/// A shortest path to a state that a search has reached.
fn path_to(space: &dyn Space, state: &[Word]) -> Option<Path> {
    let settings = Settings { threads: 1, stop_when: StopWhen::Violated, ..Settings::default() };
    decide(&Searched::toward(space, &Monitor::default(), state), &settings, &Silent).findings_mut()[0].take()?.path
}
