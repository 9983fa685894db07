//! Finding the star, the loop over rounds, and the result.

use super::ends::{has_endless_wait, unproved};
use super::guards::Guard;
use super::round::Round;
use super::space::{Space, State};
use super::tables::{Ledger, Stop, Tables};
use crate::engine::{Path, Statistics, StopReason};
use crate::proof::reduced::{Proof, Supervisor, WorkLimit};
use crate::system::{Budgets, Explain, FairnessOverride, FreeTimeouts, PropertySet, StarSystem, Word};

/// The star with at least these hubs that shows no conflict at the start.
fn star_of<'s>(system: &'s dyn Explain, hubs: &mut Vec<usize>) -> Result<Box<dyn StarSystem + 's>, String> {
    loop {
        let star = system.star(hubs)?;
        let Some(conflict) = star.first_conflict() else { return Ok(star) };
        hubs.extend(star.resolve(conflict));
    }
}

/// The properties that the search can decide.
///
/// # Errors
/// Says why it does not apply.
pub(crate) fn decides(system: &dyn Explain) -> Result<PropertySet, String> {
    let star = star_of(system, &mut Vec::new())?;
    Ok(PropertySet::of(system.properties().len(), |ix| !star.reads_world(ix)))
}

/// Searches for findings of the `open` properties, which it must [decide](decides). The system must consume messages
/// that it ignores.
pub(crate) fn prove(
    system: &dyn Explain,
    open: PropertySet,
    fairness: FairnessOverride,
    supervisor: &mut dyn Supervisor,
) -> Proof {
    let ledger = Ledger { system, supervisor, without: None, open, statistics: Statistics::default() };
    run(ledger, fairness, &mut |_, _| {})
}

/// Calls `inspect` after the round that counts.
fn run(
    mut ledger: Ledger<'_>,
    fairness: FairnessOverride,
    inspect: &mut dyn FnMut(&mut Round<'_, '_>, FreeTimeouts),
) -> Proof {
    let (mut hubs, mut free, mut uses_symmetry) = (Vec::new(), FreeTimeouts::Never, true);
    let mut doubted = PropertySet::EMPTY;
    let giving_up = |obstacle| Proof { cut: Some(StopReason::Reduced), obstacle: Some(obstacle), ..Proof::default() };
    // The initial state.
    ledger.statistics.distinct = 1;
    let proof = loop {
        let mut star = match star_of(ledger.system, &mut hubs) {
            Ok(star) => star,
            Err(obstacle) => break giving_up(obstacle),
        };
        if doubted.is_empty() {
            star.forget_calls();
        }
        let search = || {
            let mut round = Round::new(Space::new(Tables::new(&mut ledger, &mut *star, free)), uses_symmetry)?;
            round.search(doubted)?;
            if free == FreeTimeouts::Never && has_endless_wait(&mut round)? {
                return Err(Stop::EndlessWait);
            }
            let unproved = unproved(&mut round, fairness)?;
            round.orbits.verify(&mut round.space.tables)?;
            inspect(&mut round, free);
            round.space.tables.report()?;
            // Without the exchanges, more may be proved.
            let has_renewals = !round.orbits.exchanges().is_empty() && round.space.tables.star().has_renewals();
            if (round.has_exchanging_tail || has_renewals) && !unproved.is_empty() {
                Err(Stop::Asymmetry)
            } else {
                Ok((unproved.union(round.doubted()), round.doubted()))
            }
        };
        match crate::cancel::within(None, search).unwrap_or_else(|cancelled| Err(Stop::Limit(cancelled.into()))) {
            Ok((unproved, some)) if !some.is_empty() && ledger.open.without(unproved).is_empty() => doubted = some,
            // The properties in doubt stay open, so that a limit on their round does not cost these proofs.
            Ok((unproved, some)) => {
                let (cleared, unreal) =
                    (ledger.open.without(unproved), ledger.open.intersection(unproved).without(some));
                break Proof { cleared, unreal, ..Proof::default() };
            }
            Err(Stop::Done) => break Proof::default(),
            Err(Stop::Limit(reason)) => break Proof { cut: Some(reason), ..Proof::default() },
            Err(Stop::LargeLeaf) => break giving_up("one client alone has too many states".to_owned()),
            Err(Stop::Conflict(conflict)) => {
                hubs.extend(star.resolve(conflict));
                (free, uses_symmetry) = (FreeTimeouts::Never, true);
            }
            Err(Stop::Doubt(some)) => doubted = some,
            Err(Stop::Asymmetry) => uses_symmetry = false,
            Err(Stop::EndlessWait) => free = FreeTimeouts::InDoubt,
        }
    };
    Proof { statistics: ledger.statistics, ..proof }
}

/// What a search has found, for tests.
#[derive(Clone, Debug, Default)]
pub struct Inspection {
    /// The properties without a finding in any run.
    pub cleared: PropertySet,
    /// The findings, as paths of the system.
    pub found: Vec<(usize, Path)>,
    /// The states of the system that the last round stands for, if it has finished.
    pub unfolded: Option<Vec<Box<[Word]>>>,
    /// The positions of the budgets in a state.
    pub lanes: Vec<usize>,
    /// The states of the last round.
    pub state_count: u64,
    /// Whether the last round has exchanged leaves.
    pub is_symmetric: bool,
    /// Whether it has let timers fire freely that the system may not.
    pub is_relaxed: bool,
}

/// Searches a system that consumes ignored messages. `None` if the search does not apply, or takes more than `work_max`.
pub fn inspect(system: &dyn Explain, open: PropertySet, without: Option<Guard>, work_max: u64) -> Option<Inspection> {
    let (mut limit, mut seen, open) =
        (WorkLimit::new(work_max), Inspection::default(), open.intersection(decides(system).ok()?));
    let ledger = Ledger { system, supervisor: &mut limit, without, open, statistics: Statistics::default() };
    let proof = run(ledger, FairnessOverride::default(), &mut |round, free| {
        seen.lanes = round.space.tables.star().lanes().to_vec();
        (seen.is_symmetric, seen.is_relaxed) = (!round.orbits.exchanges().is_empty(), free == FreeTimeouts::InDoubt);
        seen.unfolded = Some(unfolded(round));
    });
    let (cleared, state_count) = (proof.cleared, proof.statistics.distinct);
    proof.cut.is_none().then_some(Inspection { cleared, found: limit.into_found(), state_count, ..seen })
}

/// Every combination of every state and its images.
fn unfolded(Round { space, stored, orbits, .. }: &mut Round<'_, '_>) -> Vec<Box<[Word]>> {
    let mut states: indexmap::IndexSet<State> = stored.expanded().iter().map(|it| stored.state(*it).clone()).collect();
    let mut all = Vec::new();
    for at in 0.. {
        let Some(state) = states.get_index(at).cloned() else { break };
        states.extend(orbits.exchanges().to_vec().into_iter().map(|exchange| orbits.image(space, &state, exchange)));
        let mut combinations: Vec<(Vec<_>, Budgets)> = vec![(Vec::new(), state.left)];
        for members in state.sets.iter().map(|set| space.sets.get(*set)) {
            let pairs = combinations.iter().flat_map(|begun| members.iter().map(move |member| (begun, member)));
            combinations = pairs
                .filter_map(|((parts, left), it)| Some(([&parts[..], &[it.part]].concat(), left.minus(it.cost)?)))
                .collect();
        }
        all.extend(combinations.iter().map(|(parts, left)| space.tables.star().join(state.centre, parts, *left)));
    }
    all
}
