//! What follows from a result for the other candidates?
//!
//! Say that three instances with 2 clients differ only in their number of lost messages:
//!
//! | if a search shows | then, without a search |
//! |---|---|
//! | the property holds with 2 losses | it holds with 1 loss, because 2 losses have all those runs |
//! | it is violated with 2 losses | it is violated with 3 losses, by the same run |
//!
//! Verdicts pass only between instances that differ in nothing but fault budgets and the network. "3 clients and 2 losses"
//! gets no verdict from that violation. It is skipped, because it could not be a smallest violation.

use super::{Growth, Guide, Reaction};
use crate::run::growth::candidate::{Candidate, Knowledge};
use crate::run::growth::neighbours::{Change, is_of_delivery};
use crate::run::growth::probe::ProbeResult;

impl Growth<'_> {
    /// Takes the result of a probe, and returns the guide's reaction to it.
    pub(in crate::run::growth) fn take_result(
        &mut self,
        ix: usize,
        result: &ProbeResult,
        guide: &mut dyn Guide,
    ) -> Reaction {
        self.keep_result(ix, result);
        if let Some(described) = &result.described {
            self.described.entry(self.model_key(&self.candidates[ix])).or_insert_with(|| described.clone());
            self.resolve(ix);
        }

        let candidate = &mut self.candidates[ix];
        let open = candidate.open();
        candidate.take_result(ix, result, self.origins[candidate.origin_ix].fixed_method().is_some());
        if candidate.record.unfinished.is_some() {
            self.origin_states[candidate.origin_ix].unfinished.insert(ix);
        }
        if let Some(Change::Fault { fault, from: 0, .. }) = candidate.changes.last()
            && (candidate.record.is_fault_unused || candidate.record.unfinished.is_some() && is_of_delivery(fault))
        {
            *self.penalties.entry(fault.key).or_default() += 1;
        }
        self.work += result.work * self.work_multiplier(ix);
        self.mark_searched(ix);

        let mut reaction = Reaction::Continue;
        if result.checked.outcome().is_some_and(|outcome| outcome.violated().next().is_some()) {
            self.mark_violated(ix);
            reaction = guide.violated(self, &self.candidates[ix], &result.checked);
        }

        if reaction == Reaction::SkipInstance {
            self.skipped.insert(ix);
        } else if self.candidates[ix].is_invalid() {
            self.add_neighbours(ix, &open, guide);
        } else {
            self.expand(ix, &open, guide);
        }
        self.queue.insert((self.rank(ix), ix));
        reaction
    }

    /// Infers the verdicts of all candidates from the last results, and empties the queue.
    pub(in crate::run::growth) fn conclude(&mut self) {
        self.queue.clear();
        for ix in 0..self.candidates.len() {
            self.infer_verdicts(ix);
            self.needs_search(ix);
        }
    }

    /// Makes the verdicts of a candidate available for inference.
    pub(super) fn mark_searched(&mut self, ix: usize) {
        let candidate = &self.candidates[ix];
        if candidate.fixed_part_ix.is_some() {
            self.searched.entry((self.model_key(candidate), candidate.fixed_part_ix)).or_default().insert(ix);
        }
    }

    /// Remembers a violation, so that larger instances are skipped.
    fn mark_violated(&mut self, ix: usize) {
        let state = &mut self.origin_states[self.candidates[ix].origin_ix];
        if self.candidates[ix].config.is_at_least(&state.reference.config) {
            state.violated.insert(ix);
        }
    }

    /// The searched candidates that differ from this one at most in fault budgets and the network, with their indices. They
    /// include this one, once it has been searched.
    pub(super) fn searched_like(&self, candidate: &Candidate) -> impl Iterator<Item = (usize, &Candidate)> {
        self.searched
            .get(&(self.model_key(candidate), candidate.fixed_part_ix))
            .into_iter()
            .flatten()
            .map(|ix| (*ix, &self.candidates[*ix]))
    }

    /// Decides or skips the open properties of a candidate, as far as the results of other candidates allow.
    pub(super) fn infer_verdicts(&mut self, ix: usize) {
        self.resolve(ix);

        for property in self.candidates[ix].open() {
            let known = self.implied_verdict(&self.candidates[ix], &property);
            match known {
                Knowledge::Holds { source, .. } => self.candidates[ix].estimate = self.candidates[source].estimate,
                Knowledge::Violated { .. } => self.mark_violated(ix),
                Knowledge::Open | Knowledge::Skipped => {}
            }
            self.candidates[ix].claims.insert(property, known);
        }
    }

    /// What the results of other candidates say about one property in this one.
    fn implied_verdict(&self, candidate: &Candidate, property: &str) -> Knowledge {
        let config = &candidate.config;
        for (_, other) in self.searched_like(candidate) {
            if other.proves(property, config) || other.violates(property) && config.has_runs_of(&other.config) {
                return other.knowledge(property);
            }
        }

        let is_skipped =
            self.searched_like(candidate).any(|(ix, it)| self.skipped.contains(&ix) && config.has_runs_of(&it.config));
        let mut violated = self.origin_states[candidate.origin_ix].violated.iter().map(|ix| &self.candidates[*ix]);
        let is_beyond_violation =
            candidate.changes.len() != 1 && violated.any(|it| it.violates(property) && config.is_at_least(&it.config));
        if is_skipped || is_beyond_violation { Knowledge::Skipped } else { Knowledge::Open }
    }
}
