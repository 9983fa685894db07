//! Which guesses does each round of the decoupled search make, and when does its result count?
//!
//! A *round* is one search of a *star*: a system that is divided into a centre of *hubs* (the servers) and *leaves*
//! (the clients). It starts with the guesses that make it cheapest. If it refutes one, it stops, and the next round
//! starts from the initial state without that guess. Properties are proved only by a round that has verified its
//! guesses. A finding counts at once, because it was replayed on the real system.
//!
//! Take three clients, a lock server and a log server, with a property that names client 0:
//!
//! ```text
//! round  guesses                                     ends with
//! 1      the log server is a leaf like the clients   a client sends to it: it becomes a hub
//! 2      all clients are interchangeable             the property tells 0 from 1: they are kept apart
//! 3      clients 1 and 2 are interchangeable         no refutation: the properties without a finding are proved
//! ```
//!
//! [`Guesses`] lists what a round can refute. A repeated round knows more conflicts, or has fewer exchanges, fewer
//! diagrams, narrower states or freer timeouts than before, or it changes whether calls are pruned.

use quorate_search::engine::StopReason;
use quorate_system::system::{
    Conflict, Explain, FreeTimeouts, PropertySet, Pruning, PruningGuess, ShowsIn, StarSystem,
};

use super::ends::{decide_deadlocks_and_liveness, examine_waits};
use super::guards::Guard;
use super::round::StarRound;
use super::space::StarSpace;
use super::tables::{RoundStop, StarTables};
use crate::proof::{Ledger, Obstacle, Stage};

/// Lets a test look at a round that has expanded all its states and verified its symmetry.
type Inspector<'i> = dyn FnMut(&mut StarRound<'_, '_>, FreeTimeouts) + 'i;

/// What the next round assumes. Each field records what earlier rounds have refuted.
struct Guesses {
    /// They determine the centre. All other nodes are guessed to be leaves.
    conflicts: Vec<Conflict>,
    /// `Never` guesses that each awaited answer can come, so that a timeout before it needs the budget.
    free_timeouts: FreeTimeouts,
    /// The pairs of nodes that are not exchanged. All other pairs that the system offers are guessed to be symmetric.
    apart: Vec<[usize; 2]>,
    /// How the star is [pruned](StarSystem::prune).
    pruning: Pruning,
    /// The properties that need a round in which nodes keep their abandoned calls. If it is empty, those are pruned.
    doubted: PropertySet,
    /// The properties with a decision diagram that a call of their condition has contradicted.
    misdrawn: PropertySet,
    /// Whether states are [widened](super::widening). That guesses that their larger components have no false tail.
    widens: bool,
}

/// The open properties that a complete round has not proved.
struct RoundResult {
    /// Those with a possible finding that was not confirmed. Invariant: it includes `doubted`.
    unproved: PropertySet,
    /// The properties that a round which keeps all abandoned calls may still decide.
    doubted: PropertySet,
    /// Whether a round with narrower states may decide more.
    is_too_wide: bool,
}

/// Divides a system into a centre and leaves, and adds `conflicts` until the initial state shows no two leaves that talk
/// to each other. A later step may still show such a conflict.
///
/// # Errors
/// If fewer than two leaves remain.
pub(super) fn star_without_initial_conflict<'s>(
    system: &'s dyn Explain,
    conflicts: &mut Vec<Conflict>,
) -> Result<Box<dyn StarSystem + 's>, Obstacle> {
    loop {
        let star = system.internals().views.star(conflicts).ok_or(Obstacle::NoClients)?;
        let Some(conflict) = star.first_conflict() else { return Ok(star) };

        conflicts.push(conflict);
    }
}

/// Runs rounds until one refutes none of its guesses, and records its result in the ledger. Only tests pass a
/// `disabled_guard`, or an `inspect` that does something.
///
/// # Errors
/// At a limit, or if the system turns out to be no star of small leaves.
pub(super) fn prove(
    ledger: &mut Ledger<'_>,
    disabled_guard: Option<Guard>,
    inspect: &mut Inspector<'_>,
) -> Result<(), StopReason> {
    let mut guesses = Guesses {
        conflicts: Vec::new(),
        free_timeouts: FreeTimeouts::Never,
        apart: Vec::new(),
        pruning: Pruning::first(if let Some(Guard::Pruning(rule)) = disabled_guard { Some(rule) } else { None }),
        doubted: PropertySet::EMPTY,
        misdrawn: PropertySet::EMPTY,
        widens: true,
    };

    // The initial state counts even if a limit ends the search before it is expanded.
    ledger.statistics().distinct = 1;

    loop {
        let star = next_star(ledger.system(), &mut guesses, disabled_guard);
        let mut star = star.map_err(|obstacle| ledger.obstruct(obstacle))?;

        let cleared_before = ledger.cleared();
        match run_round(ledger, &mut *star, &guesses, disabled_guard, inspect) {
            Ok(RoundResult { unproved, is_too_wide: true, .. }) => {
                ledger.clear(ledger.open().without(unproved))?;
                guesses.widens = false;
            }
            Ok(RoundResult { unproved, doubted, .. }) => {
                let has_proof = ledger.cleared() != cleared_before || !ledger.open().without(unproved).is_empty();
                if has_proof || doubted.is_empty() {
                    // The properties in doubt stay open, so that a limit on their round does not cost these proofs.
                    ledger.give_up(unproved.without(doubted));
                    return ledger.clear(ledger.open().without(unproved));
                }
                guesses.doubted = doubted;
            }

            // The search ends.
            Err(RoundStop::Done) => return Ok(()),
            Err(RoundStop::Limit(reason)) => return Err(reason),
            Err(RoundStop::LargeLeaf) => return Err(ledger.obstruct(Obstacle::LargeClient)),

            // A guess was wrong.
            Err(RoundStop::Conflict(conflict)) => {
                guesses.conflicts.push(conflict);
                // Whether an answer needs another leaf depends on which nodes are leaves.
                guesses.free_timeouts = FreeTimeouts::Never;
            }
            Err(RoundStop::WrongDiagram(property_ix)) => guesses.misdrawn = guesses.misdrawn.with(property_ix),
            Err(RoundStop::WrongPruning(PruningGuess::Unnamed(link))) => guesses.pruning.named_links.push(link),
            Err(RoundStop::WrongPruning(PruningGuess::FewOrphans(_))) => guesses.pruning.counts_orphans = false,
            Err(RoundStop::Doubt(doubted)) => guesses.doubted = doubted,
            Err(RoundStop::Asymmetry(pair)) => guesses.apart.push(pair),
            Err(RoundStop::EndlessWait) => guesses.free_timeouts = FreeTimeouts::InDoubt,
        }
    }
}

/// Builds the star for the next round. It prunes abandoned calls, unless a property is in doubt because of that.
fn next_star<'s>(
    system: &'s dyn Explain,
    guesses: &mut Guesses,
    disabled_guard: Option<Guard>,
) -> Result<Box<dyn StarSystem + 's>, Obstacle> {
    let mut star = star_without_initial_conflict(system, &mut guesses.conflicts)?;

    if guesses.doubted.is_empty() {
        star.prune(&guesses.pruning);
    }

    if disabled_guard == Some(Guard::AssumedReadings) {
        star.ignore_assumed_readings();
    } else if disabled_guard == Some(Guard::AssumedEchoes) {
        star.share_all_echoes();
    }

    Ok(star)
}

/// Searches the whole star, verifies the guesses, and decides deadlocks and liveness. The open properties that are not
/// in the result hold.
///
/// # Errors
/// If a guess is refuted, a limit is hit, or no property is open any more.
fn run_round(
    ledger: &mut Ledger<'_>,
    star: &mut dyn StarSystem,
    guesses: &Guesses,
    disabled_guard: Option<Guard>,
    inspect: &mut Inspector<'_>,
) -> Result<RoundResult, RoundStop> {
    let fairness = ledger.fairness();

    ledger.enter(Stage::Searching);
    ledger.note_whole_graph(false);
    let tables = StarTables::new(ledger, star, guesses.free_timeouts, disabled_guard, guesses.misdrawn);
    let mut round = StarRound::new(StarSpace::new(tables), &guesses.apart, guesses.widens)?;
    round.search(guesses.doubted)?;

    // If a timeout is free after all, the graph lacks runs, and proves not even safety.
    round.space.tables.note_whole_graph();
    examine_waits(&mut round, guesses.free_timeouts)?;
    let decided = decide_deadlocks_and_liveness(&mut round, fairness);

    // This comes last, because deadlocks and liveness evaluate further conditions.
    let verified = decided.and_then(|unproved| round.space.tables.verify_symmetry().map(|()| unproved));

    // A finding may close the last open property after this round has proved the others.
    if matches!(verified, Ok(_) | Err(RoundStop::Done)) {
        inspect(&mut round, guesses.free_timeouts);
    }
    let unproved = verified?;
    round.space.tables.report()?;

    let doubted = round.doubted();
    let cards = round.space.tables.system().properties();
    let has_suspect = unproved.iter().any(|ix| matches!(cards[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph));
    let is_too_wide = has_suspect && doubted.is_empty() && round.graph.has_widened();
    Ok(RoundResult { unproved: unproved.union(doubted), doubted, is_too_wide })
}
