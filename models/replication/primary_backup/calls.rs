//! The history: the calls of the clients.

use std::ops::Deref;

use quorate::model::{CallFact, History, Operations};
use serde::Serialize;

use super::{Request, Writes};

/// Each call with its first answer. A client that has lost a save asks again, and so may get a second one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[serde(transparent)]
pub struct Calls(Operations<Request, Writes>);

impl History for Calls {
    type Fact = CallFact<Request, Writes>;

    fn record(&mut self, fact: &Self::Fact) {
        match fact {
            CallFact::Returned(client, _) if self.of(*client).last().is_some_and(|call| call.answer.is_some()) => {}
            CallFact::Invoked(..) | CallFact::Returned(..) => self.0.record(fact),
        }
    }
}

impl Deref for Calls {
    type Target = Operations<Request, Writes>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}
