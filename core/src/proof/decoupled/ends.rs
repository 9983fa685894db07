//! What needs the whole graph: endless waits, time that stands still, deadlocks and liveness.

use super::evaluator::Evaluation;
use super::guards::Guard;
use super::replay::{run_to, with_ending};
use super::round::{REPLAYS_MAX, Round, Unconfirmed};
use super::space::{Space, State};
use super::tables::{Place, Stop};
use super::tails::{Tail, Tails};
use super::threads::Duty;
use crate::system::{FairClass, Fairness, FairnessOverride, Level, PropertyKind, PropertySet, ShowsIn};

/// Decides deadlocks and liveness after a search. Returns the open properties that it could not prove.
pub(super) fn unproved(round: &mut Round<'_, '_>, fairness: FairnessOverride) -> Result<PropertySet, Stop> {
    let (system, mut unproved) = (round.space.tables.system(), round.unconfirmed());
    if system.can_stall() && !stalls(round, Fairness::default())?.is_empty() {
        // The full search may give no verdict at all.
        return Ok(round.space.tables.open());
    }
    let mut known: Vec<(Duty, Vec<Tail>, Vec<Tail>)> = Vec::new();
    for property_ix in round.space.tables.open().without(unproved).iter() {
        let (card, has_ticks) = (&system.properties()[property_ix], round.space.tables.star().is_timed());
        // A run that reaches a deadlock or a trap can continue to a component that it cannot leave, and be fair in that.
        // A deadline need not fire there: its answer may be possible, by a further copy that never has to arrive.
        let duty = match card.kind.shows_in() {
            ShowsIn::State | ShowsIn::Step => continue,
            _ if card.kind.assumes_fairness() => {
                Duty { fairness: fairness.over(card.fairness), has_deadlines: true, has_ticks }
            }
            ShowsIn::Deadlock | ShowsIn::Graph => {
                Duty { fairness: Fairness::default(), has_deadlines: false, has_ticks }
            }
        };
        if !known.iter().any(|(other, ..)| *other == duty) {
            known.push((duty, tails(round, duty)?, stalls(round, duty.fairness)?));
        }
        let (_, going, stalled) = known.iter().find(|(other, ..)| *other == duty).expect("it was added");
        let is_suspect = suspicion(round, property_ix)?;
        let mut suspects = Vec::new();
        for (tails, duty) in [(going, duty), (stalled, Duty { has_ticks: false, ..duty })] {
            suspects.extend(suspects_in(round, tails.clone(), duty, (property_ix, is_suspect))?);
        }
        if !suspects.is_empty() {
            unproved = unproved.with(property_ix);
            if !card.kind.assumes_fairness() || duty.fairness == card.fairness {
                refute(round, &suspects, (property_ix, is_suspect))?;
            }
        }
    }
    Ok(unproved.intersection(round.space.tables.open()))
}

/// Whether ordinary steps may leave a timer waiting forever, which makes its timeout free.
///
/// If the answer cannot come in some state, it cannot in any that follows by ordinary steps. Those lead to a component
/// that they cannot leave, which is a tail of runs that neither restart a node nor end a wait by a timeout.
pub(super) fn has_endless_wait(round: &mut Round<'_, '_>) -> Result<bool, Stop> {
    if !round.space.tables.star().has_timeouts() || round.space.tables.lacks(Guard::EndlessWaits) {
        return Ok(false);
    }
    let fairness = Fairness::default().with(FairClass::Restarts, Level::Nothing);
    for tail in tails(round, Duty { fairness, has_deadlines: false, has_ticks: false })? {
        for (centre, part) in places(&round.space, &tail) {
            let tables = &mut round.space.tables;
            if tables.row(centre, part)?.is_waiting && tables.star().is_in_doubt(centre, part) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

fn tails(round: &mut Round<'_, '_>, duty: Duty) -> Result<Vec<Tail>, Stop> {
    let mut tails = Tails::new(&round.stored, duty);
    let tails = tails.refine(&mut round.space, vec![tails.whole()], &mut |_, state| Ok(Some(state.clone())))?;
    round.has_exchanging_tail |= tails.iter().any(|tail| tail.is_exchanging(&round.stored));
    Ok(tails)
}

/// The tails of runs in which a tick is never possible again, so that fairness does not ask for one.
fn stalls(round: &mut Round<'_, '_>, fairness: Fairness) -> Result<Vec<Tail>, Stop> {
    if !round.space.tables.star().is_timed() || round.space.tables.lacks(Guard::Stalls) {
        return Ok(Vec::new());
    }
    let mut stalls = Vec::new();
    for tail in tails(round, Duty { fairness, has_deadlines: true, has_ticks: false })? {
        let mut is_overdue = false;
        for (centre, part) in places(&round.space, &tail) {
            is_overdue |= round.space.tables.row(centre, part)?.ticked.is_none();
        }
        stalls.extend(is_overdue.then_some(tail));
    }
    Ok(stalls)
}

/// Each centre of a tail, alone and with each part.
fn places(space: &Space<'_, '_>, tail: &Tail) -> Vec<Place> {
    let of_state = |state: &State| {
        let parts = state.sets.iter().flat_map(|set| space.sets.get(*set).to_vec()).map(|member| Some(member.part));
        parts.chain([None]).map(|part| (state.centre, part)).collect::<Vec<_>>()
    };
    tail.states.iter().flat_map(|(_, state)| of_state(state)).collect()
}

/// A test of a combination. A property, with the test that the tail of a counterexample passes.
type Test = fn(Evaluation) -> bool;
type Suspicion = (usize, Test);

fn suspicion(round: &mut Round<'_, '_>, property_ix: usize) -> Result<Test, Stop> {
    let kind = round.space.tables.system().properties()[property_ix].kind;
    if kind != PropertyKind::NoDeadlock && !round.asked.contains(property_ix) {
        return Ok(|_| false);
    }
    if kind != PropertyKind::LeadsTo {
        return Ok(|evaluation| evaluation.misses);
    }
    // If no step withdraws a request, it is still there in the tail.
    let states = if round.space.tables.lacks(Guard::Lapses) { Vec::new() } else { round.stored.expanded().to_vec() };
    for state in states {
        if round.find_in_steps(state, property_ix, &mut |evaluation| evaluation.lapses)?.is_some() {
            return Ok(|evaluation| evaluation.misses);
        }
    }
    Ok(|evaluation| evaluation.misses && evaluation.asks)
}

/// What is left of these tails for a counterexample.
fn suspects_in(
    round: &mut Round<'_, '_>,
    mut tails: Vec<Tail>,
    duty: Duty,
    (property_ix, test): Suspicion,
) -> Result<Vec<Tail>, Stop> {
    let Round { space, stored, evaluators, .. } = round;
    let evaluator = &mut evaluators[property_ix];
    evaluator.forget();
    if space.tables.system().properties()[property_ix].kind != PropertyKind::EventuallyAlways {
        return Tails::new(stored, duty)
            .refine(space, tails, &mut |space, state| evaluator.narrow(space, state, &test));
    }
    // It suffices to miss the goal again and again.
    for tail in &mut tails {
        for (index, state) in std::mem::take(&mut tail.states) {
            tail.states.extend(evaluator.narrow(space, &state, &test)?.map(|state| (index, state)));
        }
    }
    tails.retain(|tail| !tail.states.is_empty());
    Ok(tails)
}

/// Tries to continue real runs from the first suspects to a counterexample.
fn refute(round: &mut Round<'_, '_>, suspects: &[Tail], (property_ix, mut test): Suspicion) -> Result<(), Stop> {
    let mut states: Vec<_> =
        suspects.iter().filter_map(|tail| tail.states.iter().min_by_key(|(index, _)| *index)).collect();
    states.sort_by_key(|(index, _)| *index);
    for (index, state) in states.into_iter().take(REPLAYS_MAX) {
        let Some(Unconfirmed { leaf_steps, end, .. }) = round.find_in_state(state, property_ix, &mut test)? else {
            continue;
        };
        let (system, path) =
            (round.space.tables.system(), run_to(&mut round.space, &round.stored, *index, &leaf_steps, end)?);
        if path.is_none() {
            round.count_replay(property_ix);
        } else if let Some(path) = path.and_then(|path| with_ending(system, path, property_ix)) {
            round.space.tables.offer(property_ix, path);
        }
        if !round.space.tables.open().contains(property_ix) {
            break;
        }
    }
    Ok(())
}
