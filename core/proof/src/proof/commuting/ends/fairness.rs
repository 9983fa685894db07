//! Can a weakly fair run miss its goal forever?
//!
//! An *instance* is the unit to which fairness applies: a message, a timer, a restart, or a choice. An edge *releases*
//! an instance if it takes or disables it. A run is weakly fair if no instance stays enabled forever without a release.
//! A strongly connected component of the graph is *fair* if a run can stay in it and be fair.
//!
//! For example, a client retries forever, and a server has a request in its inbox:
//!
//! ```text
//! state 1 --timer--> state 2 --timer--> state 1        the request is enabled in both
//! state 1 --request--> state 3                         the goal holds
//! ```
//!
//! No edge within the component {1, 2} releases the request, so that component is not fair. If the request could be
//! lost and sent again within the component, it would be fair, and the cycle would violate `eventually`.
//!
//! It is enough to test the instances of one state of a component. Any other instance is disabled in that state, which
//! a run can visit again and again. With symmetry, an edge may rename members, so an instance is followed under its new
//! name.
//!
//! A round has only some orders of the steps, and another order may pass other combinations of *readings*: the values
//! that a property reads of each node. So "holds" needs one of two reasons:
//!
//! - The property is *settled*: in each fair component its readings are constant, and the goal holds. Then every order
//!   of a fair run ends with the goal holding forever, which satisfies all three kinds of liveness.
//! - The property is *watched*: the round has kept every change of its readings in its order, and has no violating run.

use quorate_search::engine::StopReason;
use quorate_system::store::Numbered;
use quorate_system::system::PropertyKind;

use super::courses::enabled_instances;
use super::{Conclusion, Ends, StateSet};
use crate::proof::commuting::conditions::Evaluation;
use crate::proof::commuting::graphs::EventId;
use crate::proof::commuting::guards::Guard;
use crate::proof::commuting::knowledge::Knowledge;
use crate::proof::commuting::stored::{EdgeIx, INITIAL_STATE, StateIx};

impl Ends<'_, '_, '_> {
    /// Decides an `eventually`, `leads-to` or `eventually-always` property. `evaluations` is indexed by state.
    ///
    /// A settled property holds. Otherwise a violating run of the graph is a suspect. Without one, the property holds
    /// only if it is watched.
    ///
    /// # Errors
    /// If the search must end.
    pub(super) fn find_fair_violation(
        &mut self,
        property_ix: usize,
        evaluations: &[Evaluation],
        is_watched: bool,
    ) -> Result<Conclusion, StopReason> {
        // The components are taken out of `self` while they are used, and put back for the next property.
        let fair = match self.fair.take() {
            Some(fair) => fair,
            None => self.fair_components(&|_| true)?,
        };

        let conclusion = if self.is_settled(property_ix, evaluations, &fair, is_watched)? {
            Conclusion::Holds
        } else {
            match self.violating_run(property_ix, evaluations, &fair)? {
                Some(suspect) => suspect,
                None if is_watched => Conclusion::Holds,
                None => Conclusion::NeedsWatching,
            }
        };

        self.fair = Some(fair);
        Ok(conclusion)
    }

    /// Returns whether the goal holds in all states of the `fair` components, and no edge within one changes a reading.
    ///
    /// For a watched property the states are enough, because the round has skipped no combination of its readings.
    fn is_settled(
        &mut self,
        property_ix: usize,
        evaluations: &[Evaluation],
        fair: &[StateSet],
        is_watched: bool,
    ) -> Result<bool, StopReason> {
        let mut is_settled = !fair.iter().flatten().any(|state| evaluations[*state as usize].finds);

        if !is_watched && !self.round.graphs().lacks(Guard::SettledReadings) {
            for component in fair {
                is_settled = is_settled && !self.changes_readings(component, property_ix);
                self.poll()?;
            }
        }
        Ok(is_settled)
    }

    /// Returns whether some edge within a component changes what a property reads.
    fn changes_readings(&mut self, component: &StateSet, property_ix: usize) -> bool {
        for &state in component {
            for edge in self.round.stored.edges(state) {
                let is_inner = component.contains(&self.round.stored.edge(edge).to);
                if is_inner && self.courses.of(self.round, edge).changes.contains(property_ix) {
                    return true;
                }
            }
        }
        false
    }

    /// Returns a fair run of the graph that violates a property, as a [`Conclusion::Suspect`]. `None` if there is none.
    /// `fair` has the fair components of the whole graph.
    ///
    /// - `eventually-always` is violated by a run that misses the goal again and again. It needs a fair component
    ///   with a state that lacks the goal.
    /// - The other kinds are violated by a run that never has the goal from some state on. That is the initial state
    ///   for `eventually`, and a state with the trigger for `leads-to`. It needs a fair component of the states without
    ///   the goal.
    fn violating_run(
        &mut self,
        property_ix: usize,
        evaluations: &[Evaluation],
        fair: &[StateSet],
    ) -> Result<Option<Conclusion>, StopReason> {
        let kind = self.round.knowledge.conditions.kind(property_ix);
        if kind == PropertyKind::EventuallyAlways {
            return Ok(self.lasso(&[INITIAL_STATE], &|_| true, fair, evaluations));
        }

        let states = self.round.stored.states();
        let sources: Vec<_> = states.filter(|state| begins_wait(kind, *state, evaluations[*state as usize])).collect();
        let fair_without_goal = self.fair_components(&|state| evaluations[state as usize].finds)?;
        Ok(self.lasso(&sources, &|state| evaluations[state as usize].finds, &fair_without_goal, evaluations))
    }

    /// Returns a run that passes one of the `sources`, stays `inside` from there on, and reaches a state without the
    /// goal in one of the `fair` components. It then repeats a fair cycle through that state. `None` if there is no
    /// such run.
    fn lasso(
        &mut self,
        sources: &[StateIx],
        inside: &dyn Fn(StateIx) -> bool,
        fair: &[StateSet],
        evaluations: &[Evaluation],
    ) -> Option<Conclusion> {
        let stored = &self.round.stored;
        let fair_states = StateSet::from_iter(fair.iter().flatten().copied());
        let (from_source, end) = stored.shortest_path(sources.iter().copied(), inside, &|state| {
            fair_states.contains(&state) && evaluations[state as usize].finds
        })?;

        let source = from_source.first().map_or(end, |edge| stored.edge(*edge).from);
        let mut stem = stored.path_to(source);
        stem.extend(from_source);

        let component = fair.iter().find(|component| component.contains(&end)).expect("the end is in a fair component");
        Some(Conclusion::Suspect { stem, cycle: self.fair_cycle(component, end) })
    }

    /// Returns the fair components among the states that are `inside`.
    fn fair_components(&mut self, inside: &dyn Fn(StateIx) -> bool) -> Result<Vec<StateSet>, StopReason> {
        self.round.add_work(self.round.stored.edge_count() as u64);

        let mut fair = Vec::new();
        for states in self.round.stored.lasting_components(inside, &|_| true) {
            let first = states[0];
            let component = StateSet::from_iter(states);
            if self.releases_all_instances(&component, first) {
                fair.push(component);
            }
            self.poll()?;
        }
        Ok(fair)
    }

    /// Returns whether each instance that one state of a component enables can be released within the component.
    ///
    /// Then the component is fair: a run can release them one after the other, return to that state, and repeat this.
    fn releases_all_instances(&mut self, component: &StateSet, state: StateIx) -> bool {
        let enabled = enabled_instances(self.round.knowledge, self.round.stored.state(state));
        for instance in enabled.iter() {
            if self.path_to_release(component, state, instance).is_none() {
                return false;
            }
        }
        true
    }

    /// Returns a shortest path from `start`, within a component, whose last edge releases an instance. `None` if the
    /// instance stays enabled on every path.
    ///
    /// The search is breadth first, over pairs of a state and the name that the instance has there. With symmetry, one
    /// state can be reached with several names.
    fn path_to_release(&mut self, component: &StateSet, start: StateIx, instance: EventId) -> Option<Vec<EdgeIx>> {
        let mut pairs = Numbered::from_iter([(start, instance)]);
        // Indexed like `pairs`: the index of the pair from which it was found, and the edge from there.
        let mut found_from: Vec<Option<(usize, EdgeIx)>> = vec![None];

        let mut index = 0;
        while let Some(&(state, instance)) = pairs.get_index(index) {
            for edge in self.round.stored.edges(state) {
                let to = self.round.stored.edge(edge).to;
                if !component.contains(&to) {
                    continue;
                }

                let Some(renamed) = self.instance_after(edge, instance) else {
                    let backwards = std::iter::successors(Some((index, edge)), |(index, _)| found_from[*index]);
                    let mut path: Vec<_> = backwards.map(|(_, edge)| edge).collect();
                    path.reverse();
                    return Some(path);
                };
                if pairs.insert((to, renamed)) {
                    found_from.push(Some((index, edge)));
                }
            }
            index += 1;
        }
        None
    }

    /// Returns the name that a waiting instance has in the target of an edge. `None` if the edge releases it.
    fn instance_after(&mut self, edge: EdgeIx, instance: EventId) -> Option<EventId> {
        if !self.courses.of(self.round, edge).kept.contains(instance) {
            return None;
        }

        self.round.add_work(2);
        if self.round.graphs().lacks(Guard::RenamedInstances) {
            return Some(instance);
        }

        let exchanges = self.round.orbits.exchanges(self.round.stored.edge(edge).renaming);
        let Knowledge { network, images, .. } = &mut *self.round.knowledge;
        Some(images.renamed_event(&mut network.graphs, instance, exchanges))
    }

    /// Returns a cycle from `start` through a fair component that releases each instance which `start` enables. It is
    /// empty if `start` enables none.
    ///
    /// It goes to a release of the first instance that still waits, and repeats that. Each such path releases at least
    /// that instance, so the loop ends. Then it takes a shortest path back.
    fn fair_cycle(&mut self, component: &StateSet, start: StateIx) -> Vec<EdgeIx> {
        // The instances that have not been released, with the names that they have in the state `here`.
        let mut waiting: Vec<_> =
            enabled_instances(self.round.knowledge, self.round.stored.state(start)).iter().collect();
        let mut here = start;
        let mut cycle = Vec::new();

        while let Some(&instance) = waiting.first()
            && let Some(path) = self.path_to_release(component, here, instance)
        {
            for edge in path {
                waiting = waiting.into_iter().filter_map(|instance| self.instance_after(edge, instance)).collect();
                here = self.round.stored.edge(edge).to;
                cycle.push(edge);
            }
        }

        let back =
            self.round.stored.shortest_path([here], &|state| component.contains(&state), &|state| state == start);
        if let Some((path, _)) = back {
            cycle.extend(path);
        }
        cycle
    }
}

/// Returns whether an `eventually` or `leads-to` property demands its goal from this state on, and the state lacks it.
fn begins_wait(kind: PropertyKind, state: StateIx, evaluation: Evaluation) -> bool {
    let is_demanded = if kind == PropertyKind::LeadsTo { evaluation.asks } else { state == INITIAL_STATE };
    evaluation.finds && is_demanded
}
