//! The observer's history: leaders and their initial histories, delivered and broadcast transactions, accepted epochs,
//! and client calls.

use std::collections::{BTreeMap, BTreeSet};

use quorate::model::{CallFact, Cause, Facts, Operations, Step};
use quorate::{Id, Rename, history};
use serde::Serialize;

use super::message::{Epoch, History, Msg, Txn};
use super::{Member, Server, State, Status};
use crate::consensus::tally::Operation;

pub(super) type Led = BTreeSet<(Epoch, Id, History)>;
pub(super) type Delivered = BTreeMap<(usize, Txn), Epoch>;
pub(super) type Broadcast = BTreeMap<Epoch, History>;
pub(super) type Votes = BTreeSet<(usize, Id, Id)>;
pub(super) type Elected = BTreeSet<(usize, Id)>;
pub(super) type Calls = Operations<Operation, usize>;

/// The history of the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Ghost {
    /// The leader of each epoch, with its initial history.
    pub led: Led,
    /// The transaction delivered at each position, and the earliest epoch of a server that delivered it there.
    pub delivered: Delivered,
    /// What the primary of each epoch had delivered when it first broadcast.
    pub broadcast: Broadcast,
    /// The latest epoch that each server accepted.
    pub accepted: BTreeMap<Id, Epoch>,
    /// The first server that went back to an earlier epoch; from which and to which.
    pub fell: Option<(Id, Epoch, Epoch)>,
    /// Whether a server that was up has removed a transaction from its history.
    pub dropped: bool,
    /// The votes of each server in each round of the fast election.
    pub votes: Votes,
    /// The elected leaders, with their rounds.
    pub elected: Elected,
    /// Whether a server has joined a leader that others followed already.
    pub joined: bool,
    /// The first server that joined a leader that had not been elected in that round: the round, the server, the
    /// leader.
    pub astray: Option<(usize, Id, Id)>,
    /// The calls of the clients, with their results.
    pub calls: Calls,
}

/// An event that the observer records.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Fact {
    /// A server leads in an epoch, which begins with this history.
    Led(Epoch, Id, History),
    /// A server of this epoch delivered a transaction at a position.
    Delivered(Epoch, usize, Txn),
    /// The primary of an epoch broadcast when it had delivered this.
    Broadcast(Epoch, History),
    /// A server accepted this epoch.
    Accepted(Id, Epoch),
    /// A server removed a transaction from its history.
    Dropped,
    /// A server votes for another in a round: the round, the server, the other.
    Voted(usize, Id, Id),
    /// A server leads by the votes of a round.
    Elected(usize, Id),
    /// A looking server joined an established leader: the reported round of its election, the server, the leader.
    Joined(usize, Id, Id),
    /// A client call began or returned.
    Call(CallFact<Operation, usize>),
}

history! {
    Ghost records Fact;

    Fact::Led(epoch, leader, history) => writes(led) { led.insert((*epoch, *leader, history.clone())); }
    Fact::Delivered(epoch, place, txn) => writes(delivered) {
        let earliest = delivered.entry((*place, *txn)).or_insert(*epoch);
        *earliest = *epoch.min(earliest);
    }
    Fact::Broadcast(epoch, delivered) => writes(broadcast) {
        broadcast.entry(*epoch).or_insert_with(|| delivered.clone());
    }
    Fact::Accepted(server, epoch) => writes(accepted, fell) {
        let latest = accepted.entry(*server).or_insert(*epoch);
        if epoch < latest {
            fell.get_or_insert((*server, *latest, *epoch));
        }
        *latest = *epoch.max(latest);
    }
    Fact::Dropped => writes(dropped) { *dropped = true; }
    Fact::Voted(round, voter, leader) => writes(votes) { votes.insert((*round, *voter, *leader)); }
    Fact::Elected(round, leader) => writes(elected) { elected.insert((*round, *leader)); }
    Fact::Joined(..) => writes(joined) { *joined = true; }
    Fact::Joined(round, server, leader) => writes(astray) reads(elected) {
        if !elected.contains(&(*round, *leader)) {
            astray.get_or_insert((*round, *server, *leader));
        }
    }
    Fact::Call(call) => writes(calls) {
        // A client that has lost a save asks again. Only the first answer counts.
        let is_answered = |client| calls.of(client).last().is_some_and(|last| last.answer.is_some());
        if !matches!(call, CallFact::Returned(client, _) if is_answered(*client)) {
            calls.record(call);
        }
    }
}

/// Records the facts of a step.
pub(super) fn observe(operation: Operation, step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    match (step.before, step.after) {
        (before, Some(State::Server(after))) => {
            let before = before.and_then(State::server);
            of_server(step.node, before, after, facts);
            of_election(step, before, after, facts);
        }
        (None, Some(State::Client(_))) if matches!(step.cause, Cause::Start) => {
            facts.push(Fact::Call(CallFact::Invoked(step.node, operation)));
        }
        (Some(before), Some(after @ State::Client(_))) if before != after => {
            if let Cause::Deliver { msg: Msg::Reply { place, .. }, .. } = step.cause {
                facts.push(Fact::Call(CallFact::Returned(step.node, *place)));
            }
            if !step.sent.is_empty() {
                facts.push(Fact::Call(CallFact::Invoked(step.node, operation)));
            }
        }
        _ => {}
    }
}

/// The note on a step in which a server begins an epoch, or proposes or delivers a transaction.
pub(super) fn milestones(server: Id, before: &Server, after: &Server) -> Option<String> {
    let mut facts = Vec::new();
    of_server(server, Some(before), after, &mut facts);

    let phrases = Vec::from_iter(facts.iter().filter_map(|fact| match fact {
        Fact::Led(epoch, _, history) => Some(format!("leads epoch {epoch} with a history of {}", history.len())),
        Fact::Delivered(_, place, Txn { zxid, .. }) => {
            Some(format!("delivers {}.{} at position {place}", zxid.epoch, zxid.counter))
        }
        Fact::Broadcast(..) => {
            let zxid = after.durable.history.last()?.zxid;
            Some(format!("proposes {}.{}", zxid.epoch, zxid.counter))
        }
        _ => None,
    }));
    (!phrases.is_empty()).then(|| phrases.join(", "))
}

fn of_server(server: Id, before: Option<&Server>, after: &Server, facts: &mut Facts<Fact>) {
    let accepted = after.durable.accepted;
    if before.is_none_or(|before| before.durable.accepted != accepted) {
        facts.push(Fact::Accepted(server, accepted));
    }
    let history = &after.durable.history;
    let known = before.map_or(0, |before| before.delivered);
    let new = (known + 1..=after.delivered).filter_map(|place| Some((place, *history.get(place - 1)?)));
    facts.extend(new.map(|(place, txn)| Fact::Delivered(after.durable.current, place, txn)));
    let Some(before) = before else { return };
    if let Some(epoch) = after.leads()
        && before.leads() != Some(epoch)
    {
        facts.push(Fact::Led(epoch, server, history.clone()));
    }
    if !history.starts_with(&before.durable.history) {
        facts.push(Fact::Dropped);
    }
    if before.is_primary() && history.len() > before.durable.history.len() {
        // With a deviation, a server may have dropped what it has delivered.
        let delivered = before.durable.history.iter().take(before.delivered).copied().collect();
        facts.push(Fact::Broadcast(after.durable.current, delivered));
    }
}

fn of_election(step: &Step<'_, Member>, before: Option<&Server>, after: &Server, facts: &mut Facts<Fact>) {
    let Some(election) = &after.election else { return };
    let known = before.and_then(|before| before.election.as_ref());
    if known.is_none_or(|known| (known.round, known.vote) != (election.round, election.vote)) {
        facts.push(Fact::Voted(election.round, step.node, election.vote.leader));
    }
    let leads = |me: &Server| matches!(me.role, Status::Leading { .. });
    if leads(after) && !before.is_some_and(leads) {
        facts.push(Fact::Elected(election.round, step.node));
    }
    let has_found = before.is_some_and(Server::looks_for) && !after.looks_for();
    // A server that learns that others follow it becomes leader. That is not a join.
    if has_found && !leads(after) && matches!(step.cause, Cause::Deliver { msg: Msg::Notification { .. }, .. }) {
        facts.push(Fact::Joined(election.round, step.node, election.vote.leader));
    }
}
