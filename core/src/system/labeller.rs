//! A model's own words for its values and steps.

use super::{Action, Handler, NodeSnapshot, Value, Word};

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
    /// The messages, timers and options that have a label.
    fn labels(&self) -> Vec<(Labelled, Value, String)>;

    /// The labels that hold only where the node of this name handles the value.
    fn labels_by_node(&self) -> Vec<(Labelled, String, Value, String)> {
        Vec::new()
    }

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
