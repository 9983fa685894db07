//! What a declaration gets without asking: ids, initial values, and types for the inputs that it lacks.

use std::sync::LazyLock;

use quorate_cluster::model::{Rename, Renaming};
use serde::Serialize;
use stateright::actor::Id;

/// The most nodes that a cluster has.
const NODES_MAX: usize = 64;

/// The ids of a role are a slice of this. So they are `Copy`, and a handler can pass them to its context.
static IDS: LazyLock<Vec<Id>> = LazyLock::new(|| Id::vec_from(0..NODES_MAX));

/// Gives each role the next ids.
#[doc(hidden)]
#[derive(Default)]
pub struct NextIds(usize);

impl NextIds {
    pub fn take(&mut self, count: usize) -> Result<&'static [Id], String> {
        let ids = IDS[self.0..].get(..count).ok_or_else(|| format!("the roles have more than {NODES_MAX} nodes"))?;
        self.0 += count;
        Ok(ids)
    }
}

/// `Default`, with a message that says what to do.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "a field of the type `{Self}` has no initial value",
    label = "write `= value` after the type, or give the type a `Default`"
)]
pub trait Initial {
    fn initial() -> Self;
}

#[diagnostic::do_not_recommend]
impl<T: Default> Initial for T {
    fn initial() -> Self {
        Self::default()
    }
}

/// The timers of a protocol that declares no type `Timer`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum NoTimer {}

/// The options of a protocol that declares no type `Choice`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum NoChoice {}

impl Rename for NoTimer {
    fn rename(&self, _: &Renaming<'_>) -> Self {
        *self
    }
}

impl Rename for NoChoice {
    fn rename(&self, _: &Renaming<'_>) -> Self {
        *self
    }
}
