//! The history of a dynamic protocol: its own record, and the calls of its clients.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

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

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Fact {
    Own(Term),
    /// With its [caller](crate::dynamic::Effect::Caller) within the node, if it has one.
    Call(CallFact<Term, Term>, Option<Term>),
}

/// A checkpoint holds the hash of each fact, and that does not cover the caller.
impl Hash for Fact {
    fn hash<H: Hasher>(&self, state: &mut H) {
        std::mem::discriminant(self).hash(state);
        match self {
            Self::Own(fact) => fact.hash(state),
            Self::Call(fact, _) => fact.hash(state),
        }
    }
}

/// Reports show no caller: the name of a task is internal.
impl Serialize for Fact {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Own(fact) => fact.serialize(to),
            Self::Call(fact, _) => fact.serialize(to),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Past {
    /// After a failure of its code: the history and the fact of that call. Unlike a message, they can be renamed.
    own: Result<Term, (Term, Term)>,
    calls: Operations<Term, Term>,
    /// By node and caller: which call of that node is the open one of the caller.
    open_calls: BTreeMap<(Id, Term), usize>,
}

/// A checkpoint holds the hash of each history, and that does not cover the callers.
impl Hash for Past {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.own, &self.calls).hash(state);
    }
}

impl Past {
    pub(super) fn new(first: Option<Term>) -> Self {
        Self { own: Ok(first.unwrap_or(Term::Null)), calls: Operations::default(), open_calls: BTreeMap::new() }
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
            (Fact::Call(fact @ CallFact::Invoked(node, _), caller), _) => {
                let call_ix = self.calls.of(*node).len();
                self.open_calls.extend(caller.clone().map(|caller| ((*node, caller), call_ix)));
                self.calls.record(fact);
            }
            (Fact::Call(CallFact::Returned(node, answer), caller), _) => {
                let call_ix = self.close_call(*node, caller.as_ref());
                self.calls.answer(*node, call_ix, answer);
            }
        }
    }

    /// The call of `node` that an answer belongs to. `None` if it has made none.
    fn close_call(&mut self, node: Id, caller: Option<&Term>) -> Option<usize> {
        if let Some(own) = caller.and_then(|caller| self.open_calls.remove(&(node, caller.clone()))) {
            return Some(own);
        }

        // Other code may record the answer to a caller's call.
        let last = self.calls.of(node).len().checked_sub(1)?;
        self.open_calls.retain(|(of, _), call_ix| (*of, *call_ix) != (node, last));
        Some(last)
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
            Self::Call(fact, caller) => Self::Call(fact.rename(names), caller.rename(names)),
        }
    }
}

impl Rename for Past {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        let own = self.own.as_ref().map(|own| own.rename(names)).map_err(|call| call.rename(names));
        Self { own, calls: self.calls.rename(names), open_calls: self.open_calls.rename(names) }
    }
}

impl Fact {
    pub(super) fn invoked(node: usize, operation: &Term, caller: Option<Term>) -> Self {
        Self::Call(CallFact::Invoked(Id::from(node), operation.clone()), caller)
    }

    pub(super) fn returned(node: usize, answer: &Term, caller: Option<Term>) -> Self {
        Self::Call(CallFact::Returned(Id::from(node), answer.clone()), caller)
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
