//! What a store lacks if a role of the model serves it, and not a ready-made one.
//!
//! Such a store is plain data in a field, and gets no context. So it notes each request that a real server might have
//! answered in another way on its thread, and the caller of the handler collects those notes.

use std::cell::RefCell;
use std::collections::BTreeSet;

use quorate_system::system::caveats::{Caveat, Kind};

/// A misbehaviour of a server that its plain model does not have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Kindness {
    /// What is true only of the model.
    pub premise: &'static str,
    /// The type of the ready-made role, which has the misbehaviour.
    pub ready_made: &'static str,
    /// The checks in which it can show.
    pub matters: Matters,
}

/// The checks in which a [`Kindness`] leaves out runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Matters {
    /// All.
    Always,
    /// Those in timed mode.
    WithClock,
    /// Those in which a fault can close a connection.
    WithLostConnections,
}

thread_local! {
    static NOTED: RefCell<BTreeSet<Kindness>> = const { RefCell::new(BTreeSet::new()) };
}

impl Kindness {
    /// Notes that the running handler rests on this.
    pub fn note(self) {
        NOTED.with_borrow_mut(|noted| noted.insert(self));
    }

    /// Removes the notes of this thread.
    pub fn take_noted() -> BTreeSet<Self> {
        NOTED.take()
    }

    /// A premise that the model has not stated leaves the check undecided.
    pub(crate) fn caveat(self, role: &str, is_stated: bool) -> Caveat {
        let Self { premise, ready_made, .. } = self;
        if is_stated {
            return Caveat::new(Kind::Assumes, premise);
        }

        let text = format!("in the role `{role}`, {premise}. Replace it with `role {role}: stores::{ready_made};`");
        Caveat::new(Kind::KinderStore, text)
    }
}
