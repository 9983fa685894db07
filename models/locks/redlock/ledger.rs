//! The history that the observer records.

use std::collections::BTreeMap;

use quorate::model::{Cause, Facts, History, Step};
use quorate::{Id, Rename};
use serde::Serialize;

use super::{Client, LOCK, Member, Msg, State, Storage, Timer};
use crate::locks::fencing::Grants;
use crate::locks::ownership::Grant;
use crate::locks::properties::Stance;
use crate::stores::redis::{RedisStore, Value};

/// An event for the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Rename)]
pub enum Fact {
    /// A client becomes engaged, or stops being so if `round` is `None`. It is *engaged* while it asks for the lock or
    /// has it, whatever its clock says.
    Engaged {
        /// The client.
        client: Id,
        /// The client's round.
        round: Option<u8>,
    },
    /// A client began to believe that it has the lock.
    Enters(Grant),
    /// The resource accepted a write.
    Took(Grant),
    /// A key expired.
    Expired(Option<Grant>),
    /// A server crashed and had this key.
    Crashed {
        /// The server.
        master: Id,
        /// The owner of its key.
        had: Grant,
    },
    /// A server came back, and had the key of the lock or not.
    Back {
        /// The server.
        master: Id,
        /// Whether its disk still had the key.
        holds: bool,
    },
}

/// The history that the observer records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Rename)]
pub struct Ledger {
    /// The round of each engaged client.
    pub engaged: BTreeMap<Id, u8>,
    /// The owners of the keys on crashed servers.
    pub down: BTreeMap<Id, Grant>,
    /// Whether a key has expired.
    pub expired: bool,
    /// The first owner whose key expired while it was engaged.
    pub outlasted: Option<Id>,
    /// The first owner whose key was lost in a restart while it was engaged.
    pub forgotten: Option<Id>,
    /// The position of each client's latest turn in the order of holders, from 1.
    pub numbers: BTreeMap<Id, u32>,
    /// The order of holders and writes.
    pub grants: Grants,
}

impl Ledger {
    fn engaged(&self, grant: Grant) -> Option<Id> {
        (self.engaged.get(&grant.client) == Some(&grant.round)).then_some(grant.client)
    }
}

impl History for Ledger {
    type Fact = Fact;

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, fact: &Fact) {
        match *fact {
            Fact::Engaged { client, round: Some(round) } => {
                self.engaged.insert(client, round);
            }
            Fact::Engaged { client, round: None } => {
                self.engaged.remove(&client);
            }
            Fact::Enters(grant) => {
                let number = self.grants.entered + 1;
                self.numbers.insert(grant.client, number);
                self.grants.enters(grant.client, number);
            }
            Fact::Took(grant) => {
                let number = self.numbers.get(&grant.client).copied().unwrap_or_default();
                self.grants.takes(grant.client, number);
            }
            Fact::Expired(of) => {
                self.expired = true;
                self.outlasted = self.outlasted.or(of.and_then(|of| self.engaged(of)));
            }
            Fact::Crashed { master, had } => {
                self.down.insert(master, had);
            }
            Fact::Back { master, holds } => {
                let had = self.down.remove(&master).filter(|_| !holds);
                self.forgotten = self.forgotten.or(had.and_then(|had| self.engaged(had)));
            }
        }
    }
}

/// Records the facts of a step.
pub(super) fn observe(step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    of_client(step, facts);
    let before = step.before.and_then(held);
    let was_overdue = matches!(step.before, Some(State::Master(store)) if store.is_overdue(LOCK));
    match &step.cause {
        Cause::Deliver { .. } if was_overdue => facts.push(Fact::Expired(before)),
        Cause::Timeout(Timer::Expire(_)) => facts.push(Fact::Expired(before)),
        Cause::Crash => facts.extend(before.map(|had| Fact::Crashed { master: step.node, had })),
        Cause::Restart => {
            if let Some(State::Master(store)) = step.after {
                // A saved key that is gone has expired during the downtime. The server has not forgotten it.
                let saved = if let Some(Storage::Master(saved)) = step.stored_before { owner(saved) } else { None };
                if saved.is_some() && store.entry(LOCK).is_none() {
                    facts.push(Fact::Expired(saved));
                }
                facts.push(Fact::Back { master: step.node, holds: saved.is_some() });
            }
        }
        Cause::Deliver { src, msg: Msg::Write(write) } => {
            facts.push(Fact::Took(Grant { client: *src, round: write.round }));
        }
        _ => {}
    }
}

/// The owner of a server's key.
pub(super) fn held(state: &State) -> Option<Grant> {
    match state {
        State::Master(store) => owner(store),
        State::Client(_) | State::Resource(_) => None,
    }
}

fn owner(store: &RedisStore) -> Option<Grant> {
    match store.entry(LOCK)?.value {
        Value::Token { client, round } => Some(Grant { client, round }),
        Value::Number(_) => None,
    }
}

/// Whether a client is engaged, and whether it got the lock.
fn of_client(step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    let client = |state: Option<&State>| match state {
        Some(State::Client(client)) => Some(*client),
        Some(State::Master(_) | State::Resource(_)) | None => None,
    };
    let before = client(step.before);
    let after = client(step.after);
    let engaged = |client: Option<Client>| client.and_then(|client| client.engaged());
    if engaged(before) != engaged(after) {
        facts.push(Fact::Engaged { client: step.node, round: engaged(after) });
    }
    let believes = |client: &Client| client.stance() == Stance::Believes;
    if let Some(after) = after.filter(believes)
        && !before.as_ref().is_some_and(believes)
    {
        facts.push(Fact::Enters(Grant { client: step.node, round: after.round }));
    }
}
