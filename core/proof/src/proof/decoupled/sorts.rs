//! Which few combinations show all results that a property has in a product?
//!
//! A *product* has some *alternatives* for each *leaf* (a client), each with a cost in faults. A *combination* takes
//! one for each leaf, within the budgets. A decision [`Diagram`] of a condition tests the leaves in order, and calls
//! each value that it can read of a leaf an *option*. Two *prefixes* of combinations are of the same *sort* if they
//! lead to the same vertex in each diagram. They then have the same future, so only the cheaper one is continued.
//!
//! For "at most one of three clients has won", where each client can have won (`w`) or lost (`l`) at no cost:
//!
//! ```text
//! after leaf   prefixes that are kept                       dropped
//! 0            l (no winner), w (one winner)
//! 1            ll (holds), lw (one winner), ww (violated)   wl, which is of the sort of lw
//! 2            lll (holds), lww (violated)                  llw, lwl, wwl, www
//! ```
//!
//! So the property is called for two *examples*, and not for eight combinations. No sort is lost: whatever continues a
//! dropped prefix also continues the kept one, which has at least as much budget left.

use std::rc::Rc;

use indexmap::IndexMap;
use quorate_system::system::{Budgets, Diagram, Vertex};
use rustc_hash::FxBuildHasher;
use smallvec::SmallVec;

use super::combinations::{Alternative, Product};
use super::tables::{RoundStop, StarTables};

/// A list of options for each leaf.
pub(super) type OptionLists = Vec<Vec<usize>>;

/// The diagrams of a property for one way to look at a step: at the state before it, at the state after it, or at both.
pub(super) struct DiagramView {
    /// A diagram of the condition, and then one of the trigger if the property has one.
    pub(super) diagrams: Rc<[Diagram]>,
    /// The option of each alternative of the product, indexed by leaf and then by alternative.
    pub(super) options: OptionLists,
}

/// Where a prefix is in all diagrams. After the last leaf, combinations of one known sort are the same to the property.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Sort {
    /// One for each diagram of each view.
    vertices: SmallVec<Vertex, 4>,
    /// Whether the reading of some leaf changes. A property ignores a step that changes nothing that it reads.
    has_moved: bool,
}

impl Sort {
    /// Whether all diagrams know their result for this sort. Otherwise its combinations may have different results.
    pub(super) fn is_known(&self) -> bool {
        !self.vertices.contains(&Diagram::UNKNOWN)
    }

    /// For a complete combination, whether each diagram has evidence: view by view, first for the condition and then
    /// for the trigger. `None` if a diagram does not know.
    pub(super) fn results(&self) -> Option<SmallVec<bool, 4>> {
        self.is_known().then(|| self.vertices.iter().map(|vertex| *vertex == Diagram::EVIDENCE).collect())
    }
}

/// One combination that stands for all of its sort.
pub(super) struct SortExample {
    pub(super) sort: Sort,
    /// Indexed by leaf.
    pub(super) alternatives: Vec<Alternative>,
}

/// The beginning of a combination.
struct CombinationPrefix {
    /// The budgets that its alternatives leave.
    left: Budgets,
    /// For each leaf so far, the index of its alternative.
    taken: SmallVec<u32, 24>,
}

/// The prefixes of one length, by sort. Invariant: a list is not empty, and none of its prefixes has at least the
/// budgets of another one.
type PrefixLayer = IndexMap<Sort, Vec<CombinationPrefix>, FxBuildHasher>;

/// A product with the diagrams that decide it.
pub(super) struct Sorter<'s> {
    product: &'s Product,
    views: Vec<DiagramView>,
}

impl<'s> Sorter<'s> {
    /// The diagrams of each view must have all options of that view.
    pub(super) fn new(product: &'s Product, views: Vec<DiagramView>) -> Self {
        debug_assert!(views.iter().all(|view| view.options.len() == product.leaves.len()));

        Self { product, views }
    }

    /// Returns one example of each sort that has an affordable combination. A leaf takes only the alternatives for
    /// which `is_allowed(leaf, alternative)` holds.
    pub(super) fn examples(
        &self,
        tables: &mut StarTables<'_, '_>,
        is_allowed: impl Fn(usize, &Alternative) -> bool,
    ) -> Result<Vec<SortExample>, RoundStop> {
        let start = Sort { vertices: self.diagrams().map(|(diagram, _)| diagram.root()).collect(), has_moved: false };
        let mut layer = PrefixLayer::default();
        layer.insert(start, vec![CombinationPrefix { left: self.product.left, taken: SmallVec::new() }]);

        for (leaf, alternatives) in self.product.leaves.iter().enumerate() {
            tables.spend((2 * layer.len() * alternatives.items.len()) as u64)?;
            layer = self.next_layer(layer, leaf, &is_allowed);
        }

        Ok(layer.into_iter().map(|(sort, prefixes)| self.example(sort, &prefixes[0])).collect())
    }

    /// Continues each prefix with each allowed alternative of the next leaf that it can afford.
    fn next_layer(
        &self,
        layer: PrefixLayer,
        leaf: usize,
        is_allowed: &impl Fn(usize, &Alternative) -> bool,
    ) -> PrefixLayer {
        let mut next = PrefixLayer::default();

        for (sort, prefixes) in layer {
            for (alternative_ix, alternative) in self.product.leaves[leaf].items.iter().enumerate() {
                if !is_allowed(leaf, alternative) {
                    continue;
                }

                for prefix in &prefixes {
                    let Some(left) = prefix.left.minus(alternative.cost()) else { continue };
                    let kept = next.entry(self.next_sort(&sort, leaf, alternative_ix)).or_default();
                    keep_if_cheaper(kept, prefix, alternative_ix, left);
                }
            }
        }

        next
    }

    /// The sort of a prefix after one more leaf: each diagram follows the option of the leaf's alternative.
    fn next_sort(&self, sort: &Sort, leaf: usize, alternative_ix: usize) -> Sort {
        let positions = self.diagrams().zip(&sort.vertices);
        let vertices =
            positions.map(|((diagram, options), vertex)| diagram.next(*vertex, leaf, options[leaf][alternative_ix]));
        let moves = self.product.leaves[leaf].items[alternative_ix].changes_reading();

        Sort { vertices: vertices.collect(), has_moved: sort.has_moved || moves }
    }

    /// Turns a prefix that has all leaves into the example of its sort.
    fn example(&self, sort: Sort, prefix: &CombinationPrefix) -> SortExample {
        debug_assert_eq!(prefix.taken.len(), self.product.leaves.len());
        let choices = self.product.leaves.iter().zip(&prefix.taken);

        SortExample { sort, alternatives: choices.map(|(own, taken)| own.items[*taken as usize]).collect() }
    }

    /// Each diagram with the options of its view, in the order of the vertices of a [`Sort`].
    fn diagrams(&self) -> impl Iterator<Item = (&Diagram, &[Vec<usize>])> {
        self.views.iter().flat_map(|view| view.diagrams.iter().map(move |diagram| (diagram, &view.options[..])))
    }
}

/// Adds a continued prefix, which has the budgets `left`, to the prefixes of its sort. It is not needed if one of them
/// has at least these budgets. Otherwise it replaces those that have at most these.
fn keep_if_cheaper(
    kept: &mut Vec<CombinationPrefix>,
    prefix: &CombinationPrefix,
    alternative_ix: usize,
    left: Budgets,
) {
    if kept.iter().any(|other| other.left.affords(left)) {
        return;
    }

    kept.retain(|other| !left.affords(other.left));
    kept.push(CombinationPrefix { left, taken: prefix.taken.iter().copied().chain([alternative_ix as u32]).collect() });
}
