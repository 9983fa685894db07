//! Configurations: the members, and the majorities that make a quorum.

use std::fmt;

use quorate::model::Renaming;
use quorate::{Id, Rename};
use serde::{Serialize, Serializer};

/// A set of servers.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Members(u8);

impl Members {
    /// The first `count` servers.
    pub fn first(count: usize) -> Self {
        Self((0..count).fold(0, |bits, ix| bits | 1 << ix))
    }

    /// Every non-empty subset of the first `servers` servers.
    pub fn all(servers: usize) -> impl Iterator<Item = Self> {
        (1..=Self::first(servers).0).map(Self)
    }

    /// Whether `server` is one of them.
    pub fn contains(self, server: Id) -> bool {
        self.0 >> usize::from(server) & 1 == 1
    }

    /// These servers and `server`.
    #[must_use]
    pub fn with(self, server: Id) -> Self {
        Self(self.0 | 1 << usize::from(server))
    }

    /// Whether all of them are in `other`.
    pub fn is_subset(self, other: Self) -> bool {
        self.0 & !other.0 == 0
    }

    /// The number of servers that are in exactly one of the two sets.
    pub fn distance(self, other: Self) -> u32 {
        (self.0 ^ other.0).count_ones()
    }

    /// The servers, in order.
    pub fn iter(self) -> impl Iterator<Item = Id> {
        (0..8).map(Id::from).filter(move |server| self.contains(*server))
    }
}

impl fmt::Debug for Members {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

impl Serialize for Members {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.iter())
    }
}

impl Rename for Members {
    fn rename(&self, names: &Renaming<'_>) -> Self {
        Self(self.iter().fold(0, |bits, server| bits | 1 << usize::from(names.id(server))))
    }
}

/// A configuration. It is an entry of the log, and counts as soon as it is there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Rename)]
pub enum Config {
    /// A majority of these decides.
    Simple(Members),
    /// A transition (section 6, C-old,new): a quorum needs a majority of each set.
    Joint {
        /// The old members.
        old: Members,
        /// The new members.
        new: Members,
    },
}

impl Config {
    /// Whether `server` is a member.
    pub fn contains(self, server: Id) -> bool {
        match self {
            Self::Simple(members) => members.contains(server),
            Self::Joint { old, new } => old.contains(server) || new.contains(server),
        }
    }

    /// Whether `servers` include a majority of each set. Properties use this, because no deviation changes it.
    pub fn has_majority(self, servers: Members) -> bool {
        self.electorates().iter().all(|members| (members.0 & servers.0).count_ones() > members.0.count_ones() / 2)
    }

    /// The sets in which a quorum needs a majority, the older first.
    pub fn electorates(self) -> Vec<Members> {
        match self {
            Self::Simple(members) => vec![members],
            Self::Joint { old, new } => vec![old, new],
        }
    }
}

impl fmt::Display for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Simple(members) => write!(f, "{members:?}"),
            Self::Joint { old, new } => write!(f, "{old:?} and {new:?}"),
        }
    }
}
