//! Is the exception of each failed task received in the end?
//!
//! A worker keeps a task in `self.job`, and awaits it only when it shuts down. The task fails. A step cannot know
//! whether the shutdown will come, so it only [raises](Subject::KeptFailure) a caveat, and no search finds a violation.
//!
//! If a step has done that, this file searches all states for one in which a node keeps a failed task, and from which
//! no steps without a fault lead to a state without that task. Unless there is none, `handlers-behave` is undecided.

use std::collections::{BTreeMap, BTreeSet};

use quorate_cluster::model::{Breadth, Environment};
use quorate_search::engine::Verdict;
use quorate_system::cancel;
use quorate_system::system::caveats::Subject;
use quorate_system::system::{Declarations, Explain, PropertySet, Successors, Word, built_in_ix};
use quorate_system::traversal::{Ended, Order, Traversal};

use super::further::Searcher;
use super::repeated::leave_undecided;
use super::verdicts::Answer;

/// The search ends at this many states, unless the check itself has visited more.
const STATES_MAX: usize = 500_000;

/// The states that keep one failed task, by their numbers in a traversal.
#[derive(Default)]
struct Keeping {
    /// Each with its successors by steps that are no faults.
    states: BTreeMap<usize, Vec<usize>>,
    /// Those in which a bound cuts such a step. The bound has a caveat of its own.
    cut: BTreeSet<usize>,
}

/// Takes the caveats about kept failures out of `answer`, and tests what they assume. `environment` has all runs behind
/// it.
pub(super) fn judge(searcher: &Searcher<'_>, environment: &Environment, answer: &mut Answer) {
    let system = searcher.question.system;
    let built_in = built_in_ix(system.properties());
    let is_raised = answer.caveats.extract_if(.., |caveat| caveat.subject == Subject::KeptFailure).count() > 0;
    let decisions = answer.decided.decisions();
    if !is_raised || decisions.verdict(built_in, system.properties()[built_in].kind) != Verdict::Holds {
        return;
    }

    let states_max = STATES_MAX.max(decisions.statistics().distinct as usize);
    let doubt = match cancel::within(None, || search(searcher, environment, states_max)).ok().flatten() {
        Some(by_task) => {
            let Some((task, _)) = by_task.iter().find(|(_, keeping)| keeping.may_last_forever()) else { return };
            format!("a run never receives the exception of {task}")
        }
        None => "the search whether the exception of each failed task is received did not finish".to_owned(),
    };

    let reason = format!("{doubt}; catch it in the task, or await the task");
    leave_undecided(system, answer, PropertySet::EMPTY.with(built_in), &reason);
}

/// Returns the states that keep each failed task, or `None` at a limit.
fn search(searcher: &Searcher<'_>, environment: &Environment, states_max: usize) -> Option<BTreeMap<String, Keeping>> {
    // A message that a crash loses can keep a node from the code that receives the exception.
    let mut environment = environment.clone();
    if searcher.question.start.is_none() {
        environment.interpretation.breadth = Breadth::All;
    }

    let built = searcher.build(&environment)?;
    let system: &dyn Explain = &*built;
    let declarations: &dyn Declarations = system.report_internals().declarations?;
    let first_states: Vec<Box<[Word]>> = match searcher.question.start {
        Some(start) => Vec::from_iter(start.path_in(system)?.states.pop()),
        None => system.initial(),
    };

    let mut by_task: BTreeMap<String, Keeping> = BTreeMap::new();
    let mut successors = Successors::default();
    let ended =
        Traversal::new(first_states, Order::BreadthFirst).search(searcher.within(states_max), |state, traversal| {
            system.successors(state, &mut successors);
            let mut without_fault = Vec::new();
            for (edge, successor) in successors.iter().enumerate() {
                let (next, _) = traversal.add(edge, successor.after(state));
                without_fault.extend((!successor.kind.is_fault()).then_some(next));
            }

            for task in declarations.kept_failures(state) {
                let keeping = by_task.entry(task).or_default();
                keeping.states.insert(traversal.current(), without_fault.clone());
                keeping.cut.extend(successors.may_escape().then_some(traversal.current()));
            }
            None::<()>
        });
    (ended == Ended::Exhausted).then_some(by_task)
}

impl Keeping {
    /// Whether one of the states has no path out of them.
    fn may_last_forever(&self) -> bool {
        let mut predecessors: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        for (state, successors) in &self.states {
            successors.iter().for_each(|next| predecessors.entry(*next).or_default().push(*state));
        }

        let outside = predecessors.keys().filter(|state| !self.states.contains_key(state));
        let mut open = Vec::from_iter(outside.chain(&self.cut).copied());
        let mut leaving = self.cut.clone();
        while let Some(state) = open.pop() {
            open.extend(predecessors.remove(&state).into_iter().flatten().filter(|before| leaving.insert(*before)));
        }
        leaving.len() < self.states.len()
    }
}
