//! The families that the features enable, and their protocols as one list.

use std::ops::Deref;
use std::sync::LazyLock;

use include_dir::Dir;
use quorate::cluster::Entry;

/// What the crate of a family exports beside its module.
pub struct Family {
    /// The name of its module, folder and feature.
    pub name: &'static str,
    /// The name of its crate, with which the paths of its types begin.
    pub crate_name: &'static str,
    /// In the order of the lines in its `lib.rs`.
    pub protocols: &'static [&'static dyn Entry],
    /// The files in its folder.
    pub sources: &'static Dir<'static>,
}

macro_rules! families {
    ($($name:literal in $krate:ident,)*) => {
        &[$(
            #[cfg(feature = $name)]
            Family {
                name: $name,
                crate_name: stringify!($krate),
                protocols: $krate::PROTOCOLS,
                sources: &$krate::SOURCES,
            },
        )*]
    };
}

/// The families of the enabled features.
pub static FAMILIES: &[Family] = families! {
    "byzantine" in quorate_byzantine,
    "chain" in quorate_chain,
    "commit" in quorate_commit,
    "consensus" in quorate_consensus,
    "gallery" in quorate_gallery,
    "gossip" in quorate_gossip,
    "locks" in quorate_locks,
    "replication" in quorate_replication,
    "services" in quorate_services,
};

/// Every protocol of the enabled features, in the order of their names. Use it as a slice of entries.
pub static CATALOGUE: &Catalogue = &JOINED;

static JOINED: Catalogue = Catalogue(LazyLock::new(|| {
    let mut entries = Vec::from_iter(FAMILIES.iter().flat_map(|family| family.protocols).copied());
    entries.sort_by_key(|entry| entry.card().name);
    entries
}));

/// The type of [`CATALOGUE`]. It is joined at run time, because a constant cannot ask an entry for its name.
pub struct Catalogue(LazyLock<Vec<&'static dyn Entry>>);

impl Deref for Catalogue {
    type Target = [&'static dyn Entry];

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<'a> IntoIterator for &'a Catalogue {
    type Item = &'a &'static dyn Entry;
    type IntoIter = std::slice::Iter<'a, &'static dyn Entry>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}
