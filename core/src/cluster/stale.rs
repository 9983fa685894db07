//! Messages that will never change anything, left out of inboxes.
//!
//! A protocol declares a message *stale* for a node when delivering it changes nothing now and never will. If messages
//! wait in any order and a delivery that changes nothing is not a step, the only effect of such a message is to
//! distinguish states. Declarations are [confirmed](super::confirm) when the search is over.

use crate::model::{Environment, NetworkKind, NoOpDelivery};
use crate::store::memo::PairMemo;

/// The cache of stale messages.
#[derive(Debug)]
pub(super) struct Stale {
    /// By node: (state, message) -> is stale.
    pub(super) of_node: Vec<PairMemo>,
}

impl Stale {
    /// # Errors
    /// If a message that changes nothing can make a difference in this environment.
    pub(super) fn new(environment: &Environment, node_count: usize) -> Result<Self, String> {
        let obstacle = if environment.network == NetworkKind::Fifo {
            Some("on a FIFO network a stale message blocks later ones")
        } else if environment.no_op == NoOpDelivery::Consume {
            Some("with `no_op = \"consume\"` delivering a stale message is a step")
        } else if environment.timing().is_some() {
            Some("in timed mode an overdue stale message blocks the clock")
        } else if environment.corruptions.total.allows_any() {
            Some("corruption can give a stale message another payload")
        } else {
            None
        };
        match obstacle {
            Some(obstacle) => Err(format!("`stale-messages` cannot be used here: {obstacle}")),
            None => Ok(Self { of_node: (0..node_count).map(|_| PairMemo::default()).collect() }),
        }
    }

    pub(super) fn bytes(&self) -> usize {
        self.of_node.iter().map(PairMemo::bytes).sum()
    }
}
