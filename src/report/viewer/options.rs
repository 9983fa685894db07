//! The enabled actions of a state, and the disabled ones with a reason.
//!
//! Each message, timer, choice and node gives candidate actions. A candidate that the system does not offer is listed
//! with the first rule of the [`cluster`](crate::cluster) that forbids it.

use std::collections::BTreeSet;

use quorate_core::model::{Budget, ChoiceKey, Environment, NetworkKind};
use quorate_core::system::{
    Action, Cut, Explain, InFlight, Meaning, NodeSnapshot, Snapshot, StepKind, Successors, Word,
};
use quorate_core::trace::{Labels, Written};
use serde::Serialize;

use super::words::{cut, kind, subject};

/// The most disabled actions that are listed.
const IMPOSSIBLE_MAX: usize = 60;
/// The most characters of a disabled action.
const TEXT_CHARS: usize = 400;

/// The actions of a state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Options {
    /// The enabled actions, in the order of the successors.
    pub possible: Vec<Possible>,
    /// The disabled actions.
    pub impossible: Vec<Impossible>,
}

/// A step that can be taken.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Possible {
    /// Its index among the successors.
    pub index: usize,
    /// Its kind.
    pub kind: &'static str,
    /// Whether it is a fault.
    pub fault: bool,
    /// The step.
    pub action: Action,
    /// The step in words.
    pub text: String,
}

/// A step that cannot be taken.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Impossible {
    /// Its kind.
    pub kind: &'static str,
    /// Its nodes and payload.
    pub text: String,
    /// Why it is disabled.
    pub why: String,
}

/// The enabled and disabled actions of `state`.
pub fn options(system: &dyn Explain, state: &[Word], environment: &Environment) -> Options {
    let mut options = labelled_options(system, state, environment, &Labels::default());
    if environment.has_nodes() && !has_own_faults(system) {
        options.impossible.extend(faults_that_are_off(environment));
    }
    options
}

/// Whether the model has faults of its own, and so no use for those of the environment.
fn has_own_faults(system: &dyn Explain) -> bool {
    system.report_internals().declarations.is_some_and(|it| it.setting().is_some())
}

fn faults_that_are_off(environment: &Environment) -> impl Iterator<Item = Impossible> {
    let faults = [
        (StepKind::Drop, environment.loss.total, "Message loss is off"),
        (StepKind::Duplicate, environment.duplicates.total, "Duplicates are off"),
        (StepKind::Crash, environment.crashes.total, "Crashes are off"),
        (StepKind::Pause, environment.pauses.total, "Pauses are off"),
        (StepKind::Partition, environment.partitions.total, "Partitions are off"),
    ];
    let off = faults.into_iter().filter(|(_, budget, _)| !budget.allows_any());
    off.map(|(kind, _, why)| Impossible { kind: kind.word(), text: "anywhere".to_owned(), why: why.to_owned() })
}

/// Like [`options`], with the labels of the run that has this state. It leaves out the faults that are off, because the
/// page offers to add them.
pub(crate) fn labelled_options(
    system: &dyn Explain,
    state: &[Word],
    environment: &Environment,
    labels: &Labels,
) -> Options {
    let mut successors = Successors::default();
    system.successors(state, &mut successors);
    let possible = system.actions(state, successors.len()).written().into_iter().enumerate().map(|(index, action)| {
        let text = subject(&action, labels);
        let fault = successors.kind(index).is_fault() || labels.meaning(&action).is_some_and(Meaning::is_fault);
        Possible { index, kind: kind(&action, labels), fault, action, text }
    });
    let possible: Vec<Possible> = possible.collect();
    if !environment.has_nodes() {
        // A design has no rules that disable an action.
        return Options { possible, impossible: Vec::new() };
    }

    let taken: BTreeSet<(&str, String)> =
        possible.iter().map(|one| (one.action.kind().basic().word(), one.text.clone())).collect();
    let snapshot = system.snapshot(state).written();
    let rules = Rules { snapshot: &snapshot, environment, labels, ruled_out: successors.all_ruled_out().is_some() };
    let mut impossible: Vec<Impossible> = Vec::new();
    for (kind, text, why) in rules.all() {
        let is_possible = taken.contains(&(kind.word(), text.clone()));
        if !is_possible && impossible.len() < IMPOSSIBLE_MAX {
            impossible.push(Impossible { kind: kind.word(), text: cut(&text, TEXT_CHARS), why });
        }
    }
    impossible.dedup();
    if has_own_faults(system) {
        impossible.clear();
    }
    Options { possible, impossible }
}

/// The kind and text of an action, and the reason to show if it is disabled.
type Candidate = (StepKind, String, String);

struct Rules<'a> {
    snapshot: &'a Snapshot,
    environment: &'a Environment,
    labels: &'a Labels,
    /// Whether an assumption has ruled out some step here.
    ruled_out: bool,
}

impl Rules<'_> {
    fn all(&self) -> Vec<Candidate> {
        let mut candidates = Vec::new();
        for (ix, message) in self.snapshot.network.iter().enumerate() {
            self.of_message(ix, message, &mut candidates);
        }
        for node in &self.snapshot.nodes {
            self.of_node(node, &mut candidates);
        }
        self.of_world(&mut candidates);
        candidates
    }

    fn of_message(&self, ix: usize, message: &InFlight, candidates: &mut Vec<Candidate>) {
        let text =
            format!("{} -> {}: {}", message.from, message.to, self.labels.message_to(&message.to, &message.message));
        let blocked = self.blocked(ix, message);
        let why = blocked.clone().unwrap_or_else(|| self.otherwise("Delivery would have no effect"));
        candidates.push((StepKind::Deliver, text.clone(), why));
        let faults = [
            (StepKind::Drop, &self.environment.loss, "loss"),
            (StepKind::Duplicate, &self.environment.duplicates, "duplicates"),
        ];
        for (kind, losses, name) in faults {
            // A fault that is off is listed once, not for each message.
            if losses.total.allows_any() {
                let spent = self.spent(losses.total, name).or_else(|| wrong_role(&losses.of_roles, &message.to));
                let held = if kind == StepKind::Drop { self.held_up(ix, message) } else { blocked.clone() };
                let why = spent.or(held).unwrap_or_else(|| self.otherwise("It would have no effect"));
                candidates.push((kind, text.clone(), why));
            }
        }
    }

    /// Why a message cannot arrive.
    fn blocked(&self, ix: usize, message: &InFlight) -> Option<String> {
        let to = &message.to;
        let receiver = self.snapshot.nodes.iter().find(|node| node.name == *to);
        if receiver.is_some_and(|node| node.state.is_none()) {
            return Some(format!("{to} is down: the message waits"));
        }
        if receiver.is_some_and(|node| node.paused) {
            return Some(format!("{to} is paused: the message waits"));
        }
        match &self.snapshot.cut {
            Cut::Links(links) if links.contains(&(message.from.clone(), to.clone())) => {
                return Some(format!("The link from {} to {to} is cut", message.from));
            }
            Cut::Sides(sides) if sides.iter().any(|side| side.contains(&message.from) != side.contains(to)) => {
                return Some(format!("{} and {to} are on different sides of the partition", message.from));
            }
            Cut::Links(_) | Cut::Sides(_) => {}
        }
        self.held_up(ix, message).or_else(|| self.too_early(ix))
    }

    fn held_up(&self, ix: usize, message: &InFlight) -> Option<String> {
        let is_before = |other: &InFlight| other.from == message.from && other.to == message.to;
        let is_held =
            self.environment.network == NetworkKind::Fifo && self.snapshot.network[..ix].iter().any(is_before);
        is_held.then(|| format!("An older message from {} to {} comes first", message.from, message.to))
    }

    fn too_early(&self, ix: usize) -> Option<String> {
        let timing = self.environment.timing()?;
        let left = *self.snapshot.ticks.get(ix)?;
        let at_least = timing.delay.at_least;
        let early = match timing.delay.at_most {
            Some(at_most) => left > at_most - at_least,
            None => left > 0,
        };
        early.then(|| format!("Delivery takes at least {at_least} ticks"))
    }

    fn of_node(&self, node: &NodeSnapshot, candidates: &mut Vec<Candidate>) {
        let name = &node.name;
        let text = |action| self.labels.action(&action).subject();
        let choose = |key: &str, choice| text(Action::Choose { node: name.clone(), key: key.to_owned(), choice });
        let still = || node.paused.then(|| format!("{name} is paused"));
        for (ix, timer) in node.timers.iter().enumerate() {
            let early = node.ticks.get(ix).filter(|(earliest, _)| *earliest > 0);
            let early = || early.map(|(earliest, _)| format!("Ticks until it may fire: {earliest}"));
            let why = still().or_else(early);
            let spent = "The timeout would have no effect, or its answer can still come and no early timeout is left";
            let idle = if self.is_spent("timeouts") { spent } else { "The timeout would have no effect" };
            let why = why.unwrap_or_else(|| self.otherwise(idle));
            candidates.push((
                StepKind::Timeout,
                text(Action::Timeout { node: name.clone(), timer: timer.clone() }),
                why,
            ));
        }
        for (key, options) in &node.choices {
            for (place, option) in options.iter().enumerate() {
                if ChoiceKey::of(key) == ChoiceKey::Save && place > 0 {
                    let text = text(Action::FailSave { node: name.clone(), choice: option.clone() });
                    candidates.push((StepKind::LoseSave, text, still().unwrap_or_else(|| self.cannot_fail(name))));
                    continue;
                }
                let why = still().unwrap_or_else(|| self.otherwise("It would have no effect"));
                candidates.push((StepKind::Choose, choose(key, option.clone()), why));
            }
        }
        let crashes = &self.environment.crashes;
        if node.state.is_none() {
            let why =
                if crashes.restart { self.otherwise("It would have no effect") } else { "Restarts are off".to_owned() };
            candidates.push((StepKind::Restart, name.clone(), why));
        } else if crashes.total.allows_any() {
            let why = self
                .spent(crashes.total, "crashes")
                .or_else(|| self.is_spent("down at once").then(|| "No more nodes may be down at once".to_owned()))
                .or_else(|| wrong_role(&crashes.of_roles, name));
            candidates.push((
                StepKind::Crash,
                name.clone(),
                why.unwrap_or_else(|| self.otherwise("It would have no effect")),
            ));
        }
        let pauses = &self.environment.pauses;
        if node.paused {
            let why = if pauses.resume { "The pause continues" } else { "Pauses are permanent" };
            candidates.push((StepKind::Resume, name.clone(), why.to_owned()));
        } else if pauses.total.allows_any() && node.state.is_some() {
            let why = self.spent(pauses.total, "pauses").or_else(|| wrong_role(&pauses.of_roles, name));
            candidates.push((
                StepKind::Pause,
                name.clone(),
                why.unwrap_or_else(|| self.otherwise("It would have no effect")),
            ));
        }
    }

    /// Why a save of this node cannot fail.
    fn cannot_fail(&self, node: &str) -> String {
        let failed = &self.environment.failed_saves;
        if !failed.total.allows_any() {
            return "Failed saves are off".to_owned();
        }
        let why = self.spent(failed.total, "failed saves").or_else(|| wrong_role(&failed.of_roles, node));
        why.unwrap_or_else(|| self.otherwise("It would have no effect"))
    }

    fn of_world(&self, candidates: &mut Vec<Candidate>) {
        let environment = self.environment;
        let partitions = &environment.partitions;
        if !self.snapshot.cut.is_empty() {
            let why = if partitions.heal { "It would have no effect" } else { "Partitions are permanent" };
            candidates.push((StepKind::Heal, String::new(), why.to_owned()));
        } else if let Some(why) = self.spent(partitions.total, "partitions").filter(|_| partitions.total.allows_any()) {
            candidates.push((StepKind::Partition, "anywhere".to_owned(), why));
        } else if self.is_spent("partition ticks") {
            let why = "A tick must pass between two bounded partitions";
            candidates.push((StepKind::Partition, "anywhere".to_owned(), why.to_owned()));
        }
        if environment.timing().is_some() {
            let why = if self.is_spent("partition ticks") && !self.snapshot.cut.is_empty() {
                "The partition must heal first"
            } else {
                "A timer, a message or the end of a pause is due first"
            };
            candidates.push((StepKind::Tick, String::new(), self.otherwise(why)));
        }
    }

    fn spent(&self, budget: Budget, name: &str) -> Option<String> {
        let bound = budget.bound()?;
        let fault = match name {
            "crashes" => "Crash",
            "loss" => "Loss",
            "duplicates" => "Duplicate",
            "pauses" => "Pause",
            "partitions" => "Partition",
            "failed saves" => "Failed save",
            other => other,
        };
        self.is_spent(name).then(|| format!("{fault} limit ({bound}) reached"))
    }

    fn is_spent(&self, name: &str) -> bool {
        self.snapshot.budgets.iter().any(|(budget, left)| budget == name && *left == 0)
    }

    /// The reason if no rule forbids the action. It mentions assumptions if one has ruled out an action here.
    fn otherwise(&self, why: &str) -> String {
        if self.ruled_out { format!("{why}, or an assumption rules it out") } else { why.to_owned() }
    }
}

/// The reason why a fault for certain roles does not apply to a node.
fn wrong_role(of_roles: &[String], node: &str) -> Option<String> {
    let role = node.trim_end_matches(|letter: char| letter.is_ascii_digit());
    let applies = of_roles.is_empty() || of_roles.iter().any(|one| one == role || one == node);
    (!applies).then(|| format!("This fault applies only to {}", of_roles.join(", ")))
}
