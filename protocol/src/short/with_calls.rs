//! The history of a protocol that declares both `history` and `calls`.
//!
//! A protocol has one history, so this one has two parts. With `history BTreeSet<u8>; calls Cell;`, `cx.record(7)` adds
//! to `facts`, and `cx.invoke(Op::Read)` to `calls`. A condition gets the first as `history`, and the second as `calls`.

use quorate_cluster::model::{CallFact, Datum, History, Operations, Permute, Rename, Renaming};
use serde::Serialize;

#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct WithCalls<H, O, A> {
    pub facts: H,
    pub calls: Operations<O, A>,
}

/// A fact for one part of [`WithCalls`].
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum FactOrCall<F, O, A> {
    Fact(F),
    Call(CallFact<O, A>),
}

impl<H: History, O: Datum, A: Datum> History for WithCalls<H, O, A> {
    type Fact = FactOrCall<H::Fact, O, A>;

    const CAN_PANIC: bool = H::CAN_PANIC;

    fn record(&mut self, fact: &Self::Fact) {
        match fact {
            FactOrCall::Fact(fact) => self.facts.record(fact),
            FactOrCall::Call(call) => self.calls.record(call),
        }
    }
}

/// The facts of a history that has calls.
#[doc(hidden)]
pub trait FromCall {
    type Operation;
    type Answer;

    fn from_call(call: CallFact<Self::Operation, Self::Answer>) -> Self;
}

impl<O, A> FromCall for CallFact<O, A> {
    type Operation = O;
    type Answer = A;

    fn from_call(call: Self) -> Self {
        call
    }
}

impl<F, O, A> FromCall for FactOrCall<F, O, A> {
    type Operation = O;
    type Answer = A;

    fn from_call(call: CallFact<O, A>) -> Self {
        Self::Call(call)
    }
}

macro_rules! renamed_parts {
    ($Trait:ident, $method:ident) => {
        impl<H: $Trait, O: $Trait, A: $Trait> $Trait for WithCalls<H, O, A> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                Self { facts: self.facts.$method(names), calls: self.calls.$method(names) }
            }
        }

        impl<F: $Trait, O: $Trait, A: $Trait> $Trait for FactOrCall<F, O, A> {
            fn $method(&self, names: &Renaming<'_>) -> Self {
                match self {
                    Self::Fact(fact) => Self::Fact(fact.$method(names)),
                    Self::Call(call) => Self::Call(call.$method(names)),
                }
            }
        }
    };
}

renamed_parts!(Rename, rename);
renamed_parts!(Permute, permute);
