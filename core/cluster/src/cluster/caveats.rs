//! Finds the real runs in which handlers raise caveats.
//!
//! The searches cannot tell. They compute the steps of a node without the rest of the state, so also those that a budget,
//! a partition or an assumption forbids, and the reduced ones call handlers in states that no run has.

use std::cell::Cell;

use quorate_system::system::{Caveat, Reach, StepKind, Successors, Word};
use quorate_system::traversal::{Ended, Order, Traversal};
use rustc_hash::FxHashSet;

use super::nodes::NodeState;
use super::rules::WHOLE;
use super::stepping::{Stepper, Trigger};
use super::steps::Steps;
use crate::behaviour::{Declaring, NodeView, Reason};

/// Up to this many states the search is breadth-first, for short runs. Then it goes deep, where bounds are reached.
const BROAD_STATES_MAX: usize = 50_000;

struct Search<'a> {
    steps: &'a Steps,
    declaring: &'a dyn Declaring,
    caveats: &'a [Caveat],
    /// By caveat.
    runs: Vec<Option<Reach>>,
    /// The nodes and words in which no event raises a caveat that still lacks its run.
    quiet: FxHashSet<(usize, Word)>,
}

/// For each caveat that a handler has raised, searches for a step of a real run that raises it.
pub(super) fn reach(
    steps: &Steps,
    declaring: &dyn Declaring,
    caveats: &[Caveat],
    start: &[Box<[Word]>],
    may_continue: &dyn Fn(usize) -> bool,
) -> Vec<Reach> {
    let first = start.last().cloned().unwrap_or_else(|| steps.words().initial());
    let mut graph = Traversal::new([first], Order::BreadthFirstUpTo(BROAD_STATES_MAX));
    let mut search = Search { steps, declaring, caveats, runs: vec![None; caveats.len()], quiet: FxHashSet::default() };
    let nodes = 0..steps.rules().node_count();
    let raised_at_start = raised_in(steps, declaring, start);
    for ix in (0..caveats.len()).filter(|ix| raised_at_start.contains(&caveats[*ix])) {
        search.runs[ix] = Some(run(&graph, None));
    }
    let mut successors = Successors::default();
    let ended = graph.search(may_continue, |state, graph| {
        if !search.runs.contains(&None) {
            return Some(());
        }
        steps.successors(state, &mut successors);
        let targets: Vec<_> = successors.iter().map(|step| step.after(state)).collect();
        nodes.clone().for_each(|node| search.visit(graph, node, &targets));
        for (index, target) in targets.into_iter().enumerate() {
            graph.add(index, target);
        }
        None
    });
    let otherwise = if ended == Ended::Exhausted { Reach::Never } else { Reach::Unknown };
    search.runs.into_iter().map(|run| run.unwrap_or_else(|| otherwise.clone())).collect()
}

/// The caveats that handlers raise in the run through `states`, from the start on.
pub(super) fn raised_in(steps: &Steps, declaring: &dyn Declaring, states: &[Box<[Word]>]) -> Vec<Caveat> {
    let mut raised = Vec::new();
    for node in 0..steps.rules().node_count() {
        raised.extend(declaring.raised(node, Reason::Start, NodeView::new(None, None)));

        for pair in states.windows(2).filter(|pair| pair[0][node] != pair[1][node]) {
            let before = steps.words().state(node, pair[0][node]);
            let possible = Stepper::new(steps).node_steps(&pair[0], node, &|_| true);
            let taken = possible.into_iter().find(|step| step.after == pair[1]);
            if let Some(reason) = taken.and_then(|step| reason_of(step.trigger, before)) {
                raised.extend(declaring.raised(node, reason, before.view()));
            }
        }
    }
    raised
}

/// Why a handler runs in a step. `None` if none does.
fn reason_of(trigger: Trigger, before: &NodeState) -> Option<Reason> {
    match (trigger.input, trigger.kind) {
        (Some(input), _) => Some(Reason::Input(input)),
        (None, StepKind::Restart) => Some(Reason::Restart(before.boot)),
        (None, _) => None,
    }
}

impl Search<'_> {
    /// The indices of the caveats without a run that a handler raises.
    fn raised(&self, node: usize, reason: Reason, before: NodeView) -> Vec<usize> {
        let raised = self.declaring.raised(node, reason, before);
        (0..self.caveats.len()).filter(|ix| self.runs[*ix].is_none() && raised.contains(&self.caveats[*ix])).collect()
    }

    /// Tries the events of a node, also those that change nothing. `targets` are the successors of the state.
    fn visit(&mut self, graph: &Traversal<Box<[Word]>>, node: usize, targets: &[Box<[Word]>]) {
        let state = graph.node(graph.current());
        let word = state[node];
        if self.quiet.contains(&(node, word)) {
            return;
        }
        let before = self.steps.words().state(node, word);
        let raised =
            |trigger| reason_of(trigger, before).map_or_else(Vec::new, |it| self.raised(node, it, before.view()));
        // A partition hides deliveries, which the same word allows in another state.
        let is_quiet = Cell::new(self.steps.layout().split_of(state) == WHOLE);
        let taken = Stepper::new(self.steps).node_steps(state, node, &|trigger| {
            let raises = !raised(trigger).is_empty();
            is_quiet.set(is_quiet.get() && !raises);
            raises
        });
        let found: Vec<_> = taken.into_iter().map(|step| (raised(step.trigger), step.after)).collect();
        for (indices, after) in found {
            let run = run(graph, targets.iter().position(|target| *target == after).map(|index| (index, after)));
            for ix in indices {
                self.runs[ix].get_or_insert_with(|| run.clone());
            }
        }
        self.quiet.extend(is_quiet.get().then_some((node, word)));
    }
}

/// The run to the current state, and through one more step.
fn run(graph: &Traversal<Box<[Word]>>, last: Option<(usize, Box<[Word]>)>) -> Reach {
    let (mut states, mut steps) = graph.path_to(graph.current());
    if let Some((index, state)) = last {
        steps.push(index);
        states.push(state);
    }
    Reach::Run(states, steps)
}
