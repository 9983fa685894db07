//! States that differ only by the names of interchangeable members, treated as one.
//!
//! A permutation of the members gives every state an *image*: the members change places and are renamed in all node
//! states, messages and the history. If the protocol is symmetric, the images of a state behave alike, and one can
//! represent them all (Ip and Dill, *Better verification through symmetry*, 1996). The images form the state's orbit.
//! Its *representative* is computed exactly, so that as many states are kept as there are orbits: members are sorted by
//! a number that all images of a word share, and ties are broken by trying every order and taking the smallest state.

mod images;
mod rank;

use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering};

use quorate_system::store::memo::PairMemo;
use quorate_system::store::table::Table;

pub(crate) use self::images::Orbit;
use super::nodes::NodeGraphs;
use super::rules::{Group, Rules};
use super::words::Words;

/// The symmetry of a cluster. It borrows the words, because only some clusters have one.
#[derive(Clone, Copy)]
pub(crate) struct Orbits<'a> {
    rules: &'a Rules,
    graphs: &'a NodeGraphs,
    words: &'a Words,
    group: &'a Group,
    tables: &'a OrbitTables,
}

/// The caches of [`Orbits`].
#[derive(Default)]
pub(crate) struct OrbitTables {
    /// By node.
    nodes: Vec<NodeImages>,
    /// The images of each history, laid out like those of words.
    histories: Table<Box<[AtomicU32]>>,
    /// (split, permutation) -> split.
    splits: PairMemo,
    /// By history: a hash of its content.
    history_digests: Table<u32>,
    /// Whether images are compared by their numbers, as an old checkpoint requires, and not by content.
    by_number: AtomicBool,
    /// Number of rows of images.
    row_count: AtomicUsize,
}

/// Cached images of one node's words.
#[derive(Default)]
struct NodeImages {
    /// By word: its images, by permutation, as far as they were needed.
    words: Table<Box<[AtomicU32]>>,
    /// By state, by message and by word: see [`class`](Orbits::class).
    state_classes: Table<u32>,
    message_classes: Table<u32>,
    classes: Table<u64>,
    /// By state, by message and by word: a hash of its content.
    state_digests: Table<u32>,
    message_digests: Table<u32>,
    digests: Table<u32>,
}

impl OrbitTables {
    pub(crate) fn new(node_count: usize) -> Self {
        Self { nodes: (0..node_count).map(|_| NodeImages::default()).collect(), ..Self::default() }
    }
}

impl<'a> Orbits<'a> {
    /// `None` without the symmetry reduction.
    #[inline]
    pub(crate) fn of(words: &'a Words, tables: &'a OrbitTables) -> Option<Self> {
        Some(Self { group: words.rules().group()?, rules: words.rules(), graphs: words.graphs(), words, tables })
    }

    pub(crate) fn order_by_number(&self) {
        self.tables.by_number.store(true, Ordering::Relaxed);
    }

    pub(crate) fn orders_by_number(&self) -> bool {
        self.tables.by_number.load(Ordering::Relaxed)
    }

    pub(crate) fn bytes(&self) -> usize {
        let of_node = |images: &NodeImages| images.words.bytes() + images.classes.bytes() + images.digests.bytes();
        let rows = self.tables.row_count.load(Ordering::Relaxed) * self.group.order() * size_of::<u32>();
        self.tables.nodes.iter().map(of_node).sum::<usize>() + self.tables.histories.bytes() + rows
    }
}
