//! Which messages are calls, and which calls has a node abandoned?
//!
//! A *call* is a request and its answer. Both have the same *tag*. Say that a client asks three servers under the tag
//! `vote`, and continues after two answers. It has then *abandoned* the call to the third server. Its state lists that
//! call until the answer comes, so that no later call to this server takes the tag.
//!
//! A protocol with [`TaggedCalls`] promises three things, on an unordered network without copies or ordered connections:
//!
//! 1. The list affects only the tags of later calls, and their [marks](super::Mark).
//! 2. The answer to an abandoned call only shortens the list. One to a call from before a restart has no effect.
//! 3. No request is ignored. A node that answers one at once does nothing with its tag but to repeat it in that one answer.
//!
//! States and messages are the numbers of the protocol's values.

/// A tag or a count of restarts, as the protocol writes it. Outside of the protocol it is only compared.
type CallValue = crate::dynamic::Term;

/// Reads and edits the calls in states and messages. No method runs the model's code, and each treats all nodes alike.
pub trait TaggedCalls {
    /// The call that a message belongs to. `None` for a one-way message.
    fn call_of(&self, message: u32) -> Option<CallMessage<'_>>;

    /// The calls to `peer` whose answers a node in this state ignores.
    fn abandoned(&self, state: u32, peer: usize) -> AbandonedCalls;

    /// The state that lists no abandoned call to any of the `peers`.
    fn without_abandoned(&self, state: u32, peers: &[usize]) -> u32;

    /// The request or the answer as an *orphan*: with a tag that no node ever awaits.
    fn orphaned(&self, message: u32) -> u32;

    /// Whether the count of a node's restarts affects nothing but which answers it takes.
    fn restarts_name_only_calls(&self) -> bool;

    /// The state of a node that has never restarted, and is otherwise the same.
    fn state_without_restarts(&self, state: u32) -> u32;

    /// The request or the answer, if its caller had never restarted.
    fn call_without_restarts(&self, message: u32) -> u32;
}

/// A request or an answer.
#[derive(Clone, Copy, PartialEq)]
pub struct CallMessage<'a> {
    pub(crate) is_answer: bool,
    /// `None` for an orphan and its answer.
    pub(crate) tag: Option<&'a CallValue>,
    /// How often the caller had restarted when it made the call, if it had.
    pub(crate) restarts: Option<&'a CallValue>,
}

/// The calls of one node to one peer whose answers it ignores, besides the orphans.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AbandonedCalls {
    /// None is known.
    Nothing,
    /// Those with one of these tags, and those from before the node's last restart.
    Listed { tags: Vec<CallValue>, restarts: Option<CallValue> },
    /// The node is down.
    All,
}

impl AbandonedCalls {
    /// Whether the caller ignores the answer of this call, now and in all later states.
    pub(crate) fn contains(&self, call: CallMessage<'_>) -> bool {
        let Some(tag) = call.tag else { return true };

        match self {
            Self::Nothing => false,
            Self::Listed { tags, restarts } => tags.contains(tag) || call.restarts != restarts.as_ref(),
            Self::All => true,
        }
    }

    /// Whether the state of the node lists any call.
    pub(crate) fn has_tags(&self) -> bool {
        matches!(self, Self::Listed { tags, .. } if !tags.is_empty())
    }
}
