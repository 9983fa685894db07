//! The history of a run, which properties read beside the states of the nodes.

use std::collections::BTreeSet;
use std::fmt;
use std::hash::Hash;

use serde::Serialize;
use stateright::actor::{Actor, Envelope, Id};

use super::Datum;

/// What an observer records about a run. Protocol code cannot read it. It is part of the state, so record only what a
/// property needs: everything else multiplies the number of states.
///
/// It grows by facts. [`Protocol::observe`](super::Protocol::observe) turns a step into facts without reading the
/// history, so a step without facts costs nothing.
///
/// If the properties read different fields of a struct, implement this trait with [`history!`](crate::history). A proof
/// then records only the facts that it needs.
pub trait History: Clone + Eq + Hash + fmt::Debug + Serialize + Send + Sync + 'static {
    /// What can be recorded.
    type Fact: Datum;

    /// Whether the history exists only for the conditions that read it. A panic in `record` then counts as a panic of each
    /// of these, as it does with [`history!`](crate::history). So a proof of other properties need not record it.
    const IS_ON_DEMAND: bool = false;

    /// The rules of which `record` consists. `history!` lists them, and a history on demand is a single rule.
    const RULES: &'static [HistoryRule<Self>] = if Self::IS_ON_DEMAND {
        &[HistoryRule { writes: &["*"], reads: &[], matches: |_| true, apply: Self::record }]
    } else {
        &[]
    };

    /// Whether `record` runs code of the model. Only quorate's own histories say that it does not.
    const CAN_PANIC: bool = true;

    /// Records `fact`. A panic in a run violates `handlers-behave`, so a proof calls it even if no property reads the
    /// history. [`IS_ON_DEMAND`](Self::IS_ON_DEMAND) changes that.
    ///
    /// A proof also calls it with facts in an order that no run has. It may panic there, but it must return.
    fn record(&mut self, fact: &Self::Fact);
}

/// Nothing is recorded.
impl History for () {
    type Fact = ();

    const CAN_PANIC: bool = false;

    fn record(&mut self, (): &()) {}
}

/// The facts so far, without their order and without repetitions.
impl<F: Datum + Ord> History for BTreeSet<F> {
    type Fact = F;

    const CAN_PANIC: bool = false;

    fn record(&mut self, fact: &F) {
        self.insert(fact.clone());
    }
}

/// The facts of one step, in the order in which they are pushed.
pub type Facts<F> = Vec<F>;

/// One step of one node, with its cause and its effects.
#[derive(Debug)]
pub struct Step<'a, A: Actor> {
    /// The node that takes the step.
    pub node: Id,
    /// Why the step is taken.
    pub cause: Cause<'a, A>,
    /// The node's state before; `None` if it was down or had not started.
    pub before: Option<&'a A::State>,
    /// The node's state after; `None` if it is down.
    pub after: Option<&'a A::State>,
    /// The contents of its storage before.
    pub stored_before: Option<&'a A::Storage>,
    /// The contents of its storage after.
    pub stored_after: Option<&'a A::Storage>,
    /// The messages that it sent, in order. This includes messages to unknown ids, which are then discarded.
    pub sent: &'a [Envelope<A::Msg>],
}

/// Why a node takes a step.
#[derive(Debug)]
pub enum Cause<'a, A: Actor> {
    /// The cluster starts.
    Start,
    /// A message arrives from `src`.
    Deliver {
        /// The sender.
        src: Id,
        /// The payload.
        msg: &'a A::Msg,
    },
    /// A timer fires.
    Timeout(&'a A::Timer),
    /// The node takes one of the options of a choice.
    Choose(&'a A::Random),
    /// The node crashes.
    Crash,
    /// The node restarts.
    Restart,
}

/// One rule of a history. Only [`history!`](crate::history) can vouch for its names.
pub struct HistoryRule<H: History> {
    /// The fields that it may read and change.
    pub writes: &'static [&'static str],
    /// The fields that it may only read.
    pub reads: &'static [&'static str],
    /// Whether it applies to a fact.
    pub matches: fn(&H::Fact) -> bool,
    /// Records a fact. It does nothing unless the fact matches.
    pub apply: fn(&mut H, &H::Fact),
}
