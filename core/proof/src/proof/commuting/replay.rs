//! Which run of the real system belongs to a path of the search?
//!
//! A path is a list of *moves*, each an event at one node. It differs from a real run in two ways:
//!
//! - The search drops *dead* messages, which can change no node any more, and may count an ignored message as arrived.
//!   The real run delivers each of them as soon as the search has done that.
//! - With symmetry, each edge may end by exchanging members. The real run renames nothing, so it translates each later
//!   move back to its own names.
//!
//! For example:
//!
//! ```text
//! path of the search                      real run
//! B takes Prepare                         B takes Prepare
//! (exchange A and B)
//! the coordinator takes Vote(A)           the coordinator takes Vote(B)
//! (a further Vote(A) is dropped as dead)  the coordinator takes the further Vote(B), and ignores it
//! ```
//!
//! The real run grows only by steps of the real system, so it is always a run. But it is only a candidate: the answers
//! of an unconfirmed round may be wrong, so the caller must check that it shows the finding.

use quorate_system::system::{Cause, Handling, TransitionSystem, Word};

use super::graphs::Event;
use super::images::ExchangeIx;
use super::knowledge::Knowledge;
use super::moves::Label;
use super::network::{Network, SearchState};
use super::round::Round;
use super::stored::EdgeIx;
use crate::proof::replay::Replay;

/// The most turns around a cycle. A cycle may rename members, so the real state may return only after several turns.
/// If it adds to the history, the real state may never return.
const TURNS_MAX: usize = 32;
/// The most dead messages that are delivered after one move. Wrong answers may call messages dead that reply to each
/// other forever.
const DEAD_MESSAGES_MAX: usize = 1_000;

/// What a step of the real system does: its node, its cause, and how the network handles that.
type RealEvent = (usize, Cause, Handling);

/// Returns the real run for moves from the initial state, without symmetry. `None` if the search does not have one of
/// the moves.
pub(super) fn replay_moves<'s>(
    system: &'s dyn TransitionSystem,
    network: &mut Network<'_>,
    labels: &[Label],
) -> Option<Replay<'s>> {
    let mut run = PairedRun::new(system, network);
    for label in labels {
        run.take_move(network, *label)?;
    }
    Some(run.real)
}

/// Returns the real run along the edges of `stem`, from the initial state, and then around `cycle`, which may be empty.
/// `None` if the search does not have one of the moves under the real names.
///
/// The cycle is repeated until the real system is in a state in which a turn has begun, or [`TURNS_MAX`] times.
pub(super) fn replay_edges<'s>(
    system: &'s dyn TransitionSystem,
    round: &mut Round<'_, '_>,
    stem: &[EdgeIx],
    cycle: &[EdgeIx],
) -> Option<Replay<'s>> {
    let mut run = PairedRun::new(system, &mut round.knowledge.network);
    run.undo_first(round.orbits.exchanges(round.initial_renaming));
    run.take_edges(round, stem)?;

    let mut turn_starts: Vec<Vec<Word>> = Vec::new();
    while turn_starts.len() < TURNS_MAX && !turn_starts.iter().any(|start| start == run.real.state()) {
        turn_starts.push(run.real.state().to_vec());
        run.take_edges(round, cycle)?;
    }
    Some(run.real)
}

/// A run of the real system, and the same run in the search. Both use the real names.
struct PairedRun<'s> {
    real: Replay<'s>,
    /// The state of the search after the same moves. It says which messages are dead.
    state: SearchState,
    /// The exchanges that lead, from first to last, from the names of the current stored state to the real names.
    to_real_names: Vec<ExchangeIx>,
}

impl<'s> PairedRun<'s> {
    /// Begins in the initial state, and delivers the messages that are dead from the start.
    fn new(system: &'s dyn TransitionSystem, network: &mut Network<'_>) -> Self {
        let mut run = Self { real: Replay::new(system), state: network.initial(), to_real_names: Vec::new() };
        run.deliver_dead_messages(network);
        run
    }

    /// Notes that the stored path has applied these exchanges. The translation to real names must undo them before all
    /// earlier ones. Each exchange is its own inverse, so their reverse order does that.
    fn undo_first(&mut self, exchanges: &[ExchangeIx]) {
        self.to_real_names.splice(..0, exchanges.iter().rev().copied());
    }

    /// Takes the moves of consecutive edges under their real names. Returns `None` if the search lacks one of them.
    fn take_edges(&mut self, round: &mut Round<'_, '_>, edges: &[EdgeIx]) -> Option<()> {
        let Knowledge { network, images, .. } = &mut *round.knowledge;

        for &edge in edges {
            for &(event, handling) in round.stored.labels(edge) {
                let real_event = images.renamed_event(&mut network.graphs, event, &self.to_real_names);
                self.take_move(network, (real_event, handling))?;
            }
            self.undo_first(round.orbits.exchanges(round.stored.edge(edge).renaming));
        }
        Some(())
    }

    /// Takes a move in both runs, and then delivers the messages that it has made dead. Returns `None` if the search
    /// does not have the move.
    fn take_move(&mut self, network: &mut Network<'_>, label: Label) -> Option<()> {
        let (next, _) = network.follow(&self.state, label)?;
        self.state = next;

        // The real system has no step for a move that changes nothing, so it is no failure if none fits.
        let (event, handling) = label;
        let Event { node, cause, .. } = *network.graphs.event(event);
        take_first_fitting(&mut self.real, network, &|real_event| real_event == (node, cause, handling));

        self.deliver_dead_messages(network);
        Some(())
    }

    /// Delivers each message that the real system can deliver and that the search no longer owes. That includes the
    /// replies to those messages.
    fn deliver_dead_messages(&mut self, network: &mut Network<'_>) {
        let steps_before = self.real.step_count();

        while self.real.step_count() < steps_before + DEAD_MESSAGES_MAX {
            if !take_first_fitting(&mut self.real, network, &|event| is_dead_delivery(network, &self.state, event)) {
                break;
            }
        }

        let delivered_count = self.real.step_count() - steps_before;
        network.graphs.add_work(100 * (1 + delivered_count) as u64);
    }
}

/// Returns whether a real step is the plain delivery of a message that a state of the search does not owe: the search
/// has dropped the message, or has marked it as arrived.
fn is_dead_delivery(network: &Network<'_>, state: &[Word], (node, cause, handling): RealEvent) -> bool {
    if handling != Handling::Take || !matches!(cause, Cause::Message(_)) {
        return false;
    }

    let mut owed = network.inbox(state[node]).iter().filter(|flight| !flight.has_arrived);
    !owed.any(|flight| network.graphs.event(flight.message).cause == cause)
}

/// Extends a real run by the first step of its last state that `fits`. Returns whether there is one.
fn take_first_fitting(real: &mut Replay<'_>, network: &Network<'_>, fits: &dyn Fn(RealEvent) -> bool) -> bool {
    let events = network.graphs.nodes().real_events(real.state());
    let Some(index) = events.into_iter().position(|event| event.is_some_and(fits)) else { return false };
    real.take(index).is_some()
}
