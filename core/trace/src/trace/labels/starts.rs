//! In which of several initial states does a run of a design begin? Only the values that differ between them say that:
//!
//! ```text
//! controller.leader = 1, no owner
//! ```

use indexmap::IndexSet;
use quorate_system::system::{Difference, Explain, Snapshot, Word, difference};

/// A state is compared with at most so many others.
const OTHERS_MAX: usize = 100;

/// The values of `own` that some other initial state lacks. `None` if there is no other.
pub(super) fn chosen_start(system: &dyn Explain, own: &[Word]) -> Option<String> {
    let others = system.initial().into_iter().map(|other| own_values(system, own, &other)).filter(|it| !it.is_empty());
    joined(others.take(OTHERS_MAX).flatten())
}

/// The nodes of a cluster that have crashed within their first start, and what they have sent by then.
pub(super) fn interrupted_starts(start: &Snapshot) -> String {
    let crashed = start.nodes.iter().filter(|node| node.state.is_none()).map(|node| {
        let saved = node.storage.iter().map(|storage| format!("saved {storage}"));
        let sent = start.network.iter().filter(|it| it.from == node.name);
        let done = Vec::from_iter(saved.chain(sent.map(|it| format!("sent {} to {}", it.message, it.to))));
        let after = if done.is_empty() { String::new() } else { format!(", and has {}", done.join(", ")) };
        format!("{} CRASHES before the end of its start{after}", node.name)
    });
    Vec::from_iter(crashed).join("; ")
}

/// The values of the initial state `own` that `other` lacks. `None` if it is no other start of the model.
pub fn start_difference(system: &dyn Explain, own: &[Word], other: &[Word]) -> Option<String> {
    joined(own_values(system, own, other).into_iter())
}

/// A state with another history does not count: it watches another member of a set.
fn own_values(system: &dyn Explain, own: &[Word], other: &[Word]) -> Vec<String> {
    let [own, other] = [own, other].map(|state| system.snapshot(state));
    let states = own.nodes.iter().zip(&other.nodes).filter(|_| own.history == other.history);
    let states = states.filter_map(|(own, other)| own.state.as_ref().zip(other.state.as_ref()));
    states.flat_map(|(own, other)| difference(own, other)).map(assignment).collect()
}

fn assignment(Difference { path, before, .. }: Difference) -> String {
    match (path.to_string(), before) {
        (path, Some(value)) if path.is_empty() => value.to_string(),
        (path, Some(value)) => format!("{path} = {value}"),
        (path, None) => format!("no {path}"),
    }
}

fn joined(values: impl Iterator<Item = String>) -> Option<String> {
    let distinct = Vec::from_iter(IndexSet::<String>::from_iter(values));
    (!distinct.is_empty()).then(|| distinct.join(", "))
}
