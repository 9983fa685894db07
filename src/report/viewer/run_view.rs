//! The data of a run, as one JSON document for the page.
//!
//! Node states and messages are stored once, in [`RunView::pool`], and referenced by index. This keeps long runs small.

use std::collections::BTreeMap;

use quorate_core::cluster::Instance;
use quorate_core::engine::Path;
use quorate_core::system::words::for_display;
use quorate_core::system::{Action, Cut, Explain, InFlight, PropertyKind, Snapshot};
use quorate_core::trace::{
    Change, Contrast, Ending, Labels, NoReturn, Outcome, Part, Step, Trace, Written, causes_of, shown_snapshot, steps,
};
use serde::Serialize;
use serde_json::Value as Json;

use super::calls::{Call, add_calls};
use super::diagram::Diagram;
use super::findings::{OrderTold, PropertyTold, flags, orders, properties};
use super::nodes::{NodeView, displayed};
use super::words::{kind, sentence, subject};

/// The version of the document.
pub(crate) const TELLING_VERSION: u32 = 1;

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
    /// Names of the lanes: the nodes, and the clients of a check of programs.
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
    /// What the partition cuts.
    #[serde(rename = "sides")]
    pub cut: Cut,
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
        let snapshots: Vec<Snapshot> = path.states.iter().map(|state| shown_snapshot(system, state)).collect();
        let taken = steps(system, path, &snapshots, instance);
        let mut calls = Vec::new();
        let mut pool = Pool::default();
        let mut states = Vec::new();
        for (row, state) in path.states.iter().enumerate() {
            let snapshot = displayed(system, state);
            // The keys of a displayed history are no longer the names of clients.
            add_calls(&mut calls, row, &for_display(|| system.snapshot(state)).history);
            let nodes = labels.lanes().iter().map(|lane| NodeView::of(lane, system, state, &snapshot, labels));
            states.push(pool.state(&Vec::from_iter(nodes), snapshot, labels));
        }
        let snapshots: Vec<Snapshot> = snapshots.written();
        let keeps_delivered = instance.environment.keeps_delivered();
        let causes = causes_of(&snapshots[0], &taken, keeps_delivered);
        let loop_to = match path.ending {
            quorate_core::engine::Ending::Loop { from, .. } => Some(from),
            quorate_core::engine::Ending::Found
            | quorate_core::engine::Ending::Stop { .. }
            | quorate_core::engine::Ending::Trap => None,
        };
        let properties = properties(system, path);
        let mut diagram = Diagram::labelled(&snapshots, &taken, &causes, keeps_delivered, loop_to, labels);
        diagram.flags = flags(&properties);
        let steps = taken.into_iter().enumerate().map(|(ix, step)| describe_step(ix, step, labels)).collect();
        Self {
            version: TELLING_VERSION,
            quorate: env!("CARGO_PKG_VERSION"),
            instance: instance.clone(),
            setting: labels.setting(instance),
            code,
            goal: None,
            nodes: diagram.lanes.clone(),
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

    /// The [`NodeView`] of a lane after a row.
    pub(super) fn node(&self, row: usize, lane: usize) -> &Json {
        &self.pool[self.states[row].nodes[lane]]
    }

    /// Whether it is a counterexample that never reaches its goal.
    pub(super) fn is_stuck(&self) -> bool {
        let violated = self.goal.as_ref().filter(|goal| goal.outcome == Outcome::Violated);
        violated.is_some_and(|goal| self.ending.is_some() || goal.kind == PropertyKind::NoDeadlock)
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
        kind: kind(&step.action, labels),
        fault: labels.is_fault(step_ix, &step.action),
        subject: subject(&step.action, labels),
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

    fn message(&mut self, message: &InFlight, labels: &Labels) -> usize {
        let place = self.put(message);
        if self.values[place].get("label").is_none() {
            self.values[place]["label"] = labels.message_to(&message.to, &message.message.clone().written()).into();
        }
        place
    }

    fn state(&mut self, nodes: &[NodeView], snapshot: Snapshot, labels: &Labels) -> StateView {
        StateView {
            nodes: nodes.iter().map(|node| self.put(node)).collect(),
            network: snapshot.network.iter().map(|message| self.message(message, labels)).collect(),
            ticks: snapshot.ticks,
            cut: snapshot.cut,
            history: self.put(&snapshot.history),
            budgets: snapshot.budgets,
        }
    }
}
