//! The point of no return: the step after which a violation can no longer be avoided.
//!
//! A violation is *avoidable* in a state if some run from there never hits it. That run must be infinite or end with
//! only faults enabled. It may use any schedule, choices and faults, and need not be fair. The violation is unavoidable
//! if every run hits it.
//!
//! The result is exact. Starting from the last state of the trace and moving backwards, the search looks for such a run
//! among all states reachable without the violation. If it exceeds a limit, the result is "unknown".

use hashbrown::HashMap;
use quorate_search::engine::Path;
use quorate_system::system::{Explain, Successors, Word};
use rustc_hash::FxBuildHasher;

use super::cache::{State, code_work, is_at_rest, shows, shows_in_a_state};
use crate::trace::{Bounds, NoReturn};

/// The first step of `path` after which its violation is unavoidable. The search holds at most `states_max` states, or
/// fewer if they are large or need many calls of the model's code. Returns `None` for witnesses, step properties and liveness properties.
pub fn no_return(system: &dyn Explain, path: &Path, property_ix: usize, states_max: usize) -> Option<NoReturn> {
    no_return_within(system, path, property_ix, states_max, &Bounds::NONE)
}

/// Like [`no_return`], within `bounds`. If they stop the search, [`NoReturn::Unknown`] has the number of states so far.
pub fn no_return_within(
    system: &dyn Explain,
    path: &Path,
    property_ix: usize,
    states_max: usize,
    bounds: &Bounds<'_>,
) -> Option<NoReturn> {
    no_return_with(system, path, property_ix, Effort::of_states(states_max), bounds)
}

/// How far the search may go.
#[derive(Clone, Copy)]
pub(super) struct Effort {
    states_max: usize,
    code_work_max: u64,
}

impl Effort {
    pub(super) fn of_states(states_max: usize) -> Self {
        Self { states_max, code_work_max: CODE_WORK_MAX }
    }

    /// Limits the calls of the model by those that a search has made in this system, and the states by their cost.
    pub(super) fn after_search(self, searched: &dyn Explain) -> Self {
        let work = searched.internals().work;
        Self {
            states_max: self.states_max.min((STEP_WORK_MAX / work.step_work()) as usize),
            code_work_max: (2 * work.code_work()).clamp(CODE_WORK_MIN, CODE_WORK_MAX),
        }
    }
}

pub(super) fn no_return_with(
    system: &dyn Explain,
    path: &Path,
    property_ix: usize,
    effort: Effort,
    bounds: &Bounds<'_>,
) -> Option<NoReturn> {
    if system.properties()[property_ix].kind.is_witness() || !shows_in_a_state(system, path, property_ix) {
        return None;
    }
    let affordable = affordable(effort.states_max, system.word_count());
    let doomed = HashMap::default();
    let code_work_max = code_work(system) + effort.code_work_max;
    let mut search =
        Search { system, property_ix, states_max: affordable, code_work_max, bounds, doomed, ahead: 0, iterations: 0 };
    for (ix, state) in path.states.iter().enumerate().rev().skip(1) {
        match search.is_doomed(state) {
            Some(true) => {}
            Some(false) => return Some(NoReturn::Step(ix + 1)),
            None => return (search.iterations > 0).then(|| NoReturn::Unknown(search.held().min(affordable))),
        }
    }
    Some(NoReturn::Step(0))
}

/// Limit on the total words of the states held: 128 MiB.
const WORDS_MAX: usize = 1 << 25;

/// Limit on the steps of one run that the search follows. A run that neither ends nor repeats usually keeps adding to a
/// list, as when a node resends a message forever. Its memory then grows with the square of its steps, outside the words.
const DEPTH_MAX: usize = 1 << 12;

/// Limit on the work of the steps after a search. It matters where a step is expensive, as in an `ActorModel`.
const STEP_WORK_MAX: u64 = 1 << 19;

/// Limit on the work in the model's code, in steps. The search may go far beyond the states of the check, and each new
/// one may be a call of Python.
const CODE_WORK_MAX: u64 = 1 << 23;
/// What even the shortest search leaves for it: some hundred calls of Python, about the time that a model takes to load.
const CODE_WORK_MIN: u64 = 1 << 20;

/// How many states may be held at once.
fn affordable(states_max: usize, word_count: usize) -> usize {
    states_max.min(WORDS_MAX / word_count.max(1))
}

struct Search<'a> {
    system: &'a dyn Explain,
    property_ix: usize,
    states_max: usize,
    code_work_max: u64,
    bounds: &'a Bounds<'a>,
    /// For each visited state, whether every run from it hits the violation. `false` while the state is on the stack.
    doomed: HashMap<State, bool, FxBuildHasher>,
    /// Number of unvisited successors in all frames.
    ahead: usize,
    /// Iterations of the search loop.
    iterations: usize,
}

/// Iterations between checks of the limits.
const LIMIT_CHECK_INTERVAL: usize = 16;

/// A state on the search stack, with its unvisited successors.
struct Frame {
    state: State,
    next: Vec<State>,
}

impl Search<'_> {
    fn held(&self) -> usize {
        self.doomed.len() + self.ahead
    }

    /// Memory used by the states. A visited state counts twice, because it may also be on the stack.
    fn bytes(&self) -> usize {
        let state = size_of::<State>() + 16 + self.system.word_count() * size_of::<Word>();
        (2 * self.doomed.capacity() + self.ahead) * state
    }

    fn is_within_limits(&self) -> bool {
        code_work(self.system) <= self.code_work_max && self.bounds.allow(self.system, self.bytes())
    }

    /// Whether every run from `state` hits the violation. `None` if a limit is reached.
    fn is_doomed(&mut self, state: &State) -> Option<bool> {
        if let Some(doomed) = self.doomed.get(state) {
            return Some(*doomed);
        }
        let mut stack = Vec::new();
        self.ahead = 0;
        if !self.enter(state.clone(), &mut stack) {
            return Some(false);
        }
        while let Some(frame) = stack.last_mut() {
            if self.iterations.is_multiple_of(LIMIT_CHECK_INTERVAL) && !self.is_within_limits() {
                return None;
            }
            self.iterations += 1;
            let Some(next) = frame.next.pop() else {
                let frame = stack.pop().expect("the stack is not empty");
                self.doomed.insert(frame.state, true);
                continue;
            };
            self.ahead -= 1;
            match self.doomed.get(&next).copied() {
                Some(true) => {}
                // The state is on the stack, so a run can loop forever.
                Some(false) => return Some(false),
                None if self.held() >= self.states_max || stack.len() >= DEPTH_MAX => return None,
                None if !self.enter(next, &mut stack) => return Some(false),
                None => {}
            }
        }
        Some(true)
    }

    /// Visits a new state. Returns `false` if a run can end there without a violation.
    fn enter(&mut self, state: State, stack: &mut Vec<Frame>) -> bool {
        if shows(self.system, &state, self.property_ix) {
            self.doomed.insert(state, true);
            return true;
        }
        if is_at_rest(self.system, &state) {
            return false;
        }
        let mut successors = Successors::default();
        self.system.successors(&state, &mut successors);
        // A run that an assumption or a bound must cut here has not hit the violation either.
        if successors.escapes() && successors.iter().all(|step| step.kind.is_fault() || step.optional) {
            return false;
        }
        let after = |successor: quorate_system::system::Successor<'_>| {
            let mut next = state.clone();
            successor.apply(&mut next);
            next
        };
        let next: Vec<State> = successors.iter().map(after).collect();
        self.ahead += next.len();
        self.doomed.insert(state.clone(), false);
        stack.push(Frame { state, next });
        true
    }
}

#[cfg(test)]
mod tests {
    use quorate_system::system::{Action, NodeSnapshot, PropertyKind, Snapshot, Value};

    use super::*;
    use crate::trace::script::Script;

    fn step(node: &str) -> Action {
        Action::Timeout { node: node.to_owned(), timer: Value::Unit }
    }

    /// Four steps to a violation.
    fn script() -> Script {
        let nodes = vec![NodeSnapshot { name: "a".to_owned(), ..NodeSnapshot::default() }];
        let start = Snapshot { nodes, ..Snapshot::default() };
        let script = Script::new(PropertyKind::Always, "well", "all is well", start);
        (0..4).fold(script, |script, _| script.then(step("a"), |_| {})).finds("it is not")
    }

    #[test]
    fn violation_on_the_only_path_is_unavoidable_from_the_start() {
        assert_eq!(no_return(&script(), &script().path(), 0, 100), Some(NoReturn::Step(0)));
    }

    #[test]
    fn violation_is_avoidable_until_the_last_branch() {
        let script = script().or(0, step("b")).or(2, step("b"));
        assert_eq!(no_return(&script, &script.path(), 0, 100), Some(NoReturn::Step(3)));
    }

    #[test]
    fn pending_states_count_towards_the_limit() {
        let ways_out = |script: Script| (0..5).fold(script, |script, _| script.or(2, step("b")));
        let script = ways_out(script());
        assert_eq!(no_return(&script, &script.path(), 0, 100), Some(NoReturn::Step(3)));
        assert_eq!(no_return(&script, &script.path(), 0, 6), Some(NoReturn::Unknown(6)));
    }

    #[test]
    fn search_respects_its_limits() {
        let within = |bounds: &Bounds<'_>| no_return_within(&script(), &script().path(), 0, 100, bounds);
        assert_eq!(within(&Bounds::NONE), Some(NoReturn::Step(0)));
        assert_eq!(within(&Bounds::new(&|| false, None)), None);
        assert_eq!(within(&Bounds { memory_bytes: Some(8), ..Bounds::NONE }), None);
    }

    #[test]
    fn large_states_lower_the_limit() {
        assert_eq!(affordable(200_000, 8), 200_000);
        assert_eq!(affordable(200_000, 1_000), 33_554);
    }
}
