//! What does a design add to the [expansion](super::graph) of a batch? Its tests of determinism, its step properties, and its
//! symmetry.
//!
//! The function of a symmetry usually costs more than the step before it. So it is called only for a successor that is
//! neither a known representative, nor one that this thread has met a moment ago.

use std::ops::Range;
use std::sync::atomic::Ordering;

use smallvec::SmallVec;

use super::declaration::DesignModel;
use super::graph::{Expansion, NewStage};
use super::machine::{Derived, Outcome, USUAL_ACTIONS, Unchanged};
use super::stage::Stage;
use super::system::DesignSystem;
use crate::foreign::states::{Key, Origin};
use crate::hash_maps::{forget_new_maps, has_new_map};
use crate::running::Handler;
use crate::system::{Batch, Expanded, OwnExpansion, PropertySet, Word};

impl<M: DesignModel> OwnExpansion for DesignSystem<M> {
    fn expand_batch(&self, batch: &mut Batch, open_steps: PropertySet) -> Vec<Expanded> {
        self.expansion_count.fetch_add(batch.state_count as u64, Ordering::Relaxed);
        let shares =
            self.states.expand_batch(batch, |share, expansion| self.expand_share(share, expansion, open_steps));
        shares.into_iter().flatten().collect()
    }
}

impl<M: DesignModel> DesignSystem<M> {
    /// Returns the states that are terminal, or violate a step property.
    fn expand_share(&self, share: Range<usize>, expansion: &mut Expansion<'_, M>, open: PropertySet) -> Vec<Expanded> {
        let mut notable = Vec::new();
        let mut actions = Vec::new();

        // Once is enough, because each call of the model is followed by `has_new_map`, which forgets them too.
        forget_new_maps();
        for state_ix in share.clone() {
            let number = expansion.parents[state_ix];
            let stage = expansion.parent(state_ix);

            if open.is_empty() && self.symmetry.is_none() {
                let offer = |outcome| expansion.offer(state_ix, outcome);
                self.machine().for_each_action(&stage, &mut actions, Unchanged::Kept, |_| (), offer);
                self.repeat_if_due(number, &stage, has_new_map());
            } else {
                let outcomes = self.with_one_outcome(number, &stage, || self.machine().outcomes(&stage, |_| ()));
                let violated = self.violated_by_steps(&stage, &outcomes, open);
                notable.extend((!violated.is_empty()).then_some(Expanded::Violating(state_ix as u8, violated)));

                match self.symmetry {
                    Some(_) => self.add_representatives(expansion, state_ix, outcomes),
                    None => outcomes.into_iter().for_each(|outcome| expansion.offer(state_ix, outcome)),
                }
            }

            if expansion.finish(state_ix) || state_ix + 1 == share.end {
                expansion.number();
                self.evaluate_new(&expansion.candidates.new);
            }
        }

        let terminal = share.filter(|state_ix| !expansion.has_step(*state_ix));
        notable.extend(terminal.map(|state_ix| Expanded::Terminal(state_ix as u8)));
        notable
    }

    /// The `open` step properties that some of these steps violates.
    fn violated_by_steps(
        &self,
        before: &Stage<M::State>,
        outcomes: &[Outcome<M::State, ()>],
        open: PropertySet,
    ) -> PropertySet {
        if open.is_empty() {
            return open;
        }

        let _running = self.machine().enter(Handler::Condition);
        self.one_result(before, || {
            let successors = outcomes.iter().filter_map(|outcome| outcome.next.as_ref());
            let violated = successors.map(|after| self.properties.violated_by(self.model(), [before, after], open));
            violated.fold(PropertySet::EMPTY, PropertySet::union)
        })
    }

    /// Keeps the findings of new states. All properties are evaluated, because a panic of any violates the built-in one.
    pub(super) fn evaluate_new(&self, new: &[NewStage<M>]) {
        let _running = self.machine().enter(Handler::Condition);
        let evaluate = |stage| self.properties.evaluate(self.model(), stage, 0, PropertySet::ALL);

        for (number, stage) in new {
            self.states.keep_findings(*number, evaluate(stage).findings);
        }

        // Earlier code may have created that map. The repeats tell the calls apart.
        if has_new_map() {
            new.iter().for_each(|(_, stage)| _ = self.one_result(stage, || evaluate(stage)));
            forget_new_maps();
        }
    }

    /// Adds the steps to the representatives of a state's successors.
    fn add_representatives(
        &self,
        expansion: &mut Expansion<'_, M>,
        state_ix: usize,
        outcomes: Vec<Outcome<M::State, ()>>,
    ) {
        let from = expansion.parents[state_ix];
        let step_count = outcomes.len();

        let successors = outcomes.iter().filter_map(|outcome| outcome.next.as_ref());
        let keys: SmallVec<Key, USUAL_ACTIONS> =
            successors.map(|next| self.states.key(next, &mut expansion.candidates.encoder)).collect();
        self.states.prefetch_keys(&keys);

        let mut keys = keys.into_iter();
        for Outcome { action_ix, next, .. } in outcomes {
            let origin = Origin { from, step: Derived::RepresentativeOfStep(action_ix).encode() };
            let keyed = next.and_then(|next| Some((keys.next()?, next)));
            match keyed.map(|(key, next)| self.number_of_representative(expansion, origin, key, next)) {
                None => expansion.cut(state_ix),
                Some(to) if to != from => expansion.add_step(state_ix, to),
                Some(_) => {}
            }
        }

        // A state whose steps all lead to equivalent states is not terminal.
        if !expansion.has_step(state_ix) {
            (0..step_count).for_each(|_| expansion.add_step(state_ix, from));
        }
    }

    fn number_of_representative(
        &self,
        expansion: &mut Expansion<'_, M>,
        origin: Origin,
        key: Key,
        stage: Stage<M::State>,
    ) -> Word {
        if let Some(known) = expansion.recent.representative_of(key, &stage) {
            return known;
        }

        // Walks and paths also number states that are no representatives.
        let is_representative = |number: &Word| Derived::is_representative(self.states.origin(*number).step);
        if let Some(known) = self.states.known(key, &stage).filter(is_representative) {
            return known;
        }

        let running = self.machine().enter(Handler::Condition);
        expansion.candidates.push(origin, self.tested_representative(&stage));
        drop(running);
        expansion.number_candidates();
        if !expansion.candidates.new.is_empty() {
            self.evaluate_new(&expansion.candidates.new);
        }

        let representative = expansion.candidates.numbers[0];
        expansion.recent.insert(key, stage, representative);
        representative
    }
}
