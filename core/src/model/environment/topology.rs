//! Which nodes reach each other in a state, for properties.

use std::cell::RefCell;

use stateright::actor::Id;

thread_local! {
    /// The topology of the state whose condition this thread evaluates. It is no field of `World`, because a new field
    /// would break programs that construct that struct.
    static CURRENT: RefCell<Topology> = RefCell::default();
}

/// The links that the partition of a state cuts, for [`by_topology`](crate::model::PropertyBuilder::by_topology). The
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

    /// Calls `evaluate`, whose conditions see this topology.
    pub fn during<T>(self, evaluate: impl FnOnce() -> T) -> T {
        /// Restores the outer topology, even if a condition panics.
        struct Outer(Topology);
        impl Drop for Outer {
            fn drop(&mut self) {
                CURRENT.set(std::mem::take(&mut self.0));
            }
        }
        let _outer = Outer(CURRENT.replace(self));
        evaluate()
    }

    pub(crate) fn current() -> Self {
        CURRENT.with_borrow(Self::clone)
    }
}
