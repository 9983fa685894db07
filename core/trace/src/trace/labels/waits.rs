//! Which tasks wait forever in a run that never reaches its goal?
//!
//! Such a run ends in a *standstill*: one state, or a loop. A task that waits is at the same line in all its states. But so
//! is this task, which runs all the time:
//!
//! ```python
//! while not await server.is_ready():
//!     pass
//! ```
//!
//! So a task also counts as running if something wakes it that moves no other task of its node. For a call that is a message
//! from each awaited node. For any other wait it is a choice or a timer of the task's node. A timer that changes nothing is no step, so
//! that includes each timer which stays set.

use quorate_search::engine::Path;
use quorate_system::system::{Action, Explain, ShownTask, Successors, Value, Word};
use rustc_hash::FxHashMap;

/// A step of a standstill. `from` and `to` are indices of its states.
pub(super) struct InnerStep {
    from: usize,
    action: Action,
    to: usize,
}

/// The steps of a path between its states from number `first` on.
pub(super) fn steps_from(system: &dyn Explain, path: &Path, first: usize) -> Vec<InnerStep> {
    let steps = path.states[first..].iter().zip(&path.steps[first..]).enumerate();
    steps.map(|(from, (state, step))| InnerStep { from, action: system.action(state, *step), to: from + 1 }).collect()
}

/// All steps that lead from one of these states to another, and are no faults.
pub(super) fn steps_among(system: &dyn Explain, states: &[Box<[Word]>]) -> Vec<InnerStep> {
    let indices: FxHashMap<&[Word], usize> = states.iter().enumerate().map(|(ix, state)| (&**state, ix)).collect();
    let mut successors = Successors::default();

    let mut steps = Vec::new();
    for (from, state) in states.iter().enumerate() {
        system.successors(state, &mut successors);
        for (index, step) in successors.iter().enumerate().filter(|(_, step)| !step.kind.is_fault()) {
            if let Some(&to) = indices.get(&*step.after(state)) {
                steps.push(InnerStep { from, action: system.action(state, index), to });
            }
        }
    }
    steps
}

/// The tasks that wait in the standstill with these states and steps, each with the name of its node.
pub(super) fn waits(system: &dyn Explain, states: &[Box<[Word]>], steps: &[InnerStep]) -> Vec<(String, ShownTask)> {
    let Some(declarations) = system.report_internals().declarations else { return Vec::new() };

    let mut waits = Vec::new();
    for (ix, node) in system.snapshot(&states[0]).nodes.iter().enumerate() {
        let tasks_in = |state: &[Word]| declarations.node(state, ix).unwrap_or_default().tasks;
        let mut stuck = tasks_in(&states[0]);
        if stuck.is_empty() {
            continue;
        }

        // Indexed by state.
        let tasks = Vec::from_iter(states.iter().map(|state| tasks_in(state)));
        let (quiet, moving): (Vec<&InnerStep>, Vec<&InnerStep>) =
            steps.iter().partition(|step| are_at_same_lines(&tasks[step.from], &tasks[step.to]));
        let has_quiet_timer = node.timers.iter().any(|timer| !fires(&moving, &node.name, timer));

        stuck.retain(|task| {
            let is_woken = match &task.awaits[..] {
                [] => has_quiet_timer || chooses(&quiet, &node.name),
                peers => peers.iter().all(|peer| delivers(&quiet, peer, &node.name)),
            };
            !is_woken && tasks.iter().all(|all| has_line(all, task))
        });
        waits.extend(stuck.into_iter().map(|task| (node.name.clone(), task)));
    }
    waits
}

fn has_line(tasks: &[ShownTask], task: &ShownTask) -> bool {
    tasks.iter().any(|it| (&it.name, &it.file, it.line) == (&task.name, &task.file, task.line))
}

fn are_at_same_lines(before: &[ShownTask], after: &[ShownTask]) -> bool {
    before.len() == after.len() && before.iter().all(|task| has_line(after, task))
}

/// Whether one of these steps fires this timer of the node with this name.
fn fires(steps: &[&InnerStep], name: &str, fired: &Value) -> bool {
    steps
        .iter()
        .any(|step| matches!(&step.action, Action::Timeout { node, timer, .. } if node == name && timer == fired))
}

/// Whether one of these steps is a choice of the node with this name.
fn chooses(steps: &[&InnerStep], name: &str) -> bool {
    steps.iter().any(|step| matches!(&step.action, Action::Choose { node, .. } if node == name))
}

/// Whether one of these steps delivers a message between the nodes with these names.
fn delivers(steps: &[&InnerStep], sender: &str, receiver: &str) -> bool {
    steps
        .iter()
        .any(|step| matches!(&step.action, Action::Deliver { from, to, .. } if from == sender && to == receiver))
}
