//! The state of a real node.

use std::collections::BTreeSet;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;

use serde::{Serialize, Serializer};
use stateright::actor::Id;

use super::Machine;
use super::inputs::{Given, Inputs};
use crate::model::{Rename, Renaming};

/// The state of a real node: its [observation](Machine::see), to which it dereferences.
///
/// It also holds the inputs that rebuild the node. `Eq` and `Hash` ignore them.
#[derive(Clone)]
pub struct Observed<M: Machine> {
    /// Part of the state, because the inputs of one node cannot rebuild another node.
    pub(super) me: Id,
    pub(super) seen: M::Seen,
    /// The timers that are set.
    pub(super) timers: BTreeSet<M::Timer>,
    /// A step that waits for a random number.
    pub(super) open: Option<Given<M>>,
    pub(super) inputs: Inputs<M>,
}

impl<M: Machine> Observed<M> {
    /// Whether a step has begun, and waits for a random number.
    pub fn is_choosing(&self) -> bool {
        self.open.is_some()
    }
}

impl<M: Machine> Deref for Observed<M> {
    type Target = M::Seen;

    fn deref(&self) -> &M::Seen {
        &self.seen
    }
}

// `derive` would require the same traits of `M`.

impl<M: Machine> PartialEq for Observed<M> {
    fn eq(&self, other: &Self) -> bool {
        self.me == other.me && self.seen == other.seen && self.timers == other.timers && self.open == other.open
    }
}

impl<M: Machine> Eq for Observed<M> {}

impl<M: Machine> Hash for Observed<M> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.me.hash(hasher);
        self.seen.hash(hasher);
        self.timers.hash(hasher);
        self.open.hash(hasher);
    }
}

impl<M: Machine> fmt::Debug for Observed<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} at {:?}", self.seen, self.me)?;
        match &self.open {
            Some(open) => write!(f, ", waiting for a random number for {open:?}"),
            None => Ok(()),
        }
    }
}

impl<M: Machine> Serialize for Observed<M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.seen.serialize(serializer)
    }
}

impl<M> Rename for Observed<M>
where
    M: Machine<Msg: Rename, Timer: Rename, Disk: Rename, Seen: Rename>,
{
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self {
            me: names.id(self.me),
            seen: self.seen.rename(names),
            timers: self.timers.rename(names),
            open: self.open.rename(names),
            inputs: self.inputs.rename(names),
        }
    }
}
