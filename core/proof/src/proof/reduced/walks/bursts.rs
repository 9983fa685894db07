//! Does a random walk hit a counterexample or a witness?
//!
//! These walks run beside the searches. Each is a sequence of [bursts](super::walker) on the steps of nodes, and ends
//! at its first *finding*: a state or a step that decides an open property.
//!
//! For example, walk number 7 may reach two leaders of one term after 23 steps. These steps are then replayed in the
//! real system, and the caller gets the real path. If the real network does not allow them, the caller gets nothing. So
//! a walk never reports a run that the system lacks.

use quorate_search::engine::Path;
use quorate_search::simulate::{Burst, WalkRng};
use quorate_system::system::{NodeSystem, PropertySet, ShowsIn, TransitionSystem};

use super::walker::{BurstWalker, VisitedStep, WalkPlan};
use crate::proof::reduced::replay::replay_on_real_network;
use crate::proof::reduced::tables::{Cache, StepTables};

/// Walks that look for findings, on one thread. A walk depends only on its number.
pub struct Bursts<'a> {
    system: &'a dyn TransitionSystem,
    tables: StepTables<'a>,
    walker: BurstWalker,
}

impl<'a> Bursts<'a> {
    /// Prepares walks in a system, whose view as nodes is `nodes`. `cache` must be empty, or come from earlier walks in
    /// this system.
    pub fn new(system: &'a dyn TransitionSystem, nodes: &'a dyn NodeSystem, cache: Cache) -> Self {
        Self { system, tables: StepTables::new(nodes, cache), walker: BurstWalker::new(nodes, nodes.delivery()) }
    }

    /// Returns the steps that the walks have computed, for later walks.
    pub fn into_cache(self) -> Cache {
        self.tables.into_cache()
    }

    /// Takes the walk with this number. Returns its count of steps, and a path of the real system for each of the
    /// `open` properties that it has found and replayed.
    pub fn walk(&mut self, number: u64, open: PropertySet) -> (u64, Vec<(usize, Path)>) {
        let system = self.system;
        let of_steps = open.filter(|ix| system.properties()[ix].kind.shows_in() == ShowsIn::Step);
        let of_states = open.without(of_steps);
        let mut rng = WalkRng::of(0, number);
        let plan = WalkPlan { length: Burst::length(&mut rng), has_history: true };

        let mut found = PropertySet::EMPTY;
        self.walker.walk(&mut self.tables, &mut rng, plan, |VisitedStep { before, after, is_visible, .. }| {
            if is_visible {
                found = system.findings(after, of_states);
                if !of_steps.is_empty() {
                    found = found.union(system.step_findings(before, after, of_steps));
                }
            }
            found.is_empty()
        });

        let events = self.walker.events();
        let mut paths = Vec::new();
        for property_ix in found.iter() {
            if let Some(path) = replay_on_real_network(system, &self.tables, events, property_ix) {
                paths.push((property_ix, path));
            }
        }
        (events.len() as u64, paths)
    }

    /// Estimates the bytes in use, without those of the system.
    pub fn bytes(&self) -> usize {
        self.tables.bytes()
    }
}
