//! What follows from a result for the other candidates?
//!
//! Before a candidate is searched, it *inherits* from its *relatives*: the searched instances that differ from it only in
//! budgets and the network. It gets their proofs if they have all its runs, and their violations if it has all of theirs.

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
            self.described.entry(self.kin(&self.candidates[ix])).or_insert_with(|| described.clone());
            self.resolve(ix);
        }

        let candidate = &mut self.candidates[ix];
        let open = candidate.open();
        candidate.take_result(ix, result, self.origins[candidate.origin_ix].fixed_method().is_some());
        if candidate.record.unfinished.is_some() {
            self.frames[candidate.origin_ix].unfinished.insert(ix);
        }
        if let Some(Change::Fault { fault, from: 0, .. }) = candidate.changes.last()
            && (candidate.record.is_idle || candidate.record.unfinished.is_some() && is_of_delivery(fault))
        {
            *self.setbacks.entry(fault.key).or_default() += 1;
        }
        self.work += result.work * self.weight(ix);
        self.note_searched(ix);

        let mut reaction = Reaction::Continue;
        if result.checked.outcome().is_some_and(|outcome| outcome.violated().next().is_some()) {
            self.note_violated(ix);
            reaction = guide.violated(self, &self.candidates[ix], &result.checked);
        }

        if reaction == Reaction::SkipInstance {
            self.barred.insert(ix);
        } else if self.candidates[ix].is_invalid() {
            self.add_neighbours(ix, &open, guide);
        } else {
            self.expand(ix, &open, guide);
        }
        self.queue.insert((self.rank(ix), ix));
        reaction
    }

    /// Lets all candidates inherit from the last results, and empties the queue.
    pub(in crate::run::growth) fn conclude(&mut self) {
        self.queue.clear();
        for ix in 0..self.candidates.len() {
            self.inherit(ix);
            self.is_worth_a_search(ix);
        }
    }

    pub(super) fn note_searched(&mut self, ix: usize) {
        let candidate = &self.candidates[ix];
        if candidate.rest.is_some() {
            self.searched.entry((self.kin(candidate), candidate.rest)).or_default().insert(ix);
        }
    }

    fn note_violated(&mut self, ix: usize) {
        let frame = &mut self.frames[self.candidates[ix].origin_ix];
        if self.candidates[ix].point.is_at_least(&frame.reference.point) {
            frame.violated.insert(ix);
        }
    }

    /// The relatives of a candidate with their indices. They include itself, once it has been searched.
    pub(super) fn relatives(&self, candidate: &Candidate) -> impl Iterator<Item = (usize, &Candidate)> {
        self.searched
            .get(&(self.kin(candidate), candidate.rest))
            .into_iter()
            .flatten()
            .map(|ix| (*ix, &self.candidates[*ix]))
    }

    pub(super) fn inherit(&mut self, ix: usize) {
        self.resolve(ix);

        for property in self.candidates[ix].open() {
            let known = self.implied(&self.candidates[ix], &property);
            match known {
                Knowledge::Holds { source, .. } => self.candidates[ix].estimate = self.candidates[source].estimate,
                Knowledge::Violated { .. } => self.note_violated(ix),
                Knowledge::Open | Knowledge::Skipped => {}
            }
            self.candidates[ix].claims.insert(property, known);
        }
    }

    fn implied(&self, candidate: &Candidate, property: &str) -> Knowledge {
        let point = &candidate.point;
        for (_, relative) in self.relatives(candidate) {
            if relative.proves(property, point) || relative.violates(property) && point.has_runs_of(&relative.point) {
                return relative.knowledge(property);
            }
        }

        let is_barred =
            self.relatives(candidate).any(|(ix, it)| self.barred.contains(&ix) && point.has_runs_of(&it.point));
        let mut violated = self.frames[candidate.origin_ix].violated.iter().map(|ix| &self.candidates[*ix]);
        let is_beyond =
            candidate.changes.len() != 1 && violated.any(|it| it.violates(property) && point.is_at_least(&it.point));
        if is_barred || is_beyond { Knowledge::Skipped } else { Knowledge::Open }
    }
}
