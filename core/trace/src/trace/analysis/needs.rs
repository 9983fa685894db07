//! Which faults of a counterexample does its violation need?
//!
//! Say that a client reads a stale value from a backup, and that the primary has crashed at step 2. The same steps without
//! the crash give the same stale read. So the crash is *needless*, and a report must not call it the cause.
//!
//! 1. The run is replayed without all its faults, and then without each one, the last first. A [`Follower`] continues it
//!    if it has work left. A fault that can go stays out of the later replays, so the needed ones suffice together.
//! 2. A fault may also be only the quickest way to the violation. So a little more work goes into random continuations,
//!    and into a search of the runs that have no fault.
//!
//! "Needless" thus rests on a real counterexample. "Needed" says that this run has no violation without the fault, and
//! that no other run was found. Work is counted in steps, so the result is the same on every machine.

use quorate_search::engine::{Ending, Path};
use quorate_system::running::{attempt, quietly};
use quorate_system::system::{Action, Explain, ShowsIn};
use quorate_system::traversal::{Order, Traversal};

use super::cache::are_alike;
use super::contrast::path_of;
use super::follower::{Course, Follower};
use super::passes::MINIMISING_WORK;
use super::stuck::ADDED_STEPS_MAX;
use crate::trace::{Bounds, Trace};

/// The work of the second step, in steps of the full search. It is spent for each fault that is needed, so it is small.
const SEARCH_WORK: u64 = 1 << 20;
/// How often a run that misses its goal is continued at random.
const CONTINUATIONS: u64 = 8;
/// The steps that may be added to a run that violates safety, such as the delivery of a message that is no longer lost.
const ADDED_TO_FINITE_MAX: usize = 16;

/// Whether a violation needs one fault of its run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// The run has no violation without the fault.
    Needed,
    /// A run without the fault, and without any new one, has the violation too.
    Needless,
    /// The run does not replay, or a limit has ended the test.
    Unknown,
}

/// Says for each of some actions whether the labels that a system has by now declare it to be a fault.
pub(in crate::trace) type FaultsByLabel = fn(&dyn Explain, &[&Action]) -> Vec<bool>;

/// See [`needs_of`](crate::trace::needs_of).
pub(in crate::trace) fn test_needs(
    system: &dyn Explain,
    trace: &Trace,
    faults: &[usize],
    is_own_fault: &dyn Fn(&Action) -> bool,
    faults_by_label: FaultsByLabel,
) -> Vec<Need> {
    let mut needs = vec![Need::Unknown; faults.len()];

    // The work depends on what a system has computed before, and the caller's labels on what it computes now.
    let unused = system.instantiated().and_then(|cluster| cluster.in_environment(cluster.environment()));
    let system = unused.as_deref().unwrap_or(system);

    // The model may fail in a state that no search has seen. What is known until then is valid.
    let _ = quietly(|| {
        attempt(|| {
            let property_ix = system.properties().iter().position(|card| card.name == trace.property)?;
            let ending = trace.ending.as_ref().map_or(Ending::Found, crate::trace::Ending::of_path);
            let path = Path { ending, ..path_of(system, trace)? };

            let mut follower = Follower::new(system, &path, property_ix, is_own_fault, &Bounds::NONE, MINIMISING_WORK);
            let schedule = follower.cache.numbers(&path);
            let shows_in = system.properties()[property_ix].kind.shows_in();
            NeedTest { follower, path: &path, shows_in, schedule, faults, faults_by_label, needs: &mut needs }.run();
            Some(())
        })
    });
    needs
}

struct NeedTest<'a> {
    follower: Follower<'a>,
    path: &'a Path,
    shows_in: ShowsIn,
    /// The actions of `path`.
    schedule: Vec<u32>,
    faults: &'a [usize],
    faults_by_label: FaultsByLabel,
    /// Indexed like `faults`.
    needs: &'a mut [Need],
}

impl NeedTest<'_> {
    fn run(&mut self) {
        self.remove_faults(&[Course::Direct { loosely: false }, Course::Direct { loosely: true }]);

        self.follower.work_max = self.follower.cache.work() + SEARCH_WORK;
        if self.shows_in == ShowsIn::Graph {
            for seed in 0..CONTINUATIONS {
                self.remove_faults(&[Course::Random { seed }]);
            }
        } else if !self.kept().is_empty() && self.has_faultless_counterexample() {
            self.needs.fill(Need::Needless);
        }
    }

    /// The positions of the faults that are not known to be needless.
    fn kept(&self) -> Vec<usize> {
        let all = self.faults.iter().zip(&*self.needs);
        all.filter(|(_, need)| **need != Need::Needless).map(|(at, _)| *at).collect()
    }

    /// Tests each fault that is still kept, with these ways to follow the run.
    fn remove_faults(&mut self, courses: &[Course]) {
        // One fault may only undo another.
        if self.kept().len() > 1 && self.is_violated_with(&[], courses) {
            self.needs.fill(Need::Needless);
        }

        // A fault may be needed only because of an earlier one, so the tests repeat after each removal.
        while self.remove_one_fault(courses) {}
    }

    fn remove_one_fault(&mut self, courses: &[Course]) -> bool {
        for rank in (0..self.faults.len()).rev() {
            if self.needs[rank] == Need::Needless {
                continue;
            }

            let mut others = self.kept();
            others.retain(|at| *at != self.faults[rank]);
            if self.is_violated_with(&others, courses) {
                self.needs[rank] = Need::Needless;
                return true;
            }
            if self.follower.is_within_limits() {
                self.needs[rank] = Need::Needed;
            }
        }
        false
    }

    /// Whether one of the courses leads to a counterexample that has only the faults at the `kept` positions.
    fn is_violated_with(&mut self, kept: &[usize], courses: &[Course]) -> bool {
        let wanted = self.schedule_with(kept);
        let is_finite = matches!(self.shows_in, ShowsIn::State | ShowsIn::Step);
        let steps_max = wanted.len() + if is_finite { ADDED_TO_FINITE_MAX } else { ADDED_STEPS_MAX };

        courses.iter().any(|course| {
            self.follower.follow(&wanted, *course, steps_max).is_some_and(|path| self.has_only_faults(&path, kept))
        })
    }

    /// The schedule without the other faults. The step that a crash has interrupted stays, and is now complete.
    fn schedule_with(&mut self, kept: &[usize]) -> Vec<u32> {
        let mut wanted = Vec::new();
        for (at, &number) in self.schedule.iter().enumerate() {
            if kept.contains(&at) || !self.faults.contains(&at) {
                wanted.push(number);
            } else if let Action::CrashWithin { step, .. } = self.follower.cache.action(number).clone() {
                wanted.push(self.follower.cache.number(*step));
            }
        }
        wanted
    }

    /// Whether each fault of a path is one of those at the `kept` positions of the original run.
    fn has_only_faults(&mut self, path: &Path, kept: &[usize]) -> bool {
        let faults = self.follower.faults(path);
        let numbers = self.follower.cache.numbers(path);
        let cache = &self.follower.cache;

        let mut unused = Vec::from_iter(kept.iter().map(|at| cache.action(self.schedule[*at])));
        let mut is_kept = |at: usize| {
            let rank = unused.iter().position(|kept| are_alike(kept, cache.action(numbers[at])));
            rank.map(|rank| unused.swap_remove(rank)).is_some()
        };
        if !faults.iter().all(|at| is_kept(*at)) {
            return false;
        }

        // A model may also declare a fault by the label of a value that the original run does not have.
        let actions = Vec::from_iter(numbers.iter().map(|number| cache.action(*number)));
        let is_declared = (self.faults_by_label)(cache.system, &actions);
        (0..numbers.len()).filter(|at| is_declared[*at] && !faults.contains(at)).all(is_kept)
    }

    /// Searches the runs without faults breadth first, for a finding that shows in a state or a step.
    fn has_faultless_counterexample(&mut self) -> bool {
        let mut traversal = Traversal::new([self.path.states[0].clone()], Order::BreadthFirst);
        let ended = traversal.search(
            |_| true,
            |state, traversal| {
                if !self.follower.is_within_limits() {
                    return Some(None);
                }

                let transitions = self.follower.cache.transitions(state);
                for index in self.follower.faultless_steps(state) {
                    let next = &transitions[index].1;
                    if self.follower.cache.shows_after(state, next) {
                        let (mut states, mut steps) = traversal.path_to(traversal.current());
                        states.push(next.clone());
                        steps.push(index);
                        return Some(Some(Path { states, steps, ending: Ending::Found }));
                    }
                    traversal.add(index, next.clone());
                }
                None
            },
        );

        ended.found().flatten().is_some_and(|path| self.follower.is_genuine(&path) && self.has_only_faults(&path, &[]))
    }
}
