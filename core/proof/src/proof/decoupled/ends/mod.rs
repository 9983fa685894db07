//! How can a run end: in a deadlock, without its goal, in an endless wait, or with time standing still?
//!
//! These questions need the whole graph of a round. Each of its states has a *centre* (the servers) and a set of
//! *parts* for each client: its possible states with their messages. A *combination* has one part of each set. A
//! [*tail*](tails) is a piece of the graph in which a run may stay forever, if it does its
//! [*duty*](duty): the steps that fairness requires. Each real run ends inside a tail. A deadlock is a tail of
//! one state.
//!
//! A property is proved if no tail remains once the combinations that a counterexample cannot visit are dropped. For
//! "eventually all clients are done", with two clients of a lock server:
//!
//! ```text
//! server                  tails of fair runs            without the goal      result
//! correct                 (done, done)                  none                  proved
//! never frees the lock    (done, asks again and again)  the same              a suspect
//! ```
//!
//! A *suspect* is only an upper bound, so it prevents the proof and shows no violation. The search then builds a real
//! run into it, and tries to continue that to a counterexample.

mod duty;
mod tails;
mod threads;
mod traps;

use quorate_system::system::{
    Budgets, FairClass, Fairness, FairnessOverride, FreeTimeouts, Level, PropertyCard, PropertyKind, PropertySet,
    ShowsIn,
};

use self::duty::Duty;
use self::tails::{StateFilter, Tail, TailFinder, TailState};
use super::evaluator::Evaluation;
use super::guards::Guard;
use super::replay::{RunTarget, run_to};
use super::round::{REPLAYS_MAX, StarRound};
use super::sets::MemberSets;
use super::stored::StarStateIx;
use super::tables::{RoundStop, StarPlace};
use crate::proof::Stage;
use crate::proof::ending::with_ending;
use crate::proof::stalls::HiddenStalls;

/// The tails of all runs with one duty. Properties with the same fairness share them.
struct DutyTails {
    duty: Duty,
    /// The tails of the runs in which time keeps passing. In asynchronous time, those of all runs.
    running: Vec<Tail>,
    /// The tails of the runs in which time stands still.
    stalled: Vec<Tail>,
}

/// What the combinations in the tail of a counterexample to one property look like.
#[derive(Clone, Copy)]
enum TailTest {
    /// The property never demands its goal where that is missing, so it has no counterexample.
    Nothing,
    /// They lack the goal.
    MissesGoal,
    /// They lack the goal, and the trigger holds.
    WaitsForGoal,
}

impl TailTest {
    /// Whether a combination with this evaluation may be in the tail of a counterexample.
    fn accepts(self, evaluation: Evaluation) -> bool {
        match self {
            Self::Nothing => false,
            Self::MissesGoal => evaluation.misses,
            Self::WaitsForGoal => evaluation.is_waiting(),
        }
    }
}

/// Decides deadlocks and liveness after a complete search, and offers the counterexamples that it can confirm.
///
/// Returns the open properties that the round has not proved: those with a suspect, and those with a finding of the
/// search that has not replayed. If time may stall, these are all of them. The other open properties hold.
/// What is proved before the last analysis is cleared already.
pub(super) fn decide_deadlocks_and_liveness(
    round: &mut StarRound<'_, '_>,
    fairness: FairnessOverride,
) -> Result<PropertySet, RoundStop> {
    let system = round.space.tables.system();
    let mut unproved = round.unconfirmed();

    // If instantaneous steps can keep time from passing, the full search may give no verdict at all.
    if system.internals().urgency.can_stall() && !stalled_tails(round, Fairness::default())?.is_empty() {
        return Ok(round.space.tables.open());
    }

    let is_timed = round.space.tables.star().is_timed();
    let duty_of = |property_ix: usize| duty_of(&system.properties()[property_ix], fairness, is_timed);
    let mut pending = round.space.tables.open().without(unproved).filter(|ix| duty_of(ix).is_some());

    let mut known_tails = Vec::new();
    for property_ix in pending.iter() {
        let card = &system.properties()[property_ix];
        let Some(duty) = duty_of(property_ix) else { continue };

        // The analysis can take long, and a limit in it must not cost the proofs that have ended.
        round.clear_proved(unproved.union(pending))?;
        round.space.tables.enter(Stage::Liveness);
        pending = pending.filter(|ix| ix != property_ix);

        let test = tail_test(round, property_ix)?;
        if card.kind.assumes_fairness() && may_miss_goal_in_hidden_stall(round, duty, property_ix, test)? {
            // Like a finding that has not replayed, this asks for a round without pruning.
            round.count_replay(property_ix);
            unproved = unproved.with(property_ix);
            continue;
        }

        let tails = tails_with_duty(round, &mut known_tails, duty)?;
        let mut suspects = suspects_among(round, tails.running.clone(), duty, property_ix, test)?;
        let stalled_duty = Duty { has_ticks: false, ..duty };
        suspects.extend(suspects_among(round, tails.stalled.clone(), stalled_duty, property_ix, test)?);
        if suspects.is_empty() {
            continue;
        }

        // A fair run that misses the goal may still have a way to it.
        if card.kind == PropertyKind::AlwaysPossible
            && let Some(traps) = traps::find(round, property_ix)?
        {
            unproved = if traps.is_empty() { unproved } else { unproved.with(property_ix) };
            for (index, target) in traps {
                try_ending(round, index, &target, property_ix)?;
            }
            continue;
        }

        // A real run is judged by the fairness that the property declares, so it shows nothing under another one.
        unproved = unproved.with(property_ix);
        if !card.kind.assumes_fairness() || duty.fairness == card.fairness {
            try_to_refute(round, &suspects, property_ix, test)?;
        }
    }

    Ok(unproved.intersection(round.space.tables.open()))
}

/// The duty of the runs among which a property has a counterexample, if it has any. `None` for a property of states or
/// steps, which the search has decided already.
fn duty_of(card: &PropertyCard, fairness: FairnessOverride, has_ticks: bool) -> Option<Duty> {
    match card.kind.shows_in() {
        ShowsIn::State | ShowsIn::Step => None,
        _ if card.kind.assumes_fairness() => {
            Some(Duty { fairness: fairness.over(card.fairness), has_deadlines: true, has_ticks })
        }
        // A run that reaches a deadlock or a trap can continue to a component that it cannot leave, and be fair in
        // that. A deadline need not fire there: its answer may be possible, by a further copy that never has to arrive.
        ShowsIn::Deadlock | ShowsIn::Graph => {
            Some(Duty { fairness: Fairness::default(), has_deadlines: false, has_ticks })
        }
    }
}

/// Looks for timers that ordinary steps may leave waiting forever. Their timeouts are free, so a round that has charged
/// the budget for them lacks runs.
///
/// If the answer cannot come in some state, it cannot in any that follows by ordinary steps. Those lead to a component
/// that they cannot leave, which is a tail of runs that neither restart a node nor end a wait by a timeout. So it is
/// enough to look in these tails for a timer that waits, and whose answer is in doubt.
///
/// A fair loop on which the answer stays possible lies in such a tail too. No round frees a timer there, so the proofs
/// only record that risk, and `settle` examines it.
///
/// # Errors
/// With [`RoundStop::EndlessWait`] if an answer is in doubt, and the round has no `free` timeouts.
pub(super) fn examine_waits(round: &mut StarRound<'_, '_>, free: FreeTimeouts) -> Result<(), RoundStop> {
    if !round.space.tables.star().has_timeouts() || round.space.tables.lacks(Guard::EndlessWaits) {
        return Ok(());
    }

    let fairness = Fairness::default().with(FairClass::Restarts, Level::Nothing);
    let mut may_starve = false;
    let duty = Duty { fairness, has_deadlines: false, has_ticks: false };
    for tail in fair_tails(round, duty)? {
        let mut has_sign = false;
        for (centre, part) in places(&round.space.sets, &tail) {
            let tables = &mut round.space.tables;
            let is_charged = free == FreeTimeouts::Never && tables.row(centre, part)?.is_waiting;
            if is_charged && tables.star().is_in_doubt(centre, part) {
                return Err(RoundStop::EndlessWait);
            }
            has_sign = has_sign || !may_starve && tables.star().may_starve(centre, part);
        }
        may_starve = may_starve || has_sign && has_waiting_loop(round, tail, duty)?;
    }

    round.space.tables.note_starvation(may_starve);
    Ok(())
}

/// Whether a tail has a fair loop on which one leaf or the centre waits throughout, and which has a sign of a starved timer.
///
/// A client that reads again and again waits in some parts of its loop. But each answer ends its wait, so no loop remains
/// among those parts.
fn has_waiting_loop(round: &mut StarRound<'_, '_>, tail: Tail, duty: Duty) -> Result<bool, RoundStop> {
    let StarRound { space, graph, .. } = round;
    let mut finder = TailFinder::new(graph, duty);
    let mut waiting =
        finder.lasting_places(space, &tail, &mut |tables, place| Ok(tables.row(place.0, place.1)?.is_waiting))?;

    let if_waiting: &mut StateFilter<'_> =
        &mut |space, state| Ok(space.tables.row(state.centre, None)?.is_waiting.then(|| state.clone()));
    for of_centre in finder.refine(space, vec![tail], if_waiting)? {
        waiting.extend(places(&space.sets, &of_centre));
    }

    Ok(waiting.into_iter().any(|(centre, part)| space.tables.star().may_starve(centre, part)))
}

/// Returns the tails of the runs with a duty. It computes them and adds them to `known` if they are not there.
fn tails_with_duty<'k>(
    round: &mut StarRound<'_, '_>,
    known: &'k mut Vec<DutyTails>,
    duty: Duty,
) -> Result<&'k DutyTails, RoundStop> {
    if let Some(position) = known.iter().position(|tails| tails.duty == duty) {
        return Ok(&known[position]);
    }

    let running = fair_tails(round, duty)?;
    let stalled = stalled_tails(round, duty.fairness)?;
    known.push(DutyTails { duty, running, stalled });

    Ok(&known[known.len() - 1])
}

/// Computes the tails of all runs with a duty, whatever the properties say of them.
fn fair_tails(round: &mut StarRound<'_, '_>, duty: Duty) -> Result<Vec<Tail>, RoundStop> {
    let mut finder = TailFinder::new(&round.graph, duty);
    let whole = finder.whole_graph();
    finder.refine(&mut round.space, vec![whole], &mut |_, state| Ok(Some(state.clone())))
}

/// Whether a fair run without the goal may have no further tick, because a message is overdue that the round has pruned.
fn may_miss_goal_in_hidden_stall(
    round: &mut StarRound<'_, '_>,
    duty: Duty,
    property_ix: usize,
    test: TailTest,
) -> Result<bool, RoundStop> {
    let stalls = HiddenStalls::of(round.space.tables.system(), duty.fairness);
    if stalls == HiddenStalls::Nowhere || round.space.tables.star().pruned().change_count == 0 {
        return Ok(false);
    }

    let duty = Duty { has_ticks: false, ..duty };
    let tails = fair_tails(round, duty)?;
    for tail in suspects_among(round, tails, duty, property_ix, test)? {
        for (centre, part) in places(&round.space.sets, &tail) {
            // Where only time and faults can change anything, no further message is sent.
            let has_step = round.space.tables.row(centre, part)?.moves.iter().any(|step| step.cost == Budgets::ZERO);
            if has_step || stalls == HiddenStalls::Anywhere {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Computes the tails of the runs in which a tick is never possible again, so that fairness does not ask for one.
///
/// Such a tail has no tick, and in each of its real states the centre or some part is *overdue*: something must happen
/// there before time can pass. So a tail without an overdue place is dropped.
fn stalled_tails(round: &mut StarRound<'_, '_>, fairness: Fairness) -> Result<Vec<Tail>, RoundStop> {
    if !round.space.tables.star().is_timed() || round.space.tables.lacks(Guard::Stalls) {
        return Ok(Vec::new());
    }

    let mut stalled = Vec::new();
    for tail in fair_tails(round, Duty { fairness, has_deadlines: true, has_ticks: false })? {
        let mut has_overdue_place = false;
        for (centre, part) in places(&round.space.sets, &tail) {
            has_overdue_place |= round.space.tables.row(centre, part)?.ticked.is_none();
        }

        if has_overdue_place {
            stalled.push(tail);
        }
    }

    Ok(stalled)
}

/// Lists the centre of each state of a tail: with each part of that state, and then alone.
fn places(sets: &MemberSets, tail: &Tail) -> Vec<StarPlace> {
    let mut places = Vec::new();

    for TailState { narrowed: state, .. } in &tail.states {
        for &set in &state.sets {
            places.extend(sets.members(set).iter().map(|member| (state.centre, Some(member.part))));
        }
        places.push((state.centre, None));
    }

    places
}

/// Chooses the strictest test that the tail of each counterexample to a property passes. A stricter test leaves fewer
/// suspects.
fn tail_test(round: &mut StarRound<'_, '_>, property_ix: usize) -> Result<TailTest, RoundStop> {
    let kind = round.space.tables.system().properties()[property_ix].kind;

    // The search has not evaluated a deadlock property, so `asked` says nothing of it.
    if kind != PropertyKind::NoDeadlock && !round.asked.contains(property_ix) {
        return Ok(TailTest::Nothing);
    }

    // A counterexample to `LeadsTo` has a trigger, and no goal from there on. If no step withdraws a trigger before its
    // goal, the trigger still holds in the tail.
    if kind == PropertyKind::LeadsTo && !may_lapse(round, property_ix)? {
        return Ok(TailTest::WaitsForGoal);
    }

    Ok(TailTest::MissesGoal)
}

/// Whether some step of some expanded state ends the trigger of a property without reaching its goal.
fn may_lapse(round: &mut StarRound<'_, '_>, property_ix: usize) -> Result<bool, RoundStop> {
    if round.space.tables.lacks(Guard::Lapses) {
        return Ok(false);
    }

    // The evaluator skips the products that it has searched so far. Those are of states, and a state has no lapse.
    for index in Vec::from_iter(round.graph.uncovered()) {
        if round.find_in_steps(index, property_ix, &mut |evaluation| evaluation.lapses)?.is_some() {
            return Ok(true);
        }
    }

    Ok(false)
}

/// Returns what is left of these tails for a counterexample to a property. Only the states of the result are
/// meaningful.
///
/// A counterexample passes the test in all states of its tail. So the tails are refined again, without the other
/// combinations. `EventuallyAlways` is the exception: its counterexample may have the goal in between.
fn suspects_among(
    round: &mut StarRound<'_, '_>,
    mut tails: Vec<Tail>,
    duty: Duty,
    property_ix: usize,
    test: TailTest,
) -> Result<Vec<Tail>, RoundStop> {
    let StarRound { space, graph, evaluators, .. } = round;
    let kind = space.tables.system().properties()[property_ix].kind;
    let evaluator = &mut evaluators[property_ix];

    // Earlier searches of the evaluator have wanted other evaluations.
    evaluator.forget_searches();

    if kind != PropertyKind::EventuallyAlways {
        return TailFinder::new(graph, duty).refine(space, tails, &mut |space, state| {
            evaluator.narrow(space, state, &|evaluation| test.accepts(evaluation))
        });
    }

    // To miss the goal again and again, one state of a fair tail is enough.
    for tail in &mut tails {
        for TailState { index, narrowed: state } in std::mem::take(&mut tail.states) {
            if let Some(narrowed) = evaluator.narrow(space, &state, &|evaluation| test.accepts(evaluation))? {
                tail.states.push(TailState { index, narrowed });
            }
        }
    }
    tails.retain(|tail| !tail.states.is_empty());

    Ok(tails)
}

/// Builds real runs into the first suspects, and tries to continue each to a counterexample. It stops when the ledger
/// has accepted one. If none succeeds, the property stays open and unproved.
fn try_to_refute(
    round: &mut StarRound<'_, '_>,
    suspects: &[Tail],
    property_ix: usize,
    test: TailTest,
) -> Result<(), RoundStop> {
    // The states that were stored first tend to have the shortest runs.
    let mut entrances: Vec<&TailState> =
        suspects.iter().filter_map(|tail| tail.states.iter().min_by_key(|state| state.index)).collect();
    entrances.sort_by_key(|state| state.index);

    for entrance in entrances.into_iter().take(REPLAYS_MAX) {
        let found = round.find_in_state(&entrance.narrowed, property_ix, &mut |evaluation| test.accepts(evaluation))?;
        let Some(candidate) = found else { continue };

        try_ending(round, entrance.index, &candidate.target, property_ix)?;
    }

    Ok(())
}

/// Builds a real run to a combination of a state, and offers it if it can be continued to a counterexample. It does nothing if
/// the property has one already.
fn try_ending(
    round: &mut StarRound<'_, '_>,
    index: StarStateIx,
    target: &RunTarget,
    property_ix: usize,
) -> Result<(), RoundStop> {
    if !round.space.tables.open().contains(property_ix) {
        return Ok(());
    }

    match run_to(&mut round.space, &round.graph, index, target)? {
        // The real system does not even reach the combination. A round that keeps abandoned calls may do better.
        None => round.count_replay(property_ix),
        Some(run) => {
            let tables = &round.space.tables;
            if let Some(counterexample) = with_ending(tables.system(), run, property_ix, tables.fairness()) {
                round.space.tables.offer(property_ix, counterexample);
            }
        }
    }
    Ok(())
}
