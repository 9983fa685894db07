//! Calls of clients to a replicated object, and whether they are linearizable.
//!
//! **Source.** Maurice Herlihy and Jeannette Wing, *Linearizability: A Correctness Condition for Concurrent Objects*
//! (TOPLAS 1990). The search is that of Wing and Gong (1993), with memoised configurations (Lowe, *Testing for
//! Linearizability*, 2017).
//!
//! [`Operations`] is the observer's history: the calls of each client, and which calls had returned when each was
//! invoked. The definition needs nothing else, so runs that differ only in the interleaving of concurrent calls share a
//! history. Each distinct history is checked once. The problem is NP-complete in general, but a model's histories have
//! only a few calls.
//!
//! **Abandoned calls.** A client that gets no answer may give up and invoke its next call. The abandoned call is then
//! concurrent with everything that follows, including later calls of the same client: its request may still be in
//! flight, and can take effect at any later time or never. So it stays in the history as an open call. The history is
//! part of the state, so bound a client's retries to keep the state space finite.
//!
//! **Overlapping calls.** In Python, two tasks of one client may each have an open call. If the earlier call returns,
//! it is *overtaken*. It then precedes only the calls that are invoked after that moment.
//!
//! | file | contains |
//! |---|---|
//! | `judge` | the search for a linearization |
//! | `survey` | which calls a condition gets to judge |

mod judge;
mod survey;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};

use quorate_system::refusal::Refusal;
use quorate_system::system::Value;
use quorate_system::system::words::is_for_display;
use serde::ser::SerializeStruct;
use serde::{Serialize, Serializer};
use stateright::actor::Id;

pub(crate) use self::survey::Survey;
pub use self::survey::count_answers;
use super::{Datum, Gather, History, Permute, Rename, Renaming};

/// The sequential behaviour of an object.
pub trait Sequential: Clone + Ord {
    /// What clients request.
    type Operation: Datum;
    /// What they get in return.
    type Answer: Datum;

    /// Executes `operation`, and returns its answer.
    fn apply(&mut self, operation: &Self::Operation) -> Self::Answer;
}

/// The calls of one object by its clients, each of which makes one call after the other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operations<O, A> {
    by_client: BTreeMap<Id, Vec<Call<O, A>>>,
    /// The overtaken calls, by client and index. Each has the number of calls that each client had invoked when it
    /// returned.
    overtaken: BTreeMap<(Id, usize), BTreeMap<Id, usize>>,
    /// Whether a client has returned while it had no open call. No call has that answer, so no order can check it.
    has_stray_return: bool,
}

/// A checkpoint holds the hash of each history, and that covers only the calls.
impl<O: Hash, A: Hash> Hash for Operations<O, A> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.by_client.hash(state);
    }
}

/// Reports and stored runs show only the calls.
impl<O: Serialize, A: Serialize> Serialize for Operations<O, A> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_newtype_struct("Operations", &self.by_client)
    }
}

/// One call of one client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Call<O, A> {
    /// The request.
    pub operation: O,
    /// How many calls of each other client had returned when it was invoked. They come before it in every order. A
    /// call that has returned after its client invoked a further one is not counted.
    pub after: BTreeMap<Id, usize>,
    /// The answer; `None` while the call is open, and forever if the client gave it up.
    pub answer: Option<A>,
}

/// The name of the type of a call in the explorer. No type of a model can have it.
const SHOWN_CALL: &str = "quorate::Call";

impl Call<Value, Value> {
    /// The call that a part of a [displayed](quorate_system::system::words::for_display) history is, without `after`.
    pub fn of_shown(value: &Value) -> Option<Self> {
        let Value::Record { name, fields } = value else { return None };
        let [(_, operation), _, (_, answer), (_, returned)] = &fields[..] else { return None };
        (name == SHOWN_CALL).then(|| Self {
            operation: operation.clone(),
            after: BTreeMap::new(),
            answer: (*returned == Value::Bool(true)).then(|| answer.clone()),
        })
    }
}

/// As plain data, an answer of `None` looks like no answer. So the explorer also gets `returned`.
impl<O: Serialize, A: Serialize> Serialize for Call<O, A> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let has_flag = is_for_display();
        let mut call = to.serialize_struct(if has_flag { SHOWN_CALL } else { "Call" }, 3 + usize::from(has_flag))?;
        call.serialize_field("operation", &self.operation)?;
        call.serialize_field("after", &self.after)?;
        call.serialize_field("answer", &self.answer)?;
        if has_flag {
            call.serialize_field("returned", &self.answer.is_some())?;
        }
        call.end()
    }
}

/// What happens to a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum CallFact<O, A> {
    /// A client invokes an operation. If its last call is still open, it gives that one up.
    Invoked(Id, O),
    /// The open call of a client returns. If it has none, linearizability cannot be checked.
    Returned(Id, A),
}

macro_rules! renamed_calls {
    ($Trait:ident, $method:ident) => {
        impl<O: $Trait, A: $Trait> $Trait for Operations<O, A> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                Self {
                    by_client: self.by_client.$method(names),
                    overtaken: self.overtaken.$method(names),
                    has_stray_return: self.has_stray_return,
                }
            }
        }

        impl<O: $Trait, A: $Trait> $Trait for Call<O, A> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                let Self { operation, after, answer } = self;
                Self { operation: operation.$method(names), after: after.$method(names), answer: answer.$method(names) }
            }
        }

        impl<O: $Trait, A: $Trait> $Trait for CallFact<O, A> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                match self {
                    Self::Invoked(client, operation) => Self::Invoked(names.id(*client), operation.$method(names)),
                    Self::Returned(client, answer) => Self::Returned(names.id(*client), answer.$method(names)),
                }
            }
        }
    };
}

renamed_calls!(Rename, rename);
renamed_calls!(Permute, permute);

impl<O, A> Default for Operations<O, A> {
    fn default() -> Self {
        Self { by_client: BTreeMap::new(), overtaken: BTreeMap::new(), has_stray_return: false }
    }
}

impl<O: Datum, A: Datum> History for Operations<O, A> {
    type Fact = CallFact<O, A>;

    const CAN_PANIC: bool = false;

    fn record(&mut self, fact: &CallFact<O, A>) {
        match fact {
            CallFact::Invoked(client, operation) => {
                let others = self.by_client.keys().filter(|other| *other != client);
                let after =
                    others.map(|other| (*other, self.returned_in_order(*other))).filter(|(_, count)| *count > 0);
                let call = Call { operation: operation.clone(), after: after.gather(), answer: None };
                self.by_client.entry(*client).or_default().push(call);
            }
            CallFact::Returned(client, answer) => self.answer(*client, self.of(*client).len().checked_sub(1), answer),
        }
    }
}

impl<O: Datum, A: Datum> Operations<O, A> {
    /// Gives the call of `client` with this index its answer. Without such an open call, the return is stray.
    pub(crate) fn answer(&mut self, client: Id, call_ix: Option<usize>, answer: &A) {
        let call = call_ix.and_then(|call_ix| Some((call_ix, self.by_client.get_mut(&client)?.get_mut(call_ix)?)));
        let Some((call_ix, call)) = call.filter(|(_, call)| call.answer.is_none()) else {
            self.has_stray_return = true;
            return;
        };
        call.answer = Some(answer.clone());

        if call_ix + 1 < self.of(client).len() {
            let invoked_counts = self.by_client.iter().map(|(client, calls)| (*client, calls.len())).gather();
            self.overtaken.insert((client, call_ix), invoked_counts);
        }
    }

    /// How many calls of `client` have returned before it has invoked a further one.
    fn returned_in_order(&self, client: Id) -> usize {
        let answered_count = self.of(client).iter().filter(|call| call.answer.is_some()).count();
        answered_count - self.overtaken.keys().filter(|(own, _)| *own == client).count()
    }

    /// The same calls with other answers.
    pub(crate) fn with_answers(&self, replace: impl Fn(&A) -> A) -> Self {
        let mut calls = self.clone();
        calls
            .by_client
            .values_mut()
            .flatten()
            .flat_map(|call| &mut call.answer)
            .for_each(|answer| *answer = replace(answer));
        calls
    }

    /// Ends the running condition if an answer belongs to no call, so that its property cannot hold.
    pub(crate) fn refuse_stray_return(&self) {
        if self.has_stray_return && !survey::is_running() {
            let reason = "a client returns an answer while it has no open call, so that answer cannot be checked; \
                          record each call with `invoke`, and its answer only once";
            Refusal::new(reason).by_mistake().raise();
        }
    }

    /// The calls of `client`, in its order.
    pub fn of(&self, client: Id) -> &[Call<O, A>] {
        self.by_client.get(&client).map_or(&[], Vec::as_slice)
    }

    /// All calls, by client.
    pub fn calls(&self) -> impl Iterator<Item = (Id, &Call<O, A>)> {
        self.by_client.iter().flat_map(|(client, calls)| calls.iter().map(|call| (*client, call)))
    }
}

/// Lists the calls, each with its client, its operation and its answer.
impl<O: fmt::Display, A: fmt::Display> fmt::Display for Operations<O, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let calls = self.by_client.iter().flat_map(|(client, calls)| calls.iter().map(move |call| (client, call)));
        for (ix, (client, call)) in calls.enumerate() {
            let comma = if ix == 0 { "" } else { "; " };
            write!(f, "{comma}{client:?}: {}", call.operation)?;
            match &call.answer {
                Some(answer) => write!(f, " -> {answer}")?,
                None => f.write_str(" is open")?,
            }
            for (other, count) in &call.after {
                write!(f, " (after {count} of {other:?})")?;
            }
        }
        Ok(())
    }
}
