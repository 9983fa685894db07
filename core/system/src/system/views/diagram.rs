//! What does a condition give for each combination of clients, without a call for each?
//!
//! In the decoupled search each client is a *leaf*, and a state has several *options* for each leaf. A *combination*
//! takes one option of each leaf, so their number is a product. A decision diagram has the results of all of them, and
//! is often small.
//!
//! # Example
//!
//! Two leaves have the options 0 (waits) and 1 (holds the lock). The condition has evidence if both hold the lock.
//!
//! ```text
//! vertex   tests     option 0   option 1
//! 3        leaf 0    0          4           the root
//! 4        leaf 1    0          1
//! ```
//!
//! The combination `[1, 1]` goes from 3 over 4 to the result 1, evidence. The combination `[0, 1]` goes from 3 to the
//! result 0, no evidence, and stays there: a path skips the leaves that make no difference to it.

use rustc_hash::FxHashSet;

/// A position in a [`Diagram`]. The first three are results: no evidence, evidence, and [`Diagram::UNKNOWN`].
pub type Vertex = u32;

/// The number of vertices that are results. All later ones are tests.
const RESULT_COUNT: Vertex = 3;

/// The results of a condition for all combinations. A path takes one option of each leaf, in the order of the leaves.
#[derive(Clone, Debug)]
pub struct Diagram {
    root: Vertex,
    /// Indexed by vertex, less [`RESULT_COUNT`]: the leaf that it tests, and the next vertex for each option. That is a
    /// result or the test of a later leaf, so every path ends in a result.
    tests: Vec<(usize, Vec<Vertex>)>,
    /// Indexed by leaf.
    option_counts: Vec<usize>,
}

impl Diagram {
    /// The result where the condition has evidence.
    pub const EVIDENCE: Vertex = 1;
    /// The result where only a call of the condition can tell.
    pub const UNKNOWN: Vertex = 2;

    /// Checks a diagram that a model has built. Returns `None` unless the root exists, and each test has all options of
    /// its leaf and leads only to results and to tests of later leaves.
    pub fn new(root: Vertex, tests: Vec<(usize, Vec<Vertex>)>, option_counts: Vec<usize>) -> Option<Self> {
        let diagram = Self { root, tests, option_counts };
        let is_valid =
            diagram.may_follow(root, 0) && diagram.tests.iter().all(|(leaf, next)| diagram.is_valid_test(*leaf, next));
        is_valid.then_some(diagram)
    }

    /// Whether a test of `leaf` has one next vertex for each of its options, and none of them goes back.
    fn is_valid_test(&self, leaf: usize, next: &[Vertex]) -> bool {
        self.option_counts.get(leaf) == Some(&next.len())
            && next.iter().all(|vertex| self.may_follow(*vertex, leaf + 1))
    }

    /// Whether a path that has taken the first `leaf_count` leaves may be at `vertex`: it is a result, or the test of
    /// one of the remaining leaves.
    fn may_follow(&self, vertex: Vertex, leaf_count: usize) -> bool {
        vertex < RESULT_COUNT || self.test(vertex).is_some_and(|(leaf, _)| *leaf >= leaf_count)
    }

    /// The leaf that `vertex` tests, and its next vertices. `None` if it is a result, or does not exist.
    fn test(&self, vertex: Vertex) -> Option<&(usize, Vec<Vertex>)> {
        self.tests.get(vertex.checked_sub(RESULT_COUNT)? as usize)
    }

    /// The vertex at which every path begins.
    pub fn root(&self) -> Vertex {
        self.root
    }

    /// Whether the diagram covers this option of a leaf. A search can find more options after it was built.
    pub fn has_option(&self, leaf: usize, option: usize) -> bool {
        option < self.option_counts[leaf]
    }

    /// The vertex after a path at `vertex` takes an option of `leaf`. It must have taken one of each earlier leaf.
    ///
    /// If `vertex` is a result or tests a later leaf, this leaf makes no difference, and the path stays there.
    pub fn next(&self, vertex: Vertex, leaf: usize, option: usize) -> Vertex {
        match self.test(vertex) {
            Some((tested, next)) if *tested == leaf => next[option],
            _ => vertex,
        }
    }

    /// The size of the diagram: the number of options of all its tests.
    pub fn edge_count(&self) -> usize {
        self.tests.iter().map(|(_, next)| next.len()).sum()
    }

    /// Whether each combination has the same result here as its image has in `other`.
    ///
    /// In the *image* of a combination, the leaf `swapped`, if any, has changed places with the next one, and each
    /// option is renamed: `images[leaf][option]` is what it becomes.
    ///
    /// It walks both diagrams at once, leaf by leaf, and keeps each pair of vertices that some combination and its
    /// image have reached. The rest of a walk depends only on that pair, so the work grows with the number of pairs and
    /// not with that of combinations. After the last leaf, all vertices are results.
    pub fn is_renamed_to(&self, other: &Self, swapped: Option<usize>, images: &[Vec<usize>]) -> bool {
        let mut pairs = FxHashSet::from_iter([[self.root, other.root]]);

        // The leaf after `swapped` is taken together with it.
        for leaf in (0..images.len()).filter(|leaf| swapped.is_none_or(|first| *leaf != first + 1)) {
            pairs = if Some(leaf) == swapped {
                self.pairs_after_exchange(other, &pairs, leaf, images)
            } else {
                self.pairs_after_leaf(other, &pairs, leaf, images)
            };
        }

        pairs.iter().all(|[here, there]| here == there)
    }

    /// The pairs after a leaf that keeps its place: this diagram takes each option, and `other` takes its image.
    fn pairs_after_leaf(&self, other: &Self, pairs: &VertexPairs, leaf: usize, images: &[Vec<usize>]) -> VertexPairs {
        let mut next_pairs = VertexPairs::default();
        for &[here, there] in pairs {
            for (option, &image) in images[leaf].iter().enumerate() {
                next_pairs.insert([self.next(here, leaf, option), other.next(there, leaf, image)]);
            }
        }
        next_pairs
    }

    /// The pairs after the two leaves that change places, `leaf` and the next one. This diagram takes an option of
    /// each, and `other` takes their images in the opposite order.
    fn pairs_after_exchange(
        &self,
        other: &Self,
        pairs: &VertexPairs,
        leaf: usize,
        images: &[Vec<usize>],
    ) -> VertexPairs {
        let mut next_pairs = VertexPairs::default();
        for &[here, there] in pairs {
            for (first, &first_image) in images[leaf].iter().enumerate() {
                let here_between = self.next(here, leaf, first);

                for (second, &second_image) in images[leaf + 1].iter().enumerate() {
                    let there_between = other.next(there, leaf, second_image);
                    let here_after = self.next(here_between, leaf + 1, second);
                    let there_after = other.next(there_between, leaf + 1, first_image);
                    next_pairs.insert([here_after, there_after]);
                }
            }
        }
        next_pairs
    }
}

/// Pairs of a vertex of one diagram and a vertex of another.
type VertexPairs = FxHashSet<[Vertex; 2]>;
