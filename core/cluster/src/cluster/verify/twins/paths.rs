//! Paths through the state graph of a node, on which [twins](super) are compared.

use std::collections::VecDeque;

use hashbrown::{HashMap, HashSet};
use quorate_system::sort::Arrange;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use rustc_hash::FxBuildHasher;

/// A covering path ends when it has this many edges. Short paths keep reports readable.
const COVERING_EDGES_MAX: usize = 128;
/// The most edges that a path repeats to reach a new pair. Rebuilding a node costs about as much.
const DETOUR_EDGES_MAX: usize = 4;
/// The number and length of random paths. Together they take some milliseconds.
const RANDOM_PATH_COUNT: usize = 256;
const RANDOM_EDGES_MAX: usize = 12;
/// How often a cycle is repeated before another edge, and how often if a timer starts it and nothing follows.
const REPEAT_COUNT: usize = 64;
const TIMER_REPEAT_COUNT: usize = 1_024;
/// How often a timer's cycle is repeated if it draws a number. Each draw rebuilds the node, so the cost is quadratic.
const DRAW_REPEAT_COUNT: usize = 128;
/// The longest cycle that is repeated. A step that draws random numbers has an edge for each draw.
const CYCLE_EDGES_MAX: usize = 4;

type Closed = HashMap<u32, usize, FxBuildHasher>;

/// A directed graph. A path is a list of indexes of edges.
pub(super) struct Graph {
    /// Indexed by edge.
    targets: Vec<Option<u32>>,
    /// Indexed by edge.
    sources: Vec<Option<u32>>,
    /// Indexed by state.
    outgoing: HashMap<u32, Vec<usize>, FxBuildHasher>,
}

impl Graph {
    /// Takes the source and target state of each edge. A boot has no source, and a panic has no target.
    pub(super) fn new(edges: impl Iterator<Item = (Option<u32>, Option<u32>)>) -> Self {
        let mut graph = Self { targets: Vec::new(), sources: Vec::new(), outgoing: HashMap::default() };
        for (edge, (source, target)) in edges.enumerate() {
            graph.targets.push(target);
            graph.sources.push(source);
            if let Some(source) = source {
                graph.outgoing.entry(source).or_default().push(edge);
            }
        }
        // Taking loops first makes paths longer, and so fewer.
        for (state, edges) in &mut graph.outgoing {
            edges.arrange_by_key(|edge| graph.targets[*edge] != Some(*state));
        }
        graph
    }

    pub(super) fn edge_count(&self) -> usize {
        self.targets.len()
    }

    pub(super) fn target(&self, edge: usize) -> Option<u32> {
        self.targets[edge]
    }

    /// The edges without a source.
    pub(super) fn boots(&self) -> Vec<usize> {
        (0..self.edge_count()).filter(|edge| self.sources[*edge].is_none()).collect()
    }

    /// The edges that can follow `edge`.
    pub(super) fn after(&self, edge: usize) -> &[usize] {
        self.targets[edge].and_then(|state| self.outgoing.get(&state)).map_or(&[], Vec::as_slice)
    }

    /// Paths that contain every pair of consecutive edges, unless both `are_covered`, which is indexed by edge.
    ///
    /// Each path is extended while it can be, because starting a path means rebuilding a node.
    pub(super) fn covering_paths(&self, are_covered: &[bool]) -> impl Iterator<Item = Vec<usize>> {
        let new_after =
            |edge: usize| self.after(edge).iter().filter(move |next| !are_covered[edge] || !are_covered[**next]);
        // Indexed by edge: how many of the edges after it are left, and these.
        let mut uncovered: Vec<_> =
            (0..self.targets.len()).map(|edge| (new_after(edge).count(), new_after(edge))).collect();
        let mut starts = self.post_order();
        let mut closed = Closed::default();
        std::iter::from_fn(move || {
            while uncovered[*starts.last()?].0 == 0 {
                starts.pop();
            }
            let mut path = vec![*starts.last()?];
            while let Some(&last) = path.last().filter(|_| path.len() < COVERING_EDGES_MAX) {
                if let Some(&next) = uncovered[last].1.next() {
                    uncovered[last].0 -= 1;
                    path.push(next);
                    continue;
                }
                let is_open = |edge: usize| uncovered[edge].0 > 0;
                let Some(detour) =
                    (1..=DETOUR_EDGES_MAX).find_map(|length| self.detour(last, length, &is_open, &mut closed))
                else {
                    break;
                };
                path.extend(detour.into_iter().rev());
            }
            Some(path)
        })
    }

    /// All edges, each after those that it leads to, except in cycles. Paths start from the end of this list, because
    /// they then cover later edges on their way.
    fn post_order(&self) -> Vec<usize> {
        let mut order = Vec::new();
        let mut is_seen = vec![false; self.targets.len()];
        let all: Vec<usize> = (0..self.targets.len()).collect();
        let mut stack = vec![(None, all.iter())];
        while let Some((edge, rest)) = stack.last_mut() {
            if let Some(&next) = rest.find(|next| !is_seen[**next]) {
                is_seen[next] = true;
                stack.push((Some(next), self.after(next).iter()));
            } else {
                order.extend(*edge);
                stack.pop();
            }
        }
        order
    }

    /// At most `length` edges that follow `edge` and end with one that `is_open`, the last edge first.
    ///
    /// `closed` remembers for each state up to which length there are none. An edge never opens again.
    fn detour(
        &self,
        edge: usize,
        length: usize,
        is_open: &dyn Fn(usize) -> bool,
        closed: &mut Closed,
    ) -> Option<Vec<usize>> {
        let state = self.targets[edge].filter(|state| closed.get(state).copied().unwrap_or(0) < length)?;
        for &next in self.after(edge) {
            let rest = if is_open(next) { Some(Vec::new()) } else { self.detour(next, length - 1, is_open, closed) };
            if let Some(mut rest) = rest {
                rest.push(next);
                return Some(rest);
            }
        }
        closed.insert(state, length);
        None
    }

    /// Paths that repeat each short cycle, so that a hidden counter reaches its limit.
    ///
    /// The counter may show only in another step, such as a request after a lease has expired. Trying each step after
    /// each repetition would take far longer than the search, so one of the two must be a timer.
    pub(super) fn repeating_paths(
        &self,
        is_timer: impl Fn(usize) -> bool,
        is_draw: impl Fn(usize) -> bool,
    ) -> impl Iterator<Item = Vec<usize>> {
        (0..self.edge_count()).filter_map(|edge| self.short_cycle(edge)).flat_map(move |cycle| {
            let first = cycle[0];
            let last = cycle[cycle.len() - 1];
            let next = self.after(last).iter().filter(|next| **next != first && (is_timer(first) || is_timer(**next)));
            let mut paths: Vec<_> = next.map(|next| [cycle.repeat(REPEAT_COUNT), vec![*next]].concat()).collect();
            if is_timer(first) || paths.is_empty() {
                let draws = cycle.iter().any(|edge| is_draw(*edge));
                let timer_count = if draws { DRAW_REPEAT_COUNT } else { TIMER_REPEAT_COUNT };
                paths.push(cycle.repeat(if is_timer(first) { timer_count } else { REPEAT_COUNT }));
            }
            paths
        })
    }

    /// A shortest cycle that starts with `edge`, if it is short.
    fn short_cycle(&self, edge: usize) -> Option<Vec<usize>> {
        let start = self.sources[edge]?;
        let mut seen = HashSet::with_hasher(FxBuildHasher);
        let mut paths = VecDeque::from([vec![edge]]);
        while let Some(path) = paths.pop_front() {
            let last = path[path.len() - 1];
            if self.targets[last] == Some(start) {
                return Some(path);
            }
            let new = self
                .after(last)
                .iter()
                .filter(|next| path.len() < CYCLE_EDGES_MAX && seen.insert(self.targets[**next]));
            paths.extend(new.map(|next| [&path[..], &[*next]].concat()));
        }
        None
    }

    /// Random paths, from a fixed seed.
    pub(super) fn random_paths(&self) -> impl Iterator<Item = Vec<usize>> {
        let mut random = ChaCha8Rng::seed_from_u64(0);
        let mut below = move |count: usize| (random.next_u32() as usize).checked_rem(count);
        (0..RANDOM_PATH_COUNT).map(move |_| {
            let start = below(self.targets.len());
            let next = |edge: &usize| below(self.after(*edge).len()).map(|ix| self.after(*edge)[ix]);
            std::iter::successors(start, next).take(RANDOM_EDGES_MAX).collect()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn covering_paths_contain_each_pair_of_consecutive_edges() {
        let mut random = ChaCha8Rng::seed_from_u64(1);
        for edge_count in 0..80 {
            let mut state = || (random.next_u32() % (2 + edge_count % 30)).checked_sub(1);
            let edges: Vec<_> = (0..edge_count).map(|_| (state(), state())).collect();
            // As in a search: first some of the edges, and then all.
            let mut covered = Vec::new();
            let early = edges.len() * (edges.len() % 3) / 3;
            for (known, old) in [(early, 0), (edges.len(), early)] {
                let are_covered: Vec<bool> = (0..known).map(|edge| edge < old).collect();
                for path in Graph::new(edges[..known].iter().copied()).covering_paths(&are_covered) {
                    covered.extend(path.array_windows().map(|&[from, to]| (from, to)));
                }
            }
            covered.sort_unstable();
            covered.dedup();
            let pairs = (0..edges.len()).flat_map(|one| (0..edges.len()).map(move |next| (one, next)));
            let consecutive = pairs.filter(|(one, next)| edges[*one].1.is_some() && edges[*one].1 == edges[*next].0);
            assert_eq!(covered, consecutive.collect::<Vec<_>>());
        }
    }
}
