//! How does the symmetric search go from one round to the next, and which of its verdicts count?
//!
//! Each further round gives up an exchange, the pruning between two roles, or all pruning. So the rounds are few. The search
//! gives up when nothing is left to merge.

use quorate_search::engine::{Decisions, Path, StopReason, Verdict};
use quorate_system::system::{Budgets, Caveat, Explain, PropertySet, ShowsIn};

use super::guesses::{Guesses, pruning_outcome};
use super::round::{RoundEnd, has_discarded_runs, search};
use crate::proof::ending::with_ending;
use crate::proof::replay::Replay;
use crate::proof::{Ledger, Obstacle};

/// What is left after a round that has refuted nothing.
enum Remainder {
    Nothing,
    /// A finding has not replayed, and pruning may be why.
    Unconfirmed,
    /// The properties that assume fairness, which no round with exchanges decides.
    Fair,
}

/// Runs rounds until no property is open, and records their results in the ledger.
///
/// # Errors
/// At a limit, if nothing is left to merge, or if the runs of the model need a further search.
pub(super) fn prove(ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
    let system = ledger.system();
    let mut guesses = Guesses::first(system);

    while let Some(quotient) = guesses.quotient(system) {
        match search(ledger, &*quotient, &guesses) {
            Ok(decisions) => match record(ledger, &*quotient, &decisions, !guesses.pairs.is_empty())? {
                Remainder::Nothing => return Ok(()),
                Remainder::Unconfirmed => stop_pruning(ledger, &mut guesses),
                Remainder::Fair => guesses.pairs.clear(),
            },
            Err(RoundEnd::Done) => return Ok(()),
            Err(RoundEnd::Limit(reason)) => return Err(reason),
            Err(RoundEnd::DiscardedRuns) => return Err(ledger.obstruct(Obstacle::DiscardedRuns)),
            Err(RoundEnd::Refuted(pair)) => guesses.pairs.retain(|other| *other != pair),
            // A condition that names a node usually names the first of its role.
            Err(RoundEnd::Unconfirmed) => _ = guesses.pairs.remove(0),
            Err(RoundEnd::NeedsNames(link)) => guesses.pruning.iter_mut().for_each(|it| it.named_links.push(link)),
            Err(RoundEnd::LittlePruned) => stop_pruning(ledger, &mut guesses),
        }
    }
    Err(ledger.obstruct(Obstacle::NoSymmetry))
}

/// Without pruning, a round for the properties that assume fairness would be the plain search.
fn stop_pruning(ledger: &mut Ledger<'_>, guesses: &mut Guesses) {
    guesses.pruning = None;
    ledger.give_up(assuming_fairness(ledger.system()));
}

fn assuming_fairness(system: &dyn Explain) -> PropertySet {
    let cards = system.properties();
    PropertySet::of(cards.len(), |ix| cards[ix].kind.assumes_fairness())
}

/// Offers the findings of a confirmed round, and clears what it has proved. It gives up what no further round may decide,
/// unless the round has stopped at a violation that counts: the caller then starts a new search for the rest.
fn record(
    ledger: &mut Ledger<'_>,
    quotient: &dyn Explain,
    decisions: &Decisions,
    has_exchanges: bool,
) -> Result<Remainder, StopReason> {
    if has_discarded_runs(quotient) {
        return Err(ledger.obstruct(Obstacle::DiscardedRuns));
    }

    let cards = quotient.properties();
    let verdict = |ix: usize| decisions.verdict(ix, cards[ix].kind);
    let is_pruned = pruning_outcome(quotient).has_changed_runs();
    let mut has_violation = false;
    let mut is_unconfirmed = false;
    for ix in ledger.open().iter() {
        // The paths of the search for missed messages belong to another system.
        let finding = decisions.findings()[ix].as_ref().filter(|_| decisions.deciding(ix).system.is_none());
        let Some(path) = finding.and_then(|it| it.path.as_ref()) else { continue };

        let real = if is_pruned {
            unpruned(ledger, quotient, path, ix)
        } else {
            in_plain_system(quotient, path, ledger.system())
        };
        is_unconfirmed |= is_pruned && real.is_none();
        has_violation |= ledger.offer(ix, real) && verdict(ix) == Verdict::Violated;
    }

    let doubted = doubted(quotient, decisions);
    let proved = ledger.open().filter(|ix| matches!(verdict(ix), Verdict::Holds | Verdict::Unreachable));
    if !proved.intersection(doubted).is_empty() {
        ledger.obstruct(Obstacle::DiscardedRuns);
    }
    ledger.clear_by(quotient, proved.without(doubted))?;

    let fair = if has_exchanges { assuming_fairness(quotient) } else { PropertySet::EMPTY };
    if has_violation {
        ledger.give_up(ledger.open().without(fair).filter(|ix| verdict(ix) != Verdict::Undecided(StopReason::Stopped)));
        return Ok(Remainder::Nothing);
    }
    if is_unconfirmed && has_exchanges {
        return Ok(Remainder::Unconfirmed);
    }

    ledger.give_up(ledger.open().without(fair));
    Ok(if ledger.open().is_empty() { Remainder::Nothing } else { Remainder::Fair })
}

/// The properties whose proofs alone would need a further search: those that can see an ignored message or miss their goal
/// for lack of a timeout, and all that have a goal if the model cuts runs at a bound.
fn doubted(quotient: &dyn Explain, decisions: &Decisions) -> PropertySet {
    let cards = quotient.properties();
    let has_bound = quotient.report_internals().notes.omissions(true).iter().any(Caveat::is_raised_bound);
    let has_goal = |ix: usize| matches!(cards[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph);
    let cut = PropertySet::of(cards.len(), |ix| has_bound && has_goal(ix));

    let seeing_ignored = quotient.internals().log.shortcuts().seeing_ignored;
    decisions.searches().iter().fold(cut.union(seeing_ignored), |all, search| all.union(search.starved))
}

/// Takes the steps of a path of the quotient in the plain system. Returns `None` if any state differs there.
fn in_plain_system(quotient: &dyn Explain, path: &Path, plain: &dyn Explain) -> Option<Path> {
    let mut replay = Replay::new(plain);
    for step in &path.steps {
        replay.take(*step)?;
    }

    let replayed = Path { ending: path.ending, ..replay.into_path() };
    let mut states = path.states.iter().zip(&replayed.states);
    states.all(|(found, real)| quotient.snapshot(found) == plain.snapshot(real)).then_some(replayed)
}

/// A path of the plain system whose pruned states are those of this path. It also has the arrivals of pruned messages that
/// it needs, and an ending of its own.
fn unpruned(ledger: &Ledger<'_>, quotient: &dyn Explain, path: &Path, property_ix: usize) -> Option<Path> {
    let pruning = quotient.instantiated()?;
    // The budgets are part of these states, so each step costs what it did.
    let mut view = |state: &[_]| (pruning.pruned(state), Budgets::ZERO);

    let mut replay = Replay::new(quotient);
    for state in &path.states {
        replay.advance_to(&pruning.pruned(state), Budgets::ZERO, &mut view).then_some(())?;
    }

    let real = in_plain_system(quotient, &replay.into_path(), ledger.system())?;
    match quotient.properties()[property_ix].kind.shows_in() {
        ShowsIn::State | ShowsIn::Step => Some(real),
        ShowsIn::Deadlock | ShowsIn::Graph => with_ending(ledger.system(), real, property_ix, ledger.fairness()),
    }
}
