//! Steps through one instance of a version, in this process or in another.

use indexmap::IndexSet;
use serde::Serialize;
use serde_json::Value as Json;

use crate::cluster::{Entry, Instance};
use crate::engine::{Ending, Path};
use crate::system::words::for_display;
use crate::system::{Action, Explain, Snapshot, Successors, Word};
use crate::trace::{Labels, Step, Written, shown_snapshot, steps};

/// States have numbers, and this is that of the initial one. A transition is a state and an index of its actions.
pub(super) const START: usize = 0;

/// An error says why the version does not answer.
pub(super) trait Walker {
    fn start(&self) -> &Snapshot;

    /// The enabled actions.
    fn actions(&mut self, state: usize) -> Result<Vec<Action>, String>;

    /// The state that a transition leads to.
    fn take(&mut self, state: usize, index: usize) -> Result<usize, String>;

    /// A transition with its effects.
    fn step(&mut self, state: usize, index: usize) -> Result<Step, String>;

    /// The version's words for the values up to a transition, if they are available.
    fn labels(&mut self, state: usize, index: usize) -> Option<Labels>;

    /// For a version without [`labels`](Self::labels): its words for the only message that a transition sends to a node.
    fn sent_label(&mut self, _state: usize, _index: usize, _receiver: &str) -> Option<String> {
        None
    }

    /// Whether equal numbers mean equal states. Another process shows only what its nodes serialise.
    fn is_exact(&self) -> bool;
}

/// What two versions must have in common for a part of a run to be the same. Fields with these names are left out.
///
/// So is the tag of a call in Python: it is the position of the `await`, which moves with every edit above it.
pub(in crate::run) fn essence(part: &impl Serialize, ignored: &[String]) -> String {
    fn strip(json: &mut Json, ignored: &[String]) {
        match json {
            Json::Object(members) => {
                members.retain(|name, _| name != "await" && !ignored.contains(name));
                members.sort_keys();
                members.values_mut().for_each(|member| strip(member, ignored));
            }
            Json::Array(members) => members.iter_mut().for_each(|member| strip(member, ignored)),
            _ => {}
        }
    }
    let mut json = serde_json::to_value(part).unwrap_or_default();
    strip(&mut json, ignored);
    json.to_string()
}

/// The transitions out of these states whose action has the essence of `action`.
pub(super) fn matching(
    walker: &mut dyn Walker,
    states: &[usize],
    action: &Action,
) -> Result<Vec<(usize, usize)>, String> {
    let wanted = essence(action, &[]);
    let mut found = Vec::new();
    for &state in states {
        let actions = walker.actions(state)?;
        found.extend((0..actions.len()).filter(|ix| essence(&actions[*ix], &[]) == wanted).map(|ix| (state, ix)));
    }
    Ok(found)
}

/// The states that these transitions lead to, ascending.
pub(super) fn targets(walker: &mut dyn Walker, transitions: &[(usize, usize)]) -> Result<Vec<usize>, String> {
    let states = transitions.iter().map(|(state, index)| walker.take(*state, *index));
    Ok(states.collect::<Result<std::collections::BTreeSet<_>, _>>()?.into_iter().collect())
}

/// A system of this process.
pub(super) struct Local {
    system: Box<dyn Explain>,
    instance: Instance,
    start: Snapshot,
    states: IndexSet<Box<[Word]>>,
    /// Those of the state `expanded`.
    successors: Successors,
    expanded: Option<usize>,
}

impl Local {
    pub(super) fn new(entry: &dyn Entry, instance: &Instance) -> Result<Self, String> {
        let system = entry.build(instance)?;
        let initial = system.initial().into_iter().next().ok_or("it has no initial state")?;
        let start = shown_snapshot(&*system, &initial).written();
        let instance = instance.clone();
        let states = IndexSet::from_iter([initial]);
        Ok(Self { system, instance, start, states, successors: Successors::default(), expanded: None })
    }

    /// The initial state in the form that the explorer shows. Another process offers no other form of its own.
    pub(super) fn displayed_start(&self) -> Snapshot {
        for_display(|| shown_snapshot(&*self.system, &self.states[START])).written()
    }

    fn expand(&mut self, state: usize) {
        if self.expanded.replace(state) != Some(state) {
            self.system.successors(&self.states[state], &mut self.successors);
        }
    }

    fn path(&mut self, state: usize, index: usize) -> Result<Path, String> {
        let states = [state, self.take(state, index)?].map(|state| self.states[state].clone());
        Ok(Path { states: states.into(), steps: vec![index], ending: Ending::Found })
    }
}

impl Walker for Local {
    fn start(&self) -> &Snapshot {
        &self.start
    }

    fn actions(&mut self, state: usize) -> Result<Vec<Action>, String> {
        self.expand(state);
        if let Some(refusal) = self.system.report_internals().failures.refusal() {
            return Err(format!("it cannot be checked: {refusal}"));
        }
        Ok((0..self.successors.len()).map(|index| self.system.action(&self.states[state], index).written()).collect())
    }

    fn take(&mut self, state: usize, index: usize) -> Result<usize, String> {
        self.expand(state);
        let mut next = self.states[state].clone();
        self.successors.iter().nth(index).ok_or("a step has vanished")?.apply(&mut next);
        Ok(self.states.insert_full(next).0)
    }

    fn step(&mut self, state: usize, index: usize) -> Result<Step, String> {
        let path = self.path(state, index)?;
        let snapshots: Vec<Snapshot> = path.states.iter().map(|state| shown_snapshot(&*self.system, state)).collect();
        Ok(steps(&*self.system, &path, &snapshots, &self.instance).swap_remove(0))
    }

    fn labels(&mut self, state: usize, index: usize) -> Option<Labels> {
        let path = self.path(state, index).ok()?;
        Some(Labels::of_path(&*self.system, &path, &self.instance))
    }

    fn is_exact(&self) -> bool {
        true
    }
}
