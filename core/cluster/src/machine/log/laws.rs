//! The properties of a replicated log, for any protocol: a model, or real nodes with a driver of your own.
//!
//! Implement [`Logs`], keep a [`Past`] in the history, record the [`facts`] of each step, and add the [`properties`].

use std::borrow::Borrow;

use quorate_system::system::Evidence;
use stateright::actor::{Actor, Id};

use super::past::{COMMITTED, LEADERS};
use super::{Entry, Fact, Past, Status};
use crate::model::{Fields, Node, Property, Protocol, Step};

/// A protocol whose nodes replicate a log. Its history is a [`Past`], or contains one.
pub trait Logs: Protocol<History: Borrow<Past>> {
    /// What the laws read of a node. A node without a log, such as a client, has an empty one and never leads.
    fn status(state: &<Self::Actor as Actor>::State) -> Status;
}

/// What [`Protocol::observe`] must record of a step.
pub fn facts<P: Logs>(step: &Step<'_, P::Actor>) -> Vec<Fact> {
    let (before, Some(after)) = (step.before.map(P::status), step.after.map(P::status)) else { return Vec::new() };
    let (led_in, known) = match &before {
        Some(before) => (before.leads.then_some(before.term), before.committed_entries()),
        None => (None, &[][..]),
    };
    let mut facts = Vec::new();
    if after.leads && led_in != Some(after.term) {
        facts.push(Fact::Leads { term: after.term, leader: step.node, log: after.log.clone() });
    }
    // Compare the entries, because a faulty node can replace one that it has committed.
    let new = after.committed_entries().iter().enumerate().filter(|(index, entry)| known.get(*index) != Some(entry));
    let term = step.before.map(|_| after.term);
    facts.extend(new.map(|(index, entry)| Fact::Committed { index, entry: entry.clone(), term }));
    facts
}

/// For [`Protocol::reads_fact`], if the history contains a [`Past`]. A `Past` alone needs none.
/// A property that is not one of these reads every fact.
pub fn reads_fact(property: &str, fact: &Fact) -> bool {
    match property {
        "election-safety" | "next-leader" => matches!(fact, Fact::Leads { .. }),
        "state-machine-safety" | "committed" => matches!(fact, Fact::Committed { .. }),
        _ => true,
    }
}

/// The invariants `election-safety`, `log-matching`, `leader-completeness`, `state-machine-safety`, `applied-in-order`
/// and `commit-in-log`, and the witnesses `committed` and `next-leader`.
pub fn properties<P: Logs>() -> Vec<Property<P>> {
    vec![
        Property::always("election-safety", "No term has two leaders")
            .by_fields(of_past::<P>(&[LEADERS], Past::two_leaders)),
        Property::always(
            "log-matching",
            "Two logs that have an entry of the same index and term are the same up to that entry",
        )
        .by_nodes(log_of, |_, logs| differing_logs(logs)),
        Property::always("leader-completeness", "A leader has every entry that was committed in an earlier term")
            .by_fields(of_past::<P>(&[LEADERS, COMMITTED], Past::incomplete_leader)),
        Property::always("state-machine-safety", "No two entries are committed at the same index")
            .by_fields(of_past::<P>(&[COMMITTED], Past::two_entries)),
        Property::always("applied-in-order", "A state machine applies only committed entries, each once and in order")
            .by_nodes(misapplied, |_, found| first_finding(found)),
        Property::always("commit-in-log", "The commit index is never beyond the end of the log")
            .by_nodes(commit_beyond_log, |_, found| first_finding(found)),
        Property::sometimes("committed", "A request is committed")
            .by_fields(of_past::<P>(&[COMMITTED], Past::committed)),
        Property::sometimes("next-leader", "Two terms have leaders")
            .by_fields(of_past::<P>(&[LEADERS], Past::next_leader)),
    ]
}

/// The condition `find`, which reads only these fields of the [`Past`] in a history.
fn of_past<P: Logs>(fields: &'static [&'static str], find: fn(&Past) -> Option<Evidence>) -> Fields<P, P::History> {
    Fields::new(fields, move |_, history: &P::History| find(history.borrow()))
}

/// The first finding, with the name of its node. The list is indexed by node.
fn first_finding(found: &[Option<String>]) -> Option<Evidence> {
    let mut found = found.iter().enumerate();
    found.find_map(|(node, found)| Some(Evidence::new(format!("{:?} {}", Id::from(node), found.as_ref()?))))
}

fn commit_beyond_log<P: Logs>(_: &P, node: &Node<'_, P::Actor>) -> Option<String> {
    let (index, length) = node.state.map(P::status).map(|state| (state.committed, state.log.len()))?;
    (index > length).then(|| format!("has commit index {index} and a log of length {length}"))
}

fn log_of<P: Logs>(_: &P, node: &Node<'_, P::Actor>) -> Vec<Entry> {
    node.state.map(|state| P::status(state).log).unwrap_or_default()
}

fn differing_logs(logs: &[Vec<Entry>]) -> Option<Evidence> {
    let pairs = logs.iter().enumerate().flat_map(|(node, one)| logs[node + 1..].iter().map(move |other| (one, other)));
    pairs.into_iter().find_map(|(one, other)| {
        let last = one.iter().zip(other).rposition(|(one, other)| one.term == other.term)?;
        let at = one[..=last].iter().zip(other).position(|(one, other)| one != other)?;
        let term = one[last].term;
        let last = last + 1;
        let one = &one[at];
        let other = &other[at];
        let at = at + 1;
        Some(Evidence::new(format!(
            "two logs have an entry of term {term} at index {last}, and {one} and {other} at index {at}"
        )))
    })
}

/// Finds applied requests that are not a prefix of the committed ones.
fn misapplied<P: Logs>(_: &P, node: &Node<'_, P::Actor>) -> Option<String> {
    let state = P::status(node.state?);
    let committed: Vec<&str> = state.committed_entries().iter().map(|entry| entry.data.as_str()).collect();
    let mut due = committed.iter().filter(|data| !data.is_empty());
    let is_due = state.applied.iter().all(|data| due.next() == Some(&data.as_str()));
    (!is_due).then(|| format!("has applied {:?}, but has committed {committed:?}", state.applied))
}
