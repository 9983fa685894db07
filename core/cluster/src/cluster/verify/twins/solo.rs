//! Explores each real node alone, to show that its observation is complete.
//!
//! The search merges nodes by observation. Here they are merged by [fingerprint](crate::machine::Machine::fingerprint),
//! and each gets every input that the search gave to its observation. If all respond as the representative did, then
//! by induction every run of the live cluster is a run of the search.

use std::collections::VecDeque;

use hashbrown::HashSet;
use quorate_system::parallel;
use quorate_system::system::Observation;
use rustc_hash::FxBuildHasher;

use super::super::ShouldContinue;
use super::paths::Graph;

/// The most steps of live nodes, including those that rebuild a node. A fingerprint with a counter never repeats.
pub(super) const STEPS_MAX: usize = 1 << 21;
/// The number of paths that run in parallel.
const BATCH_PATHS: usize = 1 << 8;

/// Runs a path on a live node. Returns its fingerprint, if it has one, or how it differs from the representative.
type Run<'a, E> = &'a (dyn Fn(&[usize]) -> Result<Option<u64>, E> + Sync);

/// The last edge of a path, and the index of the path before it.
type Link = (usize, Option<usize>);

/// Explores breadth first from the boots, for about `steps_max` steps.
///
/// # Errors
/// The first error of `run`.
pub(super) fn explore<E: Send>(
    graph: &Graph,
    steps_max: usize,
    should_continue: ShouldContinue<'_>,
    run: Run<'_, E>,
) -> Result<Observation, E> {
    let mut waiting: VecDeque<Link> = graph.boots().iter().map(|edge| (*edge, None)).collect();
    let mut kept = Vec::<Link>::new();
    let mut seen = HashSet::with_hasher(FxBuildHasher);
    let mut is_taken = vec![false; graph.edge_count()];
    let mut step_count = 0;
    while !waiting.is_empty() {
        if step_count >= steps_max || !should_continue() {
            return Ok(Observation::PartlyExplored);
        }
        let batch: Vec<Link> = waiting.drain(..waiting.len().min(BATCH_PATHS)).collect();
        let results = parallel::map(batch.iter(), |last| {
            let links = std::iter::successors(Some(last), |(_, before)| before.map(|ix| &kept[ix]));
            let mut path: Vec<usize> = links.map(|(edge, _)| *edge).collect();
            path.reverse();
            (path.len(), run(&path))
        });
        for (link @ (edge, _), (length, result)) in batch.into_iter().zip(results) {
            let Some(fingerprint) = result? else { return Ok(Observation::Tested) };
            (is_taken[edge], step_count) = (true, step_count + length);
            if seen.insert((graph.target(edge), fingerprint)) {
                waiting.extend(graph.after(edge).iter().map(|next| (*next, Some(kept.len()))));
                kept.push(link);
            }
        }
    }
    // An actor around the real node can change its state outside of handlers. Edges from such states are not reached.
    Ok(if is_taken.contains(&false) { Observation::PartlyExplored } else { Observation::Explored })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Explores a node with one state and one input, whose fingerprint counts up to `limit`.
    fn counting(limit: usize, more_edges: &[(Option<u32>, Option<u32>)]) -> Result<Observation, String> {
        let graph = Graph::new([(None, Some(0)), (Some(0), Some(0))].iter().chain(more_edges).copied());
        explore(&graph, 1_000, &|| true, &|path| Ok(Some(path.len().min(limit) as u64)))
    }

    #[test]
    fn only_an_exploration_of_all_fingerprints_and_edges_is_complete() {
        assert_eq!(counting(30, &[]), Ok(Observation::Explored));
        assert_eq!(counting(usize::MAX, &[]), Ok(Observation::PartlyExplored));
        assert_eq!(counting(30, &[(Some(7), Some(0))]), Ok(Observation::PartlyExplored));
    }
}
