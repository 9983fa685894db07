//! The state machine of one node: its states and steps, in the states around a run.
//!
//! The page merges the states by one field, such as the role. A search of a check keeps no edges, so this one is a small
//! search of its own. It starts from every state of the run, and so has the run's own steps however deep they are.

use std::collections::BTreeSet;

use indexmap::IndexSet;
use quorate_core::engine::Path;
use quorate_core::system::{Action, Explain, Payload, Successors, Value, Word};
use quorate_core::traversal::{Ended, Order, Traversal};
use serde::Serialize;

use super::response::HttpError;
use crate::report::viewer::displayed;

const STATES_MAX: usize = 20_000;
const NODE_STATES_MAX: usize = 2_000;
/// A state with many nodes has many steps, and each costs a call of a handler at worst.
const STEPS_MAX: usize = 200_000;

#[derive(Debug, Serialize)]
pub(super) struct Machine {
    /// The states of the node. An empty list stands for a node that is down.
    states: Vec<Vec<Value>>,
    /// From which state, to which, and by what.
    edges: BTreeSet<(usize, usize, String)>,
    /// The states of the system that were expanded.
    expanded: usize,
    /// Whether those are all.
    is_complete: bool,
}

pub(super) fn machine(system: &dyn Explain, path: &Path, lane: usize) -> Result<Machine, HttpError> {
    let nodes = system.snapshot(&path.states[0]).nodes;
    let lanes =
        system.report_internals().declarations.map(quorate_core::system::Declarations::lanes).unwrap_or_default();
    let node = lanes.get(lane).map_or(Some(lane), |lane| nodes.iter().position(|node| node.name == lane.name));
    let node = node.ok_or_else(|| HttpError::bad("the state of a program is unknown"))?;
    let name = &nodes.get(node).ok_or_else(|| HttpError::bad(format!("there are only {} nodes", nodes.len())))?.name;
    let with_internals = system.report_internals().declarations.filter(|it| it.has_internals());
    let mut of_node: IndexSet<Option<Value>> = IndexSet::new();
    let mut number = |state: &[Word]| of_node.insert_full(displayed(system, state).nodes.swap_remove(node).state).0;
    let mut graph = Traversal::new(path.states.iter().cloned(), Order::BreadthFirst);
    // By state of the graph: the node's state in it.
    let mut numbers: Vec<usize> = graph.nodes().map(|state| number(state)).collect();
    let mut steps = 0;
    let mut successors = Successors::default();
    let mut edges = BTreeSet::new();
    let mut expanded = 0;
    let mut largest = 0;
    let may_continue = |count| count < STATES_MAX;
    let ended = graph.search(may_continue, |state, graph| {
        if largest >= NODE_STATES_MAX || steps >= STEPS_MAX {
            return Some(());
        }
        let from = numbers[graph.current()];
        system.successors(state, &mut successors);
        for (index, (step, action)) in successors.iter().zip(system.actions(state, successors.len())).enumerate() {
            steps += 1;
            let (at, is_new) = graph.add(index, step.after(state));
            if is_new {
                let is_elsewhere = action.place().is_some_and(|place| place != name);
                numbers.push(if is_elsewhere { from } else { number(graph.node(at)) });
                largest = largest.max(numbers[at]);
            }
            if numbers[at] != from {
                let label = with_internals
                    .map(|it| it.label(state, index).unwrap_or_else(|| action.kind().basic().word().to_owned()));
                edges.insert((from, numbers[at], label.unwrap_or_else(|| event(&action))));
            }
        }
        expanded += 1;
        None
    });
    let states = of_node.into_iter().map(Vec::from_iter).collect();
    Ok(Machine { states, edges, expanded, is_complete: ended == Ended::Exhausted })
}

/// The kind of a message, a timer or an option, without its contents.
fn event(action: &Action) -> String {
    let name = match action {
        Action::Deliver { message, .. } | Action::Duplicate { message, .. } => name(message),
        Action::Timeout { timer, .. } => name(timer),
        Action::Choose { choice, .. } | Action::FailSave { choice, .. } => name(choice),
        _ => None,
    };
    name.unwrap_or_else(|| action.kind().basic().word().to_owned())
}

fn name(value: &Value) -> Option<String> {
    let (Value::Variant { name: own, .. } | Value::Record { name: own, .. }) = value else { return None };
    let inner = match value {
        Value::Variant { payload: Payload::Values(values), .. } if matches!(values[..], [Value::Variant { .. }]) => {
            name(&values[0])
        }
        _ => None,
    };
    inner.or_else(|| Some(own.clone())).filter(|name| !name.is_empty())
}
