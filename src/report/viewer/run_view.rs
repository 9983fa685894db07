//! The data of a run, as one JSON document for the page.
//!
//! Node states and messages are stored once, in [`RunView::pool`], and referenced by index. This keeps long runs small.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value as Json, json};

use super::calls::{Call, add_calls, show_as_history};
use super::diagram::Diagram;
use super::findings::{OrderTold, PropertyTold, flags, orders, properties};
use super::words::sentence;
use crate::cluster::Instance;
use crate::engine::Path;
use crate::system::words::for_display;
use crate::system::{Action, Explain, InFlight, NodeSnapshot, Payload, PropertyKind, Snapshot, Value, Word};
use crate::trace::{
    Change, Contrast, Ending, Labels, NoReturn, Outcome, Part, Step, Trace, Written, causes_of, setting, steps,
};

/// The version of the document.
pub const TELLING_VERSION: u32 = 1;

/// The data of a run.
#[derive(Clone, Debug, Serialize)]
pub struct RunView {
    /// The version of this document.
    pub version: u32,
    /// The version of the tool.
    pub quorate: &'static str,
    /// Its instance.
    pub instance: Instance,
    /// The instance in words.
    pub setting: String,
    /// Its code.
    pub code: String,
    /// The property that it violates or witnesses.
    pub goal: Option<Goal>,
    /// Names of the nodes.
    pub nodes: Vec<String>,
    /// The steps.
    pub steps: Vec<StepView>,
    /// Every node and every message that occurs, once.
    pub pool: Vec<Json>,
    /// The states, one more than there are steps.
    pub states: Vec<StateView>,
    /// The properties with their findings.
    pub properties: Vec<PropertyTold>,
    /// How the run continues after its last step.
    pub ending: Option<Ending>,
    /// After which step a violation can no longer be avoided.
    pub no_return: Option<NoReturn>,
    /// Where it diverges from the correct protocol.
    pub contrast: Option<ContrastView>,
    /// The calls of clients, where the observer has recorded any.
    pub calls: Vec<Call>,
    /// The linearizations of the calls.
    pub orders: Vec<OrderTold>,
    /// The diagram.
    pub diagram: Diagram,
}

/// The property that a run violates or witnesses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Goal {
    /// The property.
    pub property: String,
    /// Its kind.
    pub kind: PropertyKind,
    /// What it claims.
    pub claim: String,
    /// Whether it is violated or reached.
    pub outcome: Outcome,
    /// The evidence.
    pub evidence: String,
}

/// A step with its descriptions.
#[derive(Clone, Debug, Serialize)]
pub struct StepView {
    /// Its kind.
    pub kind: &'static str,
    /// Whether it is a fault.
    pub fault: bool,
    /// The step.
    pub action: Action,
    /// Its nodes and payload.
    pub subject: String,
    /// The step in one sentence.
    pub sentence: String,
    /// What it changed.
    pub changes: Vec<ChangeView>,
    /// What it sent.
    pub sent: Vec<InFlight>,
    /// Other messages that it removed from the network.
    pub lost: Vec<InFlight>,
}

/// A change with its mark.
#[derive(Clone, Debug, Serialize)]
pub struct ChangeView {
    /// `A` for added, `M` for modified, `D` for deleted.
    pub mark: char,
    /// Whether it survives a crash.
    pub durable: bool,
    /// The change.
    #[serde(flatten)]
    pub change: Change,
}

/// A state, as indices into the pool.
#[derive(Clone, Debug, Serialize)]
pub struct StateView {
    /// The nodes.
    pub nodes: Vec<usize>,
    /// The messages in flight.
    pub network: Vec<usize>,
    /// The remaining ticks of each message, in a timed model.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ticks: Vec<u8>,
    /// The sides of a split network.
    pub sides: Vec<Vec<String>>,
    /// The history.
    pub history: usize,
    /// The remaining budget of each fault.
    pub budgets: Vec<(String, u32)>,
}

/// Where a run diverges from the correct protocol.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ContrastView {
    /// The row, if there is one.
    pub row: Option<usize>,
    /// In words.
    pub words: String,
}

impl RunView {
    /// Collects the data of a path.
    pub fn of(system: &dyn Explain, path: &Path, instance: &Instance, code: String) -> Self {
        Self::labelled(system, path, instance, code, &Labels::of_path(system, path, instance))
    }

    pub(crate) fn labelled(
        system: &dyn Explain,
        path: &Path,
        instance: &Instance,
        code: String,
        labels: &Labels,
    ) -> Self {
        let snapshots: Vec<Snapshot> = path.states.iter().map(|state| system.snapshot(state)).collect();
        let taken = steps(system, path, &snapshots, instance);
        let (mut calls, mut pool, mut states) = (Vec::new(), Pool::default(), Vec::new());
        for (row, state) in path.states.iter().enumerate() {
            let snapshot = displayed(system, state);
            add_calls(&mut calls, row, &snapshot.history);
            states.push(pool.state(snapshot, labels));
        }
        let snapshots: Vec<Snapshot> = snapshots.written();
        let keeps_delivered = instance.environment.keeps_delivered();
        let causes = causes_of(&snapshots[0], &taken, keeps_delivered);
        let loop_to = match path.ending {
            crate::engine::Ending::Loop { from, .. } => Some(from),
            crate::engine::Ending::Found | crate::engine::Ending::Stop { .. } | crate::engine::Ending::Trap => None,
        };
        let properties = properties(system, path);
        let mut diagram = Diagram::labelled(&snapshots, &taken, &causes, keeps_delivered, loop_to, labels);
        diagram.flags = flags(&properties);
        let mut steps: Vec<_> =
            taken.into_iter().enumerate().map(|(ix, step)| describe_step(ix, step, labels)).collect();
        show_as_history(&calls, &mut diagram.events, steps.iter_mut().map(|step| &mut step.sentence).collect());
        Self {
            version: TELLING_VERSION,
            quorate: env!("CARGO_PKG_VERSION"),
            instance: instance.clone(),
            setting: setting(instance),
            code,
            goal: None,
            nodes: snapshots[0].nodes.iter().map(|node| node.name.clone()).collect(),
            diagram,
            calls,
            orders: orders(system, path),
            steps,
            pool: pool.values,
            states,
            properties,
            ending: None,
            no_return: None,
            contrast: None,
        }
    }

    /// Adds the verdict and the analysis of its trace.
    #[must_use]
    pub fn shown(mut self, trace: &Trace) -> Self {
        self.goal = Some(Goal {
            property: trace.property.clone(),
            kind: trace.kind,
            claim: trace.claim.clone(),
            outcome: trace.verdict,
            evidence: trace.evidence.clone(),
        });
        self.ending.clone_from(&trace.ending);
        self.no_return.clone_from(&trace.no_return);
        self.contrast = trace.contrast.as_ref().map(ContrastView::of);
        self
    }
}

impl ContrastView {
    /// A contrast in words.
    pub fn of(contrast: &Contrast) -> Self {
        let row = match contrast {
            Contrast::AtStart => Some(0),
            Contrast::Otherwise { step, .. } | Contrast::NotPossible { step, .. } => Some(*step),
            Contrast::StillPossible { .. } | Contrast::Never => None,
        };
        Self { row, words: contrast.to_string() }
    }
}

fn describe_step(step_ix: usize, step: Step, labels: &Labels) -> StepView {
    StepView {
        kind: step.action.kind().word(),
        fault: labels.kind(step_ix, &step.action).is_fault(),
        subject: labels.action(&step.action).subject(),
        sentence: sentence(&step, labels),
        changes: step.changes.into_iter().map(describe_change).collect(),
        sent: step.sent,
        lost: step.lost,
        action: step.action,
    }
}

fn describe_change(change: Change) -> ChangeView {
    let mark = match (&change.before, &change.after) {
        (None, _) => 'A',
        (Some(_), None) => 'D',
        (Some(_), Some(_)) => 'M',
    };
    ChangeView { mark, durable: change.part == Part::Storage, change }
}

/// Interned values.
#[derive(Default)]
struct Pool {
    values: Vec<Json>,
    /// The index of each value, by its JSON text.
    places: BTreeMap<String, usize>,
}

impl Pool {
    fn put(&mut self, value: &impl Serialize) -> usize {
        let value = serde_json::to_value(value).expect("a state is valid JSON");
        let next = self.values.len();
        let place = *self.places.entry(value.to_string()).or_insert(next);
        if place == next {
            self.values.push(value);
        }
        place
    }

    /// A node with timers or choices also gets their labels.
    fn node(&mut self, node: &NodeSnapshot, labels: &Labels) -> usize {
        let place = self.put(node);
        let label = |action: Action| match labels.action(&action) {
            Action::Timeout { timer: label, .. } | Action::Choose { choice: label, .. } => Some(label.to_string()),
            _ => None,
        };
        let timer = |timer: &Value| label(Action::Timeout { node: node.name.clone(), timer: timer.clone().written() });
        let option = |key: &String, option: &Value| {
            label(Action::Choose { node: node.name.clone(), key: key.clone(), choice: option.clone().written() })
        };
        if self.values[place].get("labels").is_none() && node.timers.len() + node.choices.len() > 0 {
            let timers: Vec<_> = node.timers.iter().filter_map(timer).collect();
            let options = node.choices.iter().flat_map(|(key, options)| options.iter().map(move |one| (key, one)));
            let choices: Vec<_> = options.filter_map(|(key, one)| option(key, one)).collect();
            self.values[place]["labels"] = json!({ "timers": timers, "choices": choices });
        }
        place
    }

    fn message(&mut self, message: &InFlight, labels: &Labels) -> usize {
        let place = self.put(message);
        if self.values[place].get("label").is_none() {
            self.values[place]["label"] = labels.message_to(&message.to, &message.message.clone().written()).into();
        }
        place
    }

    fn state(&mut self, snapshot: Snapshot, labels: &Labels) -> StateView {
        StateView {
            nodes: snapshot.nodes.iter().map(|node| self.node(node, labels)).collect(),
            network: snapshot.network.iter().map(|message| self.message(message, labels)).collect(),
            ticks: snapshot.ticks,
            sides: snapshot.sides,
            history: self.put(&snapshot.history),
            budgets: snapshot.budgets,
        }
    }
}

/// A state in the form that the page shows.
pub(crate) fn displayed(system: &dyn Explain, state: &[Word]) -> Snapshot {
    let mut snapshot = for_display(|| system.snapshot(state));
    let values = snapshot.nodes.iter_mut().flat_map(|node| [&mut node.state, &mut node.storage]).flatten();
    values.chain([&mut snapshot.history]).for_each(name_keys);
    snapshot
}

/// Turns the keys of maps into names. Other maps become lists of pairs in JSON, which the page compares by position.
fn name_keys(value: &mut Value) {
    if let Value::Map(entries) = value {
        entries.iter_mut().for_each(|(key, value)| {
            let name = key.to_string();
            // An object with one such key would be taken for a variant.
            *key = Value::Name(if name.starts_with(char::is_uppercase) { format!("[{name}]") } else { name });
            name_keys(value);
        });
    }
    match value {
        Value::Seq(values) | Value::Tuple(values) | Value::Variant { payload: Payload::Values(values), .. } => {
            values.iter_mut().for_each(name_keys);
        }
        Value::Record { fields, .. } | Value::Variant { payload: Payload::Fields(fields), .. } => {
            fields.iter_mut().for_each(|(_, value)| name_keys(value));
        }
        _ => {}
    }
}
