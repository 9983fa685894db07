//! What a node knows from the start.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use quorate::model::{Deviation, Deviations};

use super::place::{Place, Site};

pub(crate) struct Setup<Params, D: Deviation> {
    pub(crate) me: usize,
    pub(crate) role: &'static str,
    pub(crate) name: String,
    pub(crate) params: Params,
    pub(crate) failures: usize,
    pub(crate) deviations: Deviations<D>,
    /// The number of nodes that run the program. The stores have the next ids.
    pub(crate) node_count: usize,
    pub(crate) store_count: usize,
    pub(crate) connections: Connections,
}

/// By node and store: the first line at which the node connects to the store.
///
/// A request has no line of its own, because the task of a connection sends it. So a store's refusal gets this one.
#[derive(Clone, Default)]
pub(crate) struct Connections(Arc<Mutex<BTreeMap<(usize, usize), Site>>>);

impl Connections {
    pub(crate) fn add(&self, node: usize, store: usize, site: Site) {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.entry((node, store)).and_modify(|first| *first = site.min(*first)).or_insert(site);
    }

    pub(crate) fn place(&self, node: usize, store: usize) -> Option<Place> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(&(node, store)).map(|site| Place::from(*site))
    }
}
