//! Does some combination of a decoupled state have a finding, or another wanted evaluation of one property?
//!
//! A decoupled state has a *centre* (the servers), and for each *leaf* (a client) a set of *members*: its possible
//! states, each with a cost in faults. A *combination* has one member of each set, within the budgets. Members of a
//! leaf with the same *reading*, the value that the property reads, are the same to the property. So only the cheapest
//! of them are *alternatives*, and the property is evaluated on the *product* of these. For "at most one client holds
//! the lock", with one loss left:
//!
//! ```text
//!          members                                     alternatives
//! A        granted, holding, releasing                 does not hold, holds
//! B        idle, asking, holding (1 loss)              does not hold, holds (1 loss)
//! ```
//!
//! That makes four evaluations for nine combinations, and the last one is a finding. Without a loss left, there would
//! be two. No result is missed, because each combination has one in the product with the same readings and no higher
//! cost.
//!
//! A step is treated like a state: an alternative has the readings before and after it. Where a product is large,
//! [diagrams](super::diagrams) may divide it into *sorts* with equal results, and one example of each is evaluated.

mod evaluation;

use std::ops::ControlFlow::{self, Break, Continue};
use std::rc::Rc;

use indexmap::IndexSet;
use quorate_system::system::{Budgets, Centre, PropertySet, Word};
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

pub(super) use self::evaluation::Evaluation;
use super::combinations::{Alternative, Alternatives, Product};
use super::diagrams::PropertyDiagrams;
use super::readings::{ReadingIx, ReadingNumbers, StepReadings};
use super::sets::SetIx;
use super::sorts::{SortExample, Sorter};
use super::space::{Branch, LeafStep, Region, StarSpace, StarState};
use super::tables::{RoundStop, StarTables};

/// Which steps of a set's members the alternatives are chosen from.
#[derive(PartialEq, Eq, Hash)]
enum SetMotion {
    /// Each member stays as it is.
    Staying,
    /// The moves at this centre that change nothing but the leaf, and that change its reading.
    Local(Centre),
    /// What a branch out of this centre does to the members.
    Branch(Centre, Rc<Branch>),
}

/// How it is verified that a combination has the same evaluation with its interchangeable leaves swapped.
#[derive(Clone, Copy, PartialEq)]
enum SymmetryCheck {
    /// The verifier of symmetry gets the combination, and evaluates its images.
    ByVerifier,
    /// The combination is an example of a diagram, and that was compared with its images.
    ByDiagram,
}

/// One alternative for each leaf, or for the first leaves while it is being built.
struct Combination {
    /// The readings of the centre, and then those of each leaf. They decide the evaluation.
    readings: Vec<StepReadings>,
    /// Indexed by leaf.
    leaf_steps: Vec<LeafStep>,
}

impl Combination {
    /// The combination without a leaf.
    fn of_centre(readings: StepReadings) -> Self {
        Self { readings: vec![readings], leaf_steps: Vec::new() }
    }

    fn push(&mut self, alternative: &Alternative) {
        self.readings.push(alternative.readings);
        self.leaf_steps.push(alternative.leaf_step);
    }

    fn pop(&mut self) {
        self.readings.pop();
        self.leaf_steps.pop();
    }

    /// Whether some reading changes. Otherwise the property sees a state, and no step.
    fn is_step(&self) -> bool {
        self.readings.iter().any(|[before, after]| before != after)
    }
}

/// A combination with a wanted evaluation.
pub(super) struct WantedCombination {
    /// Indexed by leaf. In a state, each of them stays.
    pub(super) leaf_steps: Vec<LeafStep>,
    pub(super) evaluation: Evaluation,
}

/// Gets each complete combination with its evaluation, and may end the enumeration with a result.
type CombinationVisitor<'v, T> = dyn FnMut(&Combination, Evaluation) -> ControlFlow<T> + 'v;

/// All that a property can notice of a list of alternatives: the readings and the cost of each.
type AlternativesKey = Box<[(StepReadings, Budgets)]>;

/// All that a property can notice of a product: its budgets, the two readings of its centre, and the number of each
/// leaf's alternatives.
type ProductKey = (Budgets, Box<[u32]>);

/// Evaluations by the readings of their combinations.
type EvaluationCache = FxHashMap<Box<[StepReadings]>, Evaluation>;

/// Evaluates one property on the states and steps of one round.
#[derive(Default)]
pub(super) struct PropertyEvaluator {
    readings: ReadingNumbers,
    diagrams: PropertyDiagrams,
    /// Indexed by [`Alternatives::number`].
    list_numbers: IndexSet<AlternativesKey, FxBuildHasher>,
    /// The results of [`alternatives`](Self::alternatives) so far.
    known_alternatives: FxHashMap<(SetIx, SetMotion), Alternatives>,
    /// Indexed by [`SymmetryCheck`]. They are separate, so that the verifier gets a combination that needs it even if
    /// that was the example of a diagram before.
    evaluations: [EvaluationCache; 2],
    /// The products in which [`find`](Self::find) has found nothing.
    searched: FxHashSet<ProductKey>,
}

impl PropertyEvaluator {
    pub(super) fn new(property_ix: usize) -> Self {
        Self { readings: ReadingNumbers::new(property_ix), ..Self::default() }
    }

    // ---- From sets to alternatives

    /// The product of a state: the centre and all leaves stay as they are.
    pub(super) fn product(&mut self, space: &mut StarSpace<'_, '_>, state: &StarState) -> Result<Product, RoundStop> {
        let mut leaves = Vec::with_capacity(state.sets.len());
        for (leaf, &set) in state.sets.iter().enumerate() {
            leaves.push(self.alternatives(space, leaf, set, SetMotion::Staying)?);
        }

        Ok(Product { centres: [state.centre; 2], left: state.left, leaves })
    }

    /// The alternatives among the local moves of a leaf: those that change neither the centre nor another leaf. A move
    /// that does not change the leaf's reading either is no step to the property, and is left out.
    pub(super) fn local_alternatives(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        state: &StarState,
        leaf: usize,
    ) -> Result<Alternatives, RoundStop> {
        self.alternatives(space, leaf, state.sets[leaf], SetMotion::Local(state.centre))
    }

    /// The alternatives among the steps that a leaf's members take in one branch of a state.
    pub(super) fn branch_alternatives(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        state: &StarState,
        branch: &Rc<Branch>,
        leaf: usize,
    ) -> Result<Alternatives, RoundStop> {
        self.alternatives(space, leaf, state.sets[leaf], SetMotion::Branch(state.centre, Rc::clone(branch)))
    }

    /// The alternatives of a set in one motion, computed once. A set belongs to one leaf, so the key needs no leaf.
    fn alternatives(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        leaf: usize,
        set: SetIx,
        motion: SetMotion,
    ) -> Result<Alternatives, RoundStop> {
        let key = (set, motion);
        if let Some(known) = self.known_alternatives.get(&key) {
            return Ok(known.clone());
        }

        let (_, motion) = &key;
        let leaf_steps: Vec<LeafStep> = match motion {
            SetMotion::Staying => space.sets.members(set).iter().copied().map(LeafStep::staying).collect(),
            SetMotion::Local(centre) => space.local_leaf_steps(*centre, &space.sets.members(set))?,
            SetMotion::Branch(centre, branch) => space.branch_leaf_steps(*centre, branch, leaf, set)?,
        };

        let mut candidates = Vec::with_capacity(leaf_steps.len());
        for &leaf_step in &leaf_steps {
            let readings = self.readings.of_parts(&mut space.tables, [leaf_step.before.part, leaf_step.after.part]);
            candidates.push(Alternative { readings, leaf_step });
        }
        if matches!(motion, SetMotion::Local(_)) {
            candidates.retain(Alternative::changes_reading);
        }

        let alternatives = self.numbered(cheapest_of_each_reading(candidates));
        space.tables.hold(80 + size_of_val(&*alternatives.items));
        self.known_alternatives.insert(key, alternatives.clone());
        space.tables.spend(leaf_steps.len() as u64)?;

        Ok(alternatives)
    }

    /// Gives a list of alternatives the number that it shares with all lists of the same readings and costs.
    fn numbered(&mut self, items: Vec<Alternative>) -> Alternatives {
        let key = items.iter().map(|item| (item.readings, item.cost())).collect();
        let (number, _) = self.list_numbers.insert_full(key);

        Alternatives { number: number as u32, items: items.into() }
    }

    // ---- Questions about a product

    /// Returns the first combination of a product that has a wanted evaluation.
    ///
    /// A product without one is not searched again, nor is another with the same readings and costs. So a later call
    /// must not want an evaluation that an earlier one has rejected, unless [`forget_searches`](Self::forget_searches)
    /// comes between them.
    pub(super) fn find(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        product: &Product,
        is_wanted: &mut dyn FnMut(Evaluation) -> bool,
    ) -> Result<Option<WantedCombination>, RoundStop> {
        tables.spend(4 + product.leaves.len() as u64)?;

        let centre_readings = self.readings.of_centres(tables, product.centres);
        let list_numbers = product.leaves.iter().map(|alternatives| alternatives.number);
        let key: ProductKey = (product.left, centre_readings.into_iter().chain(list_numbers).collect());
        if self.searched.contains(&key) {
            return Ok(None);
        }

        let found = self.first_wanted(tables, product, is_wanted)?;
        if found.is_none() {
            tables.hold(48 + 4 * product.leaves.len());
            self.searched.insert(key);
        }

        Ok(found)
    }

    /// Lets [`find`](Self::find) search each product again, for another kind of evaluation.
    pub(super) fn forget_searches(&mut self) {
        self.searched.clear();
    }

    /// Returns the state without the members whose reading is in no combination with a wanted evaluation. Each wanted
    /// combination is still in it, and perhaps others too. Returns `None` if no combination is wanted.
    ///
    /// It calls [`find`](Self::find), and has the same condition on `is_wanted`.
    pub(super) fn narrow(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        state: &StarState,
        is_wanted: &dyn Fn(Evaluation) -> bool,
    ) -> Result<Option<StarState>, RoundStop> {
        let product = self.product(space, state)?;
        if self.find(&mut space.tables, &product, &mut |evaluation| is_wanted(evaluation))?.is_none() {
            return Ok(None);
        }

        let wanted = self.wanted_readings(&mut space.tables, &product, is_wanted)?;
        space.tables.spend(8 * state.sets.len() as u64)?;

        let mut narrowed = state.clone();
        for (leaf, set) in narrowed.sets.iter_mut().enumerate() {
            let mut kept = Vec::new();
            for &member in space.sets.members(*set).iter() {
                if wanted.contains(&(leaf, self.readings.of_part(&mut space.tables, member.part))) {
                    kept.push(member);
                }
            }
            *set = space.sets.intern(kept);
        }

        Ok(Some(narrowed))
    }

    /// Divides the combinations of a state that have a wanted evaluation by their readings. Each result has a subset of each
    /// set, and all its combinations have that evaluation, whatever they cost. Returns `None` if there are more than `count_max`.
    pub(super) fn regions(
        &mut self,
        space: &mut StarSpace<'_, '_>,
        state: &StarState,
        is_wanted: &dyn Fn(Evaluation) -> bool,
        count_max: usize,
    ) -> Result<Option<Vec<Region>>, RoundStop> {
        let product = self.product(space, state)?;
        let mut wanted = IndexSet::<Vec<StepReadings>, FxBuildHasher>::default();
        let visited = self.visit_all(&mut space.tables, &product, &mut |combination, evaluation| {
            wanted.extend(is_wanted(evaluation).then(|| combination.readings[1..].to_vec()));
            if wanted.len() > count_max { Break(()) } else { Continue(()) }
        })?;
        if visited.is_break() {
            return Ok(None);
        }

        let mut regions = Vec::with_capacity(wanted.len());
        for readings in wanted {
            let mut region = state.sets.clone();
            for (set, [reading, _]) in region.iter_mut().zip(readings) {
                let mut members = space.sets.members(*set).to_vec();
                space.tables.spend(members.len() as u64)?;
                members.retain(|member| self.readings.of_part(&mut space.tables, member.part) == reading);
                *set = space.sets.intern(members);
            }
            regions.push(region);
        }
        Ok(Some(regions))
    }

    /// Searches a product for a combination with a wanted evaluation. If diagrams know the result of each sort, their
    /// examples have all evaluations that occur. Otherwise each combination is evaluated.
    fn first_wanted(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        product: &Product,
        is_wanted: &mut dyn FnMut(Evaluation) -> bool,
    ) -> Result<Option<WantedCombination>, RoundStop> {
        if let Some(sorter) = self.diagrams.sorter(tables, &mut self.readings, product)? {
            let examples = sorter.examples(tables, |_, _| true)?;
            for example in &examples {
                let (combination, evaluation) = self.evaluate_example(tables, product, example)?;
                if is_wanted(evaluation) {
                    return Ok(Some(WantedCombination { leaf_steps: combination.leaf_steps, evaluation }));
                }
            }

            if are_all_known(&examples) {
                return Ok(None);
            }
        }

        let visited = self.visit_all(tables, product, &mut |combination, evaluation| {
            if is_wanted(evaluation) {
                Break(WantedCombination { leaf_steps: combination.leaf_steps.clone(), evaluation })
            } else {
                Continue(())
            }
        })?;
        Ok(visited.break_value())
    }

    /// Returns each leaf with each of its readings that is in some wanted combination of the product of a state.
    fn wanted_readings(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        product: &Product,
        is_wanted: &dyn Fn(Evaluation) -> bool,
    ) -> Result<FxHashSet<(usize, ReadingIx)>, RoundStop> {
        let mut wanted = FxHashSet::default();
        let mut collect = |combination: &Combination, evaluation: Evaluation| {
            if is_wanted(evaluation) {
                wanted.extend(combination.readings[1..].iter().map(|[before, _]| *before).enumerate());
            }
        };

        if let Some(sorter) = self.diagrams.sorter(tables, &mut self.readings, product)?
            && are_all_known(&sorter.examples(tables, |_, _| true)?)
        {
            self.visit_examples_of_each_reading(tables, product, &sorter, &mut collect)?;
        } else {
            _ = self.visit_all::<()>(tables, product, &mut |combination, evaluation| {
                collect(combination, evaluation);
                Continue(())
            })?;
        }

        Ok(wanted)
    }

    // ---- Enumerating combinations

    /// For each reading of each leaf, visits one example of each sort among the combinations that have this reading.
    /// So the visitor sees each reading together with each evaluation that it occurs with.
    fn visit_examples_of_each_reading(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        product: &Product,
        sorter: &Sorter<'_>,
        visit: &mut impl FnMut(&Combination, Evaluation),
    ) -> Result<(), RoundStop> {
        for (fixed_leaf, alternatives) in product.leaves.iter().enumerate() {
            for fixed in alternatives.items.iter() {
                let examples =
                    sorter.examples(tables, |leaf, item| leaf != fixed_leaf || item.readings == fixed.readings)?;

                for example in &examples {
                    let (combination, evaluation) = self.evaluate_example(tables, product, example)?;
                    visit(&combination, evaluation);
                }
            }
        }

        Ok(())
    }

    /// Visits each combination of a product that the budgets afford, until the visitor breaks.
    fn visit_all<T>(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        product: &Product,
        visit: &mut CombinationVisitor<'_, T>,
    ) -> Result<ControlFlow<T>, RoundStop> {
        let mut prefix = Combination::of_centre(self.readings.of_centres(tables, product.centres));

        self.visit_completions(tables, product, &mut prefix, product.left, visit)
    }

    /// Visits each combination that begins with `prefix`, and whose further leaves cost at most what is `left`. Unless
    /// the visitor breaks, the prefix is the same afterwards.
    fn visit_completions<T>(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        product: &Product,
        prefix: &mut Combination,
        left: Budgets,
        visit: &mut CombinationVisitor<'_, T>,
    ) -> Result<ControlFlow<T>, RoundStop> {
        let Some(alternatives) = product.leaves.get(prefix.leaf_steps.len()) else {
            tables.spend(2)?;
            let evaluation = self.evaluate(tables, product.centres, prefix, SymmetryCheck::ByVerifier)?;
            return Ok(visit(prefix, evaluation));
        };

        for alternative in alternatives.items.iter() {
            let Some(left) = left.minus(alternative.cost()) else { continue };

            prefix.push(alternative);
            if let Break(found) = self.visit_completions(tables, product, prefix, left, visit)? {
                return Ok(Break(found));
            }
            prefix.pop();
        }

        Ok(Continue(()))
    }

    // ---- One combination

    /// Evaluates the combination that stands for its sort, and compares the result with what the diagrams predict.
    ///
    /// # Errors
    /// [`RoundStop::WrongDiagram`] if they differ. The other combinations of a sort could then have any result.
    fn evaluate_example(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        product: &Product,
        example: &SortExample,
    ) -> Result<(Combination, Evaluation), RoundStop> {
        let centre_readings = self.readings.of_centres(tables, product.centres);
        let leaf_readings = example.alternatives.iter().map(|alternative| alternative.readings);
        let combination = Combination {
            readings: std::iter::once(centre_readings).chain(leaf_readings).collect(),
            leaf_steps: example.alternatives.iter().map(|alternative| alternative.leaf_step).collect(),
        };
        let evaluation = self.evaluate(tables, product.centres, &combination, SymmetryCheck::ByDiagram)?;

        let property_ix = self.readings.property_ix();
        let kind = tables.system().properties()[property_ix].kind;
        if let Some(predicted) = example.sort.results()
            && !evaluation.agrees_with(&predicted, property_ix, kind, combination.is_step())
        {
            return Err(RoundStop::WrongDiagram(property_ix));
        }

        Ok((combination, evaluation))
    }

    /// Evaluates the property on a complete combination. The conditions get only the readings, so they are called once
    /// for all combinations that share these.
    fn evaluate(
        &mut self,
        tables: &mut StarTables<'_, '_>,
        centres: [Centre; 2],
        combination: &Combination,
        check: SymmetryCheck,
    ) -> Result<Evaluation, RoundStop> {
        debug_assert_eq!(combination.readings.len(), 1 + combination.leaf_steps.len());
        if let Some(known) = self.evaluations[check as usize].get(&combination.readings[..]) {
            return Ok(*known);
        }

        let property_ix = self.readings.property_ix();
        let states = real_states(tables, centres, &combination.leaf_steps);
        let evaluation = Evaluation::of(tables.system(), property_ix, &states, combination.is_step());

        if check == SymmetryCheck::ByVerifier
            && let Some(verifier) = tables.verifier()
        {
            let own = PropertySet::EMPTY.with(property_ix);
            let [before, after] = &states;
            verifier.add(own, before);
            verifier.add(own, after);
            verifier.add_step(own, before, after);
        }

        tables.hold(64 + 8 * combination.leaf_steps.len());
        self.evaluations[check as usize].insert(combination.readings[..].into(), evaluation);
        let work = tables.star().call_work();
        tables.spend(work)?;

        Ok(evaluation)
    }
}

/// Sorts alternatives, and drops each whose readings are also there at a cost that is no higher in any budget. That
/// one gives the same evaluations, and fits into each combination that the dropped one fits into.
fn cheapest_of_each_reading(mut candidates: Vec<Alternative>) -> Vec<Alternative> {
    // A cost that is no higher in any budget is not sorted later, so one pass is enough.
    candidates.sort_by_key(|candidate| (candidate.readings, candidate.cost()));

    let mut cheapest: Vec<Alternative> = Vec::new();
    for candidate in candidates {
        let mut same_readings = cheapest.iter().rev().take_while(|kept| kept.readings == candidate.readings);
        if !same_readings.any(|kept| candidate.cost().affords(kept.cost())) {
            cheapest.push(candidate);
        }
    }

    cheapest
}

/// Whether the diagrams know the result of each sort. Only then does each example stand for its whole sort.
fn are_all_known(examples: &[SortExample]) -> bool {
    examples.iter().all(|example| example.sort.is_known())
}

/// The states of the real system before and after one step of each leaf. Their budgets are zero: no condition reads
/// them.
fn real_states(tables: &mut StarTables<'_, '_>, centres: [Centre; 2], leaf_steps: &[LeafStep]) -> [Box<[Word]>; 2] {
    let parts_before: Vec<_> = leaf_steps.iter().map(|leaf_step| leaf_step.before.part).collect();
    let parts_after: Vec<_> = leaf_steps.iter().map(|leaf_step| leaf_step.after.part).collect();

    let before = tables.star().join(centres[0], &parts_before, Budgets::ZERO);
    let after = tables.star().join(centres[1], &parts_after, Budgets::ZERO);
    [before, after]
}
