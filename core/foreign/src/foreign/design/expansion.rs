//! What does a design add to the [expansion](super::graph) of a batch? Its tests of determinism, its step properties, and its
//! symmetry.
//!
//! The function of a symmetry usually costs more than the step before it. So it is called only for a successor that is
//! neither a known representative, nor one that this thread has met a moment ago.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use quorate_system::hash_maps::{Code, forget_new_maps, has_new_map};
use quorate_system::running::{Handler, attempt, quietly};
use quorate_system::system::{Batch, Expanded, OwnExpansion, PropertySet, Word};
use smallvec::SmallVec;

use super::actions::USUAL_ACTIONS;
use super::derived::Derived;
use super::graph::Expansion;
use super::machine::{Outcome, Unchanged};
use super::system::{DesignSystem, is_repeated};
use crate::foreign::stage::Stage;
use crate::foreign::states::{Key, NewStage, Origin};

impl OwnExpansion for DesignSystem {
    fn expand_batch(&self, batch: &mut Batch, open_steps: PropertySet) -> Vec<Expanded> {
        self.expansion_count.fetch_add(batch.state_count as u64, Ordering::Relaxed);
        let shares =
            self.states.expand_batch(batch, |share, expansion| self.expand_share(share, expansion, open_steps));
        shares.into_iter().flatten().collect()
    }
}

impl DesignSystem {
    /// Returns the states that are terminal, or violate a step property.
    fn expand_share(&self, share: Range<usize>, expansion: &mut Expansion<'_>, open: PropertySet) -> Vec<Expanded> {
        let mut notable = Vec::new();

        // The parents whose successors were offered since the last look for hash maps.
        let mut unwatched = Vec::new();

        // Tested states must have the same outcomes as the others. A state's number decides whether it is tested, and
        // numbers depend on the threads.
        let needs_outcomes = !open.is_empty() || self.symmetry.is_some();
        let unchanged = if needs_outcomes { Unchanged::Dropped } else { Unchanged::Kept };

        // Once is enough, because the calls of the model are followed by `has_new_map`, which forgets them too.
        forget_new_maps();
        for state_ix in share.clone() {
            let number = expansion.parents[state_ix];
            let stage = expansion.parent(state_ix);

            let needs_test = is_repeated(number) || self.has_steps_with_maps.load(Ordering::Relaxed);
            if !needs_outcomes && !needs_test {
                for outcome in expansion.offer_successors(state_ix, &stage) {
                    expansion.offer(state_ix, outcome);
                }
                unwatched.push(number);
            } else {
                self.look_for_maps(&mut unwatched);
                let outcomes = self.tested_outcomes(number, &stage, unchanged, |_| ());
                let violated = self.violated_by_steps(&stage, &outcomes, open);
                notable.extend((!violated.is_empty()).then_some(Expanded::Violating(state_ix as u8, violated)));

                match self.symmetry {
                    Some(_) => self.add_representatives(expansion, state_ix, outcomes),
                    None => outcomes.into_iter().for_each(|outcome| _ = expansion.offer(state_ix, outcome)),
                }
            }

            if expansion.finish(state_ix) || state_ix + 1 == share.end {
                self.look_for_maps(&mut unwatched);
                expansion.number(|numbered| self.evaluate_new(&numbered.new));
            }
        }

        let terminal = share.filter(|state_ix| !expansion.has_step(*state_ix));
        notable.extend(terminal.map(|state_ix| Expanded::Terminal(state_ix as u8)));
        notable
    }

    /// Tests the steps of these parents, if any has created a hash map. From then on each state is tested by itself.
    ///
    /// Most models create no such maps, so it is cheaper to look once for a group of parents than after each.
    fn look_for_maps(&self, parents: &mut Vec<Word>) {
        if !parents.is_empty() && has_new_map() {
            self.has_steps_with_maps.store(true, Ordering::Relaxed);
            self.repeats.count_call(Code::Step);
            for &number in &*parents {
                quietly(|| self.tested_outcomes(number, &self.states.get(number), Unchanged::Kept, |_| ()));
            }
        }
        parents.clear();
    }

    /// The `open` step properties that some of these steps violates.
    fn violated_by_steps(&self, before: &Stage, outcomes: &[Outcome<()>], open: PropertySet) -> PropertySet {
        if open.is_empty() {
            return open;
        }

        let _running = self.machine().enter(Handler::Condition);
        self.one_result(before, || {
            let successors = outcomes.iter().filter_map(|outcome| outcome.next.as_ref());
            let violated = successors.map(|after| self.properties.violated_by(self.code(), [before, after], open));
            violated.fold(PropertySet::EMPTY, PropertySet::union)
        })
    }

    /// Keeps the findings of new states. All properties are evaluated, because a panic of any violates the built-in one.
    pub(super) fn evaluate_new(&self, new: &[NewStage]) {
        let _running = self.machine().enter(Handler::Condition);
        let evaluate = |stage: &Stage| self.properties.evaluate(self.code(), stage, 0, PropertySet::ALL);

        let keep_quickly = |(number, stage): &NewStage| {
            self.states.keep_findings(*number, self.properties.findings_or_panic(self.code(), stage));
        };
        if attempt(|| new.iter().for_each(keep_quickly)).is_err() {
            new.iter().for_each(|(number, stage)| self.states.keep_findings(*number, evaluate(stage).findings));
        }

        // Earlier code may have created that map. The repeats tell the calls apart.
        if has_new_map() {
            new.iter().for_each(|(_, stage)| _ = self.one_result(stage, || evaluate(stage)));
            forget_new_maps();
        }
    }

    /// Adds the steps to the representatives of a state's successors.
    fn add_representatives(&self, expansion: &mut Expansion<'_>, state_ix: usize, outcomes: Vec<Outcome<()>>) {
        let from = expansion.parents[state_ix];
        let step_count = outcomes.len();

        let successors = outcomes.iter().filter_map(|outcome| outcome.next.as_ref());
        let mut keys = SmallVec::<Key, USUAL_ACTIONS>::new();
        for next in successors {
            let key = expansion.key(next);
            expansion.recent.prefetch(key);
            expansion.candidates.prefetch(key);
            keys.push(key);
        }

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
        expansion: &mut Expansion<'_>,
        origin: Origin,
        key: Key,
        stage: Arc<Stage>,
    ) -> Word {
        if let Some(known) = expansion.recent.representative_of(key, &stage) {
            return known;
        }

        // Walks and paths also number states that are no representatives.
        let is_representative = |number: &Word| Derived::is_representative(self.states.origin(*number).step);
        if let Some(known) = expansion.candidates.known(key, &stage).filter(is_representative) {
            return known;
        }

        let running = self.machine().enter(Handler::Condition);
        let representative = self.tested_representative(&stage);
        drop(running);

        let number = expansion.number_alone(origin, representative, |new| self.evaluate_new(new));
        expansion.recent.insert(key, stage, number);
        number
    }
}
