//! States as readers see them.

use quorate_system::system::{Declarations, Explain, LaneKind, Snapshot, Value, Word};

/// A state in which each store has its contents in the place of its internal fields, and its tokens are in words.
pub fn shown_snapshot(system: &dyn Explain, state: &[Word]) -> Snapshot {
    let mut snapshot = system.snapshot(state);
    let Some(declarations) = system.report_internals().declarations.filter(|it| it.has_internals()) else {
        return snapshot;
    };
    let lanes = declarations.lanes();
    for (ix, node) in snapshot.nodes.iter_mut().enumerate() {
        if lanes.iter().any(|lane| lane.name == node.name && lane.kind == LaneKind::Store) {
            node.state = declarations.node(state, ix).map(|shown| shown.fields).or(node.state.take());
            node.storage = declarations.disk(state, ix).map(|shown| shown.fields).or(node.storage.take());
        }
    }
    let values = snapshot.nodes.iter_mut().flat_map(|node| node.state.iter_mut().chain(&mut node.storage));
    for value in values.chain([&mut snapshot.history]) {
        *value = with_worded_tokens(std::mem::take(value), declarations);
    }
    snapshot
}

fn with_worded_tokens(value: Value, declarations: &dyn Declarations) -> Value {
    let value = value.map_members(&|member| with_worded_tokens(member, declarations));
    if let Value::Tuple(members) = &value
        && let [Value::Text(tag), content] = &members[..]
        && let Some(words) = declarations.token_words(tag)
    {
        return Value::Name(format!("{words} {content}"));
    }
    value
}
