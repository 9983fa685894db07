//! The transition system of a design: numbered states, and the steps between them.
//!
//! A search for invariants needs each state once, so nothing is kept for a second time. Liveness visits the states again
//! and again. With such a property the steps and the valuations are stored, and the states can be dropped all the same.
//!
//! Under symmetry [`successors`](TransitionSystem::successors) still gives the model's own steps, so every path is a run of
//! the model. Only the [expansion](super::expansion) of the full search leads straight to representatives.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

use quorate_system::hash_maps::{self, Repeats, forget_new_maps, watch};
use quorate_system::running::Handler;
use quorate_system::store::Interner;
use quorate_system::store::table::Table;
use quorate_system::system::{
    ActionClasses, Confirmation, FairInstance, FairInstances, Label, Level, Merging, Observation, PathConfirmation,
    PropertyCard, PropertyConditions, PropertyKind, PropertySet, ResourceUsage, RestoreError, SavedTables,
    SearchInternals, ShowsIn, StepFairness, StepKind, StepLabels, Successors, TransitionSystem, Unsound, Vacuity, Word,
    WorkMeter,
};

use super::actions::{Action, USUAL_ACTIONS};
use super::code::Code;
use super::declaration::{DeclaredFairness, Fair};
use super::derived::Derived;
use super::flaws::{require_consistent_fairness, require_one_result, two_results};
use super::graph::{CANDIDATES_MIN, Graph, HEAP_CANDIDATES_MIN};
use super::machine::{Machine, Outcome, Unchanged};
use super::properties::{Properties, Valuation};
use super::report_cache::ReportCache;
use super::symmetry::SymmetryTest;
use crate::foreign::stage::Stage;
use crate::foreign::states::{Keep, saved};

/// The steps of one state in so many are repeated, for code that reads a clock or a global variable.
const STATES_PER_REPEAT: Word = 64;
/// The work of a step, in steps of a cluster, which mostly look up a result.
const STEP_WORK: u64 = 16;
/// The same for a state that owns heap memory, which each step copies.
const HEAP_STEP_WORK: u64 = 96;
/// The steps of walks count so many times. They are sorted and numbered state by state, which takes longer. And only the
/// full search can prove anything here, so walks should slow it little.
const WALK_WORK_FACTOR: u64 = 8;

/// A step out of a state.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Step<T> {
    /// The number of the next state. `None` if that is outside the boundary.
    pub(super) to: Option<Word>,
    pub(super) about: T,
}

/// What liveness needs of each state, once it is computed.
#[derive(Default)]
struct StoredGraph {
    /// By state. Each step has the number of its class.
    steps: Table<Box<[Step<u32>]>>,
    step_count: AtomicUsize,
    /// By state, and then by watched member.
    valuations: Table<Valuation>,
    /// The bits of a [`PropertySet`]: the properties that some state asks for while it misses their goal.
    ever_pending: AtomicU64,
}

pub(super) struct DesignSystem {
    pub(super) states: Graph,
    pub(super) properties: Properties,
    /// If states count as one with their representatives.
    pub(super) symmetry: Option<SymmetryTest>,
    /// If it decides a liveness property.
    graph: Option<StoredGraph>,
    /// The fairness of the actions so far.
    classes: Interner<Fair>,
    class_count: AtomicUsize,
    /// How many members have runs that watch them.
    watched_count: usize,
    has_step_properties: bool,
    pub(super) expansion_count: AtomicU64,
    /// The steps among which walks have chosen.
    walked_step_count: AtomicU64,
    is_restored_exactly: AtomicBool,
    pub(super) repeats: Repeats,
    /// Whether some step is known to have created a hash map.
    pub(super) has_steps_with_maps: AtomicBool,
    pub(super) reports: ReportCache,
}

impl DesignSystem {
    pub(super) fn new(machine: Machine, properties: Properties, uses_symmetry: bool, repeats: Repeats) -> Self {
        let decides_liveness = !uses_symmetry && !properties.that_show_in(ShowsIn::Graph).is_empty();
        let candidates_min = if machine.code.has_heap_states() { HEAP_CANDIDATES_MIN } else { CANDIDATES_MIN };
        Self {
            states: Graph::new(machine, candidates_min),
            symmetry: uses_symmetry.then(SymmetryTest::default),
            graph: decides_liveness.then(StoredGraph::default),
            classes: Interner::default(),
            class_count: AtomicUsize::new(0),
            watched_count: if decides_liveness { properties.watched_count() } else { 1 },
            has_step_properties: !properties.that_show_in(ShowsIn::Step).is_empty(),
            properties,
            expansion_count: AtomicU64::new(0),
            walked_step_count: AtomicU64::new(0),
            is_restored_exactly: AtomicBool::new(true),
            repeats,
            has_steps_with_maps: AtomicBool::new(false),
            reports: ReportCache::default(),
        }
    }

    pub(super) fn machine(&self) -> &Machine {
        &self.states.machine
    }

    pub(super) fn code(&self) -> &dyn Code {
        &*self.machine().code
    }

    /// The steps that change a state, each with what `note` makes of its action. Those that are cut come first,
    /// and those to a stage outside the boundary last.
    ///
    /// They are sorted by their results, because a model may list its actions in another order each time. Steps with one
    /// result are sorted by their notes. So an index means the same step for notes that begin alike.
    pub(super) fn steps<T: Ord>(
        &self,
        from: Word,
        keep: Keep,
        note: impl Fn(Option<&dyn Action>) -> T,
    ) -> Vec<Step<T>> {
        let stage = self.states.get(from);
        let mut steps = Vec::new();
        let mut notes = Vec::new();
        let mut successors = Vec::new();
        for Outcome { action_ix, about, next } in self.tested_outcomes(from, &stage, Unchanged::Dropped, note) {
            if let Some(next) = next {
                notes.push(((next.is_outside(), next.long_hash()), about));
                successors.push((Derived::Step(action_ix).encode(), next));
            } else {
                steps.push(((false, 0), Step { to: None, about }));
            }
        }

        let numbers = self.states.number_all(from, successors, keep).numbers;
        steps.extend(notes.into_iter().zip(numbers).map(|((order, about), to)| (order, Step { to: Some(to), about })));

        steps.sort_unstable();
        steps.into_iter().map(|(_, step)| step).collect()
    }

    /// The outcomes of the stage with this number. They are computed again if they have created a hash map, and else now and
    /// then. It raises a refusal if that gives other outcomes.
    pub(super) fn tested_outcomes<T>(
        &self,
        number: Word,
        stage: &Stage,
        unchanged: Unchanged,
        note: impl Fn(Option<&dyn Action>) -> T,
    ) -> Vec<Outcome<T>> {
        let mut outcomes = Vec::with_capacity(USUAL_ACTIONS);
        let ((), has_maps) = watch(|| self.machine().for_each_outcome(stage, unchanged, note, |it| outcomes.push(it)));
        let repeat_count =
            if has_maps { self.repeats.count_call(hash_maps::Code::Step) } else { is_repeated(number).into() };

        if repeat_count > 0 {
            let first = outcomes.iter().filter_map(|outcome| Some(outcome.next.as_ref()?.long_hash())).collect();
            require_one_result(self.machine(), stage, unchanged, &first, repeat_count)
                .unwrap_or_else(|refusal| refusal.raise());
            forget_new_maps();
        }
        outcomes
    }

    /// The result of `conditions` about a stage. It raises a refusal if that depends on the order of a hash map.
    #[inline]
    pub(super) fn one_result<T: PartialEq>(&self, stage: &Stage, conditions: impl Fn() -> T) -> T {
        let (result, has_maps) = watch(&conditions);
        if has_maps && (0..self.repeats.count_call(hash_maps::Code::Condition)).any(|_| conditions() != result) {
            two_results("the condition of a property", stage, "").raise();
        }
        result
    }

    /// The fairness of an action. A run cannot get around the failure of `actions`.
    pub(super) fn fairness_of(&self, action: Option<&dyn Action>) -> Fair {
        action.map_or(Fair::PROGRESS, |action| self.machine().fairness.of(action))
    }

    /// The steps of a state, each with the number of its class.
    fn classified_steps(&self, from: Word, keep: Keep) -> Cow<'_, [Step<u32>]> {
        let compute = || {
            let steps = self.steps(from, keep, |action| self.fairness_of(action)).into_iter();
            Vec::from_iter(steps.map(|Step { to, about }| Step { to, about: self.number_of_class(about) }))
        };
        let Some(graph) = &self.graph else { return Cow::Owned(compute()) };

        Cow::Borrowed(graph.steps.get_or_set(from as usize, || {
            let steps = compute();
            graph.step_count.fetch_add(steps.len(), Ordering::Relaxed);
            steps.into()
        }))
    }

    /// The fairness of each action so far.
    pub(super) fn known_classes(&self) -> impl Iterator<Item = &Fair> {
        (0..self.class_count.load(Ordering::Relaxed) as u32).map(|number| self.classes.get(number))
    }

    fn number_of_class(&self, class: Fair) -> u32 {
        let (number, is_new) = self.classes.intern_anew(class);
        if is_new {
            self.class_count.fetch_add(1, Ordering::Relaxed);
        }
        number
    }

    /// Replaces `out` by the steps of a state, which is then no longer kept.
    fn expand(&self, from: Word, keep: Keep, out: &mut Successors) {
        self.expansion_count.fetch_add(1, Ordering::Relaxed);
        out.clear();
        if self.graph.is_some() {
            self.classified_steps(from, keep).iter().for_each(|step| add_step(out, step.to));
        } else {
            self.steps(from, keep, |_| ()).iter().for_each(|step| add_step(out, step.to));
        }

        // A step property is about to read it.
        if self.has_step_properties {
            self.states.release_soon(&[from]);
        } else {
            self.states.release(&[from]);
        }
    }

    /// What at least the `open` properties say about a state.
    fn valuation(&self, state: &[Word], open: PropertySet) -> Valuation {
        let watched = state[1] as usize;
        let evaluate = |wanted| {
            let stage = self.states.get(state[0]);
            let _running = self.machine().enter(Handler::Condition);
            self.one_result(&stage, || self.properties.evaluate(self.code(), &stage, watched, wanted))
        };

        let Some(graph) = &self.graph else {
            // The built-in property is violated if any condition panics.
            return evaluate(if open.contains(self.properties.built_in_ix()) { PropertySet::ALL } else { open });
        };
        *graph.valuations.get_or_set(state[0] as usize * self.watched_count + watched, || {
            let valuation = evaluate(PropertySet::ALL);
            for property_ix in valuation.findings.intersection(valuation.asks).iter() {
                graph.ever_pending.fetch_or(1 << property_ix, Ordering::Relaxed);
            }
            valuation
        })
    }

    fn store_valuations(&self, number: Word) {
        for watched in 0..self.watched_count as Word {
            self.valuation(&[number, watched], PropertySet::ALL);
        }
    }

    /// The representative of a stage that a search has reached. After a flaw of the symmetry it is the stage itself.
    pub(super) fn tested_representative(&self, stage: &Arc<Stage>) -> Arc<Stage> {
        let test = self.symmetry.as_ref().expect("only a system with symmetry has representatives");
        test.representative(self.machine(), &self.properties, stage)
    }
}

/// Whether the steps of the state with this number are repeated in any case.
pub(super) fn is_repeated(number: Word) -> bool {
    number % STATES_PER_REPEAT == STATES_PER_REPEAT - 1
}

fn add_step(out: &mut Successors, to: Option<Word>) {
    match to {
        Some(to) => out.push(0, to, StepKind::Choose, true),
        None => out.rule_out(StepKind::Choose),
    }
}

impl TransitionSystem for DesignSystem {
    fn word_count(&self) -> usize {
        2
    }

    /// The runs that watch member 0 come first, so a system with fewer properties has the first of these states.
    fn initial(&self) -> Vec<Box<[Word]>> {
        let numbered = self.states.initial();
        let starts = |watched: Word| numbered.iter().map(move |initial| Box::from([*initial, watched]));
        (0..self.watched_count as Word).flat_map(starts).collect()
    }

    fn successors(&self, state: &[Word], out: &mut Successors) {
        // Under symmetry no search expands these states.
        let keep = if self.is_quotient() { Keep::Cached } else { Keep::UntilExpanded };
        self.expand(state[0], keep, out);
    }

    fn properties(&self) -> &[PropertyCard] {
        self.properties.cards()
    }

    fn findings(&self, state: &[Word], open: PropertySet) -> PropertySet {
        if open.is_empty() {
            return open;
        }
        self.states.kept_findings(state[0]).unwrap_or_else(|| self.valuation(state, open).findings).intersection(open)
    }

    fn step_findings(&self, before: &[Word], after: &[Word], open: PropertySet) -> PropertySet {
        if before[1] > 0 {
            return PropertySet::EMPTY;
        }

        let [before, after] = [before, after].map(|state| self.states.get(state[0]));
        let _running = self.machine().enter(Handler::Condition);
        self.one_result(&before, || self.properties.violated_by(self.code(), [&before, &after], open))
    }

    fn internals(&self) -> SearchInternals<'_> {
        let has_classes = matches!(self.machine().fairness, DeclaredFairness::ByClass(_));
        SearchInternals {
            conditions: self,
            fairness: Some(self),
            labels: Some(self),
            merging: self,
            paths: self,
            tables: self,
            usage: self,
            work: self,
            confirmation: self,

            classes: has_classes.then_some(self),
            expansion: self.graph.is_none().then_some(self),
            recorded: self.graph.is_none().then_some(&self.states),
            repeats: Some(&self.repeats),
            ..SearchInternals::NONE
        }
    }
}

impl PropertyConditions for DesignSystem {
    fn asks(&self, state: &[Word], open: PropertySet) -> PropertySet {
        self.valuation(state, open).asks.intersection(open)
    }

    fn is_exempt(&self, _: &[Word], _: usize) -> bool {
        false
    }

    fn panics(&self, state: &[Word], property_ix: usize) -> bool {
        self.valuation(state, PropertySet::EMPTY.with(property_ix)).panics.contains(property_ix)
    }

    fn vacuity(&self, property_ix: usize) -> Option<Vacuity> {
        let has_no_step = |state: &[Word]| {
            let mut successors = Successors::default();
            self.successors(state, &mut successors);
            successors.is_empty()
        };
        let is_claim =
            property_ix < self.properties.own_cards().len() && !self.properties()[property_ix].kind.is_witness();
        if is_claim && self.initial().iter().all(|state| has_no_step(state)) {
            return Some(Vacuity::Standstill);
        }

        let property = PropertySet::EMPTY.with(property_ix);
        let was_pending = self.graph.as_ref()?.ever_pending.load(Ordering::Relaxed) >> property_ix & 1 == 1;

        match self.properties()[property_ix].kind {
            PropertyKind::Eventually => {
                let is_met = |state: &[Word]| self.findings(state, property).is_empty();
                self.initial().iter().all(|state| is_met(state)).then_some(Vacuity::GoalAtStart)
            }
            PropertyKind::LeadsTo => (!was_pending).then_some(Vacuity::NeverTriggered),
            PropertyKind::EventuallyAlways | PropertyKind::AlwaysPossible => {
                (!was_pending).then_some(Vacuity::NothingPending)
            }
            _ => None,
        }
    }
}

impl StepFairness for DesignSystem {
    fn fair_instances(&self, state: &[Word], out: &mut FairInstances) {
        out.taken_by.clear();
        out.ruled_out.clear();
        for step in self.classified_steps(state[0], Keep::Cached).iter() {
            let list = if step.to.is_some() { &mut out.taken_by } else { &mut out.ruled_out };
            list.push(FairInstance { kind: StepKind::Choose, node: 0, number: step.about });
        }
    }
}

impl StepLabels for DesignSystem {
    /// A walk continues from only one successor, so it keeps none.
    fn labelled(&self, state: &[Word], out: &mut Successors, labels: &mut Vec<Label>) {
        self.expand(state[0], Keep::Cached, out);
        self.walked_step_count.fetch_add(out.len() as u64, Ordering::Relaxed);

        labels.clear();
        labels.extend((0..out.len() as u32).map(|ix| Label { thread: 0, local: [0, state[0], ix], weight: 1.0 }));
    }
}

impl Merging for DesignSystem {
    fn is_quotient(&self) -> bool {
        self.symmetry.is_some()
    }

    fn represent(&self, state: &mut [Word]) {
        if self.is_quotient() {
            let representative = self.tested_representative(&self.states.get(state[0]));
            let origin = Derived::Representative.encode();
            state[0] = self.states.number_all(state[0], vec![(origin, representative)], Keep::Cached).numbers[0];
        }
    }

    /// A loop of representatives need not be a loop of the model, and fairness is about single members.
    fn preserves(&self, property_ix: usize) -> bool {
        !self.is_quotient() || self.properties()[property_ix].kind.shows_in() != ShowsIn::Graph
    }

    /// Each process would number the states in its own way, and the leader would have to expand all of them too.
    fn represents_by_content(&self) -> bool {
        false
    }
}

impl Confirmation for DesignSystem {
    fn confirm(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> Result<bool, Unsound> {
        require_consistent_fairness(self.known_classes())?;

        let Some(test) = &self.symmetry else { return Ok(true) };
        test.run(self.machine(), &self.properties, self.states.len(), should_continue)
    }

    fn confirm_so_far(&self, should_continue: &(dyn Fn() -> bool + Sync)) -> bool {
        self.symmetry.as_ref().is_none_or(|test| test.run(self.machine(), &self.properties, 0, should_continue).is_ok())
    }

    /// A path has the model's own steps, whatever the symmetry is.
    fn has_sound_paths(&self, _: &(dyn Fn() -> bool + Sync)) -> bool {
        true
    }

    fn observation(&self) -> Option<Observation> {
        None
    }
}

impl PathConfirmation for DesignSystem {
    fn confirm_path(&self, states: &[Box<[Word]>], _: &[usize]) -> Result<(), Unsound> {
        let Some(test) = &self.symmetry else { return Ok(()) };
        states.iter().try_for_each(|state| test.compare(self.machine(), &self.properties, &self.states.get(state[0])))
    }
}

impl SavedTables for DesignSystem {
    /// A checkpoint would forget a flaw of the symmetry.
    fn save_tables(&self) -> Option<Vec<u32>> {
        let has_flaw = self.symmetry.as_ref().is_some_and(SymmetryTest::has_flaw);
        (!has_flaw).then(|| saved::save(&self.states))
    }

    fn restore_tables(&self, saved: &[u32]) -> Result<(), RestoreError> {
        self.states.log.forget();

        // The search evaluates all states again, and would have to rebuild them a second time.
        let is_exact = saved::restore(&self.states, saved, |new| match self.graph {
            None => self.evaluate_new(new),
            Some(_) => new.iter().for_each(|(number, _)| self.store_valuations(*number)),
        })?;
        self.is_restored_exactly.store(is_exact, Ordering::Relaxed);
        Ok(())
    }

    fn can_restore_tables(&self, _: &[u32]) -> bool {
        true
    }

    fn is_restored_exactly(&self) -> bool {
        self.is_restored_exactly.load(Ordering::Relaxed)
    }

    /// Any call of the model's code may have numbered a state.
    fn learned(&self) -> u64 {
        self.calls()
    }
}

impl ResourceUsage for DesignSystem {
    fn table_bytes(&self) -> usize {
        let of_graph = |graph: &StoredGraph| {
            let steps = graph.step_count.load(Ordering::Relaxed) * size_of::<Step<u32>>();
            graph.steps.bytes() + graph.valuations.bytes() + steps
        };
        self.states.table_bytes() + self.graph.as_ref().map_or(0, of_graph)
    }

    fn calls(&self) -> u64 {
        self.expansion_count.load(Ordering::Relaxed)
    }
}

impl ActionClasses for DesignSystem {
    fn level_max(&self, instance: FairInstance) -> Level {
        self.classes.get(instance.number).level
    }

    fn name(&self, instance: FairInstance) -> String {
        self.classes.get(instance.number).class.clone()
    }
}

impl WorkMeter for DesignSystem {
    /// A walk computes all steps of a state to take one of them.
    fn code_work(&self) -> u64 {
        self.walked_step_count.load(Ordering::Relaxed) * self.step_work() * WALK_WORK_FACTOR
    }

    fn condition_work(&self) -> u64 {
        0
    }

    fn event_work(&self) -> u64 {
        0
    }

    fn step_work(&self) -> u64 {
        if self.code().has_heap_states() { HEAP_STEP_WORK } else { STEP_WORK }
    }
}
