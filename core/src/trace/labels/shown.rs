//! States as readers see them.

use crate::system::{Explain, LaneKind, Snapshot, Word};

/// A state in which each store has its contents in the place of its internal fields.
pub fn shown_snapshot(system: &dyn Explain, state: &[Word]) -> Snapshot {
    let mut snapshot = system.snapshot(state);
    let Some(declarations) = system.declarations().filter(|it| it.has_internals()) else { return snapshot };
    let lanes = declarations.lanes();
    for (ix, node) in snapshot.nodes.iter_mut().enumerate() {
        if lanes.iter().any(|lane| lane.name == node.name && lane.kind == LaneKind::Store) {
            node.state = declarations.node(state, ix).map(|shown| shown.fields).or(node.state.take());
            node.storage = declarations.disk(state, ix).map(|shown| shown.fields).or(node.storage.take());
        }
    }
    snapshot
}
