//! Computes a step of a node without its dormant tasks, and reuses it whatever those are doing.
//!
//! Four tasks of 12 states each give their node thousands of states, but only some dozens of different steps. The rules
//! are all in the model (`_tasks/dormant.py`): it keeps groups of dormant tasks apart in a state, each under the keys of
//! its tasks, and says which keys a step has touched. A step that touches a missing group is repeated with it.

use std::hash::Hash;

use indexmap::IndexMap;
use parking_lot::RwLock;
use quorate_core::dynamic::{Event, Outcome, Term};

/// Random walks find new values without end, so a table starts again at this size.
const ENTRIES_MAX: usize = 1 << 16;
/// With more groups the model sees them all, so that it can refuse a node whose tasks pile up.
const GROUPS_MAX: usize = 24;
const TASKS: &str = "~tasks";
const DORMANT: &str = "dormant";

/// The outcome of a call, and the keys that it has touched. `None` stands for all.
pub(super) type PartialStep = (Outcome, Option<Vec<Term>>);

/// A set of keys, and the tasks.
type Group = (Term, Term);

/// The steps of one instance.
#[derive(Default)]
pub(super) struct PartialSteps {
    addressees: RwLock<IndexMap<Term, Term>>,
    /// By node, state without some groups, and event.
    steps: RwLock<IndexMap<(usize, Term, Event), PartialStep>>,
}

impl PartialSteps {
    pub(super) fn apply_to(state: &Term) -> bool {
        (1..=GROUPS_MAX).contains(&groups(state).len())
    }

    /// `addressee` returns the key of the task that a value is meant for, and `call` takes the step from a state.
    pub(super) fn handle(
        &self,
        node: usize,
        state: &Term,
        event: &Event,
        addressee: &dyn Fn(&Term) -> Result<Term, String>,
        call: &dyn Fn(&Term) -> Result<PartialStep, String>,
    ) -> Result<Outcome, String> {
        let mut needed = Vec::new();
        if let Event::Message(_, value) | Event::Timer(value) | Event::Choice(value) = event {
            needed.push(remembered(&self.addressees, value.clone(), || addressee(value))?);
        }
        loop {
            let (kept, mut omitted): (Vec<Group>, Vec<Group>) =
                groups(state).iter().cloned().partition(|group| has_any(group, &needed));
            let part = with_groups(state, kept);
            let (mut outcome, touched) = remembered(&self.steps, (node, part.clone(), event.clone()), || call(&part))?;
            match touched {
                None if !omitted.is_empty() => return Ok(call(state)?.0),
                Some(keys) if omitted.iter().any(|group| has_any(group, &keys)) => needed.extend(keys),
                None | Some(_) => {
                    omitted.extend_from_slice(groups(&outcome.state));
                    outcome.state = with_groups(&outcome.state, omitted);
                    return Ok(outcome);
                }
            }
        }
    }
}

fn remembered<K: Eq + Hash, V: Clone>(
    table: &RwLock<IndexMap<K, V>>,
    key: K,
    compute: impl FnOnce() -> Result<V, String>,
) -> Result<V, String> {
    if let Some(known) = table.read().get(&key) {
        return Ok(known.clone());
    }
    let value = compute()?;
    let mut table = table.write();
    if table.len() >= ENTRIES_MAX {
        table.clear();
    }
    table.insert(key, value.clone());
    Ok(value)
}

fn groups(state: &Term) -> &[Group] {
    if let Term::Map { entries, .. } = &state[TASKS][DORMANT] { entries } else { &[] }
}

fn has_any((own, _): &Group, keys: &[Term]) -> bool {
    matches!(own, Term::Set { items, .. } if items.iter().any(|key| keys.contains(key)))
}

/// As in the model, an empty field is left out.
fn with_groups(state: &Term, groups: Vec<Group>) -> Term {
    let tasks = with_field(&state[TASKS], DORMANT, (!groups.is_empty()).then(|| Term::map(groups)));
    with_field(state, TASKS, (!tasks.fields().is_empty()).then_some(tasks))
}

fn with_field(record: &Term, name: &'static str, value: Option<Term>) -> Term {
    let others = record.fields().iter().filter(|(other, _)| *other != name).cloned();
    Term::record(others.chain(value.map(|value| (name, value))))
}
