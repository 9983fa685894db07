//! The results of a condition for all combinations of the leaves of a star, as a decision diagram.

use rustc_hash::FxHashSet;

/// A position in a [`Diagram`]. The first three are results: no evidence, evidence, and [`Diagram::UNKNOWN`].
pub type Vertex = u32;

const RESULT_COUNT: Vertex = 3;

/// Each leaf has some *options*, and a path takes one of each leaf, in the order of the leaves.
#[derive(Clone, Debug)]
pub struct Diagram {
    root: Vertex,
    /// By each vertex after the results: the leaf that it tests, and the next vertex for each option.
    tests: Vec<(usize, Vec<Vertex>)>,
    /// By leaf.
    option_counts: Vec<usize>,
}

impl Diagram {
    /// The result where the condition has evidence.
    pub(crate) const EVIDENCE: Vertex = 1;
    /// The result where only a call of the condition can tell.
    pub const UNKNOWN: Vertex = 2;

    /// `None` unless each test has all options of its leaf, and leads only to results and to tests of later leaves.
    pub fn new(root: Vertex, tests: Vec<(usize, Vec<Vertex>)>, option_counts: Vec<usize>) -> Option<Self> {
        let diagram = Self { root, tests, option_counts };
        let begins_at = |vertex: Vertex, first: usize| {
            vertex < RESULT_COUNT || diagram.test(vertex).is_some_and(|(leaf, _)| *leaf >= first)
        };
        let is_valid = |(leaf, next): &(usize, Vec<Vertex>)| {
            diagram.option_counts.get(*leaf) == Some(&next.len()) && next.iter().all(|it| begins_at(*it, leaf + 1))
        };
        (begins_at(root, 0) && diagram.tests.iter().all(is_valid)).then_some(diagram)
    }

    fn test(&self, vertex: Vertex) -> Option<&(usize, Vec<Vertex>)> {
        self.tests.get(vertex.checked_sub(RESULT_COUNT)? as usize)
    }

    pub(crate) fn root(&self) -> Vertex {
        self.root
    }

    pub(crate) fn has_option(&self, leaf: usize, option: usize) -> bool {
        option < self.option_counts[leaf]
    }

    /// The vertex after an option of a leaf. Those of all earlier leaves must have been taken.
    pub(crate) fn next(&self, vertex: Vertex, leaf: usize, option: usize) -> Vertex {
        self.test(vertex).filter(|(tested, _)| *tested == leaf).map_or(vertex, |(_, next)| next[option])
    }

    pub(crate) fn edge_count(&self) -> usize {
        self.tests.iter().map(|(_, next)| next.len()).sum()
    }

    /// Whether `other` has the same result for the image of each combination, if the leaf `exchange` changes places with
    /// the next one. `images` has the image of each option, by leaf.
    pub(crate) fn is_renamed_to(&self, other: &Self, exchange: usize, images: &[Vec<usize>]) -> bool {
        let mut pairs = FxHashSet::from_iter([[self.root, other.root]]);
        for leaf in (0..images.len()).filter(|leaf| *leaf != exchange + 1) {
            for [here, there] in std::mem::take(&mut pairs) {
                for (option, &image) in images[leaf].iter().enumerate() {
                    let here = self.next(here, leaf, option);
                    if leaf != exchange {
                        pairs.insert([here, other.next(there, leaf, image)]);
                        continue;
                    }
                    for (second, &second_image) in images[leaf + 1].iter().enumerate() {
                        let there = other.next(there, leaf, second_image);
                        pairs.insert([self.next(here, leaf + 1, second), other.next(there, leaf + 1, image)]);
                    }
                }
            }
        }
        pairs.iter().all(|[here, there]| here == there)
    }
}
