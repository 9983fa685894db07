//! Which run shows a fault, if no counterexample has one?
//!
//! A proof that Paxos survives the crash of an acceptor has no run, and its shortest witnesses have no crash. So a
//! reader gets a run that is built from a witness:
//!
//! ```text
//! the witness      Prepare  Promise  Accept at acceptor0  Accept at acceptor1
//! with the fault   Prepare  Promise  CRASH of acceptor0   Accept at acceptor1  Accept at acceptor2
//! ```
//!
//! The fault comes near the middle, where it prevents a later step. The steps that are still possible follow. Then a
//! small search continues the run until the fault is over, if it ends at all, and no property awaits anything. If it
//! can, it ends in a witness, so that the protocol is seen to do its work.
//!
//! Every step is a step of the system, so the result is a real run. No verdict depends on it.

use quorate_cluster::model::{Environment, FAULTS};
use quorate_search::engine::{Ending, Path};
use quorate_system::sort::Arrange;
use quorate_system::system::{Action, Explain, Meaning, PropertySet, ShowsIn, StepKind, Successors, Word};
use quorate_system::traversal::{Order, Traversal};

use super::cache::State;
use super::sequel::Sequel;
use crate::trace::own_captions::OwnCaptions;
use crate::trace::{Written, settled};

/// The search for the end of a run is breadth first for this many states. A distant end is then found depth first.
const SHORTEST_STATES_MAX: usize = 20_000;
const STATES_MAX: usize = 25_000;
/// The work of the model's code in all searches together. It allows some thousand calls of Python.
const CODE_WORK_MAX: u64 = 10_000_000;
/// How many witnesses are tried as the end of a run, the longest first.
const ENDS_MAX: usize = 3;
/// How many places for the fault are tried.
const ATTEMPTS_MAX: usize = 8;

/// Builds runs of a system that have one of its faults.
pub struct Injector<'a> {
    system: &'a dyn Explain,
    /// The faults that have a budget. Without any, the faults are those that the model injects itself.
    budgeted: Vec<StepKind>,
}

/// A run in which a fault has been put before some steps of another.
struct Injected {
    path: Path,
    /// The number of steps before the fault.
    position: usize,
    /// Whether the fault has made one of the later steps impossible.
    is_disruptive: bool,
}

/// A step out of a state.
struct Move {
    index: usize,
    kind: StepKind,
    action: Action,
    target: State,
}

impl<'a> Injector<'a> {
    /// `system` must be built for `environment`, without reductions.
    pub fn new(system: &'a dyn Explain, environment: &Environment) -> Self {
        let allowed = FAULTS.iter().filter(|fault| fault.total(environment).allows_any());
        Self { system, budgeted: allowed.filter_map(|fault| fault.step).collect() }
    }

    /// A run in which a fault happens and the protocol continues, until none of the `properties` awaits anything.
    /// `witnesses` has runs of `sometimes` properties, each with its index. `None` if the limits allow no such run.
    pub fn past_fault(&self, mut witnesses: Vec<(Path, usize)>, properties: PropertySet) -> Option<Path> {
        if self.budgeted.is_empty() && !witnesses.iter().any(|(path, _)| self.passes_own_fault(path)) {
            return None;
        }

        let cards = self.system.properties();
        let goals = properties.filter(|ix| matches!(cards[ix].kind.shows_in(), ShowsIn::Deadlock | ShowsIn::Graph));
        witnesses.arrange_by_key(|(path, _)| std::cmp::Reverse(path.steps.len()));
        let ends = Vec::from_iter(witnesses.iter().map(|(_, ix)| *ix).take(ENDS_MAX));

        // The author of a model has written a witness that needs a fault to show how the protocol handles it.
        let (faulty, plain): (Vec<_>, Vec<_>) = witnesses.into_iter().partition(|(path, _)| self.has_fault(path));
        let plain = plain.first().map(|(path, _)| path);
        for (path, witness_ix) in &faulty {
            let later = plain.and_then(|plain| self.after_some_work(plain, path, *witness_ix));
            if let Some(run) = later.iter().chain([path]).find_map(|it| self.continued_past_fault(it, goals, &ends)) {
                return Some(run);
            }
        }

        let start = Path { states: vec![self.system.initial().pop()?], steps: Vec::new(), ending: Ending::Found };
        let mut usual = self.finished(plain.unwrap_or(&start), goals)?;
        if usual.steps.is_empty() {
            usual = Sequel::of(self.system, &start)?.path;
        }

        let mut attempts = self.injections(&usual);
        attempts.arrange_by_key(|it| (!it.is_disruptive, it.position.abs_diff(usual.steps.len() / 2)));
        attempts.iter().take(ATTEMPTS_MAX).find_map(|it| self.continued_past_fault(&it.path, goals, &ends))
    }

    /// A `witness` that begins with its fault has nothing at stake, such as a failover before any write. This run has
    /// the steps of `work` first, then that fault, and then reaches the witness.
    fn after_some_work(&self, work: &Path, witness: &Path, witness_ix: usize) -> Option<Path> {
        let fault = self.moves_along(witness).into_iter().next().filter(|step| self.budgeted.contains(&step.kind))?;
        let mut path = work.clone();
        self.take_possible(&mut path, &[fault]);
        self.extended(&path, PropertySet::EMPTY, PropertySet::EMPTY.with(witness_ix))
    }

    /// A counterexample with all its steps and a fault, which comes as early and holds up as many messages as possible.
    /// `None` if it has a fault already, or every fault spoils it.
    pub fn violation_with_fault(&self, counterexample: &Path, property_ix: usize) -> Option<Path> {
        if self.budgeted.is_empty() || self.has_fault(counterexample) {
            return None;
        }

        let mut attempts = self.injections(counterexample);
        attempts.retain(|it| !it.is_disruptive);
        attempts.arrange_by_key(|it| (it.position, self.delivery_count(last_state(&it.path))));
        attempts.iter().find_map(|it| settled(self.system, &it.path, property_ix))
    }

    /// Each way to put one fault before a step of `path`.
    fn injections(&self, path: &Path) -> Vec<Injected> {
        let captions = OwnCaptions::of(self.system);
        let taken = self.moves_along(path);
        let mut all = Vec::new();

        for position in 0..taken.len() {
            let faults = self.moves(&path.states[position]).into_iter().filter(|step| self.is_fault(step, &captions));
            for fault in faults {
                let mut injected = prefix(path, position);
                push(&mut injected, fault);
                self.take_possible(&mut injected, &taken[position..]);
                all.push(Injected { is_disruptive: injected.steps.len() <= taken.len(), path: injected, position });
            }
        }
        all
    }

    /// Appends those of the `wanted` steps that are possible when their turn comes.
    fn take_possible(&self, path: &mut Path, wanted: &[Move]) {
        for wanted in wanted {
            if let Some(step) = self.moves(last_state(path)).into_iter().find(|step| step.action == wanted.action) {
                push(path, step);
            }
        }
    }

    /// The [finished](Self::finished) run, if a node does some work from its first fault on. It ends in the first of the
    /// witnesses `ends` that it can reach.
    fn continued_past_fault(&self, path: &Path, goals: PropertySet, ends: &[usize]) -> Option<Path> {
        let shortest = self.finished(path, goals)?;
        let in_witness = ends.iter().find_map(|ix| self.extended(path, goals, PropertySet::EMPTY.with(*ix)));
        let finished = in_witness.filter(|it| it.steps.len() >= shortest.steps.len()).unwrap_or(shortest);

        let captions = OwnCaptions::of(self.system);
        let steps = self.moves_along(&finished);
        let mut later = steps.iter().skip_while(|step| !self.is_fault(step, &captions));
        later
            .any(|step| matches!(step.kind, StepKind::Deliver | StepKind::Timeout | StepKind::Choose))
            .then_some(finished)
    }

    /// Continues a run without faults until nothing is left to restart, resume or heal, and the `goals` are met. Without
    /// goals it continues to a standstill, if one is near.
    fn finished(&self, path: &Path, goals: PropertySet) -> Option<Path> {
        if goals.is_empty()
            && let Some(sequel) = Sequel::of(self.system, path)
        {
            return Some(sequel.path);
        }
        self.extended(path, goals, PropertySet::EMPTY)
    }

    /// Continues a run without faults, to a state in which no fault can end, the `goals` are met and the `witnesses` hold.
    fn extended(&self, path: &Path, goals: PropertySet, witnesses: PropertySet) -> Option<Path> {
        let mut successors = Successors::default();
        let mut search = Traversal::new([last_state(path).clone()], Order::BreadthFirstUpTo(SHORTEST_STATES_MAX));
        let ended = search.search(
            |count| count < STATES_MAX && self.system.internals().work.code_work() < CODE_WORK_MAX,
            |state, graph| {
                self.system.successors(state, &mut successors);
                if !successors.kinds().any(ends_fault)
                    && self.system.findings(state, goals.union(witnesses)) == witnesses
                {
                    return Some(graph.path_to(graph.current()));
                }
                for (index, successor) in successors.ways_on() {
                    graph.add(index, successor.after(state));
                }
                None
            },
        );

        let (states, steps) = ended.found()?;
        let mut finished = path.clone();
        finished.states.extend(states.into_iter().skip(1));
        finished.steps.extend(steps);
        Some(finished)
    }

    /// Whether the model offers a fault of its own, such as a forged message, in some state of a run.
    fn passes_own_fault(&self, path: &Path) -> bool {
        let captions = OwnCaptions::of(self.system);
        path.states.iter().flat_map(|state| self.moves(state)).any(|step| self.is_fault(&step, &captions))
    }

    /// Whether a run has a fault.
    pub fn has_fault(&self, path: &Path) -> bool {
        let captions = OwnCaptions::of(self.system);
        self.moves_along(path).iter().any(|step| self.is_fault(step, &captions))
    }

    fn is_fault(&self, step: &Move, captions: &OwnCaptions) -> bool {
        if self.budgeted.is_empty() {
            captions.meaning(&step.action).is_some_and(Meaning::is_fault)
        } else {
            self.budgeted.contains(&step.kind)
        }
    }

    fn delivery_count(&self, state: &[Word]) -> usize {
        self.moves(state).iter().filter(|step| step.kind == StepKind::Deliver).count()
    }

    /// The steps out of a state, by index.
    fn moves(&self, state: &[Word]) -> Vec<Move> {
        let mut successors = Successors::default();
        self.system.successors(state, &mut successors);
        let moves = successors.iter().enumerate().map(|(index, successor)| Move {
            index,
            kind: successors.kind(index),
            action: self.system.action(state, index).written(),
            target: successor.after(state),
        });
        moves.collect()
    }

    fn moves_along(&self, path: &Path) -> Vec<Move> {
        path.states.iter().zip(&path.steps).map(|(state, index)| self.moves(state).swap_remove(*index)).collect()
    }
}

fn ends_fault(kind: StepKind) -> bool {
    matches!(kind, StepKind::Restart | StepKind::Resume | StepKind::Heal)
}

fn last_state(path: &Path) -> &State {
    &path.states[path.steps.len()]
}

fn prefix(path: &Path, step_count: usize) -> Path {
    Path {
        states: path.states[..=step_count].to_vec(),
        steps: path.steps[..step_count].to_vec(),
        ending: Ending::Found,
    }
}

fn push(path: &mut Path, step: Move) {
    path.steps.push(step.index);
    path.states.push(step.target);
}
