//! A single random walk.

use hashbrown::HashSet;
use quorate_system::memory::Meter;
use quorate_system::rng::WalkRng;
use quorate_system::system::{
    Explain, FairnessOverride, Label, PropertyKind, PropertySet, ShowsIn, StepKind, Successors, Word, is_wrong_start,
    labelled,
};
use rustc_hash::FxBuildHasher;

use super::coverage::Coverage;
use super::endless::Endless;
use super::novelty::Novelty;
use super::settings::{Quantity, WalkSettings};
use super::strategy::Chooser;
use crate::engine::{Ending, Path};

/// Steps between two looks at the memory. A single walk can fill it if its states keep growing.
const STEPS_PER_SAMPLE: usize = 16;

/// The properties of a system, grouped by when a walk evaluates them.
#[derive(Clone, Copy, Debug)]
pub(super) struct PropertyGroups {
    /// In every state.
    anywhere: PropertySet,
    /// In every step.
    in_steps: PropertySet,
    /// In states where only faults are enabled.
    at_rest: PropertySet,
    /// Where a run may stop or go round forever.
    endless: PropertySet,
    violations: PropertySet,
}

impl PropertyGroups {
    /// Of the liveness properties, it has those in `judged`.
    pub(super) fn of(system: &dyn Explain, judged: PropertySet) -> Self {
        let cards = system.properties();
        let of = |wanted: fn(PropertyKind) -> bool| PropertySet::of(cards.len(), |ix| wanted(cards[ix].kind));
        Self {
            anywhere: of(|kind| kind.shows_in() == ShowsIn::State),
            in_steps: of(|kind| kind.shows_in() == ShowsIn::Step),
            at_rest: of(|kind| kind.shows_in() == ShowsIn::Deadlock),
            endless: of(|kind| matches!(kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph)).intersection(judged),
            violations: of(|kind| !kind.is_witness()),
        }
    }

    /// Whether a walk can measure this quantity.
    pub(super) fn can_estimate(&self, quantity: Quantity) -> bool {
        match quantity {
            Quantity::Property(ix) => self.anywhere.union(self.in_steps).union(self.at_rest).contains(ix),
            Quantity::Steps | Quantity::Actions(_) | Quantity::Observable(_) => true,
        }
    }

    pub(super) fn is_violation(&self, property_ix: usize) -> bool {
        self.violations.contains(property_ix)
    }
}

/// How a walk ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    /// Only faults are enabled.
    AtRest,
    /// It found a violation.
    Violation,
    /// It reached [`WalkSettings::steps_max`], or only a step beyond a bound of the model can follow.
    Cut,
    /// It has done [nothing new](super::novelty) for long.
    Repeating,
    /// The memory is full. The walk does not count, because its seed would repeat it with more steps.
    Abandoned,
}

/// A finished walk.
#[derive(Debug)]
pub(super) struct Course {
    /// Each step as an index into the enabled transitions.
    pub(super) steps: Vec<u32>,
    pub(super) end: End,
    /// Each property with a finding, and the number of steps to its first one and how they end, ordered by step.
    pub(super) met: Vec<(usize, u32, Ending)>,
    pub(super) actions: [u64; StepKind::BASIC.len()],
    /// The states that no earlier round had seen, and every local transition that it took.
    pub(super) seen: Coverage,
    pub(super) threads: HashSet<u32, FxBuildHasher>,
    /// The properties that were evaluated at least once.
    pub(super) evaluated: PropertySet,
    /// Indexed like [`WalkSettings::quantities`]; `None` for a property that was not evaluated.
    pub(super) values: Vec<Option<f64>>,
}

/// What all walks of a round share.
#[derive(Clone, Copy)]
pub(super) struct WalkContext<'a> {
    pub(super) system: &'a dyn Explain,
    pub(super) settings: &'a WalkSettings,
    pub(super) groups: PropertyGroups,
    /// What earlier rounds have seen.
    pub(super) seen: &'a Coverage,
    /// The expected length of a run.
    pub(super) steps_expected: u32,
    /// Whether a walk [avoids repeating itself](super::novelty).
    pub(super) seeks_novelty: bool,
    pub(super) fairness: FairnessOverride,
    pub(super) memory: &'a Meter,
    /// How far a round may exceed the limit of `memory`.
    pub(super) spare_bytes: u64,
}

struct Walker<'a> {
    context: WalkContext<'a>,
    state: Box<[Word]>,
    course: Course,
    found: PropertySet,
    /// `None` if the walk may repeat itself.
    novelty: Option<Novelty>,
    /// The running total of each observable, indexed like [`WalkSettings::quantities`].
    counted: Vec<f64>,
}

impl WalkContext<'_> {
    /// Runs the walk that these random numbers determine.
    pub(super) fn walk(self, mut rng: WalkRng) -> Course {
        let initial = self.system.initial();
        let start = initial[rng.below(initial.len())].clone();
        let course = Course {
            steps: Vec::new(),
            end: End::Cut,
            met: Vec::new(),
            actions: [0; StepKind::BASIC.len()],
            seen: Coverage::default(),
            threads: HashSet::default(),
            evaluated: self.groups.anywhere.union(self.groups.in_steps),
            values: Vec::new(),
        };
        let mut walker = Walker {
            context: self,
            state: start,
            course,
            found: PropertySet::EMPTY,
            novelty: self.seeks_novelty.then(Novelty::default),
            counted: vec![0.0; self.settings.quantities.len()],
        };
        walker.arrive(true);
        let wrong_starts = self.groups.in_steps.filter(|ix| is_wrong_start(self.system, &walker.state, ix));
        walker.note(wrong_starts, Ending::Found);
        walker.go(&mut rng);
        walker.finish()
    }
}

impl Walker<'_> {
    fn go(&mut self, rng: &mut WalkRng) {
        let WalkContext { system, settings, groups, seen, steps_expected, fairness, memory, spare_bytes, .. } =
            self.context;
        let mut endless = (!groups.endless.is_empty()).then(|| Endless::new(system, fairness));
        let mut chooser = Chooser::new(&settings.strategy, steps_expected, seen, rng);
        let mut successors = Successors::asking(groups.anywhere.union(groups.in_steps));
        let mut labels: Vec<Label> = Vec::new();
        for step in 1..=settings.steps_max as usize + 1 {
            if self.violated() && !settings.walk_on {
                self.course.end = End::Violation;
                return;
            }
            if step % STEPS_PER_SAMPLE == 1 && memory.is_exceeded_by(spare_bytes) {
                self.course.end = End::Abandoned;
                return;
            }
            labelled(system, &self.state, &mut successors, &mut labels);
            if let Some(endless) = &mut endless {
                let (evaluated, found) =
                    endless.visit(&self.state, &successors, &self.course.steps, groups.endless.without(self.found));
                self.course.evaluated = self.course.evaluated.union(evaluated);
                for (property_ix, ending) in found {
                    self.note(PropertySet::EMPTY.with(property_ix), ending);
                }
                if self.violated() && !settings.walk_on && successors.goes_on() {
                    self.course.end = End::Violation;
                    return;
                }
            }
            if !successors.goes_on() {
                self.rest();
            }
            if successors.ways_on().next().is_none() || self.violated() && !settings.walk_on {
                self.course.end = if successors.may_escape() { End::Cut } else { End::AtRest };
                // A fault may still occur, and its consequences make other steps possible again.
                let is_over = self.violated() && !settings.walk_on || successors.is_empty();
                if is_over || step > settings.steps_max as usize || chooser.ends_at_rest(&successors, &labels, rng) {
                    return;
                }
            }
            self.course.end = End::Cut;
            if step > settings.steps_max as usize {
                return;
            }
            if self.novelty.as_ref().is_some_and(Novelty::is_exhausted) {
                self.course.end = End::Repeating;
                return;
            }

            let own = &self.course.seen;
            let way_out = self.novelty.as_ref().and_then(|novelty| novelty.way_out(&labels, own, rng));
            let choice = way_out.or_else(|| chooser.choose(step, &successors, &labels, own, rng));
            // Steps of weight 0 never happen.
            let Some(index) = choice else {
                self.course.end = End::AtRest;
                return;
            };
            self.take(index, &successors, labels[index]);
        }
    }

    fn violated(&self) -> bool {
        !self.found.intersection(self.context.groups.violations).is_empty()
    }

    fn take(&mut self, index: usize, successors: &Successors, label: Label) {
        let successor = successors.iter().nth(index).expect("the index is among the steps");
        self.measure(index);
        let open = self.context.groups.in_steps.without(self.found);
        let before = (successor.visible && !open.is_empty()).then(|| self.state.clone());
        successor.apply(&mut self.state);
        self.course.steps.push(index as u32);
        self.course.actions[successor.kind.basic_ix()] += 1;
        let is_first = self.course.seen.take(label.local, 1);
        if let Some(novelty) = &mut self.novelty {
            novelty.note(&successor, is_first, &self.state);
        }
        self.course.threads.insert(label.thread);
        if let Some(before) = before {
            let found = self.context.system.step_findings(&before, &self.state, open);
            self.note(found, Ending::Found);
        }
        self.arrive(successor.visible);
    }

    fn measure(&mut self, index: usize) {
        for (sum, quantity) in self.counted.iter_mut().zip(&self.context.settings.quantities) {
            if let Quantity::Observable(observable_ix) = quantity {
                *sum += self.context.system.report_internals().measures.measured(&self.state, index, *observable_ix);
            }
        }
    }

    fn arrive(&mut self, visible: bool) {
        if !self.context.seen.has_state(&self.state) {
            self.course.seen.put_state(self.state.clone(), usize::MAX);
        }
        if visible {
            self.evaluate(self.context.groups.anywhere);
        }
    }

    fn evaluate(&mut self, properties: PropertySet) {
        let open = properties.without(self.found);
        if !open.is_empty() {
            let found = self.context.system.findings(&self.state, open);
            self.note(found, Ending::Found);
        }
    }

    fn note(&mut self, found: PropertySet, ending: Ending) {
        self.course.met.extend(found.iter().map(|property_ix| (property_ix, self.course.steps.len() as u32, ending)));
        self.found = self.found.union(found);
    }

    fn rest(&mut self) {
        self.course.evaluated = self.course.evaluated.union(self.context.groups.at_rest);
        self.evaluate(self.context.groups.at_rest);
        self.course.end = End::AtRest;
    }

    fn finish(mut self) -> Course {
        let value = |(quantity, counted): (&Quantity, &f64)| match *quantity {
            Quantity::Steps => Some(self.course.steps.len() as f64),
            Quantity::Actions(kind) => Some(self.course.actions[kind.basic_ix()] as f64),
            Quantity::Property(property_ix) => {
                let found = f64::from(u8::from(self.found.contains(property_ix)));
                self.course.evaluated.contains(property_ix).then_some(found)
            }
            Quantity::Observable(observable_ix) => Some(
                counted + self.context.system.report_internals().measures.measured_at_end(&self.state, observable_ix),
            ),
        };
        self.course.values = self.context.settings.quantities.iter().zip(&self.counted).map(value).collect();
        self.course
    }
}

/// Rebuilds the path for a prefix of the walk with these random numbers.
pub(super) fn path(system: &dyn Explain, mut rng: WalkRng, steps: &[u32], ending: Ending) -> Path {
    let initial = system.initial();
    let mut states = vec![initial[rng.below(initial.len())].clone()];
    let mut successors = Successors::default();
    for index in steps {
        let mut next = states.last().expect("there is a start").clone();
        system.successors(&next, &mut successors);
        successors.iter().nth(*index as usize).expect("the walk took this step").apply(&mut next);
        states.push(next);
    }
    Path { states, steps: steps.iter().map(|index| *index as usize).collect(), ending }
}
