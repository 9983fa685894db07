//! What does a fault do to the values of a protocol?
//!
//! The cluster decides when a fault happens. It has only the numbers of states, messages and storages, so the protocol
//! computes the result. Suppose that storage 0 is `{term: 1, vote: a}`, and a node crashes while it saves storage 1,
//! `{term: 2, vote: b}`. If each field is written separately, `tear(Some(0), 1)` returns the numbers of
//! `{term: 1, vote: b}` and `{term: 2, vote: a}`.

/// The values that crashes, corruption and closed connections produce.
///
/// A *storage part* is a piece of a node's storage that is synced separately. It is named by its index in the
/// [outline](super::Outline::storage_parts). A storage of `None` means that nothing was saved.
pub trait FaultEffects {
    /// The state that conditions still see after a crash in `state`. No handler gets it.
    fn seen_after_crash(&self, _state: u32) -> Option<u32> {
        None
    }

    /// The corrupted variants of a message, excluding the original.
    fn corrupt(&self, message: u32) -> Vec<u32>;

    /// The message that notifies `node` that its connection to `peer` has closed, if the outline has that connection.
    fn closed(&self, _node: usize, _peer: usize) -> Option<u32> {
        None
    }

    /// The [notice](crate::model::Protocol::crash_notice) that `node` sends to `peer` as it crashes for good.
    fn crash_notice(&self, _node: usize, _peer: usize) -> Option<u32> {
        None
    }

    /// The storages that a crash may leave while a node replaces `before` with `saved`.
    fn tear(&self, before: Option<u32>, saved: u32) -> Vec<u32>;

    /// The storage `to`, with one storage part taken from `from`.
    fn copy_part(&self, part: usize, from: Option<u32>, to: u32) -> u32;

    /// Whether the storage of `node` has this storage part.
    fn has_part(&self, _node: usize, _part: usize) -> bool {
        true
    }
}
