//! Minimises a run that never reaches its goal: a lasso, a stop, a trap or a deadlock.
//!
//! Removing steps is not enough. Without its crash a node has work left, so the run is no longer fair. Each candidate is
//! therefore replayed, and then continued without faults until it is a counterexample again.
//!
//! Fewer faults count before fewer steps. A shortest run often crashes a node only because that is quicker than letting
//! it finish, and a report would name that crash as the cause.

use indexmap::IndexMap;

use super::cache::{State, TransitionCache};
use crate::engine::{Ending, Path};
use crate::rng::WalkRng;
use crate::running::{attempt, quietly};
use crate::sort::Arrange;
use crate::system::{Action, Explain, PropertyKind, PropertySet, Successors, built_in_ix, may_stop};
use crate::trace::Bounds;
use crate::trace::endless::{blocked_at_end, confirm_trap, ending, evidence};

/// How often a run without a fault is continued in another way.
const CONTINUATIONS: u64 = 24;
/// The steps that a continuation may add.
const ADDED_STEPS_MAX: usize = 150;
/// A state with more states after it does not count as a trap. The run continues to a later one.
const TRAP_STATES_MAX: usize = 2_000;
/// Limits on all candidates together: their steps, and the work in the model's code.
const STEPS_MAX: usize = 50_000;
const CODE_WORK_MAX: u64 = 1 << 23;

/// A counterexample with fewer faults, if one is found. `is_own_fault` recognises those that the model injects itself.
pub fn without_needless_faults(
    system: &dyn Explain,
    path: &Path,
    property_ix: usize,
    is_own_fault: &dyn Fn(&Action) -> bool,
    bounds: &Bounds<'_>,
) -> Option<Path> {
    let minimiser = Minimiser::new(system, path, property_ix, is_own_fault, bounds)?;
    let best = minimiser.run(|it| {
        if it.remove_faults() {
            it.remove_steps();
        }
    });
    (best != *path).then_some(best)
}

/// Removes needless faults, and then needless steps.
pub(super) fn shortened(system: &dyn Explain, path: &Path, property_ix: usize, bounds: &Bounds<'_>) -> Path {
    let Some(minimiser) = Minimiser::new(system, path, property_ix, &|_| false, bounds) else { return path.clone() };
    minimiser.run(|it| {
        it.remove_faults();
        it.remove_steps();
    })
}

struct Minimiser<'a> {
    cache: TransitionCache<'a>,
    property_ix: usize,
    is_own_fault: &'a dyn Fn(&Action) -> bool,
    bounds: &'a Bounds<'a>,
    best: Path,
    /// Whether a state is a trap.
    traps: IndexMap<State, bool>,
    step_count: usize,
    code_work_max: u64,
}

impl<'a> Minimiser<'a> {
    /// `None` for any other kind of run.
    fn new(
        system: &'a dyn Explain,
        path: &Path,
        property_ix: usize,
        is_own_fault: &'a dyn Fn(&Action) -> bool,
        bounds: &'a Bounds<'a>,
    ) -> Option<Self> {
        let is_stuck =
            path.ending != Ending::Found || system.properties()[property_ix].kind == PropertyKind::NoDeadlock;
        is_stuck.then(|| Self {
            cache: TransitionCache::new(system, property_ix),
            property_ix,
            is_own_fault,
            bounds,
            best: path.clone(),
            traps: IndexMap::new(),
            step_count: 0,
            code_work_max: system.internals().work.code_work() + CODE_WORK_MAX,
        })
    }

    /// The model may fail in a state that the search has not seen. The best run until then is still valid.
    fn run(mut self, passes: impl FnOnce(&mut Self)) -> Path {
        let _ = quietly(|| attempt(|| passes(&mut self)));
        self.best
    }

    fn is_within_limits(&self) -> bool {
        self.step_count < STEPS_MAX
            && self.cache.system.internals().work.code_work() <= self.code_work_max
            && self.bounds.allow(self.cache.system, self.cache.bytes())
    }

    fn successors(&self, state: &State) -> Successors {
        let mut successors = Successors::default();
        self.cache.system.successors(state, &mut successors);
        successors
    }

    /// The indices of the steps that are faults.
    fn faults(&self, path: &Path) -> Vec<usize> {
        let is_fault = |at: &usize| {
            self.successors(&path.states[*at]).kind(path.steps[*at]).is_fault()
                || (self.is_own_fault)(&self.cache.system.action(&path.states[*at], path.steps[*at]))
        };
        (0..path.steps.len()).filter(is_fault).collect()
    }

    /// Returns whether it has removed any.
    fn remove_faults(&mut self) -> bool {
        let mut has_removed = false;
        while self.remove_some_faults() {
            has_removed = true;
        }
        has_removed
    }

    fn remove_some_faults(&mut self) -> bool {
        let faults = self.faults(&self.best);
        let Some(faults_max) = faults.len().checked_sub(1) else { return false };
        let schedule = self.cache.numbers(&self.best);
        // A timeout is no fault if it follows a crash or a loss. So each fault is tried before the earlier ones.
        for (rank, &at) in faults.iter().enumerate().skip(1) {
            for &to in faults[..rank].iter().rev().chain(&[0]) {
                let mut wanted = schedule.clone();
                wanted[to..=at].rotate_right(1);
                if self.adopt(&wanted, 0, faults_max, wanted.len() + ADDED_STEPS_MAX) {
                    return true;
                }
            }
        }
        // One fault may only undo another.
        let removals = faults.chunks(1).chain((faults_max > 0).then_some(&faults[..]));
        (0..CONTINUATIONS).any(|seed| {
            removals.clone().any(|removed| {
                let kept = schedule.iter().enumerate().filter(|(at, _)| !removed.contains(at));
                let wanted: Vec<u32> = kept.map(|(_, number)| *number).collect();
                self.adopt(&wanted, seed, faults_max, wanted.len() + ADDED_STEPS_MAX)
            })
        })
    }

    /// Removes ranges of steps, from half the run down to a single step.
    fn remove_steps(&mut self) {
        let mut length = self.best.steps.len().div_ceil(2);
        while length > 0 {
            let before = self.best.steps.len();
            let mut from = 0;
            while from < self.best.steps.len() && self.is_within_limits() {
                let mut wanted = self.cache.numbers(&self.best);
                wanted.drain(from..wanted.len().min(from + length));
                if !self.adopt(&wanted, 0, self.faults(&self.best).len(), self.best.steps.len() - 1) {
                    from += length;
                }
            }
            if length > 1 || self.best.steps.len() == before {
                length /= 2;
            }
        }
    }

    /// Takes the run that follows `wanted` as the best one, if it is a counterexample within these limits.
    fn adopt(&mut self, wanted: &[u32], seed: u64, faults_max: usize, steps_max: usize) -> bool {
        let found = self.is_within_limits().then(|| self.follow(wanted, seed, steps_max)).flatten();
        let better = found.filter(|path| self.faults(path).len() <= faults_max && self.is_genuine(path));
        better.map(|path| self.best = path).is_some()
    }

    /// Whether a run is stuck by itself, and not behind a failure of the model or a further assumption.
    fn is_genuine(&self, path: &Path) -> bool {
        let system = self.cache.system;
        let plain = system.internals().log.shortcuts().plain_assumptions;
        let is_blocked =
            |path| !plain.is_empty() && blocked_at_end(system, path).iter().any(|it| plain.contains(&it.assumption));
        let built_in = PropertySet::EMPTY.with(built_in_ix(system.properties()));
        system.findings(&path.states[path.steps.len()], built_in).is_empty()
            && !path.states.iter().any(|state| system.panics(state, self.property_ix))
            && (!is_blocked(path) || is_blocked(&self.best))
            && system.confirm_path(&path.states, &path.steps).is_ok()
    }

    /// Takes each wanted step as soon as it is enabled, and otherwise a random one, until the run is a counterexample.
    fn follow(&mut self, wanted: &[u32], seed: u64, steps_max: usize) -> Option<Path> {
        let mut wanted = wanted.to_vec();
        let mut rng = WalkRng::of(0, seed);
        let mut path = Path { states: vec![self.best.states[0].clone()], steps: Vec::new(), ending: self.best.ending };
        let mut visits: IndexMap<State, Vec<usize>> = IndexMap::new();
        loop {
            let here = path.states[path.steps.len()].clone();
            let earlier = visits.entry(here.clone()).or_default();
            if self.ends(&mut path, earlier) {
                return Some(path);
            }
            earlier.push(path.steps.len());
            self.step_count += 1;
            if path.steps.len() >= steps_max || self.cache.system.internals().work.code_work() > self.code_work_max {
                return None;
            }
            let transitions = self.cache.transitions(&here);
            let index_of = |number: &u32| transitions.iter().position(|(action, _)| action == number);
            let enabled = wanted.iter().enumerate().find_map(|(at, number)| Some((at, index_of(number)?)));
            // A node that no longer crashes may have to act before the others do.
            let deviates = seed % 2 == 1 && rng.below(2) == 0;
            let unplanned = (enabled.is_none() || deviates).then(|| self.draw(&here, &wanted, &mut rng)).flatten();
            let index =
                unplanned.or_else(|| enabled.inspect(|(at, _)| _ = wanted.remove(*at)).map(|(_, index)| index))?;
            path.steps.push(index);
            path.states.push(transitions[index].1.clone());
        }
    }

    /// The index of a random step that is neither a fault nor wanted later.
    fn draw(&mut self, state: &State, wanted: &[u32], rng: &mut WalkRng) -> Option<usize> {
        let transitions = self.cache.transitions(state);
        let successors = self.successors(state);
        let action = |index: &usize| self.cache.action(transitions[*index].0);
        let mut indices: Vec<usize> = (0..transitions.len())
            .filter(|index| !successors.kind(*index).is_fault() && !(self.is_own_fault)(action(index)))
            .filter(|index| !wanted.contains(&transitions[*index].0))
            .collect();
        // The order of successors depends on what the system has computed before.
        indices.arrange_by(|one, other| action(one).cmp(action(other)));
        (!indices.is_empty()).then(|| indices[rng.below(indices.len())])
    }

    /// Whether the path is a counterexample, with the ending that it gets here. `earlier` are the visits of its last state.
    fn ends(&mut self, path: &mut Path, earlier: &[usize]) -> bool {
        let system = self.cache.system;
        let here = &path.states[path.steps.len()];
        let fairness = match self.best.ending {
            Ending::Found => return self.cache.shows(here),
            Ending::Trap => {
                let confirm = || confirm_trap(system, here, self.property_ix, TRAP_STATES_MAX).is_ok();
                return *self.traps.entry(here.clone()).or_insert_with(confirm);
            }
            Ending::Loop { fairness, .. } | Ending::Stop { fairness } => fairness,
        };
        // Only a complete search can decide a loop on which time may stand still.
        let passes_time =
            |from: &&usize| !system.can_stall() || !path.states[**from..].iter().all(|state| system.is_urgent(state));
        let starts =
            earlier.last().into_iter().chain(earlier.first().filter(|_| earlier.len() > 1)).filter(passes_time);
        let stop = may_stop(system, system.internals().timers, here, &self.successors(here), fairness)
            .then_some(Ending::Stop { fairness });
        let endings: Vec<_> = stop.into_iter().chain(starts.map(|&from| Ending::Loop { from, fairness })).collect();
        endings.into_iter().any(|candidate| {
            path.ending = candidate;
            self.step_count += path.steps.len();
            evidence(system, path, self.property_ix).is_ok() && ending(system, path).is_ok()
        })
    }
}
