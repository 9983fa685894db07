//! The sizes of the tables after each level of a search.

use parking_lot::{Mutex, MutexGuard};

use crate::behaviour::Kind;
use crate::cluster::words::Words;

/// Converting a value to plain data takes microseconds, so a census ends at the level with this many.
const VALUES_MAX: usize = 100_000;
/// So many inboxes or calls cost as much as one value.
const CHEAP_PER_VALUE: usize = 32;
const LEVELS_MAX: usize = 4096;

/// The sizes of the tables at one moment.
#[derive(Clone, Debug)]
pub(super) struct Sizes {
    /// States of the search.
    pub(super) distinct: u64,
    /// By node.
    pub(super) nodes: Vec<NodeSizes>,
    pub(super) histories: usize,
    /// Messages in the behaviour, which has those to unknown ids too.
    pub(super) messages: usize,
    /// The length of the encoded journal.
    pub(super) journal: usize,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct NodeSizes {
    pub(super) states: usize,
    pub(super) messages: usize,
    pub(super) inboxes: usize,
    pub(super) words: usize,
}

impl Sizes {
    pub(super) fn now(words: &Words, distinct: u64) -> Self {
        let graphs = words.graphs();
        let of_node = |node| NodeSizes {
            states: graphs.state_count(node),
            messages: graphs.message_count(node),
            inboxes: words.inbox_count(node),
            words: words.count(node),
        };
        Self {
            distinct,
            nodes: (0..words.rules().node_count()).map(of_node).collect(),
            histories: graphs.history_count(),
            messages: graphs.behaviour().data().count(Kind::Message),
            journal: graphs.journal().len(),
        }
    }

    /// Whether these tables can be read within a second.
    pub(super) fn are_small(&self) -> bool {
        let of_nodes = self.nodes.iter().map(|node| node.states + node.messages + node.inboxes / CHEAP_PER_VALUE);
        of_nodes.sum::<usize>() + self.histories + self.journal / (8 * CHEAP_PER_VALUE) <= VALUES_MAX
    }
}

/// The sizes after the first levels, as long as they are small.
#[derive(Debug, Default)]
pub(crate) struct Levels(Mutex<Vec<Sizes>>);

impl Levels {
    /// Called after a level, with the number of states so far.
    pub(crate) fn add(&self, words: &Words, distinct: u64) {
        let mut levels = self.all();
        let sizes = Sizes::now(words, distinct);
        // A second search of the same system repeats the first levels.
        let is_new = levels.last().is_none_or(|last| last.distinct < distinct);
        if is_new && levels.len() < LEVELS_MAX && sizes.are_small() {
            levels.push(sizes);
        }
    }

    /// The last level, and the one before the last quarter.
    pub(super) fn last_and_earlier(&self) -> Option<(Sizes, Sizes)> {
        let levels = self.all();
        Some((levels.last()?.clone(), levels[(levels.len() - 1) * 3 / 4].clone()))
    }

    pub(super) fn all(&self) -> MutexGuard<'_, Vec<Sizes>> {
        self.0.lock()
    }
}
