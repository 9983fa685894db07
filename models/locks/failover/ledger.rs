//! The history for the linearizability check.
//!
//! An acquire ends when the client holds the lock or finds it taken. If the client abandons it, the call stays open.
//! The result of a release is ignored.

use quorate::model::{Cause, History, Step};
use serde::Serialize;

use super::{ClientState, Member, Msg, Phase, State};
use crate::locks::answers::{Answers, CallFact, Want};
use crate::locks::ownership::Grant;
use crate::stores::redis::{Answer, Reply};

/// The history that the observer records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Ledger {
    /// The state of the linearizability check, if it is enabled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answers: Option<Answers>,
}

impl History for Ledger {
    type Fact = CallFact;

    const IS_ON_DEMAND: bool = true;

    fn record(&mut self, fact: &CallFact) {
        self.answers.iter_mut().for_each(|answers| answers.follow(*fact));
    }
}

/// Which calls of a client began and ended.
pub(super) fn observe(step: &Step<'_, Member>, mut record: impl FnMut(CallFact)) {
    let client = |state: Option<&State>| match state {
        Some(State::Client(client)) => Some(*client),
        Some(State::Server(_) | State::Sentinel(_)) | None => None,
    };
    let (Some(before), Some(after)) = (client(step.before), client(step.after)) else { return };
    if wants(&before) == wants(&after) {
        return;
    }
    let grant = |client: ClientState| Grant { client: step.node, round: client.round };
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
fn wants(client: &ClientState) -> Option<Want> {
    match client.phase {
        Phase::Asking | Phase::Confirming => Some(Want::Lock),
        Phase::Releasing { .. } => Some(Want::Release),
        Phase::Idle | Phase::Holding | Phase::Done | Phase::GaveUp => None,
    }
}
