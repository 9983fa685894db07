//! Finds one combination for each result of a property, without visiting the others.
//!
//! A model may give a [`Diagram`] of a condition, for one centre and all readings of the leaves so far. Two beginnings
//! of combinations that lead to the same vertex have the same future, so only the cheaper one is continued. The diagram
//! only sorts combinations: what the property says of each sort still comes from a call of the condition. If that
//! contradicts the diagram, the search starts again without diagrams of the property.
//!
//! The verifier of symmetry would enumerate the images of each combination. So it does not get these, and each diagram
//! is compared with those of the images of its centre instead.

use std::rc::Rc;

use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use super::combinations::{Alternative, Product, Reading};
use super::orbits::exchanged_leaf;
use super::readings::Readings;
use super::tables::{Stop, Tables};
use crate::system::{Budgets, Centre, Diagram, Part, ShowsIn, Vertex};

/// A diagram costs about as much as the calls for so many combinations.
const COMBINATIONS_MIN: f64 = 64.0;
/// An asymmetry of a diagram may be in combinations that no run reaches. Up to this many, calls find that out.
const ASYMMETRIC_COMBINATIONS_MAX: f64 = 4096.0;
/// The model evaluates about so many options in the time of one call.
const OPTIONS_PER_CALL: u64 = 2;

/// Both ends of a step of a part or a centre, by their readings.
type ByReadings<T> = IndexMap<[Reading; 2], [T; 2], FxBuildHasher>;

/// Which ends of a product a condition gets as the states before and after a step.
type Ends = [usize; 2];

/// For each leaf, a list of its options.
type Options = Vec<Vec<usize>>;

/// Why a property has no diagrams.
#[derive(Clone, Copy)]
enum Hindrance {
    Declined,
    Asymmetry([usize; 2]),
}

/// The diagrams of one property.
#[derive(Default)]
pub(super) struct Diagrams {
    /// By leaf. They only grow, so an older diagram has the first ones.
    options: Vec<ByReadings<Part>>,
    /// By the readings of the centre: one for each condition.
    known: FxHashMap<[Reading; 2], Rc<[Diagram]>>,
    hindrance: Option<Hindrance>,
}

/// The diagrams that decide a product.
pub(super) struct Sorter<'s> {
    product: &'s Product,
    /// For each choice of ends: the diagrams, and the option of each item of each list of alternatives.
    views: Vec<(Rc<[Diagram]>, Options)>,
}

/// Where some combinations are in all diagrams. At the last leaf, they are the same to the property.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Sort {
    vertices: SmallVec<[Vertex; 4]>,
    has_moved: bool,
}

impl Sort {
    /// Otherwise its combinations may have different results.
    pub(super) fn is_known(&self) -> bool {
        !self.vertices.contains(&Diagram::UNKNOWN)
    }

    /// Whether each condition has evidence: for each choice of ends, that of the property and then its trigger.
    pub(super) fn results(&self) -> Option<SmallVec<[bool; 4]>> {
        self.is_known().then(|| self.vertices.iter().map(|vertex| *vertex == Diagram::EVIDENCE).collect())
    }
}

impl Diagrams {
    /// `None` if the product is small, or the model has no diagram of it.
    pub(super) fn sorter<'s>(
        &mut self,
        tables: &mut Tables<'_, '_>,
        readings: &mut Readings,
        product: &'s Product,
    ) -> Result<Option<Sorter<'s>>, Stop> {
        match self.hindrance {
            Some(Hindrance::Asymmetry(pair)) if product.combination_count(|_| false) > ASYMMETRIC_COMBINATIONS_MAX => {
                return Err(Stop::Asymmetry(pair));
            }
            None if tables.has_diagrams(readings.property_ix()) && is_large(tables, readings, product) => {}
            _ => return Ok(None),
        }
        // A condition on steps is also called for each end alone.
        let all_ends: &[Ends] = match tables.system().properties()[readings.property_ix()].kind.shows_in() {
            ShowsIn::State | ShowsIn::Deadlock => &[[0, 0]],
            ShowsIn::Graph => &[[0, 0], [1, 1]],
            ShowsIn::Step => &[[0, 1], [0, 0], [1, 1]],
        };
        let mut views = Vec::new();
        for &ends in all_ends {
            let options = self.options_of(tables, readings, product, ends);
            let centres = ends.map(|end| product.centres[end]);
            let key = centres.map(|centre| readings.of_centre(tables, centre));
            let has_all = |diagram: &Diagram| {
                options.iter().enumerate().all(|(leaf, own)| own.iter().all(|it| diagram.has_option(leaf, *it)))
            };
            if !self.known.get(&key).is_some_and(|known| known.iter().all(has_all)) {
                self.hindrance = self.add_orbit(tables, readings, ByReadings::from_iter([(key, centres)]))?.err();
            }
            if self.hindrance.is_some() {
                return self.sorter(tables, readings, product);
            }
            views.push((Rc::clone(&self.known[&key]), options));
        }
        Ok(Some(Sorter { product, views }))
    }

    /// The option of each item of each list of alternatives.
    fn options_of(
        &mut self,
        tables: &mut Tables<'_, '_>,
        readings: &mut Readings,
        product: &Product,
        ends: Ends,
    ) -> Options {
        self.options.resize_with(product.leaves.len(), ByReadings::default);
        let of_alternatives = |leaf: usize| {
            let parts = product.leaves[leaf].items.iter().map(|(_, it)| [it.before.part, it.after.part]);
            parts.map(|parts| self.option(tables, readings, leaf, ends.map(|end| parts[end]))).collect()
        };
        (0..product.leaves.len()).map(of_alternatives).collect()
    }

    fn option(&mut self, tables: &mut Tables<'_, '_>, readings: &mut Readings, leaf: usize, parts: [Part; 2]) -> usize {
        self.options[leaf].insert_full(parts.map(|part| readings.of_part(tables, part)), parts).0
    }

    /// Adds the images of all options. Returns them by exchange, leaf and option.
    fn images(&mut self, tables: &mut Tables<'_, '_>, readings: &mut Readings) -> Result<Vec<Options>, Stop> {
        let exchanges = tables.exchanges().to_vec();
        let mut images = vec![vec![Vec::new(); self.options.len()]; exchanges.len()];
        let mut counts = vec![0; self.options.len()];
        while let Some(leaf) = (0..counts.len()).find(|leaf| counts[*leaf] < self.options[*leaf].len()) {
            let parts = self.options[leaf][counts[leaf]];
            counts[leaf] += 1;
            for (&exchange, images) in exchanges.iter().zip(&mut images) {
                let image = parts.map(|part| tables.exchanged_part(part, exchange));
                images[leaf].push(self.option(tables, readings, exchanged_leaf(leaf, exchange), image));
            }
            tables.spend(exchanges.len() as u64)?;
        }
        Ok(images)
    }

    /// Asks for the diagrams of these centres and of their images, with all options so far, and compares them.
    fn add_orbit(
        &mut self,
        tables: &mut Tables<'_, '_>,
        readings: &mut Readings,
        mut orbit: ByReadings<Centre>,
    ) -> Result<Result<(), Hindrance>, Stop> {
        let images = self.images(tables, readings)?;
        let options: Vec<Vec<_>> = self.options.iter().map(|own| own.values().copied().collect()).collect();
        let work = tables.star().call_work() * options.iter().map(Vec::len).sum::<usize>() as u64 / OPTIONS_PER_CALL;
        for at in 0.. {
            let Some((&key, &centres)) = orbit.get_index(at) else { break };
            let Some(own) = tables.star().diagrams(readings.property_ix(), centres, &options) else {
                return Ok(Err(Hindrance::Declined));
            };
            let edge_count: usize = own.iter().map(Diagram::edge_count).sum();
            if self.known.insert(key, own.into()).is_none() {
                tables.hold(128 + 8 * options.len() + 16 * edge_count);
            }
            for (exchange, images) in tables.exchanges().to_vec().into_iter().zip(&images) {
                let image = centres.map(|centre| tables.exchanged_centre(centre, exchange));
                let image_key = image.map(|centre| readings.of_centre(tables, centre));
                // An exchange is its own inverse, so a later image is compared when its turn comes.
                if orbit.insert_full(image_key, image).0 <= at {
                    let mut pairs = self.known[&key].iter().zip(&*self.known[&image_key]);
                    if !pairs.all(|(own, other)| own.is_renamed_to(other, exchange, images)) {
                        return Ok(Err(Hindrance::Asymmetry(tables.pair(exchange))));
                    }
                }
            }
            tables.spend(work + (edge_count * images.len()) as u64)?;
        }
        Ok(Ok(()))
    }
}

/// Whether one diagram saves many calls, with those for the images that have the same centre.
fn is_large(tables: &mut Tables<'_, '_>, readings: &mut Readings, product: &Product) -> bool {
    let keeps_centre = |exchange: usize| {
        tables.exchanges().contains(&exchange)
            && product.centres.into_iter().all(|centre| {
                let image = tables.exchanged_centre(centre, exchange);
                readings.of_centre(tables, image) == readings.of_centre(tables, centre)
            })
    };
    product.combination_count(|_| true) > COMBINATIONS_MIN && product.combination_count(keeps_centre) > COMBINATIONS_MIN
}

/// The beginning of a combination: the budgets that it leaves, and the index of an item for each leaf so far.
type Prefix = (Budgets, SmallVec<[u32; 24]>);

impl Sorter<'_> {
    /// One combination of each sort that the budgets afford. It takes only the items that are allowed for their leaves.
    pub(super) fn examples(
        &self,
        tables: &mut Tables<'_, '_>,
        is_allowed: impl Fn(usize, &Alternative) -> bool,
    ) -> Result<Vec<(Sort, Vec<Alternative>)>, Stop> {
        let leaves = &self.product.leaves;
        let start = Sort { vertices: self.diagrams().map(|(it, _)| it.root()).collect(), has_moved: false };
        let mut layer: IndexMap<Sort, Vec<Prefix>, FxBuildHasher> = IndexMap::default();
        layer.insert(start, vec![(self.product.left, SmallVec::new())]);
        for (leaf, alternatives) in leaves.iter().enumerate() {
            tables.spend((2 * layer.len() * alternatives.items.len()) as u64)?;
            for (sort, prefixes) in std::mem::take(&mut layer) {
                for (ix, item) in alternatives.items.iter().enumerate().filter(|(_, item)| is_allowed(leaf, item)) {
                    for (left, taken) in &prefixes {
                        let Some(left) = left.minus(item.1.after.cost) else { continue };
                        let kept = layer.entry(self.next(&sort, leaf, ix)).or_default();
                        if !kept.iter().any(|(other, _)| other.affords(left)) {
                            kept.retain(|(other, _)| !left.affords(*other));
                            kept.push((left, taken.iter().copied().chain([ix as u32]).collect()));
                        }
                    }
                }
            }
        }
        let items = |taken: &[u32]| {
            leaves.iter().zip(taken).map(|(alternatives, ix)| alternatives.items[*ix as usize]).collect()
        };
        Ok(layer.into_iter().map(|(sort, prefixes)| (sort, items(&prefixes[0].1))).collect())
    }

    fn diagrams(&self) -> impl Iterator<Item = (&Diagram, &[Vec<usize>])> {
        self.views.iter().flat_map(|(diagrams, options)| diagrams.iter().map(|it| (it, &options[..])))
    }

    fn next(&self, sort: &Sort, leaf: usize, item_ix: usize) -> Sort {
        let [before, after] = self.product.leaves[leaf].items[item_ix].0;
        let places = self.diagrams().zip(&sort.vertices);
        let vertices = places.map(|((it, options), vertex)| it.next(*vertex, leaf, options[leaf][item_ix])).collect();
        Sort { vertices, has_moved: sort.has_moved || before != after }
    }
}
