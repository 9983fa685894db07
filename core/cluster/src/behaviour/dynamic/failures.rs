//! Which failed tasks does a node in Python keep?
//!
//! After `self.job = spawn(...)` the task may raise an exception at `worker.py:23`. Until the model receives that, the
//! task has the attribute `"raised_at": ("worker.py", 23)`, wherever it is among the node's tasks.

use super::TASKS;
use crate::dynamic::Term;

/// The attribute of a task whose exception is yet to be received.
const RAISED_AT: &str = "raised_at";

/// The place of each such exception in the state of a node, as `file:line`.
pub(super) fn places_of_failures(state: &Term) -> Vec<String> {
    let mut places = Vec::new();
    let mut open = Vec::from_iter(state.get(TASKS));

    while let Some(term) = open.pop() {
        if let Some(Term::Tuple(place)) = term.get(RAISED_AT)
            && let [Term::Text(file), Term::Int(line)] = &place[..]
        {
            places.push(format!("{file}:{line}"));
        }

        match term {
            Term::List(items) | Term::Tuple(items) => open.extend(items.iter()),
            Term::Map { entries } => open.extend(entries.iter().map(|(_, value)| value)),
            _ => open.extend(term.fields().iter().map(|(_, value)| value)),
        }
    }
    places
}
