//! In which order should a round with pools expand its states?
//!
//! A *key* stands for the states of a node that may share a pool. Its *rank* is the length of the longest known path of
//! keys that leads to it. States with low ranks are expanded first, so a later state mostly has all its messages before
//! it is expanded.
//!
//! For example, with the steps `a -> b`, `b -> c` and `a -> c`, the ranks of `a`, `b` and `c` are 0, 1 and 2.
//!
//! Ranks only affect the cost of a round. So a cycle is simply cut where the search for the longest path finds it.

use std::collections::hash_map::Entry;

use quorate_system::system::Word;
use rustc_hash::FxHashMap;

use super::keys::PoolKeys;
use crate::proof::reduced::classes::MessageClasses;

/// Returns the rank of each key on an edge of the nodes' graphs, by node and key. A key that is missing has rank 0.
pub(super) fn rank_keys(classes: &MessageClasses, keys: &mut PoolKeys<'_>) -> FxHashMap<(usize, Word), u32> {
    let predecessors = predecessors(classes, keys);

    // A depth-first search along the predecessors. A key is on the stack a second time, with `true`, below its
    // predecessors. Sorting makes the cuts of cycles independent of the order of the hash table.
    let mut ranks: FxHashMap<(usize, Word), u32> = FxHashMap::default();
    let mut stack: Vec<_> = predecessors.keys().map(|node_key| (*node_key, false)).collect();
    stack.sort_unstable();

    while let Some(((node, key), has_ranked_predecessors)) = stack.pop() {
        let earlier = predecessors.get(&(node, key)).into_iter().flatten().map(|from| (node, *from));
        if has_ranked_predecessors {
            let rank = earlier.map(|from| ranks[&from] + 1).max().unwrap_or(0);
            ranks.insert((node, key), rank);
        } else if let Entry::Vacant(entry) = ranks.entry((node, key)) {
            // A cycle that returns here finds this preliminary rank.
            entry.insert(0);
            stack.push(((node, key), true));
            stack.extend(earlier.map(|from| (from, false)));
        }
    }
    ranks
}

/// Maps each node and key at which an edge ends to the other keys at which such an edge begins.
fn predecessors(classes: &MessageClasses, keys: &mut PoolKeys<'_>) -> FxHashMap<(usize, Word), Vec<Word>> {
    let mut predecessors: FxHashMap<(usize, Word), Vec<Word>> = FxHashMap::default();
    for (node, [from, to]) in classes.edges() {
        let from_key = keys.of(node, from);
        let to_key = keys.of(node, to);

        let earlier = predecessors.entry((node, to_key)).or_default();
        if from_key != to_key {
            earlier.push(from_key);
        }
    }
    predecessors
}
