//! From a path of a round to a run of the real system.
//!
//! The run also delivers each message that the round has dropped or counted as arrived. It is only a candidate: the caller
//! must check that it shows the finding.

use super::graphs::Event;
use super::images::Exchange;
use super::network::{Label, Network, State};
use super::round::{Model, Round};
use super::stored::EdgeIx;
use super::words::Flight;
use crate::proof::replay::Replay;
use crate::system::{Cause, Handling, TransitionSystem};

/// A cycle may rename members or add to the history, so the real state may return only after several turns.
const TURNS_MAX: usize = 32;
/// Wrong answers may call messages dead that answer each other forever.
const DEAD_MAX: usize = 1_000;

/// A run of the real system, and the state of the search that it has reached.
pub(super) struct Run<'s> {
    real: Replay<'s>,
    state: State,
    /// From the names of the stored state to those of the run.
    exchanges: Vec<Exchange>,
}

impl<'s> Run<'s> {
    pub(super) fn new(system: &'s dyn TransitionSystem, network: &mut Network<'_>) -> Self {
        let mut run = Self { real: Replay::new(system), state: network.initial(), exchanges: Vec::new() };
        run.deliver_dead(network);
        run
    }

    /// The run along a path from the initial state, and then around a cycle until a state of the system repeats.
    pub(super) fn of_edges(
        system: &'s dyn TransitionSystem,
        round: &mut Round<'_, '_>,
        stem: &[EdgeIx],
        cycle: &[EdgeIx],
    ) -> Option<Self> {
        let mut run = Self::new(system, &mut round.model.network);
        run.exchanges.extend(round.orbits.exchanges(round.first_renaming).iter().rev());
        stem.iter().try_for_each(|edge| run.take_edge(round, *edge))?;
        let mut turns = Vec::new();
        while turns.len() < TURNS_MAX && !turns.iter().any(|turn| turn == run.real.state()) {
            turns.push(run.real.state().to_vec());
            cycle.iter().try_for_each(|edge| run.take_edge(round, *edge))?;
        }
        Some(run)
    }

    fn take_edge(&mut self, round: &mut Round<'_, '_>, edge: EdgeIx) -> Option<()> {
        let Round { model: Model { network, images, .. }, stored, orbits, .. } = round;
        for &(event, handling) in stored.labels(edge) {
            let event = images.renamed(&mut network.graphs, event, &self.exchanges);
            self.take(network, (event, handling))?;
        }
        self.exchanges.splice(..0, orbits.exchanges(stored.edge(edge).renaming).iter().rev().copied());
        Some(())
    }

    /// Takes a move. The system has no step for one that changes nothing.
    pub(super) fn take(&mut self, network: &mut Network<'_>, label: Label) -> Option<()> {
        (self.state, _) = network.follow(&self.state, label)?;
        let Event { node, cause, .. } = *network.graphs.event(label.0);
        extend(&mut self.real, network, &|event| event == (node, cause, label.1));
        self.deliver_dead(network);
        Some(())
    }

    fn deliver_dead(&mut self, network: &mut Network<'_>) {
        let is_owed = |node: usize, cause: Cause| {
            let is_it = |flight: &Flight| !flight.has_arrived && network.graphs.event(flight.message).cause == cause;
            network.inbox(self.state[node]).iter().any(is_it)
        };
        let is_dead = |(node, cause, handling)| {
            handling == Handling::Take && matches!(cause, Cause::Message(_)) && !is_owed(node, cause)
        };
        let length = self.real.step_count();
        while self.real.step_count() < length + DEAD_MAX && extend(&mut self.real, network, &is_dead) {}
        network.graphs.add_work(100 * (1 + self.real.step_count() - length) as u64);
    }

    pub(super) fn finish(self) -> Replay<'s> {
        self.real
    }
}

/// Takes the first step of the system that `fits`. Returns whether there is one.
fn extend(real: &mut Replay<'_>, network: &Network<'_>, fits: &dyn Fn((usize, Cause, Handling)) -> bool) -> bool {
    let events = network.graphs.nodes().real_events(real.state());
    events.into_iter().position(|event| event.is_some_and(fits)).and_then(|index| real.take(index)).is_some()
}
