//! What does a model declare about its steps, nodes, findings and verdicts? No report has to guess these from words.
//!
//! A model may name a timer `crash` and mean a timeout by it. It declares [`Meaning::Timeout`] for that timer, so a trace
//! shows "timeout" before the step, and not "FAULT". Renaming the timer changes nothing else in any report.

mod blocked;
mod caption;
mod finding;
mod handler;
mod mark;
mod node;
mod rejections;
mod shortcuts;

pub use blocked::BlockedStep;
pub use caption::{Caption, Meaning};
pub use finding::Grounds;
pub use handler::{Compiled, Excerpt, Handler};
pub use mark::Mark;
pub use node::{Lane, LaneKind, ShownNode, ShownTable, ShownTask};
pub use rejections::{Rejections, ValuesOf};
pub use shortcuts::{Shortcuts, Withheld};

use super::caveats::{Caveat, Reach};

/// The declarations of a model. A `state` is a state of the model's system, and a `node` is the index of a node.
/// A search never calls these methods, so they may be slow.
pub trait Declarations {
    /// The participants of a run, from left to right. Each node is one, and a node may stand for further ones.
    fn lanes(&self) -> Vec<Lane>;

    /// The model's own faults and bounds in words. `None` if the environment of the check describes them.
    fn setting(&self) -> Option<String>;

    /// Whether states and messages have parts that belong to a library. Readers then get labels and shown nodes only.
    fn has_internals(&self) -> bool;

    /// Whether saved runs may have other options in their choices than the model has now.
    fn has_former_options(&self) -> bool;

    /// The name of the role of a node.
    fn role(&self, node: usize) -> &str;

    /// The fields of a node, in the order of their declaration.
    fn fields(&self, node: usize) -> &[String];

    /// What readers call an internal field, message or timer of a node.
    fn name_for_readers(&self, node: usize, name: &str) -> Option<&str>;

    /// If a pair that begins with `tag` is an opaque value from a store: the words before its second member.
    fn token_words(&self, tag: &str) -> Option<&str>;

    /// A node that is up, as readers see it.
    fn node(&self, state: &[u32], node: usize) -> Option<ShownNode>;

    /// What the model writes on the lane of a node that is up.
    fn lane_label(&self, state: &[u32], node: usize) -> Option<String>;

    /// What a node has saved, as readers see it.
    fn disk(&self, state: &[u32], node: usize) -> Option<ShownNode>;

    /// The message with which a handler of a node has panicked, if one has.
    fn panic(&self, state: &[u32], node: usize) -> Option<&str>;

    /// The label of the message, timer or option of the transition with this index.
    fn label(&self, state: &[u32], index: usize) -> Option<String>;

    /// The steps other than faults that assumptions block, in the first of these states that has any. With `looks_ahead`
    /// the states that follow them count too.
    fn blocked(&self, states: &[Box<[u32]>], looks_ahead: bool) -> Vec<BlockedStep>;

    /// The grounds of a property's finding in `state`, or in the step to it from `before`.
    fn grounds(&self, before: Option<&[u32]>, state: &[u32], property_ix: usize) -> Option<Grounds>;

    /// After a search: what an invariant does in made-up states. `None` if the model cannot find that out.
    fn rejections(&self, _property_ix: usize, _source: ValuesOf) -> Option<Rejections> {
        None
    }

    /// The failed tasks in a state whose exceptions are yet to be received, each as `worker at worker.py:23`.
    fn kept_failures(&self, state: &[u32]) -> Vec<String>;

    /// After a search: the caveats of the model as a whole, which need no [run](Self::reach) to confirm them.
    /// `is_complete` is whether the search has seen every state, or has proved the properties.
    fn caveats(&self, is_complete: bool) -> Vec<Caveat>;

    /// For each [raised](Caveat::raised) caveat, whether a step of a real run raises it. That takes a search of its own,
    /// because a search also calls handlers for events that turn out to be impossible. `may_continue` gets the number of
    /// states so far. With a `start`, only runs that begin with these states count, and each result begins in the last.
    fn reach(&self, caveats: &[Caveat], start: &[Box<[u32]>], may_continue: &dyn Fn(usize) -> bool) -> Vec<Reach>;

    /// The caveats that handlers raise in the run through these states, from the start on.
    fn raised_in(&self, states: &[Box<[u32]>]) -> Vec<Caveat>;
}
