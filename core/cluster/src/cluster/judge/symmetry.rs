//! Checks that conditions give the same result for a state and its symmetric images.
//!
//! Under symmetry, a condition is evaluated on the representative of a state. That is sound only if the condition does
//! not depend on names. So each evaluation is repeated on all images. For conditions that read nodes, this is done once
//! for each distinct set of readings. Conditions on the history are compared after the search, once for each history.
//!
//! An *image* of a state has its members renamed by a permutation, and the *orbit* is all images. A *reading* is the
//! number of what a condition needs of one node. For example, "node 0 never leads" finds nothing in the readings
//! `[follower, leader]`, and finds a violation in their image `[leader, follower]`. That *asymmetry* is recorded, and
//! the search then gives no verdict.
//!
//! The *exchanges* swap two neighbours, and generate all permutations. So they suffice for a set of values that
//! includes all its images.

use quorate_system::system::{PropertySet, Word};
use rustc_hash::FxHashMap;

use super::Judge;
use super::conditions::CachedCondition;
use crate::behaviour::{Kind, Reads, View};
use crate::cluster::orbits::{Orbit, Orbits};
use crate::cluster::rules::{Group, IDENTITY};

/// Maximum number of cached readings for one condition.
const CACHED_READINGS_MAX: usize = 1 << 20;

impl Judge {
    /// The orbits, if symmetry is used and nothing asymmetric was found yet.
    fn symmetric_so_far(&self) -> Option<Orbits<'_>> {
        self.orbits().filter(|_| self.graphs().asymmetry().is_none())
    }

    /// Under symmetry, compares the findings in a state with those in its images.
    pub(super) fn compare_with_images(&self, state: &[Word], found: PropertySet, open: PropertySet) {
        let Some(orbits) = &self.symmetric_so_far() else { return };
        let orbit = orbits.orbit(state);

        // Conditions on the history alone are left to `asymmetric_history`. The built-in property treats all nodes
        // alike.
        let open = open.without(self.conditions.of_state_history);
        for property_ix in open.iter().filter(|property_ix| self.conditions.is_of_protocol(*property_ix)) {
            if !self.is_symmetric(&orbit, property_ix, found.contains(property_ix)) {
                self.graphs().report_asymmetry(|| self.described_asymmetry(property_ix));
            }
        }
    }

    fn described_asymmetry(&self, property_ix: usize) -> String {
        let name = &self.conditions.cards[property_ix].name;
        format!("`{name}` gives a different verdict when members are swapped")
    }

    /// Whether a condition finds something in all images of a state, or in none, as `found` says. A step condition
    /// finds nothing in any state.
    fn is_symmetric(&self, orbit: &Orbit<'_>, condition_ix: usize, found: bool) -> bool {
        let condition = &self.conditions.cached[condition_ix];
        if condition.info.of_steps {
            return true;
        }
        let mut others = self.rules().group().into_iter().flat_map(Group::others);
        if condition.info.reads != Reads::Nodes {
            return others.all(|permutation| self.finds_in(&orbit.image(permutation), condition_ix) == found);
        }

        // States with equal readings have images with equal readings, which `asymmetric_reading` verifies. So one of
        // them stands for all.
        let here = self.readings_of_image(condition, orbit, IDENTITY);
        if condition.symmetric.read().contains(&here) {
            return true;
        }

        let is_symmetric = others.all(|permutation| {
            let there = self.readings_of_image(condition, orbit, permutation);
            there == here || self.finds_in_view(condition_ix, View::Readings(&there)) == found
        });
        let mut symmetric = condition.symmetric.write();
        if is_symmetric && symmetric.len() < CACHED_READINGS_MAX {
            symmetric.insert(here);
        }
        is_symmetric
    }

    /// A condition's reading of each node in one image of a state.
    fn readings_of_image(&self, condition: &CachedCondition, orbit: &Orbit<'_>, permutation: usize) -> Box<[u32]> {
        let states =
            (0..self.nodes.len()).map(|node| self.words.state_number(node, orbit.node_word(permutation, node)));
        states.enumerate().map(|(node, state)| self.reading(condition, node, state)).collect()
    }

    /// Under symmetry, compares the findings in a step with those in its images.
    pub(super) fn compare_with_images_of_step(&self, ends: [&[Word]; 2], found: PropertySet, open: PropertySet) {
        let Some(orbits) = &self.orbits() else { return };
        let open = open.filter(|ix| self.conditions.is_of_protocol(ix) && self.is_new_step(ends, ix));
        if open.is_empty() {
            return;
        }

        // The image of a step has the same permutation at both ends. A description is recorded as the asymmetry.
        self.graphs().compare_images(|_, permutation| {
            let [before, after] = ends.map(|state| orbits.orbit(state).image(permutation));
            let of_image = self.findings_of_one_step(&before, &after, open);
            let differing = open.iter().find(|ix| found.contains(*ix) != of_image.contains(*ix))?;
            Some(self.described_asymmetry(differing))
        });
    }

    /// Whether a step condition reads something in this step that was not compared yet. It counts as compared then.
    fn is_new_step(&self, ends: [&[Word]; 2], condition_ix: usize) -> bool {
        let condition = &self.conditions.cached[condition_ix];
        let [before, after] = match condition.info.reads {
            _ if !condition.info.of_steps => return false,
            // The whole state has no readings to remember.
            Reads::World => return true,
            _ => ends.map(|state| self.readings(condition, state)),
        };

        // A step that changes no reading is ignored, and so are its images.
        let read: Box<[u32]> = [&before[..], &after].concat().into();
        if before == after || condition.symmetric.read().contains(&read) {
            return false;
        }

        // With a full cache a step is compared each time, which only takes longer.
        let mut symmetric = condition.symmetric.write();
        symmetric.len() >= CACHED_READINGS_MAX || symmetric.insert(read)
    }

    /// Under symmetry, compares the `evaluated` conditions of assumptions in a state and its images. `broken` is the one
    /// that is violated in the state.
    pub(super) fn compare_assumptions_with_images(
        &self,
        state: &[Word],
        evaluated: impl Iterator<Item = usize>,
        broken: Option<usize>,
    ) {
        let Some(orbits) = &self.symmetric_so_far() else { return };

        // The orbit is computed only if some assumption needs it. One on the history is left to `asymmetric_history`.
        let mut orbit = None;
        for condition_ix in evaluated {
            if self.conditions.cached[condition_ix].info.reads == Reads::History {
                continue;
            }
            let orbit = orbit.get_or_insert_with(|| orbits.orbit(state));
            if !self.is_symmetric(orbit, condition_ix, broken == Some(condition_ix)) {
                let name = self.conditions.assumption_name(condition_ix);
                self.graphs().report_asymmetry(|| {
                    format!("assumption `{name}` gives a different result when members are swapped")
                });
            }
        }
    }

    /// The conditions on which a verdict under symmetry can rest. The others may name a member.
    fn preserved_conditions(&self) -> impl Iterator<Item = &CachedCondition> {
        let properties = (0..self.conditions.cards.len()).filter(|ix| self.preserves(*ix));
        let conditions = properties.flat_map(|ix| self.conditions.of_property(ix)).flatten();
        conditions.chain(self.conditions.assumed_ix.clone()).map(|ix| &self.conditions.cached[ix])
    }

    /// Describes the first condition whose result differs between a history and one of its images, which must all be in
    /// the tables. After `should_continue` has returned `false`, `None` proves nothing.
    pub(crate) fn asymmetric_history(&self, group: &Group, should_continue: &dyn Fn() -> bool) -> Option<String> {
        let mut of_history =
            self.preserved_conditions().filter(|it| it.info.reads == Reads::History && !it.info.of_steps);
        let history = of_history.find_map(|condition| {
            let mut histories = self.graphs().histories().take_while(|_| should_continue());
            histories.find(|history| self.differs_in_exchange(group, condition.ix, *history))
        })?;

        let history = self.graphs().behaviour().text(Kind::History, history);
        Some(format!("a condition gives a different result for {history} when members are swapped"))
    }

    /// Whether some exchange changes the result of a condition for a history.
    fn differs_in_exchange(&self, group: &Group, condition_ix: usize, history: u32) -> bool {
        let found = self.finds_in_view(condition_ix, View::History(history));
        group.exchanges().iter().any(|exchange| {
            let image = self.graphs().behaviour().rename(Kind::History, history, group.images(*exchange));
            self.finds_in_view(condition_ix, View::History(image)) != found
        })
    }

    /// Describes the first case where two node states have equal readings but their images do not. A condition is not
    /// re-evaluated on equal readings, so renaming must preserve their equality.
    ///
    /// It runs after the verifier of symmetry, which has computed the images of the node states. After `should_continue`
    /// has returned `false`, `None` proves nothing.
    pub(crate) fn asymmetric_reading(&self, group: &Group, should_continue: &dyn Fn() -> bool) -> Option<String> {
        for condition in self.preserved_conditions().filter(|condition| condition.reading_ix.is_some()) {
            for node in 0..self.rules().node_count() {
                for &exchange in group.exchanges() {
                    if let Some(state) = self.state_read_differently(group, condition, node, exchange, should_continue)
                    {
                        let state = self.graphs().described(self.graphs().state(node, state));
                        return Some(format!("a condition reads {state} differently when members are swapped"));
                    }
                }
            }
        }
        None
    }

    /// The first state of `node` which shows that a permutation does not map the node's readings one to one.
    fn state_read_differently(
        &self,
        group: &Group,
        condition: &CachedCondition,
        node: usize,
        permutation: usize,
        should_continue: &dyn Fn() -> bool,
    ) -> Option<u32> {
        let image_node = group.image_of_node(node, permutation);
        let mut image_of = FxHashMap::default();
        let mut source_of = FxHashMap::default();

        for state in (0..self.graphs().state_count(node) as u32).take_while(|_| should_continue()) {
            let here = self.reading(condition, node, state);
            let image = self.graphs().image_of_state(group, node, state, permutation);
            let there = self.reading(condition, image_node, image);

            // The first state with a reading fixes its partner, in each direction.
            if *image_of.entry(here).or_insert(there) != there || *source_of.entry(there).or_insert(here) != here {
                return Some(state);
            }
        }
        None
    }
}
