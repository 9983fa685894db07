//! Which decision diagrams describe a property over many clients, and do they agree with the symmetry in use?
//!
//! A decoupled state has a *centre* (the servers), and a few *alternatives* for each *leaf* (a client). Their *product*
//! has each combination of one alternative for each leaf. A model may give a [`Diagram`] of a condition, for one
//! centre. It tests the leaves in order. An *option* of a leaf is one *reading*: a value that the property reads of it.
//! For "at most one of three clients has won", with the options `lost` and `won`:
//!
//! ```text
//! vertex          tests    if lost          if won
//! start           leaf 0   none before 1    one before 1
//! none before 1   leaf 1   holds            one before 2
//! one before 1    leaf 1   one before 2     violated
//! one before 2    leaf 2   holds            violated
//! ```
//!
//! Twenty clients have a million combinations, and their diagram has about forty vertices. This file asks the model for
//! diagrams and caches them, and a [`Sorter`] walks them. A diagram only sorts combinations: what the property says of
//! each sort still comes from a call of the condition. If that contradicts the diagram, the search starts again without
//! diagrams of the property.
//!
//! An *exchange* swaps two leaves or two servers, and turns each value into its *image*. The verifier of symmetry
//! would enumerate the images of each combination. So it does not get these, and each diagram is compared with those of
//! the images of its centre instead.

use std::rc::Rc;

use indexmap::IndexMap;
use quorate_system::system::{Centre, Diagram, Exchange, Part, ShowsIn};
use rustc_hash::{FxBuildHasher, FxHashMap};

use super::combinations::Product;
use super::readings::{ReadingNumbers, StepReadings};
use super::sorts::{DiagramView, OptionLists, Sorter};
use super::tables::{RoundStop, StarTables};

/// A diagram costs about as much as the calls for so many combinations.
const COMBINATIONS_MIN: f64 = 64.0;
/// An asymmetry of a diagram may be in combinations that no run reaches. Up to this many, calls find that out.
const ASYMMETRIC_COMBINATIONS_MAX: f64 = 4096.0;
/// The model evaluates about so many options in the time of one call.
const OPTIONS_PER_CALL: u64 = 2;

/// For each distinct pair of readings, a pair of parts or centres that has them: before and after a step.
type ByReadings<T> = IndexMap<StepReadings, [T; 2], FxBuildHasher>;

/// Which ends of a step a condition gets as its states before and after. The end 0 is before the step, and 1 after it.
type StepEnds = [usize; 2];

/// Why a property has no diagrams for the rest of the round.
#[derive(Clone, Copy)]
enum Hindrance {
    /// The model cannot build a diagram of the property.
    Declined,
    /// A diagram differs from its image under the exchange of these two nodes.
    Asymmetry([usize; 2]),
}

/// The diagrams of one property.
#[derive(Default)]
pub(super) struct PropertyDiagrams {
    /// Indexed by leaf, and then by option. The lists only grow, so an older diagram has the first options of each.
    options: Vec<ByReadings<Part>>,
    /// By the readings of the centre: a diagram of the condition, and one of the trigger if the property has one.
    known: FxHashMap<StepReadings, Rc<[Diagram]>>,
    hindrance: Option<Hindrance>,
}

impl PropertyDiagrams {
    /// Returns the diagrams that decide a product. They have all its options, and agree with their images.
    ///
    /// Returns `None` if the product is small, or there is no such diagram. The caller must then evaluate each
    /// combination.
    ///
    /// # Errors
    /// [`RoundStop::Asymmetry`] if a diagram is not symmetric, and the product is too large to do without.
    pub(super) fn sorter<'s>(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        readings: &mut ReadingNumbers,
        product: &'s Product,
    ) -> Result<Option<Sorter<'s>>, RoundStop> {
        let property_ix = readings.property_ix();
        if let Some(hindrance) = self.hindrance {
            return do_without_diagrams(hindrance, product);
        }
        if !tables.has_diagrams(property_ix) || !is_worth_a_diagram(tables, readings, product) {
            return Ok(None);
        }

        let mut views = Vec::new();
        for &ends in evaluated_ends(tables.system().properties()[property_ix].kind.shows_in()) {
            let options = self.options_of_product(tables, readings, product, ends);
            let centres = ends.map(|end| product.centres[end]);
            let key = readings.of_centres(tables, centres);

            if !self.has_diagrams_with(key, &options) {
                self.hindrance = self.draw_orbit(tables, readings, key, centres)?;
            }
            if let Some(hindrance) = self.hindrance {
                return do_without_diagrams(hindrance, product);
            }

            views.push(DiagramView { diagrams: Rc::clone(&self.known[&key]), options });
        }

        Ok(Some(Sorter::new(product, views)))
    }

    /// Whether a centre with these readings has diagrams, and they are recent enough to have all these options.
    fn has_diagrams_with(&self, key: StepReadings, options: &OptionLists) -> bool {
        let Some(diagrams) = self.known.get(&key) else { return false };

        diagrams.iter().all(|diagram| {
            options.iter().enumerate().all(|(leaf, own)| own.iter().all(|option| diagram.has_option(leaf, *option)))
        })
    }

    /// The option of each alternative of a product, indexed by leaf and then by alternative. New options are added.
    fn options_of_product(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        readings: &mut ReadingNumbers,
        product: &Product,
        ends: StepEnds,
    ) -> OptionLists {
        self.options.resize_with(product.leaves.len(), ByReadings::default);

        let mut lists = Vec::with_capacity(product.leaves.len());
        for (leaf, alternatives) in product.leaves.iter().enumerate() {
            let mut options = Vec::with_capacity(alternatives.items.len());
            for alternative in alternatives.items.iter() {
                let parts = alternative.parts();
                options.push(self.intern_option(tables, readings, leaf, ends.map(|end| parts[end])));
            }
            lists.push(options);
        }

        lists
    }

    /// Returns the option of a leaf that has the readings of these parts, and adds it if it is new. From now on these
    /// parts stand for the option.
    fn intern_option(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        readings: &mut ReadingNumbers,
        leaf: usize,
        parts: [Part; 2],
    ) -> usize {
        let (option, _) = self.options[leaf].insert_full(readings.of_parts(tables, parts), parts);

        option
    }

    /// Adds the images of all options, and their images in turn, so that a diagram can be compared with its image.
    /// Returns the image of each option, indexed by the position of the exchange, by leaf and by option.
    fn close_options_under_exchanges(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        readings: &mut ReadingNumbers,
    ) -> Result<Vec<OptionLists>, RoundStop> {
        let exchanges = tables.exchanges().to_vec();
        let leaf_count = self.options.len();
        let mut images = vec![vec![Vec::new(); leaf_count]; exchanges.len()];

        // Indexed by leaf: how many of its options have their images.
        let mut done_counts = vec![0; leaf_count];
        while let Some(leaf) = (0..leaf_count).find(|leaf| done_counts[*leaf] < self.options[*leaf].len()) {
            let parts = self.options[leaf][done_counts[leaf]];
            done_counts[leaf] += 1;

            for (&exchange, images) in exchanges.iter().zip(&mut images) {
                let image = parts.map(|part| tables.exchanged_part(part, exchange));
                images[leaf].push(self.intern_option(tables, readings, exchange.image_of_leaf(leaf), image));
            }
            tables.spend(exchanges.len() as u64)?;
        }

        Ok(images)
    }

    /// Asks the model for the diagrams of these centres and of all their images, with all options so far. It compares
    /// each with its image under each exchange. If they all agree, the property has the same result for each
    /// combination of these options and for its images.
    ///
    /// Returns what prevents the use of diagrams, if something does.
    fn draw_orbit(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        readings: &mut ReadingNumbers,
        first_key: StepReadings,
        first_centres: [Centre; 2],
    ) -> Result<Option<Hindrance>, RoundStop> {
        let option_images = self.close_options_under_exchanges(tables, readings)?;
        let options: Vec<Vec<_>> = self.options.iter().map(|own| own.values().copied().collect()).collect();
        let option_count: usize = options.iter().map(Vec::len).sum();
        let drawing_work = tables.star().call_work() * option_count as u64 / OPTIONS_PER_CALL;

        let mut orbit: ByReadings<Centre> = ByReadings::from_iter([(first_key, first_centres)]);
        let mut at = 0;
        while let Some((&key, &centres)) = orbit.get_index(at) {
            let Some(diagrams) = tables.star().diagrams(readings.property_ix(), centres, &options) else {
                return Ok(Some(Hindrance::Declined));
            };
            let edge_count: usize = diagrams.iter().map(Diagram::edge_count).sum();
            let replaced = self.known.insert(key, diagrams.into());
            if replaced.is_none() {
                tables.hold(128 + 8 * options.len() + 16 * edge_count);
            }

            for (exchange, images) in tables.exchanges().to_vec().into_iter().zip(&option_images) {
                let image = centres.map(|centre| tables.exchanged_centre(centre, exchange));
                let image_key = readings.of_centres(tables, image);
                let (image_at, _) = orbit.insert_full(image_key, image);

                // An exchange is its own inverse, so a later image is compared when its turn comes.
                if image_at <= at && !self.are_images(key, image_key, exchange, images) {
                    return Ok(Some(Hindrance::Asymmetry(tables.exchanged_nodes(exchange))));
                }
            }

            tables.spend(drawing_work + (edge_count * option_images.len()) as u64)?;
            at += 1;
        }

        Ok(None)
    }

    /// Whether the diagrams of `image_key` give the image of each combination the result that the diagrams of `key`
    /// give the combination itself. `images` has the image of each option under the exchange.
    fn are_images(&self, key: StepReadings, image_key: StepReadings, exchange: Exchange, images: &OptionLists) -> bool {
        let mut pairs = self.known[&key].iter().zip(&*self.known[&image_key]);

        pairs.all(|(diagram, image)| diagram.is_renamed_to(image, exchange.first_leaf(), images))
    }
}

/// The result of [`PropertyDiagrams::sorter`] after a hindrance. Usually it is `None`: each combination is evaluated,
/// and the verifier of symmetry gets it. That is too slow for a large product, so there the asymmetry of a diagram
/// ends the round, and the next one has diagrams without that exchange.
fn do_without_diagrams<'s>(hindrance: Hindrance, product: &Product) -> Result<Option<Sorter<'s>>, RoundStop> {
    match hindrance {
        Hindrance::Asymmetry(pair) if product.combination_count(|_| false) > ASYMMETRIC_COMBINATIONS_MAX => {
            Err(RoundStop::Asymmetry(pair))
        }
        Hindrance::Asymmetry(_) | Hindrance::Declined => Ok(None),
    }
}

/// The ends of a step on which the conditions of a property are evaluated. Each entry needs its own diagrams.
fn evaluated_ends(shows_in: ShowsIn) -> &'static [StepEnds] {
    match shows_in {
        ShowsIn::State | ShowsIn::Deadlock => &[[0, 0]],
        // A goal and its trigger are conditions on states. Whether a step ends the trigger depends on both ends.
        ShowsIn::Graph => &[[0, 0], [1, 1]],
        // A condition on steps is also called for each end alone.
        ShowsIn::Step => &[[0, 1], [0, 0], [1, 1]],
    }
}

/// Whether one diagram saves more calls than it costs. It saves the calls for the product, and those that the verifier
/// of symmetry would make for the images of the product at a centre with the same readings.
fn is_worth_a_diagram(tables: &mut StarTables<'_, '_>, readings: &mut ReadingNumbers, product: &Product) -> bool {
    // The first count is an upper bound of the second, and needs no images.
    product.combination_count(|_| true) > COMBINATIONS_MIN
        && product
            .combination_count(|leaf| keeps_readings(tables, readings, product.centres, Exchange::Leaves(leaf as u8)))
            > COMBINATIONS_MIN
}

/// Whether the round uses an exchange, and the property reads the same of both centres as of their images.
fn keeps_readings(
    tables: &mut StarTables<'_, '_>,
    readings: &mut ReadingNumbers,
    centres: [Centre; 2],
    exchange: Exchange,
) -> bool {
    if !tables.exchanges().contains(&exchange) {
        return false;
    }

    for centre in centres {
        let image = tables.exchanged_centre(centre, exchange);
        if readings.of_centre(tables, image) != readings.of_centre(tables, centre) {
            return false;
        }
    }

    true
}
