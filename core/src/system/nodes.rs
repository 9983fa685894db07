//! A system as nodes and the messages between them, for searches that keep the messages themselves.

use super::Word;

/// A node, and a message by its number among those to the node.
pub type Receipt = (u32, u32);

/// What a delivery does to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Delivery {
    /// It removes the message, if the message has an effect.
    Once,
    /// It takes the oldest message of a channel, and removes it.
    InOrder,
    /// The message stays in flight.
    Repeated,
}

/// One step of one node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct NodeStep {
    /// The node after it.
    pub word: Word,
    /// What it sends. The order does not depend on when a message was first seen.
    pub sends: Box<[Receipt]>,
    /// What it adds to the history.
    pub facts: Option<u32>,
    /// What it adds to the budgets, by their positions in the state. It is disabled if one would be negative.
    pub costs: Box<[(u32, i32)]>,
    /// Whether it is a fault.
    pub is_fault: bool,
    /// Whether a property or an assumption reads something else of the node after it.
    pub is_visible: bool,
}

/// An untimed system without its network.
///
/// Its states are those of the [`TransitionSystem`](super::TransitionSystem) that have no message in flight: a word for
/// each node, then the history, then the budgets. Steps of the network are left out, and so are pauses: a node that is
/// paused or cut off is one that takes no step.
pub trait NodeSystem: Sync {
    /// The number of nodes, which is also the position of the history.
    fn node_count(&self) -> usize;

    /// The initial state, and the messages that were sent at the start.
    fn start(&self) -> (Box<[Word]>, Vec<Receipt>);

    /// The steps that begin with the delivery of a message, or those that need none. Budgets are not checked.
    fn steps(&self, node: usize, word: Word, message: Option<u32>) -> Vec<NodeStep>;

    /// The sender of a message.
    fn sender(&self, receipt: Receipt) -> usize;

    /// What the real network does.
    fn delivery(&self) -> Delivery;

    /// The history after some facts.
    fn record(&self, history: Word, facts: u32) -> Word;

    /// Whether a fact was left out only because the protocol says that no condition reads it.
    fn has_skipped_facts(&self) -> bool;

    /// The number of distinct node states and histories so far. It does not depend on threads.
    fn value_count(&self) -> u64;

    /// Whether a property can be evaluated without the messages in flight, in a state or a step.
    fn decides(&self, property_ix: usize) -> bool;

    /// Whether anything is assumed.
    fn has_assumptions(&self) -> bool;

    /// Whether a state breaks an assumption.
    fn is_assumed_away(&self, state: &[Word]) -> bool;

    /// The index of the real successor of `state` in which `node` takes this step. If several do, it delivers
    /// `message`, and keeps a copy in flight if `is_needed_again`.
    fn real_step(
        &self,
        state: &[Word],
        node: usize,
        step: &NodeStep,
        message: Option<u32>,
        is_needed_again: bool,
    ) -> Option<usize>;

    /// The index of the real successor that delivers the message ahead of this one on its channel.
    fn unblocking_step(&self, state: &[Word], receipt: Receipt) -> Option<usize>;

    /// Permutations of interchangeable nodes, by number, that generate all others. Empty without symmetry.
    fn generators(&self) -> Vec<usize>;

    /// Replaces a state with its representative, and lists the permutations that map it there.
    fn orient(&self, state: &mut [Word], permutations: &mut Vec<usize>);

    /// The image of a node and its word.
    fn image(&self, node: usize, word: Word, permutation: usize) -> (usize, Word);

    /// The image of a message.
    fn image_of_message(&self, receipt: Receipt, permutation: usize) -> Receipt;
}
