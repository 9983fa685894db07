//! The first step of a counterexample at which another version behaves differently.
//!
//! A field that only one version has is not compared: it matters once it changes a message, a timer or another field.
//! The same goes for the fields of the history.

use quorate_core::system::{Action, InFlight, PropertyKind, Snapshot};
use quorate_core::trace::{Change, Labels, Part, Phrase, Step, Trace};
use serde_json::Value as Json;

use super::error::VersionError;
use super::walker::{Local, START, Walker, matching, targets};
use crate::run::explain::causes::essence;

/// Steps count from 1. Actions and effects are in the words of their version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Divergence {
    /// The other version cannot run the instance, for this reason.
    NoInstance(String),
    /// The versions have other nodes.
    Nodes,
    /// A node starts in another state, or sends something else at the start.
    Start { node: String, here: Option<Phrase>, there: Option<Phrase> },
    /// The step has an effect that it lacks in the other version, or the reverse, or both.
    Effects { step: usize, here: Option<Phrase>, there: Option<Phrase> },
    /// The other version does not have the step.
    NotPossible { step: usize },
    /// The run ends or loops, and only the other version has this step there.
    Continues(String),
    /// All steps have the same effects.
    Never,
    /// The other version could not follow the run, for this reason.
    Unknown(String),
}

impl Divergence {
    pub(crate) fn step(&self) -> Option<usize> {
        match self {
            Self::Effects { step, .. } | Self::NotPossible { step } => Some(*step),
            Self::NoInstance(_)
            | Self::Nodes
            | Self::Start { .. }
            | Self::Continues(_)
            | Self::Never
            | Self::Unknown(_) => None,
        }
    }
}

/// Follows a trace of `own` in `other`.
pub(super) fn divergence(
    trace: &Trace,
    labels: &Labels,
    own: &mut Local,
    other: &mut dyn Walker,
) -> Result<Divergence, VersionError> {
    let ignored = unshared_fields(labels.start(), other.start());
    if let Some(divergence) = at_start(labels.start(), other.start(), &ignored, labels) {
        return Ok(divergence);
    }

    let mut states = vec![START];
    for (ix, step) in labels.steps().iter().enumerate() {
        let mut same = Vec::new();
        let mut differing = None;
        for (state, index) in matching(other, &states, &step.action)? {
            let there = other.step(state, index)?;
            match [only(step, &there, &ignored), only(&there, step, &ignored)] {
                pair if pair.iter().all(has_no_effect) => same.push((state, index)),
                pair => differing = differing.or(Some((pair, state, index))),
            }
        }
        if same.is_empty() {
            let Some(([here, there], state, index)) = differing else {
                return Ok(Divergence::NotPossible { step: ix + 1 });
            };
            let [extra, missing] = labels.differing_phrases(&here, &there);
            if extra.is_none() && missing.is_none() {
                return Ok(Divergence::Effects { step: ix + 1, here: record(&here), there: record(&there) });
            }
            let worded = other.phrase(state, index, &[here, there])?;
            return Ok(Divergence::Effects {
                step: ix + 1,
                here: extra,
                there: missing.map(|it| worded.unwrap_or(it)),
            });
        }
        states = targets(other, &same)?;
    }
    if trace.ending.is_none() && trace.kind != PropertyKind::NoDeadlock {
        return Ok(Divergence::Never);
    }
    let mut own_states = vec![START];
    for step in &trace.steps {
        let transitions = matching(own, &own_states, &step.action)?;
        own_states = targets(own, &transitions)?;
    }
    for state in states {
        for (index, action) in other.actions(state)?.iter().enumerate() {
            if !action.kind().is_fault() && matching(own, &own_states, action)?.is_empty() {
                return Ok(Divergence::Continues(other.texts(state, index, std::slice::from_ref(action))?.concat()));
            }
        }
    }
    Ok(Divergence::Never)
}

/// The first change of the history in a step.
fn record(step: &Step) -> Option<Phrase> {
    let Change { path, before, after, .. } = step.changes.iter().find(|change| change.part == Part::History)?;
    let (verb, tail) = if after.is_some() { ("records", " in the history") } else { ("removes", " from the history") };
    let value = after.as_ref().or(before.as_ref())?;
    let object = if path.is_empty() { value.to_string() } else { format!("{path} = {value}") };
    Some(Phrase { verb: verb.to_owned(), object, tail: tail.to_owned() })
}

/// The names of the fields that a node or the history has in only one of two states.
fn unshared_fields(one: &Snapshot, other: &Snapshot) -> Vec<String> {
    fn fields(state: &Json) -> Vec<String> {
        match state.as_object().map(|members| members.iter().collect::<Vec<_>>()).as_deref() {
            // The variant of a role.
            Some([(name, inner)]) if name.starts_with(char::is_uppercase) => fields(inner),
            members => members.into_iter().flatten().map(|(name, _)| (*name).clone()).collect(),
        }
    }
    let mut unshared = Vec::new();
    let nodes = one
        .nodes
        .iter()
        .zip(&other.nodes)
        .map(|(one, other)| [one, other].map(|it| it.state.clone().unwrap_or_default()));
    for pair in nodes.chain([[one.history.clone(), other.history.clone()]]) {
        let [one, other] = pair.map(|state| fields(&state.to_json()));
        unshared.extend(one.iter().chain(&other).filter(|name| one.contains(name) != other.contains(name)).cloned());
    }
    unshared
}

fn at_start(here: &Snapshot, there: &Snapshot, ignored: &[String], labels: &Labels) -> Option<Divergence> {
    if !here.nodes.iter().map(|node| &node.name).eq(there.nodes.iter().map(|node| &node.name)) {
        return Some(Divergence::Nodes);
    }
    // The start of each node, as a step.
    let start = |of: &Snapshot, ix: usize| {
        let node = &of.nodes[ix];
        let set =
            |part, after| Change { node: Some(node.name.clone()), part, path: String::new(), before: None, after };
        let parts = [set(Part::State, node.state.clone()), set(Part::Storage, node.storage.clone())];
        let timers = node.timers.iter().map(|timer| set(Part::Timers, Some(timer.clone())));
        Step {
            action: Action::Restart { node: node.name.clone() },
            changes: parts.into_iter().filter(|change| change.after.is_some()).chain(timers).collect(),
            sent: of.network.iter().filter(|message| message.from == node.name).cloned().collect(),
            lost: Vec::new(),
        }
    };
    (0..here.nodes.len()).find_map(|ix| {
        let node = here.nodes[ix].name.clone();
        let here = start(here, ix);
        let there = start(there, ix);
        let pair = [only(&here, &there, ignored), only(&there, &here, ignored)];
        let [here, there] = labels.differing_phrases(&pair[0], &pair[1]);
        (!pair.iter().all(has_no_effect)).then_some(Divergence::Start { node, here, there })
    })
}

fn has_no_effect(step: &Step) -> bool {
    step.changes.is_empty() && step.sent.is_empty() && step.lost.is_empty()
}

/// `step` without the effects that `other` has too.
fn only(step: &Step, other: &Step, ignored: &[String]) -> Step {
    let is_compared = |change: &&Change| {
        let mut names = change.path.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        !names.any(|name| ignored.iter().any(|field| field == name))
    };
    let [changes, others] =
        [step, other].map(|step| step.changes.iter().filter(is_compared).cloned().collect::<Vec<_>>());
    let of_change = |change: &Change| {
        let is_data = matches!(change.part, Part::State | Part::Storage | Part::History);
        let values = [&change.before, &change.after]
            .map(|it| it.as_ref().map(|it| essence(it, if is_data { ignored } else { &[] })));
        essence(&(&change.node, change.part, &change.path, values), &[])
    };
    let of_message = |message: &InFlight| essence(message, &[]);
    Step {
        action: step.action.clone(),
        changes: surplus(&changes, &others, of_change),
        sent: surplus(&step.sent, &other.sent, of_message),
        lost: surplus(&step.lost, &other.lost, of_message),
    }
}

/// The multiset difference, by keys.
fn surplus<T: Clone>(these: &[T], those: &[T], key: impl Fn(&T) -> String) -> Vec<T> {
    let mut rest: Vec<String> = those.iter().map(&key).collect();
    let is_extra = |one: &&T| {
        let key = key(one);
        rest.iter().position(|other| *other == key).map(|ix| rest.swap_remove(ix)).is_none()
    };
    these.iter().filter(is_extra).cloned().collect()
}
