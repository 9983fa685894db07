//! Where do the terms of the Python library have their [calls](TaggedCalls)?
//!
//! ```text
//! a request   { "Vote":   { "await": TAG, "~id": RESTARTS, ... } }
//! an answer   { "Return": { "await": TAG, "~id": RESTARTS, ... } }
//! a read      also has "~slot": (CALLER, RESTARTS, TAG)
//! a state     { "~tasks": { "restarts": RESTARTS, "abandoned": {(PEER, TAG), ...}, ... }, ... }
//! ```
//!
//! A field whose value would be 0 or empty is absent. `python/quorate/_tasks/calls.py` writes these terms.

use quorate_system::system::CALL_TAG;

use super::{Dynamic, TASKS};
use crate::behaviour::{AbandonedCalls, CallMessage, Kind, TaggedCalls};
use crate::dynamic::Term;

const ANSWER: &str = "Return";
const RESTARTS_OF_CALL: &str = "~id";
const RESTARTS: &str = "restarts";
const ABANDONED: &str = "abandoned";
const SLOT: &str = "~slot";
const ORPHAN_TAG: &str = "-";

impl TaggedCalls for Dynamic {
    fn call_of(&self, message: u32) -> Option<CallMessage<'_>> {
        let (name, fields) = self.message(message).msg.fields().first()?;
        let tag = fields.get(CALL_TAG)?;
        let is_orphan = matches!(tag, Term::Text(text) if **text == *ORPHAN_TAG);

        Some(CallMessage {
            is_answer: *name == ANSWER,
            tag: (!is_orphan).then_some(tag),
            restarts: fields.get(RESTARTS_OF_CALL),
        })
    }

    fn abandoned(&self, state: u32, peer: usize) -> AbandonedCalls {
        let tasks = &self.get::<Term>(Kind::State, state)[TASKS];
        let to_peer = listed_calls(tasks).iter().filter(|call| is_to_any(call, &[peer]));

        AbandonedCalls::Listed {
            tags: to_peer.map(|call| call[1].clone()).collect(),
            restarts: tasks.get(RESTARTS).cloned(),
        }
    }

    fn without_abandoned(&self, state: u32, peers: &[usize]) -> u32 {
        let before: &Term = self.get(Kind::State, state);
        let listed = listed_calls(&before[TASKS]);
        let kept: Vec<Term> = listed.iter().filter(|call| !is_to_any(call, peers)).cloned().collect();
        if kept.len() == listed.len() {
            return state;
        }

        self.data.number(Kind::State, &with_in_tasks(before, ABANDONED, (!kept.is_empty()).then(|| Term::set(kept))))
    }

    fn orphaned(&self, message: u32) -> u32 {
        let envelope = self.message(message);
        let orphan = Term::record(envelope.msg.fields().iter().map(|(name, fields)| {
            // The slot has the tag too. With it, the answer to an orphan would replace a later call.
            let renamed = with_value(fields, CALL_TAG, Some(ORPHAN_TAG.into()));
            (*name, with_value(&renamed, SLOT, None))
        }));

        self.number_message(envelope.src.into(), envelope.dst.into(), &orphan)
    }

    fn restarts_name_only_calls(&self) -> bool {
        self.code.code.description().0.restarts_name_only_calls
    }

    fn state_without_restarts(&self, state: u32) -> u32 {
        self.data.number(Kind::State, &with_in_tasks(self.get(Kind::State, state), RESTARTS, None))
    }

    fn call_without_restarts(&self, message: u32) -> u32 {
        let envelope = self.message(message);
        let first = Term::record(envelope.msg.fields().iter().map(|(name, fields)| {
            let slot =
                fields.get(SLOT).map(|slot| Term::Tuple([slot[0].clone(), Term::Int(0), slot[2].clone()].into()));
            (*name, with_value(&with_value(fields, RESTARTS_OF_CALL, None), SLOT, slot))
        }));

        self.number_message(envelope.src.into(), envelope.dst.into(), &first)
    }
}

/// A state with this value in a field of its tasks, or without that field.
fn with_in_tasks(state: &Term, field: &'static str, value: Option<Term>) -> Term {
    let tasks = with_value(&state[TASKS], field, value);
    with_value(state, TASKS, (!tasks.fields().is_empty()).then_some(tasks))
}

/// The abandoned calls of a node, each a pair of its peer and its tag.
fn listed_calls(tasks: &Term) -> &[Term] {
    if let Term::Set { items, .. } = &tasks[ABANDONED] { items } else { &[] }
}

fn is_to_any(call: &Term, peers: &[usize]) -> bool {
    matches!(&call[0], Term::Node(peer) if peers.contains(peer))
}

/// A record with this value in a field, or without the field.
fn with_value(record: &Term, field: &'static str, value: Option<Term>) -> Term {
    let others = record.fields().iter().filter(|(other, _)| *other != field).cloned();
    Term::record(others.chain(value.map(|value| (field, value))))
}
