//! What does one run show, and which of its steps does it need?
//!
//! Say that a run has matched the last line after 12 steps, and that a random walk adds 40 more. An invariant is false
//! after step 9, and the walk ends in a deadlock. The run then has two findings, with paths of 9 and of 52 steps.
//!
//! Shortening removes steps for as long as the rest has the finding and still fits. So a crash that the scenario names
//! stays, even if the violation does not need it.

use quorate_search::endless::confirm_trap;
use quorate_search::engine::{Ending, Path};
use quorate_search::simulate::Endless;
use quorate_system::rng::WalkRng;
use quorate_system::system::{
    Explain, FairnessOverride, IDLE_STATES_MAX, PropertyKind, PropertySet, ShowsIn, StepKind, Successors,
    TransitionSystem, Word, built_in_ix, deadlocked, is_wrong_start,
};

use super::guide::{Edge, EdgeName, Guide, Point};

/// The steps that a walk adds at most.
const WALK_STEPS_MAX: usize = 100;
/// A walk takes one of these as the weight of a timeout. With rare ones, messages do not pile up, so loops can close.
const TIMEOUT_WEIGHTS: [f64; 2] = [1.0, 0.02];
/// A walk takes one of these as the weight of a fault. Any other step has the weight 1.
const FAULT_WEIGHTS: [f64; 2] = [0.0, 0.1];

/// A run from the start.
#[derive(Clone)]
pub(super) struct Run {
    edges: Vec<EdgeName>,
    end: Point,
    /// Its steps in the model.
    path: Path,
    /// The number of steps after which it has matched the last line.
    fits_after: Option<usize>,
}

impl Run {
    /// The run that takes the edges with these indices.
    pub(super) fn along(guide: &mut Guide<'_>, edge_ixs: &[usize]) -> Self {
        let end = guide.start();
        let path = Path { states: vec![end.words.clone()], steps: Vec::new(), ending: Ending::Found };
        let mut run = Self { edges: Vec::new(), fits_after: guide.fits(&end).then_some(0), end, path };

        for &edge_ix in edge_ixs {
            let edges = guide.edges(&run.end);
            run.take(guide, &edges[edge_ix]);
        }
        run
    }

    /// The run that takes these edges, and skips those that are impossible.
    fn replayed<'n>(guide: &mut Guide<'_>, names: impl Iterator<Item = &'n EdgeName>) -> Self {
        let mut run = Self::along(guide, &[]);
        let mut edges = guide.edges(&run.end);

        for name in names {
            if let Some(edge) = edges.iter().find(|edge| edge.name() == *name) {
                run.take(guide, edge);
                edges = guide.edges(&run.end);
            }
        }
        run
    }

    fn take(&mut self, guide: &mut Guide<'_>, edge: &Edge) {
        self.end = guide.after(&self.end, edge);
        self.edges.push(edge.name());

        if let Edge::Step(index, ..) = edge {
            self.path.steps.push(*index);
            self.path.states.push(self.end.words.clone());
        }
        if guide.fits(&self.end) {
            self.fits_after.get_or_insert(self.path.steps.len());
        }
    }

    /// Continues the run with random steps.
    pub(super) fn walk(&mut self, guide: &mut Guide<'_>, rng: &mut WalkRng) {
        let timeout_weight = TIMEOUT_WEIGHTS[rng.below(TIMEOUT_WEIGHTS.len())];
        let fault_weight = FAULT_WEIGHTS[rng.below(FAULT_WEIGHTS.len())];

        for _ in 0..WALK_STEPS_MAX {
            let edges = guide.edges(&self.end);
            let weights = Vec::from_iter(edges.iter().map(|edge| match edge {
                Edge::Step(_, name, _) if guide.is_fault(name.kind) => fault_weight,
                Edge::Step(_, name, _) if name.kind == StepKind::Timeout => timeout_weight,
                _ => 1.0,
            }));
            let Some(edge_ix) = rng.weighted(&weights) else { return };
            self.take(guide, &edges[edge_ix]);
        }
    }

    /// The path to the first finding of each `open` property that has one. If the run does not fit, only a failure of the
    /// model's code counts.
    pub(super) fn findings(
        &self,
        system: &dyn Explain,
        open: PropertySet,
        fairness: FairnessOverride,
    ) -> Vec<(usize, Path)> {
        let mut open = open.filter(|ix| self.fits_after.is_some() || ix == built_in_ix(system.properties()));
        let steps = Vec::from_iter(self.path.steps.iter().map(|index| *index as u32));
        let mut endless = Endless::new(system, fairness);
        let mut successors = Successors::default();
        let mut findings = Vec::new();

        for (at, state) in self.path.states.iter().enumerate() {
            let before = at.checked_sub(1).map(|before| &*self.path.states[before]);
            let mut found =
                Vec::from_iter(shown_at_once(system, before, state, open).iter().map(|ix| (ix, Ending::Found)));

            let of_progress = about_progress(system, open);
            if !of_progress.is_empty() {
                system.successors(state, &mut successors);
                let (_, mut stuck) = endless.visit(state, &successors, &steps[..at], of_progress);
                if !successors.goes_on() || at == steps.len() {
                    stuck.extend(dead_ends(system, state, of_progress));
                }

                // A run that stays forever before the last line does not fit.
                if self.fits_after.is_some_and(|count| count <= at) {
                    found.extend(stuck);
                }
            }

            for (property_ix, ending) in found {
                if open.contains(property_ix) {
                    open = open.filter(|ix| ix != property_ix);
                    let states = self.path.states[..=at].to_vec();
                    findings.push((property_ix, Path { states, steps: self.path.steps[..at].to_vec(), ending }));
                }
            }
        }
        findings
    }

    /// Offers the run without ever shorter ranges of its edges, and continues with each one that is `accepted`. It ends when
    /// no single edge can go, or the guide has done `work_max`.
    pub(super) fn shorten(mut self, guide: &mut Guide<'_>, work_max: u64, mut accepted: impl FnMut(&Self) -> bool) {
        let mut length = self.edges.len().div_ceil(2);
        while length > 0 {
            let edge_count = self.edges.len();

            // Later steps depend on earlier ones, so they go first.
            let mut end = edge_count;
            while end > 0 && guide.work() < work_max {
                quorate_system::cancel::point();
                let start = end.saturating_sub(length);
                let shorter = Self::replayed(guide, self.edges[..start].iter().chain(&self.edges[end..]));
                if accepted(&shorter) {
                    self = shorter;
                }
                end = start.min(self.edges.len());
            }

            if length > 1 || self.edges.len() == edge_count {
                length /= 2;
            }
        }
    }
}

/// The `open` properties with a finding in a state, or in the step to it. The initial state has no state `before` it.
pub(super) fn shown_at_once(
    system: &dyn Explain,
    before: Option<&[Word]>,
    state: &[Word],
    open: PropertySet,
) -> PropertySet {
    let of_steps = showing_in(system, open, ShowsIn::Step);
    let in_step = match before {
        None => of_steps.filter(|ix| is_wrong_start(system, state, ix)),
        Some(before) if before == state => PropertySet::EMPTY,
        Some(before) => system.step_findings(before, state, of_steps),
    };
    in_step.union(system.findings(state, showing_in(system, open, ShowsIn::State)))
}

/// The deadlock and liveness properties among the `open` ones.
pub(super) fn about_progress(system: &dyn Explain, open: PropertySet) -> PropertySet {
    showing_in(system, open, ShowsIn::Deadlock).union(showing_in(system, open, ShowsIn::Graph))
}

fn showing_in(system: &dyn TransitionSystem, open: PropertySet, place: ShowsIn) -> PropertySet {
    let cards = system.properties();
    open.filter(|ix| cards[ix].kind.shows_in() == place)
}

/// The `open` properties for which a state is a deadlock or a trap, as far as a few states after it show that.
fn dead_ends(system: &dyn Explain, state: &[Word], open: PropertySet) -> Vec<(usize, Ending)> {
    let of_deadlocks = showing_in(system, open, ShowsIn::Deadlock);
    let deadlocks = deadlocked(system, state, of_deadlocks, IDLE_STATES_MAX, &mut Successors::default());
    let traps = open.filter(|ix| {
        system.properties()[ix].kind == PropertyKind::AlwaysPossible
            && confirm_trap(system, state, ix, IDLE_STATES_MAX).is_ok()
    });

    deadlocks.iter().map(|ix| (ix, Ending::Found)).chain(traps.iter().map(|ix| (ix, Ending::Trap))).collect()
}
