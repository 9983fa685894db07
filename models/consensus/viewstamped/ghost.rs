//! The observer's history: committed requests, the initial log of each view, and client calls.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{CallFact, Cause, Facts, Operations, Step};
use quorate::{Id, Rename, history};
use serde::Serialize;

use super::message::{Entry, Log, Msg, View};
use super::{Member, Replica, State, Status};
use crate::consensus::tally::Operation;

pub(super) type Committed = BTreeMap<(usize, Entry), View>;
pub(super) type Began = BTreeSet<(View, Log)>;
pub(super) type Calls = Operations<Operation, usize>;

/// The history of the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Ghost {
    /// The request committed under each op-number, and the earliest view in which a replica knew it.
    pub committed: Committed,
    /// The initial log of each view after the first.
    pub began: Began,
    /// Whether a replica that was up has removed a request from its log.
    pub dropped: bool,
    /// Whether a replica has completed a state transfer.
    pub transferred: bool,
    /// The first replica that went back to an earlier view while it was up; from which view and to which.
    pub fell: Option<(Id, View, View)>,
    /// The calls of the clients, with their results.
    pub calls: Calls,
}

/// An event that the observer records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Fact {
    /// A replica in this view knows that a request is committed.
    Committed(View, usize, Entry),
    /// A primary began a view with this log.
    Began(View, Log),
    /// A replica removed a request from its log.
    Dropped,
    /// A replica completed a state transfer.
    Transferred,
    /// A replica went back from a view to an earlier one.
    Fell(Id, View, View),
    /// A client call began or returned.
    Call(CallFact<Operation, usize>),
}

history! {
    Ghost records Fact;

    Fact::Committed(view, op, entry) => writes(committed) {
        let earliest = committed.entry((*op, *entry)).or_insert(*view);
        *earliest = *view.min(earliest);
    }
    Fact::Began(view, log) => writes(began) { began.insert((*view, log.clone())); }
    Fact::Dropped => writes(dropped) { *dropped = true; }
    Fact::Transferred => writes(transferred) { *transferred = true; }
    Fact::Fell(replica, from, to) => writes(fell) { fell.get_or_insert((*replica, *from, *to)); }
    Fact::Call(call) => writes(calls) {
        // A client that has lost a save asks again. Only the first answer counts.
        let is_answered = |client| calls.of(client).last().is_some_and(|last| last.answer.is_some());
        if !matches!(call, CallFact::Returned(client, _) if is_answered(*client)) {
            calls.record(call);
        }
    }
}

/// Records the facts of a step.
pub(super) fn observe(replicas: usize, operation: Operation, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    match (step.before, step.after) {
        (before, Some(State::Replica(after))) => {
            let before = before.and_then(State::replica);
            of_commitment(before, after, facts);
            of_view(step.node, replicas, before, after, facts);
            if before.is_some_and(|before| before != after)
                && matches!(step.cause, Cause::Deliver { msg: Msg::NewState { .. }, .. })
            {
                facts.push(Fact::Transferred);
            }
        }
        (None, Some(State::Client(_))) if matches!(step.cause, Cause::Start) => {
            facts.push(Fact::Call(CallFact::Invoked(step.node, operation)));
        }
        (Some(before), Some(State::Client(_))) if Some(before) != step.after => of_client(operation, step, facts),
        _ => {}
    }
}

fn of_commitment(before: Option<&Replica>, after: &Replica, facts: &mut Facts<Fact>) {
    let known = before.map_or(0, |before| before.record.commit);
    let new = (known + 1..=after.record.commit).filter_map(|op| Some((op, *after.record.log.get(op - 1)?)));
    facts.extend(new.map(|(op, entry)| Fact::Committed(after.view, op, entry)));
}

fn of_view(node: Id, replicas: usize, before: Option<&Replica>, after: &Replica, facts: &mut Facts<Fact>) {
    let was_normal = before.is_some_and(|before| before.is_normal() && before.view == after.view);
    if after.view > 0 && after.is_normal() && !was_normal && usize::from(node) == after.view % replicas {
        facts.push(Fact::Began(after.view, after.record.log.clone()));
    }
    let Some(before) = before.filter(|before| !matches!(before.status, Status::Recovering { .. })) else { return };
    if !after.record.log.starts_with(&before.record.log) {
        facts.push(Fact::Dropped);
    }
    if after.view < before.view {
        facts.push(Fact::Fell(node, before.view, after.view));
    }
}

fn of_client(operation: Operation, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    if let Cause::Deliver { msg: Msg::Reply { answer, .. }, .. } = step.cause {
        facts.push(Fact::Call(CallFact::Returned(step.node, *answer)));
    }
    if !step.sent.is_empty() {
        facts.push(Fact::Call(CallFact::Invoked(step.node, operation)));
    }
}

impl State {
    /// The state of a replica.
    pub(super) fn replica(&self) -> Option<&Replica> {
        match self {
            Self::Replica(me) => Some(me),
            Self::Client(_) => None,
        }
    }
}
