//! The sequel of a run that ends in a trap: the steps to its standstill.
//!
//! A search reports the first state from which a goal is unreachable. The nodes are often still busy there, and what
//! blocks them shows only later. The sequel is computed when a run is shown, so it changes no trace and no count.

use indexmap::IndexSet;
use quorate_search::engine::{Ending, Path};
use quorate_system::components::{Arrival, Digraph, Tarjan};
use quorate_system::running::{attempt, quietly};
use quorate_system::sort::Arrange;
use quorate_system::system::{Explain, Successors};
use quorate_system::traversal::{Order, Traversal};

use super::cache::State;

/// Each new state may be a call of Python, and every report repeats this search.
const STATES_MAX: usize = 1_000;

/// A run up to its standstill.
pub(in crate::trace) struct Sequel {
    /// It begins with the steps to the trap.
    pub(in crate::trace) path: Path,
    /// The states in which the run then stays. There are several if a heartbeat or a retry continues.
    pub(in crate::trace) standstill: Vec<State>,
}

/// The path as reports show it: one that ends in a trap continues to a standstill, if one is near.
pub fn with_sequel(system: &dyn Explain, path: &Path) -> Path {
    let sequel = (path.ending == Ending::Trap).then(|| Sequel::of(system, path)).flatten();
    sequel.map_or_else(|| path.clone(), |sequel| sequel.path)
}

impl Sequel {
    /// Continues without faults and optional steps. `None` if that takes too many states, or the model's code fails.
    pub(in crate::trace) fn of(system: &dyn Explain, path: &Path) -> Option<Self> {
        let start = path.states.last()?;
        let mut descent =
            Descent { system, states: IndexSet::from([start.clone()]), edges: Vec::new(), first_final: None };
        quietly(|| attempt(|| Tarjan::default().search(&mut descent, 0).is_continue())).ok()?;
        let first_final = descent.first_final?;
        let (numbers, steps) = descent.shortest_path(first_final)?;
        let mut path = path.clone();
        path.steps.extend(steps);
        path.states.extend(numbers[1..].iter().map(|number| descent.states[*number].clone()));
        Some(Self { path, standstill: descent.states.into_iter().skip(first_final).collect() })
    }
}

/// The graph of states up to its first complete component, which no step leaves.
struct Descent<'a> {
    system: &'a dyn Explain,
    /// In the order of their visits.
    states: IndexSet<State>,
    /// By visited state: the index of each step that was followed, and its target.
    edges: Vec<Vec<(usize, usize)>>,
    /// The component has the states from this one on.
    first_final: Option<usize>,
}

impl Descent<'_> {
    /// The states and steps from the start into the component, over the edges that were followed.
    fn shortest_path(&self, first_final: usize) -> Option<(Vec<usize>, Vec<usize>)> {
        let ended = Traversal::new([0], Order::BreadthFirst).search(
            |_| true,
            |state, graph| {
                for (index, target) in &self.edges[*state] {
                    graph.add(*index, *target);
                }
                (*state >= first_final).then(|| graph.path_to(graph.current()))
            },
        );
        ended.found()
    }
}

impl Digraph for Descent<'_> {
    /// A state, and the steps that remain to be followed.
    type Visit = (usize, Vec<(usize, State)>);

    fn arrive(&mut self, node: u32, _: u32, _: Option<&mut Self::Visit>) -> Arrival<Self::Visit> {
        let number = node as usize;
        // No component is closed yet, so the place of a state is its number.
        if number < self.edges.len() {
            return Arrival::Open(node);
        }
        if number == STATES_MAX
            || number > 0 && self.system.report_internals().failures.has_failed_node(&self.states[number])
        {
            return Arrival::Stop;
        }
        self.edges.push(Vec::new());
        Arrival::New((number, onward(self.system, &self.states[number])))
    }

    fn next_target(&mut self, (from, untried): &mut Self::Visit) -> Option<u32> {
        let (index, next) = untried.pop().filter(|_| self.first_final.is_none())?;
        let (target, _) = self.states.insert_full(next);
        self.edges[*from].push((index, target));
        Some(target as u32)
    }

    fn close(&mut self, (first, _): Self::Visit, _: &[u32]) {
        self.first_final.get_or_insert(first);
    }
}

/// The least action comes last. The order of successors would depend on what the system has computed before.
fn onward(system: &dyn Explain, state: &State) -> Vec<(usize, State)> {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    let mut steps = Vec::new();
    for (index, (successor, action)) in successors.iter().zip(system.actions(state, successors.len())).enumerate() {
        if successor.is_onward() {
            steps.push((action, index, successor.after(state)));
        }
    }
    steps.arrange_by(|one, other| other.0.cmp(&one.0));
    steps.into_iter().map(|(_, index, next)| (index, next)).collect()
}
