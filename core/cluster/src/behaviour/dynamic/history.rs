//! The history of a dynamic protocol: its own record, and the calls of its clients.

use std::cmp::Ordering;

use quorate_system::refusal::Breakdown;
use quorate_system::system::{Linearization, Value};
use serde::Serialize;
use serde::ser::{SerializeStruct, Serializer};
use stateright::actor::Id;

use crate::dynamic::Term;
use crate::dynamic::memo::Memoised;
use crate::model::{CallFact, History, Operations, Rename, Renaming, Sequential};

/// Continues like a panic of a Rust protocol, which the caller reports with the run that leads to it.
pub(super) fn or_fail<T>(result: Result<T, Breakdown>) -> T {
    result.unwrap_or_else(|breakdown| match breakdown {
        Breakdown::Panic(error) => std::panic::resume_unwind(Box::new(error)),
        Breakdown::Refusal(refusal) => refusal.raise(),
    })
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
pub(super) enum Fact {
    Own(Term),
    Call(CallFact<Term, Term>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Past {
    /// After a failure of its code: the history and the fact of that call. Unlike a message, they can be renamed.
    own: Result<Term, (Term, Term)>,
    calls: Operations<Term, Term>,
}

impl Past {
    pub(super) fn new(first: Option<Term>) -> Self {
        Self { own: Ok(first.unwrap_or(Term::Null)), calls: Operations::default() }
    }

    /// The protocol's own record, unless its code has failed.
    pub(super) fn own(&self) -> Option<&Term> {
        self.own.as_ref().ok()
    }

    pub(super) fn failure(&self, code: &Memoised) -> Option<Breakdown> {
        self.own.as_ref().err().and_then(|(history, fact)| code.record(history, fact).err())
    }

    pub(super) fn record(&mut self, fact: &Fact, code: &Memoised) {
        match (fact, &self.own) {
            (Fact::Own(fact), Ok(own)) => self.own = code.record(own, fact).map_err(|_| (own.clone(), fact.clone())),
            (Fact::Own(_), Err(_)) => {}
            (Fact::Call(fact), _) => self.calls.record(fact),
        }
    }

    /// `None` if the protocol has no sequential object.
    pub(super) fn linearization(&self, code: &Memoised) -> Option<Linearization> {
        let object = Object(code.code.description().0.object.clone()?, code);
        Some(self.calls.with_answers(|answer| or_fail(code.comparable(answer))).linearization(object))
    }

    /// The evidence against linearizability.
    pub(super) fn unexplained(&self, code: &Memoised) -> Option<String> {
        if self.linearization(code)?.is_whole {
            self.calls.refuse_stray_return();
            return None;
        }

        let text = |term| code.label(None, term).unwrap_or_else(|| Value::of(term).to_string());
        let calls = self.calls.calls().map(|(client, call)| {
            let answer =
                call.answer.as_ref().map_or("is open".to_owned(), |answer| format!("-> {}", Value::of(answer)));
            format!("{client:?}: {} {answer}", text(&call.operation))
        });
        Some(format!("no order explains these calls: {}", calls.collect::<Vec<_>>().join("; ")))
    }
}

impl Serialize for Past {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let own = self.own.as_ref().map_or(&[][..], Term::fields);
        let has_calls = self.calls.calls().next().is_some();
        if self.own == Ok(Term::Null) && !has_calls {
            return to.serialize_unit();
        }
        let mut record = to.serialize_struct("", own.len() + usize::from(has_calls))?;
        own.iter().try_for_each(|(field, value)| record.serialize_field(field, value))?;
        if has_calls {
            record.serialize_field("_calls", &self.calls)?;
        }
        record.end()
    }
}

impl Rename for Fact {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        match self {
            Self::Own(fact) => Self::Own(fact.rename(names)),
            Self::Call(fact) => Self::Call(fact.rename(names)),
        }
    }
}

impl Rename for Past {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        let own = self.own.as_ref().map(|own| own.rename(names)).map_err(|call| call.rename(names));
        Self { own, calls: self.calls.rename(names) }
    }
}

impl Fact {
    pub(super) fn invoked(node: usize, operation: &Term) -> Self {
        Self::Call(CallFact::Invoked(Id::from(node), operation.clone()))
    }

    pub(super) fn returned(node: usize, answer: &Term) -> Self {
        Self::Call(CallFact::Returned(Id::from(node), answer.clone()))
    }
}

/// A state of the sequential object, with the code that changes it.
#[derive(Clone)]
struct Object<'a>(Term, &'a Memoised);

impl Sequential for Object<'_> {
    type Operation = Term;
    type Answer = Term;

    fn apply(&mut self, operation: &Term) -> Term {
        let answer;
        (self.0, answer) = or_fail(self.1.apply(&self.0, operation));
        or_fail(self.1.comparable(&answer))
    }
}

impl Ord for Object<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.cmp(&other.0)
    }
}

impl PartialOrd for Object<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Object<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

impl Eq for Object<'_> {}
