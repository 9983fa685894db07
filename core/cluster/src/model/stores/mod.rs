//! What the cluster must know of the roles that are ready-made stores.
//!
//! `role redis: stores::Redis` gives each other node a pool of connections to that server. The store knows its sessions, so
//! it says itself what a request becomes when its connection closes. A model in Python states the same in its description.

mod kindness;

use quorate_system::system::{Caveat, Mark};
use stateright::actor::{Actor, Envelope, Id};

pub use self::kindness::{Kindness, Matters};
use super::Cause;

/// The connection between a store and one client.
#[derive(Clone, Debug)]
pub struct StoreConnection<Msg> {
    /// What both ends get when it has closed.
    pub notice: Msg,
    /// Whether its messages keep their order. Otherwise it is a pool, whose messages keep none on any network.
    pub is_ordered: bool,
    /// How many requests stay in flight when it closes.
    pub stranded_max: usize,
}

/// The stores of one instance of a protocol. The crate `quorate-stores` implements it.
pub trait StoreRoles<A: Actor> {
    /// `None` unless `server` is a store and `client` is none, and their connection matters in this check.
    fn connection(&self, server: Id, client: Id) -> Option<StoreConnection<A::Msg>>;

    /// What a message to a store becomes when its connection closes, or when the notice overtakes it. `None` for a message
    /// to any other node.
    fn stranded(&self, message: &Envelope<A::Msg>) -> Option<Vec<A::Msg>>;

    /// Whether a message, a timer or an option is one of a store or its client, and has this mark.
    fn has_mark(&self, input: &Cause<'_, A>, mark: Mark) -> bool;

    /// The bound on late requests, unless each store states its own.
    fn default_late(&self) -> Option<u32>;

    /// The bounds that the steps so far have reached, and what else they have left out.
    fn caveats(&self) -> Vec<Caveat>;

    /// Whether a step so far could have noticed a race that a store has only after the [first](super::Breadth) search.
    fn withholds_races(&self) -> bool;
}
