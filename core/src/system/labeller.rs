//! A model's own words for its values and steps.

use super::{Action, Caption, Handler, NodeSnapshot, Value, Word};

/// What a label names.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Labelled {
    Message,
    Timer,
    Choice,
}

/// A model's own words for the values and steps that its system has produced so far.
#[doc(hidden)]
pub trait Labeller {
    /// The captions of messages, timers and options. One with the name of a node holds where that node handles the
    /// value.
    fn captions(&self) -> Vec<(Labelled, Option<String>, Value, Caption)>;

    /// The note on a step of a node, between two states. Snapshots would not do: they may hide a part of a node.
    fn note(&self, action: &Action, before: &[Word], after: &[Word]) -> Option<String>;

    /// The note on the initial state of a node.
    fn start_note(&self, node: &NodeSnapshot) -> Option<String>;

    /// The code of a step of a node, between two states.
    fn handler(&self, action: &Action, before: &[Word], after: &[Word]) -> Option<Handler>;

    /// The code that starts each node of an initial state.
    fn start_handlers(&self, state: &[Word]) -> Vec<Option<Handler>>;

    /// A number for what a property reads of a node; `None` if the property does not read the nodes one by one.
    fn reading(&self, property: &str, node: &NodeSnapshot) -> Option<u32>;
}
