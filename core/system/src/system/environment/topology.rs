//! Which nodes reach each other in a state, for properties.

use stateright::actor::Id;

/// The links that the partition of a state cuts, for `by_topology`. The
/// default is the whole network. It says nothing about crashes and pauses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Topology {
    /// Senders and receivers.
    cut: Vec<(Id, Id)>,
}

impl Topology {
    /// The network in which no message passes from the first node of each pair to the second.
    pub fn without(cut: impl IntoIterator<Item = (Id, Id)>) -> Self {
        Self { cut: cut.into_iter().collect() }
    }

    /// Whether messages pass from one node to the other.
    pub fn reaches(&self, from: Id, to: Id) -> bool {
        !self.cut.contains(&(from, to))
    }

    /// Whether messages pass in both directions.
    pub fn connects(&self, one: Id, other: Id) -> bool {
        self.reaches(one, other) && self.reaches(other, one)
    }
}
