//! Which messages, timers and options does a protocol declare to be special?
//!
//! These declarations affect which steps are fair, and which messages the network must keep. For example, if the
//! protocol says that timer 3 never has to fire, `has_mark(Input::Timer(3), Mark::Optional)` is `true`. A run in which
//! it stays set forever can then violate a liveness property.
//!
//! States, messages, timers and the keys of choices are the numbers of the protocol's values.

use quorate_system::system::Mark;

use super::handlers::Input;
use super::tagged_calls::TaggedCalls;
use super::views::NodeView;

/// What a protocol declares about single inputs of its nodes.
pub trait InputRules {
    /// Whether a timer, an option or a message has this mark.
    fn has_mark(&self, input: Input, mark: Mark) -> bool;

    /// A number for the key of a choice together with the [owner](Mark::Owner) of one of its options. Fairness applies
    /// to each such number separately. `None` if the option has no owner.
    fn owner(&self, _key: u32, _option: Input) -> Option<u32> {
        None
    }

    /// A number for the [action](Mark::Action) of a timer. `None` if the timer has a fairness of its own.
    fn action(&self, _timer: u32) -> Option<u32> {
        None
    }

    /// The image of a result of [`owner`](Self::owner): `images[n]` is the new id of member `n`.
    fn owner_under(&self, _images: &[u8], owner: u32) -> u32 {
        owner
    }

    /// The image of a result of [`action`](Self::action).
    fn action_under(&self, _images: &[u8], action: u32) -> u32 {
        action
    }

    /// Whether two messages have the same value for [`Mark::Slot`].
    fn have_same_slot(&self, _messages: [u32; 2]) -> bool {
        false
    }

    /// The calls of the protocol, if it declares any.
    fn tagged_calls(&self) -> Option<&dyn TaggedCalls> {
        None
    }

    /// Whether the sender of a message retransmits it while it is in the state `sender`.
    fn retransmits(&self, sender: u32, message: u32) -> bool;

    /// Whether the protocol declares a message [stale](crate::model::Protocol::is_stale) for a node.
    fn is_stale(&self, node: usize, view: NodeView, message: u32) -> bool;
}
