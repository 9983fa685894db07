//! The observer's history: all votes (replicas keep only the latest), executed commands, and client calls.

use std::collections::BTreeSet;

use quorate::model::{CallFact, Cause, Facts, Operations, Step};
use quorate::{Id, Rename, history};
use serde::Serialize;

use super::message::{Command, Msg, Slot, Vote, Votes};
use super::{Member, MultiPaxos, State};
use crate::consensus::tally::Operation;

pub(super) type AllVotes = BTreeSet<(Slot, Vote, Id)>;
pub(super) type Executed = BTreeSet<(Slot, Command, bool)>;
pub(super) type Calls = Operations<Operation, usize>;

/// The history of the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Ghost {
    /// Every vote, with its voter.
    pub votes: AllVotes,
    /// The commands executed in each slot, and whether they took effect there.
    pub executed: Executed,
    /// The calls of the clients, with their results.
    pub calls: Calls,
}

/// An event that the observer records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Fact {
    /// A replica voted in a slot.
    Voted(Slot, Vote, Id),
    /// A replica executed a command in a slot; whether it had an effect.
    Executed(Slot, Command, bool),
    /// A client call began or returned.
    Call(CallFact<Operation, usize>),
}

history! {
    Ghost records Fact;

    Fact::Voted(slot, vote, voter) => writes(votes) { votes.insert((*slot, *vote, *voter)); }
    Fact::Executed(slot, command, effect) => writes(executed) { executed.insert((*slot, *command, *effect)); }
    Fact::Call(call) => writes(calls) {
        // A client that has lost a save asks again. Only the first answer counts.
        let is_answered = |client| calls.of(client).last().is_some_and(|last| last.answer.is_some());
        if !matches!(call, CallFact::Returned(client, _) if is_answered(*client)) {
            calls.record(call);
        }
    }
}

/// Records the facts of a step.
pub(super) fn observe(paxos: &MultiPaxos, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    let operation = paxos.operation(step.node);
    match (step.before, step.after) {
        (before, Some(State::Replica(after))) => {
            let before = before.and_then(State::replica);
            let none = Votes::new();
            // A start or restart casts no new votes.
            let known = if matches!(step.cause, Cause::Start | Cause::Restart) { &after.durable.votes } else { &none };
            let known = before.map_or(known, |before| &before.durable.votes);
            let new = after.durable.votes.iter().filter(|(slot, vote)| known.get(*slot) != Some(*vote));
            facts.extend(new.map(|(slot, vote)| Fact::Voted(*slot, *vote, step.node)));
            let effects: Vec<usize> = paxos.effects(&after.executed).collect();
            let done = before.map_or(0, |before| before.executed.len());
            for (ix, command) in after.executed.iter().enumerate().skip(done) {
                facts.push(Fact::Executed(ix + 1, *command, effects.contains(&ix)));
            }
        }
        (None, Some(State::Client(_))) if matches!(step.cause, Cause::Start) => {
            facts.push(Fact::Call(CallFact::Invoked(step.node, operation)));
        }
        (Some(before), Some(after @ State::Client(_))) if before != after => {
            if let Cause::Deliver { msg: Msg::Reply { answer, .. }, .. } = step.cause {
                facts.push(Fact::Call(CallFact::Returned(step.node, *answer)));
            }
            if !step.sent.is_empty() {
                facts.push(Fact::Call(CallFact::Invoked(step.node, operation)));
            }
        }
        _ => {}
    }
}
