//! From a path through a system to a trace.

use std::borrow::Borrow;
use std::hash::Hash;

use quorate_cluster::cluster::Instance;
use quorate_search::endless;
use quorate_search::engine::Path;
use quorate_system::cancel;
use quorate_system::system::{Action, Explain, InFlight, NodeSnapshot, Snapshot, Value, difference};
use rustc_hash::FxHashMap;

use super::written::Written;
use super::{Change, FORMAT, Outcome, Part, Step, Trace, VERSION};

impl Trace {
    /// Records `path`, which leads to a finding of the property.
    ///
    /// Values are normalised through JSON, so that reports are the same for fresh and stored traces.
    ///
    /// # Panics
    /// If the property has no finding there, or `path` is not a path of `system`.
    pub fn of(system: &dyn Explain, path: &Path, instance: &Instance, property_ix: usize) -> Self {
        Self::within(system, path, instance, property_ix, &|_| true).expect("there are no limits")
    }

    /// Like [`of`](Self::of). After each step, `may_continue` gets an estimate of the bytes so far. Returns `None` if it
    /// says no.
    ///
    /// # Panics
    /// As [`of`](Self::of).
    pub fn within(
        system: &dyn Explain,
        path: &Path,
        instance: &Instance,
        property_ix: usize,
        may_continue: &dyn Fn(usize) -> bool,
    ) -> Option<Self> {
        let card = &system.properties()[property_ix];
        let evidence = endless::evidence(system, path, property_ix);
        let evidence = evidence.expect("the path leads to a finding");
        let ending = endless::ending(system, path).expect("the path has a valid ending");

        let mut steps = Vec::new();
        let mut bytes = 0;
        for step in steps_through(system, path, snapshots(system, path), instance) {
            bytes += step.bytes();
            steps.push(step);
            if !may_continue(bytes) {
                return None;
            }
        }

        Some(Self {
            format: FORMAT.to_owned(),
            version: VERSION,
            quorate: env!("CARGO_PKG_VERSION").to_owned(),
            instance: instance.clone(),
            property: card.name.clone(),
            kind: card.kind,
            verdict: Outcome::of(card.kind),
            claim: card.about.clone(),
            evidence: evidence.sentence,
            steps,
            start: system.snapshot(&path.states[0]).written(),
            ending: ending.written(),
            no_return: None,
            contrast: None,
        })
    }
}

impl Step {
    /// An estimate of its memory.
    fn bytes(&self) -> usize {
        let changed = self.changes.iter().flat_map(|change| change.before.iter().chain(&change.after));
        let messages = self.sent.iter().chain(&self.lost).map(|flight| &flight.message);
        let values: usize = changed.chain(messages).map(Value::bytes).sum();
        size_of::<Self>() + size_of_val(&*self.changes) + values
    }
}

/// The states of a path. Each is computed when it is needed, because all together may not fit the memory.
pub(super) fn snapshots(system: &dyn Explain, path: &Path) -> impl Iterator<Item = Snapshot> {
    path.states.iter().map(|state| system.snapshot(state))
}

/// Records the steps of any path, normalised through JSON. `snapshots` are its states.
///
/// # Panics
/// If `path` is not a path of `system`, or there is not one snapshot for each of its states.
pub fn steps(system: &dyn Explain, path: &Path, snapshots: &[Snapshot], instance: &Instance) -> Vec<Step> {
    steps_through(system, path, snapshots.iter(), instance).collect()
}

/// Like [`steps`], with only two snapshots at a time.
pub(super) fn steps_through(
    system: &dyn Explain,
    path: &Path,
    mut snapshots: impl Iterator<Item: Borrow<Snapshot>>,
    instance: &Instance,
) -> impl Iterator<Item = Step> {
    let keeps_delivered = instance.environment.keeps_delivered();
    let mut next_snapshot = move || snapshots.next().expect("each state has a snapshot");
    let mut before = next_snapshot();

    path.states.iter().zip(&path.steps).map(move |(state, action_ix)| {
        // A large state takes longer to decode than a handler takes to run.
        cancel::point();
        let action = system.action(state, *action_ix);
        let after = next_snapshot();
        let step = step_between(action, before.borrow(), after.borrow(), keeps_delivered).written();
        before = after;
        step
    })
}

/// The step that leads from one state to another by this action.
pub(super) fn step_between(action: Action, before: &Snapshot, after: &Snapshot, keeps_delivered: bool) -> Step {
    let mut in_flight = before.network.clone();
    if let Some(subject) = taken_out(&action, keeps_delivered)
        && let Some(ix) = in_flight.iter().position(|message| *message == subject)
    {
        in_flight.remove(ix);
    }
    Step {
        changes: changes(before, after),
        sent: surplus(&after.network, &in_flight),
        lost: surplus(&in_flight, &after.network),
        action,
    }
}

/// The message that the action takes out of the network.
fn taken_out(action: &Action, keeps_delivered: bool) -> Option<InFlight> {
    let (from, to, message) = action.message().filter(|_| !action.leaves_in_flight(keeps_delivered))?;
    Some(InFlight { from: from.to_owned(), to: to.to_owned(), message: message.clone() })
}

/// The multiset difference `these - those`, in the order of `these`.
fn surplus<T: Clone + Eq + Hash>(these: &[T], those: &[T]) -> Vec<T> {
    let mut unmatched: FxHashMap<&T, usize> = FxHashMap::default();
    for one in those {
        *unmatched.entry(one).or_default() += 1;
    }

    let mut more = Vec::new();
    for one in these {
        match unmatched.get_mut(one) {
            Some(count @ 1..) => *count -= 1,
            Some(_) | None => more.push(one.clone()),
        }
    }
    more
}

/// How the nodes and the history differ from one state to another.
fn changes(before: &Snapshot, after: &Snapshot) -> Vec<Change> {
    let mut changes = Vec::new();
    for (old, new) in before.nodes.iter().zip(&after.nodes) {
        node_changes(old, new, &mut changes);
    }
    changes.extend(part_changes(None, Part::History, Some(&before.history), Some(&after.history)));
    changes
}

fn node_changes(before: &NodeSnapshot, after: &NodeSnapshot, changes: &mut Vec<Change>) {
    let node = Some(before.name.as_str());
    let up = [before, after].map(|node| Value::Bool(node.state.is_some()));
    changes.extend(part_changes(node, Part::Up, Some(&up[0]), Some(&up[1])));
    changes.extend(part_changes(node, Part::State, before.state.as_ref(), after.state.as_ref()));
    changes.extend(part_changes(node, Part::Storage, before.storage.as_ref(), after.storage.as_ref()));
    let timer = |before: Option<Value>, after| change(node, Part::Timers, String::new(), before, after);
    changes.extend(surplus(&before.timers, &after.timers).into_iter().map(|gone| timer(Some(gone), None)));
    changes.extend(surplus(&after.timers, &before.timers).into_iter().map(|new| timer(None, Some(new))));
    let choices = |node: &NodeSnapshot| {
        let option = |(key, options): &(String, Vec<Value>)| (key.clone(), Value::Seq(options.clone()));
        Value::Record { name: String::new(), fields: node.choices.iter().map(option).collect() }
    };
    changes.extend(part_changes(node, Part::Choices, Some(&choices(before)), Some(&choices(after))));
}

pub(super) fn part_changes(
    node: Option<&str>,
    part: Part,
    before: Option<&Value>,
    after: Option<&Value>,
) -> Vec<Change> {
    match (before, after) {
        (Some(before), Some(after)) => difference(before, after)
            .into_iter()
            .map(|found| change(node, part, found.path.to_string(), found.before, found.after))
            .collect(),
        (None, None) => Vec::new(),
        (before, after) => vec![change(node, part, String::new(), before.cloned(), after.cloned())],
    }
}

fn change(node: Option<&str>, part: Part, path: String, before: Option<Value>, after: Option<Value>) -> Change {
    Change { node: node.map(str::to_owned), part, path, before, after }
}

#[cfg(test)]
mod tests {
    use quorate_system::system::{PropertyKind, Value};

    use super::super::script::{acquire, deliver, in_flight, instance, lease, lost};
    use super::*;

    fn network(messages: &[InFlight]) -> Snapshot {
        Snapshot { network: messages.to_vec(), ..Snapshot::default() }
    }

    #[test]
    fn trace_records_its_property_and_verdict() {
        let system = lease();
        let trace = Trace::of(&system, &system.path(), &instance(), 0);
        assert_eq!((trace.property.as_str(), trace.verdict), ("one-holder", Outcome::Violated));
        assert_eq!(trace.evidence, "client0 and client1 hold the lease, both with token 1");
        assert_eq!(trace.start.nodes[2].name, "server");
        assert_eq!(trace.steps.len(), system.path().steps.len());
    }

    #[test]
    fn step_records_sent_and_lost_messages() {
        let ping = in_flight("n0", "n0", &acquire());
        let pong = in_flight("n0", "n1", &acquire());
        let deliver_ping = deliver("n0", "n0", &acquire());
        let both = network(&[ping.clone(), pong.clone()]);
        // Of two equal messages one is delivered, and one is sent again.
        let again = step_between(deliver_ping.clone(), &both, &both, false);
        assert_eq!((again.sent, again.lost), (vec![ping.clone()], vec![]));
        let gone = step_between(deliver_ping.clone(), &both, &network(&[]), false);
        assert_eq!((gone.sent, gone.lost), (vec![], vec![pong.clone()]));
        // A duplicating network keeps delivered messages but not dropped ones.
        let kept = step_between(deliver_ping, &both, &both, true);
        assert_eq!((kept.sent, kept.lost), (vec![], vec![]));
        let dropped = step_between(lost("n0", "n0", &acquire()), &both, &network(&[pong]), true);
        assert_eq!((dropped.sent, dropped.lost), (vec![], vec![]));
    }

    #[test]
    fn change_records_its_node_and_path() {
        let system = lease();
        let trace = Trace::of(&system, &system.path(), &instance(), 0);
        let crash = &trace.steps[3].changes;
        let parts: Vec<_> = crash.iter().map(|one| (one.node.as_deref(), one.part, one.path.as_str())).collect();
        assert_eq!(parts, [(Some("server"), Part::Up, ""), (Some("server"), Part::State, "")]);
        assert_eq!((&crash[0].before, &crash[0].after), (&Some(Value::Bool(true)), &Some(Value::Bool(false))));
        assert_eq!(crash[1].after, None);
        let held = trace.steps[2].changes.last().unwrap();
        assert_eq!((held.node.as_deref(), held.part, held.path.as_str()), (None, Part::History, "[0]"));
    }

    #[test]
    fn a_witness_is_reachable() {
        assert_eq!(Outcome::of(PropertyKind::Sometimes), Outcome::Reachable);
        assert_eq!(Outcome::of(PropertyKind::NoDeadlock), Outcome::Violated);
    }
}
