//! In which order can the calls of clients have taken effect?
//!
//! For example, the clients 3 and 5 increment a counter at the same time. Client 3 gets the answer 1, and client 5 gets
//! the answer 2. The order is `[(3, 0), (5, 0)]`, and it is whole. If both get 1, no order explains both answers. The
//! order then has only one of the calls, and is not whole.

/// Client calls in an order that is consistent with their results.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Linearization {
    /// The calls in order, as (roster index of the client, index of its call). If no order includes all calls, this is
    /// a longest partial one.
    pub order: Vec<(usize, usize)>,
    /// Whether `order` has every call that has returned, so that the history is linearizable.
    pub is_whole: bool,
}
