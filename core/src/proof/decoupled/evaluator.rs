//! What a property sees in the combinations of a decoupled state.
//!
//! Members of a leaf that have the same readings are the same to a property. So it is evaluated once for each
//! combination of readings that the budgets afford. Where those are many, a [diagram](super::diagrams) may spare most.

use std::ops::ControlFlow::{self, Break, Continue};
use std::rc::Rc;

use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::combinations::{Alternative, Alternatives, Product, Reading};
use super::diagrams::{Diagrams, Sort};
use super::readings::Readings;
use super::sets::{Member, SetIx};
use super::space::{Branch, LeafStep, Space, State};
use super::tables::{Stop, Tables};
use crate::system::{Budgets, Centre, PropertyKind, PropertySet, ShowsIn, Word};

/// What a property says of a state, or of a step.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Evaluation {
    /// The properties that have a finding here: this one, or the built-in one if a witness panics.
    pub(super) shows: PropertySet,
    /// Whether the goal does not hold, or work remains.
    pub(super) misses: bool,
    /// Whether the trigger holds.
    pub(super) asks: bool,
    /// Whether the step ends the trigger without reaching the goal.
    pub(super) lapses: bool,
}

impl Evaluation {
    /// Whether it follows from the [results](Sort::results) of diagrams. These know no result where a condition fails.
    fn agrees_with(self, results: &[bool], property_ix: usize, kind: PropertyKind, is_step: bool) -> bool {
        match kind.shows_in() {
            ShowsIn::State | ShowsIn::Step => self.shows.contains(property_ix) == results[0],
            ShowsIn::Deadlock => is_step || self.misses == results[0],
            ShowsIn::Graph => {
                let (before, after) = results.split_at(results.len() / 2);
                let waits = |results: &[bool]| !results.contains(&false);
                match is_step {
                    true => self.lapses == (waits(before) && after[0] && !waits(after)),
                    false => {
                        self.shows.is_empty() && self.misses == before[0] && (self.misses && self.asks) == waits(before)
                    }
                }
            }
        }
    }
}

/// The readings before and after a leaf step, and its cost.
type Price = ([Reading; 2], Budgets);

/// The steps of a set among which alternatives are chosen.
#[derive(PartialEq, Eq, Hash)]
enum Motion {
    None,
    Local(Centre),
    Branch(Centre, Rc<Branch>),
}

/// Whether the verifier of symmetry needs a combination, or a diagram has covered its images.
#[derive(Clone, Copy, PartialEq)]
enum Images {
    Pending,
    Compared,
}

/// By the readings of the centre and the leaves.
type Evaluations = FxHashMap<Box<[[Reading; 2]]>, Evaluation>;

/// The evaluator of one property.
#[derive(Default)]
pub(super) struct Evaluator {
    readings: Readings,
    diagrams: Diagrams,
    list_numbers: IndexSet<Box<[Price]>, FxBuildHasher>,
    known: FxHashMap<(SetIx, Motion), Alternatives>,
    /// By [`Images`].
    evaluations: [Evaluations; 2],
    /// The products in which nothing was found.
    searched: FxHashSet<(Budgets, Box<[u32]>)>,
}

impl Evaluator {
    pub(super) fn new(property_ix: usize) -> Self {
        Self { readings: Readings::new(property_ix), ..Self::default() }
    }

    /// The alternatives among these steps. With `only_changes`, those that change no reading are left out.
    fn alternatives(
        &mut self,
        tables: &mut Tables<'_, '_>,
        leaf_steps: &[LeafStep],
        only_changes: bool,
    ) -> Alternatives {
        let read =
            |it: &LeafStep| ([it.before.part, it.after.part].map(|part| self.readings.of_part(tables, part)), *it);
        let mut all: Vec<_> =
            leaf_steps.iter().map(read).filter(|([one, other], _)| !only_changes || one != other).collect();
        all.sort_by_key(|(readings, leaf_step)| (*readings, leaf_step.after.cost));
        let mut items: Vec<Alternative> = Vec::new();
        for (readings, leaf_step) in all {
            let mut same = items.iter().rev().take_while(|(others, _)| *others == readings);
            if !same.any(|(_, other)| leaf_step.after.cost.affords(other.after.cost)) {
                items.push((readings, leaf_step));
            }
        }
        let key = items.iter().map(|(readings, leaf_step)| (*readings, leaf_step.after.cost)).collect();
        Alternatives { number: self.list_numbers.insert_full(key).0 as u32, items: items.into() }
    }

    fn known_alternatives(
        &mut self,
        space: &mut Space<'_, '_>,
        key: (SetIx, Motion),
        leaf_steps: impl FnOnce(&mut Space<'_, '_>) -> Result<Vec<LeafStep>, Stop>,
    ) -> Result<Alternatives, Stop> {
        if let Some(alternatives) = self.known.get(&key) {
            return Ok(alternatives.clone());
        }
        let leaf_steps = leaf_steps(space)?;
        let alternatives = self.alternatives(&mut space.tables, &leaf_steps, matches!(key.1, Motion::Local(_)));
        space.tables.hold(80 + size_of_val(&*alternatives.items));
        self.known.insert(key, alternatives.clone());
        space.tables.spend(leaf_steps.len() as u64).map(|()| alternatives)
    }

    /// The product in which every leaf stays.
    pub(super) fn product(&mut self, space: &mut Space<'_, '_>, state: &State) -> Result<Product, Stop> {
        let alternatives = |&set: &SetIx| {
            let staying =
                |space: &mut Space<'_, '_>| Ok(space.sets.get(set).iter().copied().map(LeafStep::staying).collect());
            self.known_alternatives(space, (set, Motion::None), staying)
        };
        let leaves = state.sets.iter().map(alternatives).collect::<Result<_, _>>()?;
        Ok(Product { centres: [state.centre; 2], left: state.left, leaves })
    }

    /// The local moves of a set that change a reading.
    pub(super) fn local_alternatives(
        &mut self,
        space: &mut Space<'_, '_>,
        centre: Centre,
        set: SetIx,
    ) -> Result<Alternatives, Stop> {
        self.known_alternatives(space, (set, Motion::Local(centre)), |space| {
            space.local_leaf_steps(centre, &space.sets.get(set))
        })
    }

    pub(super) fn branch_alternatives(
        &mut self,
        space: &mut Space<'_, '_>,
        centre: Centre,
        branch: &Rc<Branch>,
        leaf: usize,
        set: SetIx,
    ) -> Result<Alternatives, Stop> {
        let key = (set, Motion::Branch(centre, Rc::clone(branch)));
        self.known_alternatives(space, key, |space| space.leaf_steps(centre, branch, leaf, set))
    }

    /// The first combination with a wanted evaluation. A product without one is not searched again, so later calls must want
    /// no more, until [`forget`](Self::forget).
    pub(super) fn find(
        &mut self,
        tables: &mut Tables<'_, '_>,
        product: &Product,
        is_wanted: &mut dyn FnMut(Evaluation) -> bool,
    ) -> Result<Option<(Vec<LeafStep>, Evaluation)>, Stop> {
        tables.spend(4 + product.leaves.len() as u64)?;
        let centres = product.centres.map(|centre| self.readings.of_centre(tables, centre));
        let key = (
            product.left,
            centres.into_iter().chain(product.leaves.iter().map(|alternatives| alternatives.number)).collect(),
        );
        if self.searched.contains(&key) {
            return Ok(None);
        }
        let found = self.first(tables, product, is_wanted)?;
        if found.is_none() {
            tables.hold(48 + 4 * product.leaves.len());
            self.searched.insert(key);
        }
        Ok(found)
    }

    pub(super) fn forget(&mut self) {
        self.searched.clear();
    }

    /// The state with only the members that are in a combination with a wanted evaluation. `None` if there is none.
    pub(super) fn narrow(
        &mut self,
        space: &mut Space<'_, '_>,
        state: &State,
        is_wanted: &dyn Fn(Evaluation) -> bool,
    ) -> Result<Option<State>, Stop> {
        let product = self.product(space, state)?;
        if self.find(&mut space.tables, &product, &mut |evaluation| is_wanted(evaluation))?.is_none() {
            return Ok(None);
        }
        let kept = self.wanted_readings(&mut space.tables, &product, is_wanted)?;
        space.tables.spend(8 * state.sets.len() as u64)?;
        let mut narrow = state.clone();
        for (leaf, set) in narrow.sets.iter_mut().enumerate() {
            let is_kept =
                |member: &Member| kept.contains(&(leaf, self.readings.of_part(&mut space.tables, member.part)));
            *set = space.sets.number(space.sets.get(*set).iter().copied().filter(is_kept).collect());
        }
        Ok(Some(narrow))
    }

    fn first(
        &mut self,
        tables: &mut Tables<'_, '_>,
        product: &Product,
        is_wanted: &mut dyn FnMut(Evaluation) -> bool,
    ) -> Result<Option<(Vec<LeafStep>, Evaluation)>, Stop> {
        let mut stop = |_: &[[Reading; 2]], leaf_steps: &[LeafStep], evaluation| match is_wanted(evaluation) {
            true => Break((leaf_steps.to_vec(), evaluation)),
            false => Continue(()),
        };
        if let Some(sorter) = self.diagrams.sorter(tables, &mut self.readings, product)? {
            let examples = sorter.examples(tables, |_, _| true)?;
            for example in &examples {
                if let Break(found) = self.visit_example(tables, product, example, &mut stop)? {
                    return Ok(Some(found));
                }
            }
            if examples.iter().all(|(sort, _)| sort.is_known()) {
                return Ok(None);
            }
        }
        Ok(self.visit_all(tables, product, &mut stop)?.break_value())
    }

    /// The leaves with those of their readings that are in a combination with a wanted evaluation.
    fn wanted_readings(
        &mut self,
        tables: &mut Tables<'_, '_>,
        product: &Product,
        is_wanted: &dyn Fn(Evaluation) -> bool,
    ) -> Result<FxHashSet<(usize, Reading)>, Stop> {
        let mut kept = FxHashSet::default();
        let mut keep = |readings: &[[Reading; 2]], _: &[LeafStep], evaluation| -> ControlFlow<()> {
            kept.extend(readings[1..].iter().map(|it| it[0]).enumerate().filter(|_| is_wanted(evaluation)));
            Continue(())
        };
        match self.diagrams.sorter(tables, &mut self.readings, product)? {
            Some(sorter) if sorter.examples(tables, |_, _| true)?.iter().all(|(sort, _)| sort.is_known()) => {
                for (leaf, alternatives) in product.leaves.iter().enumerate() {
                    for (read, _) in alternatives.items.iter() {
                        for example in sorter.examples(tables, |other, item| other != leaf || item.0 == *read)? {
                            _ = self.visit_example(tables, product, &example, &mut keep)?;
                        }
                    }
                }
            }
            Some(_) | None => _ = self.visit_all(tables, product, &mut keep)?,
        }
        Ok(kept)
    }

    /// Visits a combination that stands for its sort in a diagram.
    fn visit_example<T>(
        &mut self,
        tables: &mut Tables<'_, '_>,
        product: &Product,
        (sort, items): &(Sort, Vec<Alternative>),
        visit: &mut Visit<'_, T>,
    ) -> Result<ControlFlow<T>, Stop> {
        let (mut readings, leaf_steps): (Vec<_>, Vec<_>) = items.iter().copied().unzip();
        readings.insert(0, product.centres.map(|centre| self.readings.of_centre(tables, centre)));
        let evaluation = self.evaluation(tables, &readings, product.centres, &leaf_steps, Images::Compared)?;
        let property_ix = self.readings.property_ix();
        let kind = tables.system().properties()[property_ix].kind;
        let is_step = readings.iter().any(|[one, other]| one != other);
        if sort.results().is_some_and(|results| !evaluation.agrees_with(&results, property_ix, kind, is_step)) {
            return Err(Stop::WrongDiagram(property_ix));
        }
        Ok(visit(&readings, &leaf_steps, evaluation))
    }

    fn visit_all<T>(
        &mut self,
        tables: &mut Tables<'_, '_>,
        product: &Product,
        visit: &mut Visit<'_, T>,
    ) -> Result<ControlFlow<T>, Stop> {
        let centres = product.centres.map(|centre| self.readings.of_centre(tables, centre));
        self.each(tables, product, product.left, (&mut vec![centres], &mut Vec::new()), visit)
    }

    /// Visits the combinations that begin with the chosen readings and leaf steps.
    fn each<T>(
        &mut self,
        tables: &mut Tables<'_, '_>,
        product: &Product,
        left: Budgets,
        (readings, leaf_steps): (&mut Vec<[Reading; 2]>, &mut Vec<LeafStep>),
        visit: &mut Visit<'_, T>,
    ) -> Result<ControlFlow<T>, Stop> {
        let Some(alternatives) = product.leaves.get(leaf_steps.len()) else {
            tables.spend(2)?;
            let evaluation = self.evaluation(tables, readings, product.centres, leaf_steps, Images::Pending)?;
            return Ok(visit(readings, leaf_steps, evaluation));
        };
        for (read, leaf_step) in alternatives.items.iter() {
            let Some(left) = left.minus(leaf_step.after.cost) else { continue };
            readings.push(*read);
            leaf_steps.push(*leaf_step);
            if let Break(found) = self.each(tables, product, left, (readings, leaf_steps), visit)? {
                return Ok(Break(found));
            }
            readings.pop();
            leaf_steps.pop();
        }
        Ok(Continue(()))
    }

    fn evaluation(
        &mut self,
        tables: &mut Tables<'_, '_>,
        readings: &[[Reading; 2]],
        centres: [Centre; 2],
        leaf_steps: &[LeafStep],
        images: Images,
    ) -> Result<Evaluation, Stop> {
        if let Some(evaluation) = self.evaluations[images as usize].get(readings) {
            return Ok(*evaluation);
        }
        let property_ix = self.readings.property_ix();
        let parts: Vec<_> = leaf_steps.iter().map(|it| [it.before.part, it.after.part]).collect();
        let ends = [0, 1].map(|end| {
            tables.star().join(centres[end], &parts.iter().map(|it| it[end]).collect::<Vec<_>>(), Budgets::ZERO)
        });
        let evaluation = evaluate(tables, property_ix, &ends, readings.iter().any(|[one, other]| one != other));
        if let Some(verifier) = tables.verifier().filter(|_| images == Images::Pending) {
            let own = PropertySet::EMPTY.with(property_ix);
            ends.iter().for_each(|state| verifier.add(own, state));
            verifier.add_step(own, &ends[0], &ends[1]);
        }
        tables.hold(64 + 8 * parts.len());
        self.evaluations[images as usize].insert(readings.into(), evaluation);
        let work = tables.star().call_work();
        tables.spend(work).map(|()| evaluation)
    }
}

/// It gets the readings of the centre and the leaves, the leaf steps, and their evaluation.
type Visit<'v, T> = dyn FnMut(&[[Reading; 2]], &[LeafStep], Evaluation) -> ControlFlow<T> + 'v;

fn evaluate(
    tables: &Tables<'_, '_>,
    property_ix: usize,
    [before, after]: &[Box<[Word]>; 2],
    is_step: bool,
) -> Evaluation {
    let (system, own) = (tables.system(), PropertySet::EMPTY.with(property_ix));
    let kind = system.properties()[property_ix].kind;
    let of_goal = |state: &[Word]| {
        let misses = !system.findings(state, own).is_empty();
        let asks = match kind {
            PropertyKind::LeadsTo => !system.asks(state, own).is_empty(),
            PropertyKind::AlwaysPossible => !system.is_exempt(state, property_ix),
            _ => misses,
        };
        let panics = kind != PropertyKind::NoDeadlock && system.panics(state, property_ix);
        Evaluation { shows: own.filter(|_| panics), misses, asks, lapses: false }
    };
    let showing = |shows| Evaluation { shows, ..Evaluation::default() };
    match kind.shows_in() {
        ShowsIn::State if kind.is_witness() => {
            showing(system.findings(before, own.with(system.properties().len() - 1)))
        }
        ShowsIn::State => showing(system.findings(before, own)),
        ShowsIn::Step => showing(system.step_findings(before, after, own)),
        ShowsIn::Deadlock | ShowsIn::Graph if is_step => {
            let [from, to] = [of_goal(before), of_goal(after)];
            Evaluation { lapses: from.misses && from.asks && to.misses && !to.asks, ..Evaluation::default() }
        }
        ShowsIn::Deadlock | ShowsIn::Graph => of_goal(before),
    }
}
