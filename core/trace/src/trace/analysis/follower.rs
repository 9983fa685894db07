//! Is a run still a counterexample once some of its steps are gone?
//!
//! Replaying the other steps is not enough. Say that a client crashes, and that another one then waits for a lock forever.
//! Without the crash the first client has work left, so the run that stops there is not fair. A [`Follower`] therefore
//! takes the wanted steps, and continues without faults until the run is a counterexample again, or is too long.
//!
//! It accepts a run by the tests of a replay: the run misses its goal, and its stop or its loop is fair.

use std::collections::VecDeque;

use indexmap::IndexMap;
use quorate_search::endless::{blocked_at_end, breakdown, ending, evidence, search_trap};
use quorate_search::engine::{Ending, Path};
use quorate_system::refusal::Breakdown;
use quorate_system::rng::WalkRng;
use quorate_system::sort::Arrange;
use quorate_system::system::{Action, Explain, Fairness, PropertyKind, PropertySet, ShowsIn, built_in_ix, may_stop};
use quorate_system::traversal::Ended;
use rustc_hash::FxHashMap;

use super::cache::{State, TransitionCache};
use crate::trace::Bounds;

/// A state with more states after it does not count as a trap. The run continues to a later one.
const TRAP_STATES_MAX: usize = 2_000;
/// The work of one state in the test of a trap or of an ending, in steps of the full search.
const TESTED_STATE_WORK: u64 = 64;

/// How a follower chooses its steps.
#[derive(Clone, Copy)]
pub(super) enum Course {
    /// It takes the wanted steps in their order, and skips the disabled ones, or `loosely` replaces them by steps of the
    /// same shape. Then it takes the steps that fairness may require, in turns.
    Direct { loosely: bool },
    /// It takes each wanted step as soon as that is enabled, and otherwise a random one. With an odd seed, it also takes
    /// random steps in between.
    Random { seed: u64 },
}

/// What a follower remembers on one run.
struct Plan {
    course: Course,
    wanted: VecDeque<u32>,
    rng: WalkRng,
    /// By the number of an action: when it was last taken in turn, from 1.
    turns: FxHashMap<u32, usize>,
    turn_count: usize,
}

/// Looks for counterexamples that are like a given one.
pub(super) struct Follower<'a> {
    pub(super) cache: TransitionCache<'a>,
    /// The limit on the [work](TransitionCache::work).
    pub(super) work_max: u64,
    property_ix: usize,
    original: &'a Path,
    /// How the model's code fails in `original`, if that is its finding.
    breakdown: Option<Breakdown>,
    is_own_fault: &'a dyn Fn(&Action) -> bool,
    bounds: &'a Bounds<'a>,
    /// Whether a state is a trap.
    traps: IndexMap<State, bool>,
}

impl<'a> Follower<'a> {
    /// `is_own_fault` recognises the faults that the model injects itself.
    pub(super) fn new(
        system: &'a dyn Explain,
        original: &'a Path,
        property_ix: usize,
        is_own_fault: &'a dyn Fn(&Action) -> bool,
        bounds: &'a Bounds<'a>,
        work_max: u64,
    ) -> Self {
        Self {
            breakdown: breakdown(system, original, property_ix),
            cache: TransitionCache::new(system, property_ix),
            work_max,
            property_ix,
            original,
            is_own_fault,
            bounds,
            traps: IndexMap::new(),
        }
    }

    pub(super) fn is_within_limits(&self) -> bool {
        self.cache.allows(self.work_max, self.bounds)
    }

    /// The indices of the steps out of a state that are no faults, in ascending order.
    pub(super) fn faultless_steps(&mut self, state: &State) -> Vec<usize> {
        let transitions = self.cache.transitions(state);
        let successors = self.cache.successors(state);

        let is_fault = |index: usize| {
            successors.kind(index).is_fault() || (self.is_own_fault)(self.cache.action(transitions[index].0))
        };
        (0..transitions.len()).filter(|index| !is_fault(*index)).collect()
    }

    /// The positions of the faults of a path.
    pub(super) fn faults(&mut self, path: &Path) -> Vec<usize> {
        (0..path.steps.len()).filter(|at| !self.faultless_steps(&path.states[*at]).contains(&path.steps[*at])).collect()
    }

    /// The counterexample of at most `steps_max` steps that a course makes of the `wanted` steps, if it makes one within
    /// the limits.
    pub(super) fn follow(&mut self, wanted: &[u32], course: Course, steps_max: usize) -> Option<Path> {
        if !self.is_within_limits() {
            return None;
        }
        let seed = if let Course::Random { seed } = course { seed } else { 0 };
        let wanted = wanted.iter().copied().collect();
        let mut plan = Plan { course, wanted, rng: WalkRng::of(0, seed), turns: FxHashMap::default(), turn_count: 0 };

        let mut path = Path { states: vec![self.original.states[0].clone()], steps: Vec::new(), ending: Ending::Found };
        let mut visits: IndexMap<State, Vec<usize>> = IndexMap::new();
        loop {
            let here = path.states[path.steps.len()].clone();
            let earlier = visits.entry(here.clone()).or_default();
            if self.ends(&mut path, earlier) {
                return self.is_genuine(&path).then_some(path);
            }
            earlier.push(path.steps.len());

            if path.steps.len() >= steps_max || self.cache.work() >= self.work_max || self.has_met_goal_for_good(&here)
            {
                return None;
            }
            let index = match plan.course {
                Course::Direct { loosely } => self.next_direct(&here, &mut plan, loosely),
                Course::Random { seed } => self.next_random(&here, &mut plan, seed % 2 == 1),
            }?;
            path.steps.push(index);
            path.states.push(self.cache.transitions(&here)[index].1.clone());
        }
    }

    /// The next step of [`Course::Direct`].
    fn next_direct(&mut self, state: &State, plan: &mut Plan, loosely: bool) -> Option<usize> {
        let transitions = self.cache.transitions(state);
        while let Some(number) = plan.wanted.pop_front() {
            self.cache.spend(1);
            if let Some(index) = self.cache.index_of(&transitions, number, loosely) {
                return Some(index);
            }
        }

        // The step that has waited longest comes first, so a loop is likely to be fair.
        let successors = self.cache.successors(state);
        let faultless = self.faultless_steps(state);
        let required = successors
            .iter()
            .enumerate()
            .filter(|(index, step)| !step.optional && faultless.binary_search(index).is_ok());
        let numbers = required.map(|(index, _)| (index, transitions[index].0));
        let (index, number) = numbers.min_by_key(|(_, number)| (plan.turns.get(number), self.cache.action(*number)))?;

        plan.turn_count += 1;
        plan.turns.insert(number, plan.turn_count);
        Some(index)
    }

    /// The next step of [`Course::Random`]. If it `deviates`, a node that no longer crashes can act before the others do.
    fn next_random(&mut self, state: &State, plan: &mut Plan, deviates: bool) -> Option<usize> {
        let transitions = self.cache.transitions(state);
        self.cache.spend(plan.wanted.len() as u64);
        let index_of = |number: &u32| transitions.iter().position(|(action, _)| action == number);
        let enabled = plan.wanted.iter().enumerate().find_map(|(at, number)| Some((at, index_of(number)?)));

        if deviates && plan.rng.below(2) == 0 || enabled.is_none() {
            let mut others = self.faultless_steps(state);
            others.retain(|index| !plan.wanted.contains(&transitions[*index].0));

            // The order of successors depends on what the system has computed before.
            let action = |index: &usize| self.cache.action(transitions[*index].0);
            others.arrange_by(|one, other| action(one).cmp(action(other)));
            if !others.is_empty() {
                return Some(others[plan.rng.below(others.len())]);
            }
        }

        let (at, index) = enabled?;
        plan.wanted.remove(at);
        Some(index)
    }

    fn kind(&self) -> PropertyKind {
        self.cache.system.properties()[self.property_ix].kind
    }

    fn misses_goal(&self, state: &State) -> bool {
        !self.cache.system.findings(state, PropertySet::EMPTY.with(self.property_ix)).is_empty()
    }

    /// Whether no run through this state violates the property.
    fn has_met_goal_for_good(&self, state: &State) -> bool {
        self.kind() == PropertyKind::Eventually && self.original.ending != Ending::Found && !self.misses_goal(state)
    }

    /// Whether the path is a counterexample, with the ending that it gets here. `earlier` are the visits of its last state.
    fn ends(&mut self, path: &mut Path, earlier: &[usize]) -> bool {
        let last = path.steps.len();
        let here = &path.states[last];

        match self.original.ending {
            Ending::Found if self.kind().shows_in() == ShowsIn::Graph => {
                self.misses_goal(here) && self.cache.system.internals().conditions.panics(here, self.property_ix)
            }
            Ending::Found if last == 0 => self.cache.shows(here),
            Ending::Found => self.cache.shows_after(&path.states[last - 1], here),
            Ending::Trap => {
                path.ending = Ending::Trap;
                self.is_trap(here)
            }
            Ending::Loop { fairness, .. } | Ending::Stop { fairness } => self.ends_fairly(path, earlier, fairness),
        }
    }

    fn is_trap(&mut self, state: &State) -> bool {
        if let Some(is_trap) = self.traps.get(state) {
            return *is_trap;
        }

        // The search asks for the evidence in each state, which may be a call of the model that no table keeps.
        let system = self.cache.system;
        let is_trap = self.misses_goal(state) && {
            let ended = search_trap(system, state, self.property_ix, |count| {
                self.cache.spend(TESTED_STATE_WORK * system.internals().work.step_work());
                count <= TRAP_STATES_MAX && self.cache.work() < self.work_max
            });
            matches!(ended, Ended::Exhausted | Ended::Found(Ok(())))
        };
        self.traps.insert(state.clone(), is_trap);
        is_trap
    }

    /// Whether the path misses the goal forever if it stops here, or repeats its steps since an `earlier` visit. It tries
    /// the shortest loop, and the longest, which has taken the most steps.
    fn ends_fairly(&mut self, path: &mut Path, earlier: &[usize], fairness: Fairness) -> bool {
        let system = self.cache.system;
        let last = path.steps.len();
        let mut endings = Vec::new();

        let here = &path.states[last];
        if self.misses_goal(here) {
            let successors = self.cache.successors(here);
            endings.extend(
                may_stop(system, system.internals().timers, here, &successors, fairness)
                    .then_some(Ending::Stop { fairness }),
            );
        }
        for &from in earlier.last().into_iter().chain(earlier.first().filter(|_| earlier.len() > 1)) {
            self.cache.spend((last - from) as u64);
            if self.may_repeat(&path.states[from..]) {
                endings.push(Ending::Loop { from, fairness });
            }
        }

        for candidate in endings {
            path.ending = candidate;
            let tail_length = if let Ending::Loop { from, .. } = candidate { last - from } else { 1 };
            self.cache.spend(tail_length as u64 * TESTED_STATE_WORK + last as u64);

            if ending(system, path).is_ok() && evidence(system, path, self.property_ix).is_ok() {
                return true;
            }
        }
        false
    }

    /// The cheap part of the test of a loop with these states: it misses the goal, and time passes on it. Only a complete
    /// search can decide a loop on which time may stand still.
    fn may_repeat(&self, states: &[State]) -> bool {
        let system = self.cache.system;
        let misses_goal = match self.kind() {
            PropertyKind::EventuallyAlways => states.iter().any(|state| self.misses_goal(state)),
            _ => states.iter().all(|state| self.misses_goal(state)),
        };
        misses_goal
            && !(system.internals().urgency.can_stall()
                && states.iter().all(|state| system.internals().urgency.is_urgent(state)))
    }

    /// Whether a counterexample has the reason of the original one, and is not due to a further failure of the model's
    /// code or a further assumption.
    pub(super) fn is_genuine(&mut self, path: &Path) -> bool {
        let system = self.cache.system;
        self.cache.spend(path.steps.len() as u64 * TESTED_STATE_WORK);

        breakdown(system, path, self.property_ix) == self.breakdown
            && (!self.has_failure(path) || self.has_failure(self.original))
            && (!self.is_blocked(path) || self.is_blocked(self.original))
            && system.internals().paths.confirm_path(&path.states, &path.steps).is_ok()
    }

    /// Whether a handler has failed at the end of a path, or the property's own code anywhere on it.
    fn has_failure(&self, path: &Path) -> bool {
        let system = self.cache.system;
        let built_in = PropertySet::EMPTY.with(built_in_ix(system.properties()));

        !system.findings(&path.states[path.steps.len()], built_in).is_empty()
            || path.states.iter().any(|state| system.internals().conditions.panics(state, self.property_ix))
    }

    /// Whether a path is stuck where an assumption that is no guard blocks a step.
    fn is_blocked(&self, path: &Path) -> bool {
        let system = self.cache.system;
        let plain = system.internals().log.shortcuts().plain_assumptions;

        matches!(self.kind().shows_in(), ShowsIn::Deadlock | ShowsIn::Graph)
            && !plain.is_empty()
            && blocked_at_end(system, path).iter().any(|step| plain.contains(&step.assumption))
    }
}
