//! The results of one condition, for states that a search has not reached yet.

use indexmap::IndexSet;
use quorate_system::refusal::Breakdown;
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::credit::BATCH_CALLS_MAX;
use super::lists::{item_at, items};
use crate::dynamic::{Batches, Judgement, Term};

#[derive(Default)]
pub(super) struct ConditionAhead {
    /// By the fields that the condition may read: the index of its result.
    by_fields: FxHashMap<Term, usize>,
    results: Vec<Result<Judgement, Breakdown>>,
    /// How many of the known states have been in a batch.
    covered_count: usize,
}

/// The fields of a scene that has nothing but one node, which is up.
pub(super) fn fields_in(scene: &Term) -> Option<&Term> {
    let [("nodes", nodes)] = scene.fields() else { return None };
    let [node] = items(nodes)? else { return None };
    if let [("fields", fields), ("up", Term::Bool(true))] = node.fields() { Some(fields) } else { None }
}

/// The fields of a state that `example` has too.
fn projection(state: &Term, example: &Term) -> Term {
    let is_read = |(name, _): &&(&str, Term)| example.get(name).is_some();
    if state.fields().iter().all(|field| is_read(&field)) {
        return state.clone();
    }
    Term::record(state.fields().iter().filter(is_read).cloned())
}

impl ConditionAhead {
    pub(super) fn result(&self, fields: &Term) -> Option<Result<Judgement, Breakdown>> {
        Some(self.results[*self.by_fields.get(fields)?].clone())
    }

    /// The `wanted` fields, and then the new ones of the next states. The credit for steps keeps those states few.
    pub(super) fn next_batch(&mut self, wanted: &Term, states: &IndexSet<Term, FxBuildHasher>) -> Vec<Term> {
        let mut batch = IndexSet::<Term, FxBuildHasher>::from_iter([wanted.clone()]);

        while batch.len() <= BATCH_CALLS_MAX
            && let Some(state) = states.get_index(self.covered_count)
        {
            self.covered_count += 1;
            let fields = projection(state, wanted);
            if !self.by_fields.contains_key(&fields) {
                batch.insert(fields);
            }
        }

        batch.into_iter().collect()
    }

    /// Keeps the results in the answer to a batch. Returns `None` if it is invalid, or has a failure.
    pub(super) fn add_answer(&mut self, code: &dyn Batches, batch: Vec<Term>, answer: &Term) -> Option<()> {
        let first = self.results.len();
        for result in items(&answer["results"])? {
            self.results.push(match code.failure(result) {
                Some(failure) => Err(failure),
                None => Ok(code.judgement(result)?),
            });
        }

        let indices = Vec::from_iter(first..self.results.len());
        for (fields, result) in batch.into_iter().zip(items(&answer["calls"])?) {
            self.by_fields.entry(fields).or_insert(*item_at(&indices, result)?);
        }
        self.results[first..].iter().all(Result::is_ok).then_some(())
    }
}
