//! The history: the calls for the linearizability check, and the keys that have expired.
//!
//! An acquire ends when the client holds the lock or finds it taken. If the client abandons it, the call stays open.
//! The result of a release is ignored.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

use quorate::model::{Cause, Facts, History, Step};
use serde::Serialize;

use super::{Client, Member, Msg, Phase, State};
use crate::locks::answers::{Answers, CallFact, Want};
use crate::locks::ownership::Grant;
use crate::stores::redis::{Answer, Reply};

/// An event for the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Fact {
    /// A call of a client began, or ended.
    Call(CallFact),
    /// A key has expired.
    Expired {
        /// Its owner.
        expired: Grant,
    },
}

/// The hashes of facts and ledgers are part of the stored checkpoints.
impl Hash for Fact {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        match self {
            Self::Call(call) => call.hash(hasher),
            Self::Expired { expired } => expired.hash(hasher),
        }
    }
}

/// The history that the observer records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Ledger {
    /// The state of the linearizability check, if it is enabled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answers: Option<Answers>,
    /// The owners of the keys that have expired.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub expired: BTreeSet<Grant>,
}

impl Hash for Ledger {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.answers.hash(hasher);
        self.expired.iter().for_each(|grant| grant.hash(hasher));
    }
}

impl History for Ledger {
    type Fact = Fact;

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, fact: &Fact) {
        let call = match *fact {
            Fact::Call(call) => call,
            Fact::Expired { expired } => {
                self.expired.insert(expired);
                CallFact::Over(Some(expired.client))
            }
        };
        // A restarted client counts its rounds from the start.
        if let CallFact::Asked(grant, Want::Lock) = call {
            self.expired.remove(&grant);
        }
        self.answers.iter_mut().for_each(|answers| answers.follow(call));
    }
}

/// Records the calls of clients, and the keys that expire.
pub(super) fn observe(step: &Step<'_, Member>, facts: &mut Facts<Fact>) {
    observe_calls(step, |call| facts.push(Fact::Call(call)));
    if let (Cause::Choose(()), Some(State::Server(server))) = (&step.cause, step.before) {
        facts.extend(server.owner().map(|expired| Fact::Expired { expired }));
    }
}

/// Which calls of a client began and ended.
fn observe_calls(step: &Step<'_, Member>, mut record: impl FnMut(CallFact)) {
    let client = |state: Option<&State>| match state {
        Some(State::Client(client)) => Some(*client),
        Some(State::Server(_) | State::Sentinel(_)) | None => None,
    };
    let (Some(before), Some(after)) = (client(step.before), client(step.after)) else { return };
    if wants(&before) == wants(&after) {
        return;
    }
    let grant = |client: Client| Grant { client: step.node, round: client.round };
    let nil = |msg: &Msg| matches!(msg, Msg::Answer(Answer { reply: Reply::Nil, .. }));
    let is_taken = matches!(&step.cause, Cause::Deliver { msg, .. } if nil(msg));
    let answer = match wants(&before) {
        Some(Want::Lock) if after.phase == Phase::Holding => Some(Some(true)),
        Some(Want::Lock) => is_taken.then_some(Some(false)),
        Some(Want::Release) => Some(None),
        None => None,
    };
    if let Some((want, answer)) = wants(&before).zip(answer) {
        record(CallFact::Answered(grant(before), want, answer));
    }
    if let Some(want) = wants(&after) {
        record(CallFact::Asked(grant(after), want));
    }
}

/// The operation of a client's open call.
fn wants(client: &Client) -> Option<Want> {
    match client.phase {
        Phase::Asking | Phase::Confirming => Some(Want::Lock),
        Phase::Releasing { .. } => Some(Want::Release),
        Phase::Idle | Phase::Holding | Phase::Done | Phase::GaveUp => None,
    }
}
