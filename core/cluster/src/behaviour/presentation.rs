//! How does a report show the values and steps of a protocol?
//!
//! States, messages and timers are the numbers of the protocol's values. If the protocol labels message 4 "vote for n1",
//! `caption(Input::Message(4))` has that label, and a trace can show it in the place of the message's fields.

use quorate_system::system::{Caption, Caveat, Grounds, Handler, Lane, Rejections, ShownNode, Value, ValuesOf};

use super::data::Kind;
use super::handlers::{Input, Reason};
use super::views::{NodeView, StepView, WorldView};

/// The protocol's own descriptions of its inputs and steps.
pub trait Presentation {
    /// What the protocol says about a message, a timer or an option.
    fn caption(&self, input: Input) -> Caption;

    /// The protocol's note on a step.
    fn note(&self, step: &StepView<'_>) -> Option<String>;

    /// What the protocol writes on the lane of a node in this state.
    fn lane_label(&self, node: usize, state: u32) -> Option<String> {
        self.declaring()?.shown(node, Kind::State, state)?.label
    }

    /// The nodes that send a forged input to a node in this state.
    fn forgers(&self, _node: usize, _state: u32, _input: Input) -> Vec<usize> {
        Vec::new()
    }

    /// The code that runs for a reason other than a crash. `state` is any state of the node, if it has one.
    fn handler(&self, node: usize, reason: Reason, before: NodeView, state: Option<u32>) -> Option<Handler>;

    /// Whether a store in this state has only ever had the default session of the node `client`.
    fn has_only_default_session(&self, _state: u32, _client: usize) -> bool {
        false
    }

    /// The fields that a property is known to read.
    fn fields_read(&self, _property: &str) -> &'static [&'static str] {
        &[]
    }

    /// The protocol's further declarations for reports, if it has any.
    fn declaring(&self) -> Option<&dyn Declaring> {
        None
    }
}

/// The part of a behaviour behind [`Declarations`](quorate_system::system::Declarations). A model that fails in one of these
/// methods has declared nothing.
pub trait Declaring {
    /// The participants of a run, from left to right.
    fn lanes(&self) -> Vec<Lane>;

    /// The model's own faults and bounds in words, if it has no use for the environment's.
    fn setting(&self) -> Option<String>;

    /// Whether states and messages have parts that belong to a library. Readers then get labels and shown nodes only.
    fn has_internals(&self) -> bool;

    /// Whether saved runs may have other options in their choices than the model has now.
    fn has_former_options(&self) -> bool;

    /// An option as an earlier version of the model saved it.
    fn former_option(&self, option: Input) -> Option<Value>;

    /// The internal counters in a state of a node, each with its name for readers.
    fn counters(&self, node: usize, state: u32) -> Vec<(&str, i64)>;

    /// The fields of a node, in the order of their declaration.
    fn fields(&self, node: usize) -> &[String];

    /// What readers call an internal field, message or timer of a node.
    fn name_for_readers(&self, node: usize, name: &str) -> Option<&str>;

    /// If a pair that begins with `tag` is an opaque value from a store: the words before its second member.
    fn token_words(&self, tag: &str) -> Option<&str>;

    /// The caption for each node that can handle the input.
    fn captions(&self, input: Input) -> Vec<(usize, Caption)>;

    /// A state or a storage of a node, as readers see it.
    fn shown(&self, node: usize, kind: Kind, number: u32) -> Option<ShownNode>;

    /// The grounds of a condition's finding in `now`, or in the step to it from `before`.
    fn grounds(&self, condition: usize, before: Option<&WorldView>, now: &WorldView) -> Option<Grounds>;

    /// What an invariant does in made-up states. `states` has the numbers of the states of each node, indexed by node.
    fn rejections(&self, condition: usize, states: &[Vec<u32>], source: ValuesOf) -> Option<Rejections>;

    /// Where each task in a state of a node has failed, as `file:line`, if its exception is yet to be received.
    fn kept_failures(&self, state: u32) -> Vec<String>;

    /// The caveats that a handler raises.
    fn raised(&self, node: usize, reason: Reason, before: NodeView) -> Vec<Caveat>;

    /// The caveats that the model knows after a search.
    fn caveats(&self, is_complete: bool) -> Vec<Caveat>;
}
