//! The lanes of a state, as the model declares them.

use quorate_core::sort::Arrange;
use quorate_core::system::words::for_display;
use quorate_core::system::{
    Action, Explain, Lane, LaneKind, NodeSnapshot, Payload, ShownTable, ShownTask, Snapshot, Value, Word,
};
use quorate_core::trace::{Labels, Written, shown_snapshot};
use serde::Serialize;

/// One lane in one state.
#[derive(Default, Serialize)]
pub(super) struct NodeView {
    #[serde(flatten)]
    node: NodeSnapshot,
    kind: LaneKind,
    /// Empty if the model has no roles.
    role: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    command: Option<String>,
    /// What the model writes on its lane.
    #[serde(skip_serializing_if = "Option::is_none")]
    lane_label: Option<String>,
    /// The message with which its handler has failed. It then has no fields.
    #[serde(skip_serializing_if = "Option::is_none")]
    panic: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tasks: Vec<ShownTask>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tables: Vec<ShownTable>,
    /// What readers see in the place of timers and choices that belong to a library.
    #[serde(skip_serializing_if = "Option::is_none")]
    labels: Option<Pending>,
}

#[derive(Serialize)]
struct Pending {
    timers: Vec<String>,
    choices: Vec<String>,
}

impl NodeView {
    /// `snapshot` is the [`displayed`] form of `state`.
    pub(super) fn of(lane: &Lane, system: &dyn Explain, state: &[Word], snapshot: &Snapshot, labels: &Labels) -> Self {
        let mut view = Self { kind: lane.kind, command: lane.command.clone(), ..Self::default() };
        let Some(ix) = snapshot.nodes.iter().position(|node| node.name == lane.name) else {
            // A node without a state would be down.
            view.node = NodeSnapshot { name: lane.name.clone(), state: Some(record(Vec::new())), ..view.node };
            return view;
        };
        view.node = snapshot.nodes[ix].clone();
        if let Some(declarations) = system.report_internals().declarations {
            let shown = declarations.node(state, ix).unwrap_or_default();
            view.role = declarations.role(ix).to_owned();
            view.panic = declarations.panic(state, ix).map(str::to_owned);
            view.lane_label = declarations.lane_label(state, ix);
            view.tasks = shown.tasks;
            view.tables = shown.tables;
            let has_other_lanes = labels.lanes().len() > snapshot.nodes.len();
            view.labels = (declarations.has_internals() || has_other_lanes).then(|| Pending::of(&view.node, labels));
        }
        view
    }
}

impl Pending {
    /// The steps that a node offers on behalf of other lanes are left out.
    fn of(node: &NodeSnapshot, labels: &Labels) -> Self {
        let label = |action: Action| match labels.action(&action.written()) {
            Action::Timeout { node: actor, timer: label } | Action::Choose { node: actor, choice: label, .. } => {
                (actor == node.name).then(|| label.to_string())
            }
            _ => None,
        };
        let timers = node.timers.iter().map(|timer| Action::Timeout { node: node.name.clone(), timer: timer.clone() });
        let choices = node.choices.iter().flat_map(|(key, options)| {
            options.iter().map(|it| Action::Choose { node: node.name.clone(), key: key.clone(), choice: it.clone() })
        });
        Self { timers: timers.filter_map(label).collect(), choices: choices.filter_map(label).collect() }
    }
}

/// A state in the form that the page shows.
pub(crate) fn displayed(system: &dyn Explain, state: &[Word]) -> Snapshot {
    let mut snapshot = for_display(|| shown_snapshot(system, state));
    let lanes =
        system.report_internals().declarations.map(quorate_core::system::Declarations::lanes).unwrap_or_default();
    for node in &mut snapshot.nodes {
        let store = lanes.iter().find(|lane| lane.name == node.name).and_then(|lane| lane.store.as_deref());
        for value in [&mut node.state, &mut node.storage].into_iter().flatten() {
            if let (Some(store), Value::Record { fields, .. }) = (store, &mut *value) {
                *fields = fields.drain(..).flat_map(|(name, value)| entries(store, name, value)).collect();
            }
            name_keys(value);
        }
    }
    name_keys(&mut snapshot.history);
    snapshot
}

fn record(fields: Vec<(String, Value)>) -> Value {
    Value::Record { name: String::new(), fields }
}

/// A map in a store gets a field for each entry, such as `data[lock]`. A row of SQL is named after its table.
fn entries(store: &str, name: String, value: Value) -> Vec<(String, Value)> {
    let Value::Map(entries) = value else { return vec![(name, value)] };
    let field = |(key, value)| match (&key, value) {
        (Value::Tuple(parts), Value::Map(columns)) if store == "sql" && parts.len() == 2 => {
            let columns = columns.into_iter().map(|(column, value)| (bare(&column), value));
            (format!("{}[{}]", bare(&parts[0]), bare(&parts[1])), record(columns.collect()))
        }
        (_, Value::Variant { payload: Payload::Fields(mut fields), .. } | Value::Record { mut fields, .. })
            if store == "etcd" =>
        {
            fields.retain(|(field, value)| field != "key" && *value != Value::None);
            fields.arrange_by_key(|(field, _)| field != "value");
            (format!("{name}[{}]", bare(&key)), record(fields))
        }
        (_, value) => (format!("{name}[{}]", bare(&key)), value),
    };
    entries.into_iter().map(field).collect()
}

fn bare(key: &Value) -> String {
    if let Value::Text(text) = key { text.clone() } else { key.to_string() }
}

/// Turns the keys of maps into names. Other maps become lists of pairs in JSON, which the page compares by position.
fn name_keys(value: &mut Value) {
    match value {
        Value::Map(entries) => {
            for (key, value) in entries {
                let name = key.to_string();
                // JSON writes a field, and the name of a variant, like such a key.
                let is_ambiguous = name.starts_with(char::is_uppercase)
                    || !matches!(key, Value::Node(_)) && name.starts_with(char::is_lowercase);
                *key = Value::Name(if is_ambiguous { format!("[{name}]") } else { name });
                name_keys(value);
            }
        }
        Value::Seq(values) | Value::Tuple(values) | Value::Variant { payload: Payload::Values(values), .. } => {
            values.iter_mut().for_each(name_keys);
        }
        Value::Record { fields, .. } | Value::Variant { payload: Payload::Fields(fields), .. } => {
            fields.iter_mut().for_each(|(_, value)| name_keys(value));
        }
        _ => {}
    }
}
