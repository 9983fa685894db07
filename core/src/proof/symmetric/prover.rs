//! Which exchanges does each round of the symmetric search use, and which of its verdicts count?
//!
//! Each round that is refuted removes an exchange, so there are at most as many rounds as nodes. The search gives up when
//! no exchange is left.

use super::round::{RoundEnd, has_discarded_runs, search};
use crate::engine::{Decisions, Path, StopReason, Verdict};
use crate::proof::replay::Replay;
use crate::proof::{Ledger, Obstacle};
use crate::system::{Caveat, Explain, PropertySet, ShowsIn};

/// The exchanges with which a quotient of `system` can be built. Of a role with too many members, they move only the first.
pub(super) fn guessed_exchanges(system: &dyn Explain) -> Vec<[usize; 2]> {
    let offered = system.internals().views.nodes().map(|nodes| nodes.exchanges()).unwrap_or_default();

    let mut pairs = Vec::new();
    for pair in offered {
        pairs.push(pair);
        if quotient_of(system, &pairs).is_none() {
            pairs.pop();
        }
    }
    pairs
}

fn quotient_of(system: &dyn Explain, pairs: &[[usize; 2]]) -> Option<Box<dyn Explain>> {
    system.instantiated()?.quotient(pairs)
}

/// Runs rounds until one is not refuted, and records its result in the ledger.
///
/// # Errors
/// At a limit, if no symmetry is left, or if the runs of the model need a further search.
pub(super) fn prove(ledger: &mut Ledger<'_>) -> Result<(), StopReason> {
    let system = ledger.system();
    let mut pairs = guessed_exchanges(system);

    while let Some(quotient) = quotient_of(system, &pairs) {
        match search(ledger, &*quotient, &pairs) {
            Ok(decisions) => return record(ledger, &*quotient, &decisions),
            Err(RoundEnd::Done) => return Ok(()),
            Err(RoundEnd::Limit(reason)) => return Err(reason),
            Err(RoundEnd::DiscardedRuns) => return Err(ledger.obstruct(Obstacle::DiscardedRuns)),
            Err(RoundEnd::Refuted(pair)) => pairs.retain(|other| *other != pair),
            // A condition that names a node usually names the first of its role.
            Err(RoundEnd::Unconfirmed) => _ = pairs.remove(0),
        }
    }
    Err(ledger.obstruct(Obstacle::NoSymmetry))
}

/// Offers the findings of a confirmed round, and clears what it has proved. It gives up the other properties, unless the
/// round has stopped at a violation that counts: the caller then starts a new search for them.
fn record(ledger: &mut Ledger<'_>, quotient: &dyn Explain, decisions: &Decisions) -> Result<(), StopReason> {
    if has_discarded_runs(quotient) {
        return Err(ledger.obstruct(Obstacle::DiscardedRuns));
    }

    let cards = quotient.properties();
    let verdict = |ix: usize| decisions.verdict(ix, cards[ix].kind);
    let mut has_violation = false;
    for ix in ledger.open().iter() {
        // The paths of the search for missed messages belong to another system.
        let finding = decisions.findings()[ix].as_ref().filter(|_| decisions.deciding(ix).system.is_none());
        let path = finding.and_then(|it| in_plain_system(quotient, it.path.as_ref()?, ledger.system()));
        has_violation |= ledger.offer(ix, path) && verdict(ix) == Verdict::Violated;
    }

    let doubted = doubted(quotient, decisions);
    let proved = ledger.open().filter(|ix| matches!(verdict(ix), Verdict::Holds | Verdict::Unreachable));
    if !proved.intersection(doubted).is_empty() {
        ledger.obstruct(Obstacle::DiscardedRuns);
    }
    ledger.clear_by(quotient, proved.without(doubted))?;

    let is_stopped = |ix: usize| has_violation && verdict(ix) == Verdict::Undecided(StopReason::Stopped);
    ledger.give_up(ledger.open().filter(|ix| !is_stopped(ix)));
    Ok(())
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
