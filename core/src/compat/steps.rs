//! Released ways to read a failed save and cut links out of an action, and to pass a topology to a condition.

use std::fmt;

use crate::system::Cut;

/// The key of the choice that ends a save. Its first option is success, and the others are faults.
#[doc(hidden)]
pub const SAVE_KEY: &str = crate::model::encoding::SAVE_KEY;

/// A sync closes the choice whose key is this prefix and the name of the part.
#[doc(hidden)]
pub const SYNC_PREFIX: &str = crate::model::encoding::SYNC_PREFIX;

/// The links that a one-way or partial partition cuts.
///
/// Such a partition has no sides. In the `sides` of an [`Action`](crate::system::Action) or a
/// [`Snapshot`](crate::system::Snapshot) it has an entry `[sender, "->", receiver]` for each direction that is cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CutLinks<'a>(Vec<(&'a str, &'a str)>);

impl<'a> CutLinks<'a> {
    /// `None` if the network is whole or split into sides.
    pub fn of(sides: &'a [Vec<String>]) -> Option<Self> {
        let links = || sides.iter().map(|entry| (entry[0].as_str(), entry[2].as_str())).collect();
        matches!(Cut::of(sides), Cut::Links(_)).then(|| Self(links()))
    }

    /// The sender and the receiver of each direction that is cut.
    pub fn links(&self) -> &[(&'a str, &'a str)] {
        &self.0
    }
}

impl fmt::Display for CutLinks<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Cut::Links(self.0.iter().map(|&(from, to)| (from.to_owned(), to.to_owned())).collect()).fmt(f)
    }
}

/// Items of `impl Action`.
macro_rules! former_action_items {
    () => {
        /// The key of a choice that ends a save with an error.
        #[doc(hidden)]
        pub const FAILED_SAVE_KEY: &str = FAILED_SAVE_KEY;

        /// Whether this is a [`Choose`](Self::Choose) that ends a save as failed or in doubt. Unlike other choices it
        /// is a fault, of the kind [`ActionKind::LoseSave`].
        pub fn is_failed_save(&self) -> bool {
            matches!(self, Self::Choose { key, .. } if key == FAILED_SAVE_KEY)
        }
    };
}

/// Items of `impl Topology`.
macro_rules! former_topology_items {
    () => {
        /// Calls `evaluate`, whose conditions see this topology.
        pub fn during<T>(self, evaluate: impl FnOnce() -> T) -> T {
            $crate::model::encoding::with_topology(self, evaluate)
        }
    };
}

pub(crate) use {former_action_items, former_topology_items};
