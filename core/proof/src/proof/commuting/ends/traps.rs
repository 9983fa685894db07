//! Can a run get stuck without its goal?
//!
//! A *fault* is a crash, a loss or a further copy of a message, and no run can count on one. A *terminal* component is
//! a strongly connected set of states that only faults leave. It is a *trap* if the goal of a property is missing in
//! all its states. It is a *deadlock* if its edges are also *idle*: they change nothing but timers and choices.
//!
//! For example, two nodes each hold one lock, and want the other:
//!
//! - If they just wait, that state has no edge. It is a terminal component by itself, and a deadlock.
//! - If each has a timer that only sets itself again, the component has edges, but they are idle. It is still a
//!   deadlock.
//! - If they keep switching between "trying" and "backing off", the edges are not idle. It is a trap, and no deadlock.
//!
//! The graph of a round has only some orders of the steps, but it has a trap if the system has one. The states from
//! which only faults lead to the goal are closed under all other moves. The round reaches one of them, because the
//! moves that it adds to a run are no faults. From there it reaches a terminal component, because each reduced state
//! has a move that is no fault. The same holds for the states from which only faults lead to a change.

use quorate_search::engine::StopReason;

use super::{Conclusion, Ends, StateSet};
use crate::proof::commuting::stored::{INITIAL_STATE, StoredGraph};

impl Ends<'_, '_, '_> {
    /// Returns a shortest path into a trap of a property, or [`Conclusion::Holds`] if there is none. With
    /// `must_be_idle`, only deadlocks count.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn find_trap(&mut self, property_ix: usize, must_be_idle: bool) -> Result<Conclusion, StopReason> {
        // The components are taken out of `self` for the loop, and put back for the next property.
        let terminal = match self.terminal.take() {
            Some(terminal) => terminal,
            None => self.terminal_components(),
        };

        let mut trapped = StateSet::default();
        for component in &terminal {
            if self.always_misses_goal(property_ix, component) && (!must_be_idle || self.is_idle(component)) {
                trapped.extend(component);
            }
            self.poll()?;
        }
        self.terminal = Some(terminal);

        if trapped.is_empty() {
            return Ok(Conclusion::Holds);
        }

        // Each stored state is one of the system, so the system has a trap, and the round reaches one.
        let path = self.round.stored.shortest_path([INITIAL_STATE], &|_| true, &|state| trapped.contains(&state));
        let (stem, _) = path.expect("a round that has a trap has a path to one");
        Ok(Conclusion::Suspect { stem, cycle: Vec::new() })
    }

    /// Returns the components of the graph without faults that no edge of that graph leaves.
    fn terminal_components(&mut self) -> Vec<StateSet> {
        self.round.add_work(self.round.stored.edge_count() as u64);

        let stored = &self.round.stored;
        let components = stored.lasting_components(&|_| true, &|edge| !stored.is_fault(edge));
        components.into_iter().map(StateSet::from_iter).filter(|component| is_terminal(stored, component)).collect()
    }

    /// Returns whether the goal of a property is missing in every stored state of a component.
    fn always_misses_goal(&mut self, property_ix: usize, component: &StateSet) -> bool {
        for &state in component {
            if !self.round.knowledge.evaluate(property_ix, self.round.stored.state(state)).finds {
                return false;
            }
        }
        true
    }

    /// Returns whether each edge from a component is a fault, or changes nothing but timers and choices.
    fn is_idle(&mut self, component: &StateSet) -> bool {
        for &state in component {
            for edge in self.round.stored.edges(state) {
                if !self.round.stored.is_fault(edge) && !self.courses.of(self.round, edge).is_idle {
                    return false;
                }
            }
        }
        true
    }
}

/// Returns whether each edge from a component is a fault, or stays within the component.
fn is_terminal(stored: &StoredGraph, component: &StateSet) -> bool {
    let mut edges = component.iter().flat_map(|state| stored.edges(*state));
    edges.all(|edge| stored.is_fault(edge) || component.contains(&stored.edge(edge).to))
}
