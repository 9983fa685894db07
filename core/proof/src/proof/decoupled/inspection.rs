//! Which real states does a decoupled search stand for? Tests compare the answer with the full search.
//!
//! A decoupled state has a *centre* (the servers), and for each *leaf* (a client) a set of *parts*: its states with
//! their messages. Each has a cost in faults. A *combination* takes one part of each set, within the budgets. With one
//! loss left, the sets `{idle, lost (1 loss)}` and `{idle, lost (1 loss)}` unfold to three real states:
//!
//! ```text
//! (idle, idle) with 1 loss left      (idle, lost) with none      (lost, idle) with none
//! ```

use indexmap::IndexSet;
use quorate_search::engine::{Method, Path};
use quorate_system::system::{Budgets, Explain, FairnessOverride, FreeTimeouts, Part, PropertySet, Word};

use super::guards::Guard;
use super::prover::prove;
use super::round::StarRound;
use super::sets::MemberSets;
use super::space::StarState;
use crate::proof::{Ledger, Reduction, WorkLimit, decidable};

/// An inspection lists at most this many states. With free timers, a small system can stand for more than memory holds.
const UNFOLDED_MAX: usize = 2_000_000;

/// What a search has found, for tests.
#[derive(Clone, Debug, Default)]
pub struct Inspection {
    /// The properties without a finding in any run.
    pub cleared: PropertySet,
    /// The findings, as paths of the system, each with the index of its property.
    pub found: Vec<(usize, Path)>,
    /// The states of the system that the last round stands for, if it has finished and they are few enough to list.
    pub unfolded: Option<Vec<Box<[Word]>>>,
    /// The given real states, without the messages and calls that the last round has pruned.
    pub pruned: Vec<Box<[Word]>>,
    /// The positions of the budgets in a state.
    pub lanes: Vec<usize>,
    /// The number of states that the last round has expanded.
    pub state_count: u64,
    /// Whether the last round has exchanged nodes.
    pub is_symmetric: bool,
    /// Whether it has exchanged nodes of the centre.
    pub has_symmetric_hubs: bool,
    /// Whether it has widened a state.
    pub has_widened: bool,
    /// Whether it has pruned a call.
    pub has_pruned_calls: bool,
    /// Whether the last round has allowed steps that the system may lack: free timers, or those that pruning adds.
    pub is_relaxed: bool,
}

/// Runs the decoupled search on a system that consumes ignored messages, perhaps `without` one guard.
///
/// Returns `None` if the search does not apply, or takes more than `work_max`.
pub fn inspect(
    system: &dyn Explain,
    open: PropertySet,
    without: Option<Guard>,
    work_max: u64,
    real_states: &[&[Word]],
) -> Option<Inspection> {
    let reduction = <dyn Reduction>::named(Method::Decoupled)?;
    let accepted = decidable(reduction, system, FairnessOverride::default()).ok()?;
    let open = if without == Some(Guard::EndingDelays) { open } else { open.intersection(accepted) };

    let mut limit = WorkLimit::new(work_max);
    let mut inspection = Inspection::default();
    let ledger = Ledger::new(system, open, FairnessOverride::default(), &mut limit);
    let proof = ledger.run(|ledger| {
        prove(ledger, without, &mut |round, free_timeouts| {
            record_round(&mut inspection, round, free_timeouts);
            inspection.pruned = real_states.iter().map(|state| pruned(round, state)).collect();
        })
    });
    if proof.cut.is_some() {
        return None;
    }

    inspection.cleared = proof.cleared;
    inspection.found = limit.into_found();
    inspection.state_count = proof.statistics.distinct;
    Some(inspection)
}

/// Records the facts about a complete round. A later round overwrites them.
fn record_round(inspection: &mut Inspection, round: &mut StarRound<'_, '_>, free_timeouts: FreeTimeouts) {
    inspection.lanes = round.space.tables.star().lanes().to_vec();
    inspection.is_symmetric = !round.orbits.exchanges().is_empty();
    inspection.has_symmetric_hubs = round.orbits.exchanges().iter().any(|exchange| exchange.first_leaf().is_none());
    inspection.has_widened = round.graph.has_widened();
    inspection.has_pruned_calls = round.space.tables.star().pruned().has_changed_runs();
    inspection.is_relaxed =
        free_timeouts == FreeTimeouts::InDoubt || round.space.tables.star().pruned().has_further_runs;
    inspection.unfolded = unfold(round);
}

/// A real state as a round sees it.
fn pruned(round: &mut StarRound<'_, '_>, state: &[Word]) -> Box<[Word]> {
    let star = round.space.tables.star();
    let (centre, parts, left) = star.divide(state);

    star.join(centre, &parts, left)
}

/// Lists every combination of the expanded states as a real state. The search keeps only one order of interchangeable
/// leaves, so this adds all other orders. Returns `None` if there are more than [`UNFOLDED_MAX`].
fn unfold(round: &mut StarRound<'_, '_>) -> Option<Vec<Box<[Word]>>> {
    let StarRound { space, graph, orbits, .. } = round;
    let mut states: IndexSet<StarState> = graph.uncovered().map(|index| graph.state(index).clone()).collect();
    let mut unfolded = Vec::new();

    let mut done_count = 0;
    while let Some(state) = states.get_index(done_count).cloned() {
        done_count += 1;
        for exchange in orbits.exchanges().to_vec() {
            states.insert(orbits.image(space, &state, exchange));
        }

        for (parts, left) in combinations(&space.sets, &state, UNFOLDED_MAX - unfolded.len())? {
            unfolded.push(space.tables.star().join(state.centre, &parts, left));
        }
    }

    Some(unfolded)
}

/// Lists the combinations of one state: the parts, indexed by leaf, and the budgets that their costs leave. Returns
/// `None` as soon as the leaves so far have more than `count_max`.
fn combinations(sets: &MemberSets, state: &StarState, count_max: usize) -> Option<Vec<(Vec<Part>, Budgets)>> {
    let mut combinations: Vec<(Vec<Part>, Budgets)> = vec![(Vec::new(), state.left)];

    for &set in &state.sets {
        let members = sets.members(set);
        for (parts, left) in std::mem::take(&mut combinations) {
            for member in members.iter() {
                if let Some(left) = left.minus(member.cost) {
                    combinations.push(([&parts[..], &[member.part]].concat(), left));
                }
            }
            if combinations.len() > count_max {
                return None;
            }
        }
    }

    Some(combinations)
}
