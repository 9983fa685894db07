//! The calls of `select_facts`, which only reductions make.
//!
//! Symmetry must preserve them too. They are not in the journal, because no checkpoint needs them.

use parking_lot::Mutex;
use quorate_system::store::{Interner, Numbered};

/// The arguments of one call of [`select_facts`](super::NodeGraphs::select_facts), by their numbers in the graphs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Query {
    pub(crate) facts: u32,
    pub(crate) readers: u32,
}

/// The distinct queries, in order.
#[derive(Default)]
pub(crate) struct Queries {
    all: Mutex<Numbered<Query>>,
    readers: Interner<Vec<String>>,
}

impl Queries {
    pub(super) fn add_selection(&self, facts: u32, readers: &[&str]) {
        let readers = self.readers.intern(readers.iter().map(|name| (*name).to_owned()).collect());
        self.all.lock().insert(Query { facts, readers });
    }

    /// All but the first `count`.
    pub(crate) fn since(&self, count: usize) -> Vec<Query> {
        self.all.lock()[count..].iter().copied().collect()
    }

    pub(crate) fn readers(&self, readers: u32) -> Vec<&str> {
        self.readers.get(readers).iter().map(String::as_str).collect()
    }
}
