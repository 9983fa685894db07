//! Deadlocks, traps and fair runs in the graph of a finished round.

use rustc_hash::{FxHashMap, FxHashSet};

use super::conditions::Outcome;
use super::futures::Poll;
use super::graphs::{EventId, Step};
use super::guards::Guard;
use super::network::State;
use super::round::{Model, Round};
use super::stored::{EdgeIx, StateIx};
use crate::engine::StopReason;
use crate::proof::bits::Bits;
use crate::store::Numbered;
use crate::system::{Handling, PropertyKind, PropertySet, Word};

/// What the graph says about a deadlock or liveness property.
pub(super) enum Ending {
    Holds,
    /// The graph may lack a change of what the property reads.
    Unwatched,
    /// Its condition panics at the end of this path.
    Panics {
        stem: Vec<EdgeIx>,
    },
    /// A path that may violate it, and the cycle that then repeats.
    Suspect {
        stem: Vec<EdgeIx>,
        cycle: Vec<EdgeIx>,
    },
}

/// What happens within an edge.
struct Course {
    /// The instances of fairness that are enabled throughout, and not taken.
    kept: Bits,
    /// The properties that read something else at some point.
    changes: PropertySet,
    is_idle: bool,
}

type Members = FxHashSet<StateIx>;

pub(super) struct Ends<'e, 'r, 'a> {
    round: &'e mut Round<'r, 'a>,
    poll: Poll<'e>,
    courses: FxHashMap<EdgeIx, Course>,
    /// The components in which a fair run can stay, and those that only faults leave. `None` until they are needed.
    fair: Option<Vec<Members>>,
    closed: Option<Vec<Members>>,
}

impl<'e, 'r, 'a> Ends<'e, 'r, 'a> {
    pub(super) fn new(round: &'e mut Round<'r, 'a>, poll: Poll<'e>) -> Self {
        debug_assert_eq!(round.queued_count(), 0, "the round has finished");
        Self { round, poll, courses: FxHashMap::default(), fair: None, closed: None }
    }

    /// # Errors
    /// If the search must end.
    pub(super) fn decide(&mut self, property_ix: usize, is_watched: bool) -> Result<Ending, StopReason> {
        let kind = self.round.model.conditions.kind(property_ix);
        if kind == PropertyKind::NoDeadlock {
            return self.trap(property_ix, true);
        }
        let mut outcomes = Vec::new();
        for state in 0..self.round.stored.len() as StateIx {
            outcomes.push(self.round.model.evaluate(property_ix, self.round.stored.state(state)));
            self.poll()?;
        }
        if let Some(state) = outcomes.iter().position(|outcome| outcome.panics) {
            return Ok(Ending::Panics { stem: self.round.stored.path_to(state as StateIx) });
        }
        match kind {
            PropertyKind::AlwaysPossible => self.trap(property_ix, false),
            _ => self.fair_run(property_ix, &outcomes, is_watched),
        }
    }

    fn poll(&mut self) -> Result<(), StopReason> {
        (self.poll)(&self.round.model.network.graphs)
    }

    /// Looks for a component that only faults leave, and in which the goal is always missing.
    fn trap(&mut self, property_ix: usize, must_be_idle: bool) -> Result<Ending, StopReason> {
        let closed = self.closed.take().unwrap_or_else(|| {
            let stored = &self.round.stored;
            self.round.model.network.graphs.add_work(stored.edge_count() as u64);
            let components =
                stored.components(&|_| true, &|edge| !stored.is_fault(edge)).into_iter().map(Members::from_iter);
            let stays = |members: &Members, edge| stored.is_fault(edge) || members.contains(&stored.edge(edge).to);
            components
                .filter(|it| it.iter().flat_map(|state| stored.edges(*state)).all(|edge| stays(it, edge)))
                .collect()
        });
        let mut ends = Members::default();
        for members in &closed {
            let Round { model, stored, .. } = &mut *self.round;
            if members.iter().all(|state| model.evaluate(property_ix, stored.state(*state)).finds) {
                let edges: Vec<_> =
                    members.iter().flat_map(|it| stored.edges(*it)).filter(|it| !stored.is_fault(*it)).collect();
                if !must_be_idle || edges.into_iter().all(|edge| self.course(edge).is_idle) {
                    ends.extend(members);
                }
            }
            self.poll()?;
        }
        self.closed = Some(closed);
        let stem = (!ends.is_empty()).then(|| self.round.stored.path([0], &|_| true, &|state| ends.contains(&state)));
        Ok(stem.flatten().map_or(Ending::Holds, |(stem, _)| Ending::Suspect { stem, cycle: Vec::new() }))
    }

    fn fair_run(&mut self, property_ix: usize, outcomes: &[Outcome], is_watched: bool) -> Result<Ending, StopReason> {
        let is_missing = |state: StateIx| outcomes[state as usize].finds;
        let fair = match self.fair.take() {
            Some(fair) => fair,
            None => self.fair_components(&|_| true)?,
        };
        let mut is_settled = !fair.iter().flatten().any(|state| is_missing(*state));
        if !is_watched && !self.round.model.network.graphs.lacks(Guard::SettledReadings) {
            for members in &fair {
                is_settled = is_settled
                    && self
                        .inner_edges(members)
                        .into_iter()
                        .all(|edge| !self.course(edge).changes.contains(property_ix));
                self.poll()?;
            }
        }
        let everywhere = 0..self.round.stored.len() as StateIx;
        let suspect = match self.round.model.conditions.kind(property_ix) {
            _ if is_settled => None,
            PropertyKind::EventuallyAlways => self.lasso(&[0], &|_| true, &fair, &is_missing),
            kind => {
                let is_source =
                    |it: &StateIx| if kind == PropertyKind::LeadsTo { outcomes[*it as usize].asks } else { *it == 0 };
                let sources: Vec<_> = everywhere.filter(|state| is_missing(*state) && is_source(state)).collect();
                let missing = self.fair_components(&is_missing)?;
                self.lasso(&sources, &is_missing, &missing, &is_missing)
            }
        };
        self.fair = Some(fair);
        Ok(suspect.unwrap_or(if is_settled || is_watched { Ending::Holds } else { Ending::Unwatched }))
    }

    /// A run through one of the `sources` that then stays `inside`, ends in a fair component, and misses the goal there.
    fn lasso(
        &mut self,
        sources: &[StateIx],
        inside: &dyn Fn(StateIx) -> bool,
        fair: &[Members],
        is_missing: &dyn Fn(StateIx) -> bool,
    ) -> Option<Ending> {
        let (stored, ends) = (&self.round.stored, Members::from_iter(fair.iter().flatten().copied()));
        let (rest, end) =
            stored.path(sources.iter().copied(), inside, &|state| ends.contains(&state) && is_missing(state))?;
        let mut stem = stored.path_to(rest.first().map_or(end, |edge| stored.edge(*edge).from));
        stem.extend(rest);
        let members = fair.iter().find(|members| members.contains(&end)).expect("the end is in a fair component");
        Some(Ending::Suspect { stem, cycle: self.tour(members, end) })
    }

    fn fair_components(&mut self, inside: &dyn Fn(StateIx) -> bool) -> Result<Vec<Members>, StopReason> {
        self.round.model.network.graphs.add_work(self.round.stored.edge_count() as u64);
        let mut fair = Vec::new();
        for component in self.round.stored.components(inside, &|_| true) {
            let (first, members) = (component[0], Members::from_iter(component));
            let enabled = enabled(self.round.model, self.round.stored.state(first));
            if enabled.iter().all(|instance| self.release(&members, first, instance).is_some()) {
                fair.push(members);
            }
            self.poll()?;
        }
        Ok(fair)
    }

    fn inner_edges(&self, members: &Members) -> Vec<EdgeIx> {
        let stored = &self.round.stored;
        members
            .iter()
            .flat_map(|it| stored.edges(*it))
            .filter(|edge| members.contains(&stored.edge(*edge).to))
            .collect()
    }

    /// A path within a component whose last edge takes or disables an instance.
    fn release(&mut self, members: &Members, start: StateIx, instance: EventId) -> Option<Vec<EdgeIx>> {
        // Each with the index of the one before it, and the edge from there.
        let (mut threads, mut parents) = (Numbered::from_iter([(start, instance)]), vec![None]);
        let mut index = 0;
        while let Some(&(state, instance)) = threads.get_index(index) {
            for edge in self.round.stored.edges(state) {
                let to = self.round.stored.edge(edge).to;
                if !members.contains(&to) {
                    continue;
                }
                let Some(kept) = self.follow(edge, instance) else {
                    let backwards = std::iter::successors(Some((index, edge)), |(index, _)| parents[*index]);
                    let mut path: Vec<_> = backwards.map(|(_, edge)| edge).collect();
                    path.reverse();
                    return Some(path);
                };
                parents.extend(threads.insert((to, kept)).then_some(Some((index, edge))));
            }
            index += 1;
        }
        None
    }

    /// The name of an instance after an edge. `None` if the edge takes or disables it.
    fn follow(&mut self, edge: EdgeIx, instance: EventId) -> Option<EventId> {
        self.course(edge).kept.contains(instance).then_some(())?;
        let Round { model: Model { network, images, .. }, stored, orbits, .. } = &mut *self.round;
        let exchanges = orbits.exchanges(stored.edge(edge).renaming);
        let is_renamed = !network.graphs.lacks(Guard::RenamedInstances);
        network.graphs.add_work(2);
        Some(if is_renamed { images.renamed(&mut network.graphs, instance, exchanges) } else { instance })
    }

    /// A cycle through a fair component that takes or disables each instance which is enabled at its start.
    fn tour(&mut self, members: &Members, start: StateIx) -> Vec<EdgeIx> {
        let mut pending: Vec<_> = enabled(self.round.model, self.round.stored.state(start)).iter().collect();
        let (mut tour, mut here) = (Vec::new(), start);
        while let Some(path) = pending.first().and_then(|instance| self.release(members, here, *instance)) {
            for edge in path {
                pending = pending.into_iter().filter_map(|instance| self.follow(edge, instance)).collect();
                here = self.round.stored.edge(edge).to;
                tour.push(edge);
            }
        }
        let back = self.round.stored.path([here], &|state| members.contains(&state), &|state| state == start);
        tour.extend(back.into_iter().flat_map(|(path, _)| path));
        tour
    }

    fn course(&mut self, edge: EdgeIx) -> &Course {
        let Round { model, stored, .. } = &mut *self.round;
        self.courses.entry(edge).or_insert_with(|| {
            let (mut state, history) =
                (State::from_slice(stored.state(stored.edge(edge).from)), model.network.graphs.node_count());
            let mut course = Course { kept: enabled(model, &state), changes: PropertySet::EMPTY, is_idle: true };
            for &(event, handling) in stored.labels(edge) {
                let (next, step) =
                    model.network.follow(&state, (event, handling)).expect("the answers of a round do not change");
                course.kept = course.kept.intersection(&enabled(model, &next));
                let graphs = &model.network.graphs;
                if handling != Handling::Duplicate {
                    course.kept.remove(graphs.event(event).instance);
                }
                if let Some(&Step { from, to, changes, .. }) = step.map(|step| graphs.step(step)) {
                    let [from, to] = [from, to].map(|slot| graphs.slot(slot));
                    course.changes = course.changes.union(changes);
                    course.is_idle &= graphs.nodes().is_idle_between(from.node, from.word, to.word);
                }
                if next[history] != state[history] {
                    (course.changes, course.is_idle) = (course.changes.union(model.conditions.of_history()), false);
                }
                state = next;
            }
            course
        })
    }
}

/// The instances of fairness that a state enables.
fn enabled(model: &mut Model<'_>, state: &[Word]) -> Bits {
    let mut instances = Bits::default();
    let node_count = model.network.graphs.node_count();
    model.network.graphs.add_work(node_count as u64);
    for node in 0..node_count {
        for step in model.network.row(state, node).moves.iter().filter(|step| !step.is_fault()) {
            if model.allows(state, step) || model.network.graphs.lacks(Guard::BlockedInstances) {
                instances.insert(model.network.graphs.event(step.event).instance);
            }
        }
    }
    instances
}
