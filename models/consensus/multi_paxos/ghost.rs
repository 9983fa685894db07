//! The observer's history: all votes (replicas keep only the latest), executed commands, and client calls.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{CallFact, Cause, Facts, History, Operations, Step};
use quorate::{Id, Rename};
use serde::Serialize;

use super::member::{Member, State};
use super::message::{Command, Msg, Slot, Vote, Votes};
use crate::consensus::tally::Operation;

/// The history of the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Ghost {
    /// Every vote, with its voter.
    pub votes: BTreeSet<(Slot, Vote, Id)>,
    /// The commands executed in each slot, and whether they took effect there.
    pub executed: BTreeSet<(Slot, Command, bool)>,
    /// The calls of the clients, with their results.
    pub calls: Operations<Operation, usize>,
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

impl History for Ghost {
    type Fact = Fact;

    fn record(&mut self, fact: &Fact) {
        match fact {
            Fact::Voted(slot, vote, voter) => drop(self.votes.insert((*slot, *vote, *voter))),
            Fact::Executed(slot, command, effect) => drop(self.executed.insert((*slot, *command, *effect))),
            // A client that has lost a save asks again. Only the first answer counts.
            Fact::Call(CallFact::Returned(client, _))
                if self.calls.of(*client).last().is_some_and(|call| call.answer.is_some()) => {}
            Fact::Call(call) => self.calls.record(call),
        }
    }
}

impl Ghost {
    /// The chosen commands: those that a quorum accepted in one ballot.
    pub fn chosen(&self, quorum: usize) -> impl Iterator<Item = (Slot, Vote)> {
        let mut voters: BTreeMap<(Slot, Vote), usize> = BTreeMap::new();
        for (slot, vote, _) in &self.votes {
            *voters.entry((*slot, *vote)).or_default() += 1;
        }
        voters.into_iter().filter(move |(_, count)| *count >= quorum).map(|(chosen, _)| chosen)
    }
}

/// Records the facts of a step. `effects` selects the commands of a replica that take effect.
pub(super) fn observe<E: Iterator<Item = usize>>(
    operation: Operation,
    effects: impl Fn(&[Command]) -> E,
    step: &Step<'_, Member>,
    facts: &mut Facts<Fact>,
) {
    match (step.before, step.after) {
        (before, Some(State::Replica(after))) => {
            let before = before.and_then(State::replica);
            let none = Votes::new();
            // A start or restart casts no new votes.
            let known = if matches!(step.cause, Cause::Start | Cause::Restart) { &after.durable.votes } else { &none };
            let known = before.map_or(known, |before| &before.durable.votes);
            let new = after.durable.votes.iter().filter(|(slot, vote)| known.get(*slot) != Some(*vote));
            facts.extend(new.map(|(slot, vote)| Fact::Voted(*slot, *vote, step.node)));
            let effects: Vec<usize> = effects(&after.executed).collect();
            let done = before.map_or(0, |before| before.executed.len());
            for (ix, command) in after.executed.iter().enumerate().skip(done) {
                facts.push(Fact::Executed(ix + 1, *command, effects.contains(&ix)));
            }
        }
        (None, Some(State::Client { .. })) if matches!(step.cause, Cause::Start) => {
            facts.push(Fact::Call(CallFact::Invoked(step.node, operation)));
        }
        (Some(before), Some(after @ State::Client { .. })) if before != after => {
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
