//! How does a model itself describe its values and steps?
//!
//! A trace has plain values, such as the message `Request(Get { key: 0 })`. A model can give that a *caption* with the
//! label `GET lock`, which reports show in its place. It can also add a *note* to a step, such as "becomes leader", and
//! name the *handler*: the code that the step has run.
//!
//! All this is computed when a run is shown. No search reads it, so it cannot change a verdict or a count.

use super::{Action, Caption, Handler, Value, Word};

/// The kind of value that a caption is for. Equal values of different kinds have separate captions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Labelled {
    Message,
    Timer,
    /// An option of a choice.
    Choice,
}

/// A model's own descriptions of the values and steps that its system has produced so far.
pub trait Labeller {
    /// The captions of messages, timers and options, each as `(kind, node, value, caption)`. A caption with the name of
    /// a node applies only where that node handles the value.
    fn captions(&self) -> Vec<(Labelled, Option<String>, Value, Caption)>;

    /// The note on the step `action` from the state `before` to `after`. `None` if the model has none, or the step
    /// belongs to no node.
    ///
    /// It takes states, because a snapshot may hide some of a node's fields.
    fn note(&self, action: &Action, before: &[Word], after: &[Word]) -> Option<String>;

    /// The note on a node in the initial `state`, if the model has one.
    fn start_note(&self, node: &str, state: &[Word]) -> Option<String>;

    /// The code that the step `action` runs from the state `before` to `after`. `None` if it is unknown, or the step
    /// belongs to no node.
    fn handler(&self, action: &Action, before: &[Word], after: &[Word]) -> Option<Handler>;

    /// The code that starts each node of the initial state `state`, indexed by node.
    fn start_handlers(&self, state: &[Word]) -> Vec<Option<Handler>>;

    /// A function that runs the handler of the step `action` once more, so that its caller sees what the handler prints.
    /// `None` if the step runs none.
    fn repetition(&self, action: &Action, before: &[Word], after: &[Word]) -> Option<Box<dyn Fn() + '_>>;

    /// Runs the code that starts this node once more, likewise.
    fn repeat_start(&self, node: &str);

    /// A number for what `property` reads of a node: two states of the node with equal numbers are the same to the
    /// property. `None` if the property does not read the nodes one by one.
    fn reading(&self, property: &str, node: &str, state: &[Word]) -> Option<u32>;

    /// The fields that `property` is known to read. It may read others too.
    fn fields_read(&self, property: &str) -> &'static [&'static str];

    /// Whether `property` may read what the step `action` records in the history. `None` if the model has no such
    /// property.
    fn is_record_read(&self, property: &str, action: &Action, before: &[Word], after: &[Word]) -> Option<bool>;

    /// Whether the node `server` keeps a store with lasting sessions, in which `client` has only ever had its default one.
    fn has_only_default_session(&self, server: &str, client: &str, state: &[Word]) -> bool;

    /// The names of the nodes that send the forged option of `action` in `state`. Empty if the model does not say.
    fn forgers(&self, action: &Action, state: &[Word]) -> Vec<String>;

    /// Whether the receiver of a delivery is up in `state`, and its handler does nothing.
    fn is_ignored(&self, delivery: &Action, state: &[Word]) -> bool;

    /// Whether the node of a delivery or a timeout is up in `state`, and its handler leaves its fields as they are.
    fn keeps_state(&self, event: &Action, state: &[Word]) -> bool;

    /// The timers that the handler of an event sets in `state`.
    fn timers_set(&self, event: &Action, state: &[Word]) -> Vec<Value>;
}
